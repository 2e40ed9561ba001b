/** The lesson on quorum reads and lease reads, and the clocks that a lease relies on. */
import { formatDuration } from '../../drawing/format';
import {
  act,
  all,
  any,
  BREAK,
  CLIENT,
  checkFailed,
  exists,
  happened,
  happenedWhere,
  heal,
  isolatedServer,
  leader,
  leaderChanged,
  leaderConnected,
  not,
  oldLeader,
  onServer,
  PLAY,
  playUntil,
  put,
  readSent,
  STATUS,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { Condition, DemoStep, FindServer, Lesson, Step } from './lesson';

const byLease = (find: FindServer): DemoStep =>
  act((run) => {
    const node = find(run);
    return node && { do: 'get', client: 1, key: 'harbor', node: node.id, path: 'lease' };
  });

const drift = (find: FindServer, ppm: number): DemoStep =>
  act((run) => {
    const node = find(run);
    return node && { do: 'drift_clock', node: node.id, ppm };
  });

const writesDone = (count: number): Condition =>
  happenedWhere((facts) => facts.is === 'written', count);

const followerAt =
  (index: number): FindServer =>
  (run) =>
    run.nodes.filter((node) => node.id !== leader(run)?.id)[index];

/**
 * The shortest election timer of the scenario, in microseconds. It is a full bar, for the lease
 * too.
 */
const FULL_BAR = 300_000;

/** Says how long a leader's lease lasts, and how long every other server votes for no new one. */
const timeLeft: NonNullable<Step['note']> = ({ status, role, lease, stickiness }, { time }) => {
  if (status !== 'up') return undefined;
  const leads = role === 'leader';
  const left = Math.max(0, ((leads ? lease : stickiness)?.until ?? 0) - time);
  const withoutLease = lease ? 'lease ended' : 'no lease yet';
  const expiredText = leads ? withoutLease : 'may vote';
  const remainingText = `${leads ? 'lease' : 'no vote'} for ${formatDuration(left)}`;
  return { text: left > 0 ? remainingText : expiredText, left: left / FULL_BAR };
};

export const lesson: Lesson = {
  id: 'leases',
  title: 'Fast reads, wrong clocks',
  // The lease has its full length only once the followers have stored and sent their promises.
  opening: { scenario: 'lesson-leases', at: 1_600_000 },
  needsRequests: true,
  steps: [
    {
      title: 'Do I still lead?',
      text: [
        'Send `SET harbor open`, and then `GET harbor`. The leader has the value, but it could have been replaced without knowing. So it first asks a majority whether it still leads. This **majority read** costs one round trip.',
      ],
      source: 'Raft dissertation, section 6.4',
      endsOn: ['read-confirmed'],
      key: 'harbor',
      goals: [
        {
          says: 'Send the write, and play until the client gets its OK',
          when: writeAcknowledged,
          show: [put(1, 'harbor', 'open')],
          highlight: [CLIENT],
        },
        {
          says: 'Send the read, and play until a majority confirms the leader',
          when: happened('read-confirmed'),
          show: [act(() => ({ do: 'get', client: 1, key: 'harbor' }))],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click a client and send a SET, then a GET.',
      speed: 1 / 40,
    },
    {
      title: 'A lease',
      text: [
        'Every server that hears from the leader waits 300 ms before it votes for another one. So the leader has a **lease**: until it ends, it can answer reads alone. The bars show the time that is left. Click c1, and send `GET harbor` with "by lease" under More options.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      endsOn: ['lease-read'],
      note: timeLeft,
      goals: [
        {
          says: 'Send the read, and play until the leader answers alone',
          when: happened('lease-read'),
          show: [byLease(leader)],
          highlight: [CLIENT],
        },
      ],
      hint: 'Choose GET, open More options, and pick "by lease" as the kind of read.',
      speed: 1 / 40,
    },
    {
      title: 'Alone, and still right',
      text: [
        'Isolate the leader and read by lease again, right away. It answers, although it reaches no other server. That is safe: until the lease ends, the others give no vote, so no other leader can be elected.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      endsOn: ['lease-read'],
      note: timeLeft,
      goals: [
        {
          says: 'Isolate the leader',
          when: exists(isolatedServer, (node) => node.role === 'leader'),
          show: [onServer(leader, 'isolate')],
          highlight: [serverElement(leader)],
        },
        {
          says: 'Read by lease from it, and play until it answers',
          when: happened('lease-read'),
          show: [byLease(isolatedServer)],
          highlight: [CLIENT],
        },
      ],
      hint: 'Stay paused until you have sent the read. Pick the old leader as the server to ask.',
    },
    {
      title: 'The lease ends',
      text: [
        "Answers to heartbeats renew the lease, and now none arrive. Play until it ends, then read by lease once more. n1 still leads, but it has to ask a majority again, and it can't reach one.",
      ],
      source: 'Raft dissertation, section 6.4.1',
      endsOn: ['lease-refused', 'quorum-lost'],
      note: timeLeft,
      goals: [
        {
          says: 'Play until the lease ends',
          when: exists(isolatedServer, (node, run) => (node.lease?.until ?? 0) < run.time),
          highlight: [PLAY],
        },
        {
          says: 'Read by lease again, and play until n1 asks a majority',
          when: all(
            readSent,
            any(
              happened('lease-refused'),
              exists(isolatedServer, (node) => node.role !== 'leader'),
            ),
          ),
          show: [byLease(isolatedServer)],
          highlight: [CLIENT],
        },
      ],
      hint: 'The bar below the old leader shows how much of its lease is left.',
    },
    {
      title: 'Two clocks',
      text: [
        'The leader measures its lease on its own clock, and the others measure their 300 ms on theirs. So the lease is a little shorter, in case the clocks differ.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      note: timeLeft,
      goals: [
        {
          says: 'Play until another leader is elected',
          when: leaderConnected,
          highlight: [PLAY],
        },
        {
          says: 'Heal the network',
          when: (context) => context.cuts.length === 0,
          show: [heal],
          highlight: [BREAK],
        },
        {
          asks: "What can happen if the leader's clock runs much too slowly?",
          choices: [
            {
              text: 'One term gets two leaders',
              right: false,
              because: 'Elections count votes, not time.',
            },
            {
              text: 'Nothing: Raft needs no clocks',
              right: false,
              because: "Logs and elections don't need them, but leases do.",
            },
            {
              text: 'A read by lease may return an old value',
              right: true,
              because: 'A slow leader keeps its lease for longer than the others wait.',
            },
          ],
        },
      ],
      hint: 'Choose Break something, then Heal network.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: make the clocks wrong',
      text: [
        'This is a new run. Set `harbor` to `open`, and later to `closed`. Then make a read by lease still return `open`. Reads must be **linearizable**: each sees every write that was done before it began. So a check will fail.',
        "Change a clock's speed under Clock in a server's card. The unit is **ppm**, millionths: −400,000 ppm is 40% too slow.",
      ],
      source: 'Raft dissertation, section 6.4.1',
      key: 'harbor',
      open: { scenario: 'lesson-leases', at: 1_600_000 },
      note: timeLeft,
      goals: [
        {
          says: 'Send `SET harbor open` and play. Then get an old value.',
          when: any(checkFailed('Reads are fresh'), checkFailed('Linearizable')),
          pauses: [
            {
              when: all(exists(oldLeader), writesDone(2)),
              says: 'The new value has its OK, and n1 still leads. Read by lease from n1, and play.',
              request: byLease(oldLeader),
            },
            {
              when: exists(oldLeader),
              says: 'Two servers lead. Send `SET harbor closed` with c2, and play.',
            },
            {
              when: all(writesDone(1), leaderConnected, not(leaderChanged)),
              says: 'Now make the clocks wrong, isolate the leader, and play.',
            },
          ],
          missed: {
            when: any(happened('quorum-lost'), happened('lease-refused')),
            says: "n1's lease has ended too early. Try again: set n1's clock to −400,000 ppm and the others to 500,000, before you isolate n1.",
          },
          show: [
            put(1, 'harbor', 'open', writeAcknowledged),
            drift(leader, -400_000),
            drift(followerAt(0), 500_000),
            drift(followerAt(1), 500_000),
            onServer(leader, 'isolate'),
            playUntil(exists(oldLeader)),
            act(() => ({ do: 'put', client: 2, key: 'harbor', value: 'closed' }), writesDone(2)),
            byLease(oldLeader),
          ],
          highlight: [STATUS, serverElement(leader)],
        },
        {
          asks: 'Which of these is still true?',
          choices: [
            {
              text: 'Every read sees all writes that were done before it began',
              right: (context) =>
                !context.violations.some((violation) => violation.check === 'Reads are fresh'),
              because: 'Your read has just broken this.',
            },
            {
              text: 'A term has at most one leader',
              right: (context) =>
                !context.violations.some((violation) => violation.check === 'Election Safety'),
              because: "Elections count votes, so wrong clocks can't break them.",
            },
          ],
        },
      ],
      hint: "Send `SET harbor open` and play. When the run pauses, set n1's clock to −400,000 ppm, and those of n2 and n3 to 500,000. Isolate n1 and play. The run pauses twice more: first send `SET harbor closed` with c2, then read by lease from n1 with c1.",
      speed: 1 / 50,
    },
  ],
  close:
    'A lease saves one round trip per read, but it relies on clocks. If they run at very different speeds, a lease can outlast the next election.',
};

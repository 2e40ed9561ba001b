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
  leaderConnected,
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
import type { DemoStep, FindServer, Lesson, Step } from './lesson';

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
        'Send `SET harbor open`, and then `GET harbor`. The leader has the value, but it could have been replaced without knowing. So it asks the others first: one round trip for every read.',
      ],
      source: 'Raft dissertation, section 6.4',
      endsOn: ['read-confirmed'],
      key: 'harbor',
      goals: [
        {
          says: 'Get the write acknowledged',
          when: writeAcknowledged,
          show: [put(1, 'harbor', 'open')],
          highlight: [CLIENT],
        },
        {
          says: 'Play until a majority confirms the leader for your read',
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
        'Every server that hears from the leader waits 300 ms before it votes for another one. So the leader has a **lease**: until it ends, it can answer reads alone. The bars show the time that is left. Send `GET harbor` by lease.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      endsOn: ['lease-read'],
      note: timeLeft,
      goals: [
        {
          says: 'Get an answer by lease',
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
          says: 'Get an answer by lease from it',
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
        "No follower can renew the lease now. Wait until it ends, then read by lease once more. The leader has to ask a majority again, and it can't reach one.",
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
          says: "Read by lease again. The leader can't answer alone.",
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
        'The leader measures its lease, 274 ms, on its own clock. The others measure their 300 ms on theirs. The gap is enough for clocks that are one percent off.',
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
          asks: 'What happens if a clock runs much too slowly?',
          choices: [
            {
              text: 'One term gets two leaders',
              right: false,
              because: 'Elections count votes, not time.',
            },
            {
              text: 'Nothing, because Raft needs no clocks',
              right: false,
              because: "Logs and elections don't need them, but leases do.",
            },
            {
              text: 'Lease reads may be stale, and nothing else breaks',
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
      title: 'Challenge: read the past',
      text: [
        'Send `SET harbor open`. Then make the clocks wrong and get a **stale read**: a lease read that returns `open` after `closed` was acknowledged.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      open: { scenario: 'lesson-leases', at: 1_600_000 },
      note: timeLeft,
      goals: [
        {
          says: 'Get a stale read, so that a check fails',
          when: any(checkFailed('Reads are fresh'), checkFailed('Linearizable')),
          show: [
            put(1, 'harbor', 'open', writeAcknowledged),
            drift(leader, -400_000),
            drift(followerAt(0), 500_000),
            drift(followerAt(1), 500_000),
            playUntil((context) => context.time > context.before.time + 250_000),
            onServer(leader, 'isolate'),
            playUntil(exists(oldLeader)),
            act(
              () => ({ do: 'put', client: 2, key: 'harbor', value: 'closed' }),
              happenedWhere((facts) => facts.is === 'written', 2),
            ),
            byLease(oldLeader),
          ],
          highlight: [STATUS, serverElement(leader)],
        },
        {
          asks: 'Which of these is still true?',
          choices: [
            {
              text: 'Every read sees all writes that were acknowledged before it began',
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
      hint: "Set the leader's clock to −400,000 ppm and the others to +500,000. Isolate the leader, let c2 send `SET harbor closed`, and read by lease from the old leader. An even slower leader notices that by its calendar clock, and gives no answer.",
      speed: 1 / 50,
    },
  ],
  close:
    'A lease saves one round trip per read, but it relies on clocks. While it reaches its followers, a leader compares their clocks with its own, and raises an alert after a while.',
};

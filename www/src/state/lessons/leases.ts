/** The lesson on quorum reads and lease reads, and the clocks that a lease relies on. */
import { formatDuration } from '../../drawing/format';
import {
  acknowledged,
  act,
  all,
  any,
  BREAK,
  CLIENT,
  checkFailed,
  exists,
  firstOf,
  happened,
  heal,
  isolatedServer,
  LEADER_OUT,
  leader,
  leaderChanged,
  leaderConnected,
  not,
  oldLeader,
  onServer,
  PLAY,
  playUntil,
  readFrom,
  send,
  sent,
  server,
  serverElement,
} from './conditions';
import type { Condition, DemoStep, FindServer, Lesson, Remark, Step } from './lesson';
import { HEALING, THE_LEADER, toSend } from './moves';

const byLease = (find: FindServer): DemoStep => readFrom(find, 'GET harbor', 'lease');

const n1 = server(1);
const n1Isolated = exists(isolatedServer, ({ id }) => id === 1);
const leaseEnded = exists(n1, (node, run) => (node.lease?.until ?? 0) < run.time);
const readByLease = all(sent('GET harbor'), happened('lease-read', n1));
const LEASE_ENDED: Remark = {
  when: all(n1Isolated, leaseEnded),
  says: "n1's lease has run out. Send the read before you press Play.",
};

const isOpen = acknowledged('SET harbor open');
const isClosed = acknowledged('SET harbor closed');
const close = send(2, 'SET harbor closed', isClosed);

/** The drift of each server's clock in the challenge, in ppm. */
const DRIFTS = [-400_000, 500_000, 500_000];
/** The first server whose clock is not yet as wrong as the challenge needs. */
const nextClock: FindServer = (run) =>
  run.nodes.find(({ id, clock }) => clock.driftPpm / (DRIFTS[id - 1] ?? 1) < 1);
const driftNext: DemoStep = act((run) => {
  const node = nextClock(run);
  return node && { do: 'drift_clock', node: node.id, ppm: DRIFTS[node.id - 1] ?? 0 };
});
const leaseLost: Condition = any(happened('quorum-lost'), happened('lease-refused'));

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
  messages: ['response'],
  steps: [
    {
      title: 'Do I still lead?',
      text: [
        'Click c1, and send `SET harbor open`. Then send `GET harbor`. n1 will have the value, but another server could have become leader without n1 knowing.',
      ],
      source: 'Raft dissertation, section 6.4',
      key: 'harbor',
      goals: [
        {
          says: 'Send the write, and play until the client gets its OK',
          result:
            "`harbor` is open in the leader's cache. The followers apply the write a moment later.",
          when: isOpen,
          allows: [toSend('SET harbor open', 1)],
          show: [send(1, 'SET harbor open')],
          highlight: [CLIENT],
        },
        {
          says: 'Send the read, and play until a majority confirms the leader',
          result:
            'n1 has asked the followers whether it still leads, and only now sends its answer. This **majority read** costs a message to them and back: one **round trip**.',
          when: all(sent('GET harbor'), happened('read-confirmed', n1)),
          show: [send(1, 'GET harbor')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click c1, type `SET harbor open` and press Enter. Play, and then do the same with `GET harbor`.',
      speed: 1 / 40,
    },
    {
      title: 'A lease',
      text: [
        'A follower that hears from the leader gives no vote for the next 300 ms. So the leader has a **lease**: a time in which no other server can be elected. It is a little shorter, to be safe. The bars show what is left.',
        'Click c1, and send `GET harbor` with "by lease" as the kind of read.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      note: timeLeft,
      goals: [
        {
          says: 'Send the read, and play until the leader answers alone',
          result: 'n1 has answered at once, without a round trip.',
          when: readByLease,
          show: [byLease(leader)],
          highlight: [CLIENT],
        },
      ],
      hint: 'Type `GET harbor`. The choice of the server and of the kind of read then appears above it.',
      speed: 1 / 40,
    },
    {
      title: 'The leader alone',
      text: [
        'Does a lease hold without the followers? Isolate the leader, and read by lease again right away.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      note: timeLeft,
      goals: [
        {
          says: 'Isolate the leader',
          result: 'n1 reaches no other server, but its lease still runs.',
          when: all(n1Isolated, not(leaseEnded)),
          allows: [{ verbs: ['isolate'], target: THE_LEADER }],
          missed: [LEADER_OUT],
          show: [onServer(leader, 'isolate')],
          highlight: [serverElement(leader)],
        },
        {
          says: 'Read by lease from it, and play',
          result:
            'n1 answers alone, and that is safe. The others give no vote yet, so no other leader can have written a newer value.',
          when: readByLease,
          missed: [LEASE_ENDED],
          show: [byLease(isolatedServer)],
          highlight: [CLIENT],
        },
      ],
      hint: 'Stay paused until you have sent the read. Pick the old leader as the server to ask.',
    },
    {
      title: 'The lease ends',
      text: ["The followers' answers to heartbeats renew the lease, and now none arrive."],
      source: 'Raft dissertation, section 6.4.1',
      note: timeLeft,
      goals: [
        {
          says: 'Play until the lease ends',
          result: 'The lease has ended, a little before the followers may vote again.',
          when: leaseEnded,
          highlight: [PLAY],
        },
        {
          says: 'Read by lease again, and play until n1 asks a majority',
          result:
            'Without a lease, n1 needs a majority again. It reaches none, so the read gets no value.',
          when: all(
            sent('GET harbor from n1 by lease'),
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
      title: 'Each has its own clock',
      text: [
        'The leader measures its lease on its own clock, and the followers measure their 300 ms on theirs. Here all three clocks are right.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      note: timeLeft,
      goals: [
        {
          says: 'Play until another leader is elected',
          result: 'n1 may still wear its crown, but its lease had ended before this election.',
          when: leaderConnected,
          highlight: [PLAY],
        },
        {
          says: 'Heal the network, under Break something',
          result: 'n1 will follow the new leader as soon as it hears from it.',
          when: (context) => context.cuts.length === 0,
          allows: [HEALING],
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
        'In this new run, make a read by lease return an old value. The run pauses whenever you must act.',
      ],
      source: 'Raft dissertation, section 6.4.1',
      key: 'harbor',
      open: { scenario: 'lesson-leases', at: 1_600_000 },
      note: timeLeft,
      goals: [
        {
          says: 'Send `SET harbor open`, play, and follow the prompts',
          result:
            "n1's lease has outlasted the election, and it has given the old value. So a check fails: reads must be **linearizable**, which means that they see every earlier write.",
          when: all(
            any(checkFailed('Reads are fresh'), checkFailed('Linearizable')),
            happened('lease-read', n1),
            exists(leader, ({ id }) => id !== 1),
          ),
          allows: 'anything',
          pauses: [
            {
              when: all(exists(oldLeader), isClosed),
              says: 'The new value has its OK, and n1 still leads. Read by lease from n1, and play.',
              move: byLease(oldLeader),
            },
            {
              when: exists(oldLeader),
              says: 'Two servers lead. Send `SET harbor closed` with c2, and play.',
              move: close,
            },
            { when: all(isOpen, n1Isolated), says: 'Play until two servers lead.' },
            {
              when: all(isOpen, exists(nextClock), not(leaderChanged)),
              says: 'Now make the clocks wrong: click a server, and then Clock. Set n1 to −400,000 **ppm**, or millionths, which is 40% too slow, and the others to 500,000.',
              move: driftNext,
            },
            {
              when: all(isOpen, not(leaderChanged)),
              says: 'The clocks are wrong. Isolate n1.',
              move: onServer(n1, 'isolate'),
            },
          ],
          missed: [
            {
              when: all(n1Isolated, not(isOpen)),
              says: 'n1 is isolated too early. Play until `SET harbor open` has its OK first.',
            },
            {
              when: all(leaseLost, exists(nextClock)),
              says: "n1's lease has ended too early. Set n1's clock to −400,000 ppm and the others to 500,000, before you isolate n1.",
            },
            {
              when: leaseLost,
              says: "The clocks were wrong enough, but n1's lease has ended before your read. Act whenever the run pauses.",
            },
          ],
          show: [
            send(1, 'SET harbor open', isOpen),
            ...DRIFTS.map(() => driftNext),
            onServer(leader, 'isolate'),
            playUntil(exists(oldLeader)),
            close,
            byLease(oldLeader),
          ],
          highlight: [firstOf([[isOpen, PLAY]], CLIENT)],
        },
        {
          asks: 'Would a majority read at n1 have returned the old value too?',
          choices: [
            {
              text: 'Yes, n1 has no other value',
              right: false,
              because: 'n1 would have to reach a majority first, and it is isolated.',
            },
            {
              text: 'No, it would have waited',
              right: true,
              because: 'A majority read counts answers, and needs no clock.',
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

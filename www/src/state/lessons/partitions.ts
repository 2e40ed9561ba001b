/** The lesson on partitions: a leader on the smaller side, and a cluster without any majority. */
import {
  ANSWERED_EARLY,
  acknowledged,
  act,
  all,
  allCaughtUp,
  allConnected,
  BREAK,
  CLIENT,
  heal,
  leader,
  newLeaderElected,
  not,
  oldLeader,
  PLAY,
  readFrom,
  send,
  sent,
  THIRD_CLIENT,
  valueRead,
} from './conditions';
import type { Condition, FindServer, Lesson, Move, RunState } from './lesson';
import { HEALING, toSend } from './moves';

/**
 * Returns the groups of servers that can exchange messages in both directions, directly or through
 * others.
 */
function groups(run: RunState): number[][] {
  const isCut = (one: number, other: number): boolean =>
    run.cuts.some(
      (cut) => (cut.from === one && cut.to === other) || (cut.from === other && cut.to === one),
    );
  const found: number[][] = [];
  for (const { id } of run.nodes) {
    const connected = found.filter((group) => group.some((other) => !isCut(id, other)));
    const merged = [id, ...connected.flat()];
    found.splice(0, found.length, ...found.filter((group) => !connected.includes(group)), merged);
  }
  return found;
}

/** Tells whether there are two sides, and the leader of `run` is on one with two servers. */
const leavesLeaderOneFollower = (sides: readonly number[][], run: RunState): boolean =>
  sides.length === 2 &&
  sides.some((side) => side.length === 2 && side.includes(leader(run)?.id ?? 0));

const PARTITION: Move = {
  verbs: ['partition'],
  value: (action, before) =>
    action.do === 'partition' && leavesLeaderOneFollower(action.groups, before),
};

/**
 * The old leader. In the run of an old link it has stepped down, and the first server of the
 * smaller side takes its place.
 */
const leaderOfSmallerSide: FindServer = (run) => {
  const side = groups(run).find((group) => group.length === 2);
  return oldLeader(run) ?? run.nodes.find(({ id }) => side?.includes(id));
};

const readsFromSmallerSide: Condition = (run) => {
  const old = oldLeader(run);
  const side = old ? [old.id] : (groups(run).find((group) => group.length === 2) ?? []);
  return side.includes(run.clients[0]?.readsFrom ?? 0);
};

const inThreeGroups: Condition = (run) => {
  const sides = groups(run);
  return sides.length >= 3 && sides.every((side) => side.length <= 2);
};

export const lesson: Lesson = {
  id: 'partitions',
  title: 'A network cut in two',
  opening: { scenario: 'lesson-partition', at: 600_000 },
  messages: ['request'],
  steps: [
    {
      title: 'Get all five to agree on red',
      text: ['Click c1, send `SET color red`, and press Play. The run pauses at each goal below.'],
      source: 'Raft paper, section 5.3',
      key: 'color',
      goals: [
        {
          says: 'Send the write, and play until c1 gets its OK',
          result:
            'A majority has stored red, and the leader has applied it. The followers learn of the commit a moment later.',
          when: acknowledged('SET color red', 1),
          allows: [toSend('SET color red', 1)],
          show: [send(1, 'SET color red')],
          highlight: [CLIENT],
        },
        {
          says: 'Play until all five caches have it',
          result: 'The followers have applied the write too.',
          when: allCaughtUp,
          highlight: [PLAY],
        },
      ],
      hint: 'Click c1, type `SET color red` and press Enter. Then press Play.',
      speed: 1 / 20,
    },
    {
      title: 'Cut the network',
      text: [
        'A **partition** cuts the network into groups. Open Break something, and put the leader and one follower on one side.',
      ],
      source: 'Raft paper, section 2',
      key: 'color',
      goals: [
        {
          says: 'Leave the leader with only one follower',
          result: 'No server has crashed. But to each side, it looks as if the other had.',
          when: (context) => leavesLeaderOneFollower(groups(context), context.before),
          allows: [PARTITION],
          show: [
            act((run) => {
              const first = leader(run)?.id ?? 1;
              const rest = run.nodes.map((node) => node.id).filter((id) => id !== first);
              return { do: 'partition', groups: [[first, ...rest.slice(0, 1)], rest.slice(1)] };
            }),
          ],
          highlight: [BREAK],
        },
      ],
      hint: 'Choose Break something, then Partition. Pick the leader and one follower.',
    },
    {
      title: 'Three carry on',
      text: [
        'The larger side is cut off from its leader. Three of five servers are a majority, so they can elect another one.',
      ],
      source: 'Raft paper, section 5.2',
      key: 'color',
      goals: [
        {
          says: 'Play until the larger side has a leader',
          result: (run) =>
            oldLeader(run)
              ? "Two servers lead, in two terms: the old leader has not heard of the election. In this run, it doesn't step down by itself. Now write with c3."
              : 'The old leader has stepped down, because it reaches no majority. Now write with c3.',
          when: newLeaderElected,
          highlight: [PLAY],
        },
        {
          says: 'Send `SET color blue` with c3, and play until it gets its OK',
          result:
            'Three servers have stored blue, so the new leader has committed it. The smaller side knows nothing of it.',
          when: acknowledged('SET color blue', 3),
          allows: [toSend('SET color blue', 3)],
          show: [send(3, 'SET color blue')],
          highlight: [THIRD_CLIENT],
        },
      ],
      hint: 'Two servers lead, in two terms. Only the new leader has a majority. If c3 asks the wrong side first, it tries another server later.',
      speed: 1 / 20,
    },
    {
      title: 'A read on the smaller side',
      text: [
        'The smaller side still has `red`, which is out of date. Will the old leader give it to a client?',
      ],
      source: 'Raft dissertation, section 6.4',
      key: 'color',
      goals: [
        {
          says: 'Click c1, and send `GET color` to the old leader',
          result: 'The read is on its way.',
          when: all(sent('GET color', 1), readsFromSmallerSide),
          missed: [
            {
              when: sent('GET color', 1),
              says: 'That read does not go to the old leader. Pick it as the server to ask.',
            },
          ],
          show: [readFrom(leaderOfSmallerSide, 'GET color')],
          highlight: [CLIENT],
        },
        {
          says: 'Play for 300 ms',
          result: (run) =>
            oldLeader(run)
              ? 'No value comes. Before a leader answers, a majority must confirm that it still leads: a **majority read**. The old leader reaches only one follower.'
              : 'No value comes. Only a leader that a majority confirms may answer: a **majority read**. The smaller side has none.',
          when: (context) =>
            context.time > context.before.time + 300_000 && not(valueRead(1))(context),
          missed: [{ when: valueRead(1), says: 'Another kind of read has got a value.' }],
          highlight: [PLAY],
        },
      ],
      hint: 'Click c1, type `GET color`, and pick the old leader as the server to ask.',
      speed: 1 / 10,
    },
    {
      title: 'Heal the network',
      text: ['Open Break something, and heal the network. Which color will your read get?'],
      source: 'Raft paper, sections 5.1 and 5.3',
      key: 'color',
      goals: [
        {
          says: 'Heal the network',
          result:
            'The links work again. The next message will tell the two servers of the newer term.',
          when: allConnected,
          allows: [HEALING],
          show: [heal],
          highlight: [BREAK],
        },
        {
          says: "Play until c1's read is answered",
          result: 'The client has tried again, and has got `blue`, never the old value.',
          when: valueRead(1, 'blue'),
          missed: [ANSWERED_EARLY],
          highlight: [PLAY],
        },
        {
          says: 'Play until all five servers are equal',
          result:
            'The two servers have seen the newer term, and follow its leader. A follower answers a read only after it has asked its leader, and has caught up. So the read has got `blue`.',
          when: allCaughtUp,
          highlight: [PLAY],
        },
      ],
      hint: 'Choose Break something, then Heal network.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: no leader anywhere',
      text: [
        'This is a new run, in which a leader steps down after 300 ms without a majority. Keep all five servers running, and cut the network so that none of them can lead.',
      ],
      source: 'Raft paper, section 5.2',
      open: { scenario: 'lesson-five', at: 600_000 },
      goals: [
        {
          says: 'Cut the network so that no server can be elected',
          result: (run) =>
            `No group has three servers.${leader(run) ? " The leader hasn't noticed that yet." : ''}`,
          allows: 'anything',
          when: (context) =>
            context.nodes.every((node) => node.status === 'up') && inThreeGroups(context),
          show: [
            act((run) => {
              const [a = 1, b = 2, c = 3, d = 4, e = 5] = run.nodes.map((node) => node.id);
              return { do: 'partition', groups: [[a, b], [c, d], [e]] };
            }),
          ],
          highlight: [BREAK],
        },
        {
          says: 'Play until no server leads',
          result:
            'The leader has stepped down. A **pre-candidate** asks who would vote for it. Its dots count them, and never reach three.',
          when: (context) => inThreeGroups(context) && leader(context) === undefined,
          highlight: [PLAY],
        },
      ],
      hint: 'You need at least three groups. Cut more than once: a new cut keeps the old ones.',
      speed: 1 / 10,
    },
  ],
  close:
    "Only a group with a majority can go on, and here none has one. There is never more than one such group, so two groups can't contradict each other.",
};

/**
 * The lesson on adding and removing servers: learners, joint consensus, a leader that is removed.
 */
import { serverNames } from '../../drawing/membership';
import type { NodeView } from '../../engine/core';
import {
  act,
  all,
  CLIENT,
  entryElement,
  exists,
  leader,
  leaderChanged,
  logElement,
  PLAY,
  selected,
  send,
  server,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type {
  Condition,
  DemoStep,
  Fact,
  FindElement,
  FindServer,
  Lesson,
  Move,
  Note,
  RunState,
} from './lesson';
import { ONE_WRITE } from './moves';

const voters = (run: RunState): readonly number[] => leader(run)?.membership.voters ?? [];

/** Makes a demo step that changes the voters to those that `change` returns. */
const changeVoters = (change: (now: readonly number[], run: RunState) => number[]): DemoStep =>
  act((run) => ({ do: 'change_membership', voters: change(voters(run), run) }));

const leaving: FindServer = (run) =>
  run.nodes.find(({ id }) => voters(run).includes(id) && id !== leader(run)?.id);

/** Tells whether no membership change is in progress. */
function noChange(run: RunState): boolean {
  const members = leader(run)?.membership;
  return members?.outgoing.length === 0 && members.committed && !members.nextVoters;
}

/** Allows a change to one of the lists of voters that `choices` returns, without learners. */
const toChange = (choices: (before: RunState) => number[][]): Move => ({
  verbs: ['change_membership'],
  value: (action, before) =>
    action.do === 'change_membership' &&
    !action.learners?.length &&
    choices(before).some((choice) => `${choice.toSorted()}` === `${action.voters.toSorted()}`),
});

const votersWithout = (run: RunState, gone: number | undefined): number[] =>
  voters(run).filter((id) => id !== gone);
const REMOVE_FOLLOWER = toChange((run) =>
  votersWithout(run, leader(run)?.id).map((follower) => votersWithout(run, follower)),
);
const REMOVE_LEADER = toChange((run) => [votersWithout(run, leader(run)?.id)]);

const oneRemoved: Condition = (run) => voters(run).length === voters(run.before).length - 1;

/** Says whether a server is among the old voters, the new ones or both, during joint consensus. */
function listNote({ id }: NodeView, run: RunState): Note | undefined {
  const members = leader(run)?.membership;
  if (members === undefined || members.outgoing.length === 0) return undefined;
  const old = members.outgoing.includes(id);
  const next = members.voters.includes(id);
  if (old && next) return { text: 'in both lists' };
  return old || next ? { text: `in the ${old ? 'old' : 'new'} list` } : undefined;
}

/** Describes the lists of voters in the leader's newest entry of members, and their majorities. */
function lists(run: RunState): Fact[] {
  const members = leader(run)?.membership;
  if (members === undefined) return [];

  const { index, outgoing, voters } = members;
  const row = (name: string, ids: readonly number[]): Fact => {
    const stored = run.nodes.filter(({ id, durable }) => ids.includes(id) && durable >= index);
    const needed = Math.floor(ids.length / 2) + 1;
    return [`${name}: ${serverNames(ids)}`, `${stored.length}, needs ${needed}`];
  };
  const isJoint = outgoing.length > 0;
  return [
    [`Entry ${index}`, 'stored by'],
    ...(isJoint ? [row('Old', outgoing)] : []),
    row(isJoint ? 'New' : 'Voters', voters),
  ];
}

const MEMBERS_ENTRY = entryElement((run) => leader(run)?.membership.index);

/** A server. While its card is open: the button that changes it, and then Play. */
const changeElement =
  (find: FindServer, kind: 'voter' | 'nonMember'): FindElement =>
  (run) => {
    if (!noChange(run)) return PLAY(run);
    const { selected } = run;
    const isOpen = selected !== undefined && 'node' in selected && selected.node === find(run)?.id;
    return isOpen ? `[data-make="${kind}"]` : serverElement(find)(run);
  };

export const lesson: Lesson = {
  id: 'membership',
  title: 'Add and remove servers',
  opening: { scenario: 'lesson-members', at: 1_200_000 },
  clients: 1,
  hidesCaches: true,
  messages: [],
  steps: [
    {
      title: 'A fourth server',
      text: [
        "n1, n2 and n3 are the cluster's **voters**: the servers that count in a majority. n4 and n5 are running, but are not members yet, so their logs are empty. Let n4 join.",
      ],
      source: 'Raft paper, section 6',
      logs: true,
      goals: [
        {
          says: 'Click n4',
          when: selected(server(4)),
          show: [{ select: server(4) }],
          highlight: [serverElement(server(4))],
        },
        {
          says: 'Ask to make it a voter',
          result:
            'The list of members is an entry in the log. The leader has added such an entry, which names n4.',
          when: exists(leader, ({ membership: { nextVoters, voters } }) =>
            (nextVoters ?? voters).includes(4),
          ),
          allows: [toChange(() => [[1, 2, 3, 4]])],
          show: [changeVoters((now) => [...now, 4])],
          highlight: [changeElement(server(4), 'voter')],
        },
      ],
      hint: 'Click n4, and choose Make a voter.',
      speed: 1 / 30,
    },
    {
      title: 'Learn first, vote later',
      text: [
        'With an empty log, n4 would only slow down every commit. So it will join as a **learner**: it gets the log, but has no vote until it has caught up.',
      ],
      source: 'Raft dissertation, section 4.2.1',
      logs: true,
      goals: [
        {
          says: 'Play until n4 has caught up',
          result:
            'n4 has the log. The leader has added one more entry, which begins to make n4 a voter.',
          when: (run) => voters(run).includes(4),
          highlight: [logElement(server(4)), PLAY],
        },
      ],
      hint: "Watch n4's log grow.",
      speed: 1 / 30,
    },
    {
      title: 'Two majorities',
      text: [
        "The servers can't all switch to new voters at once. In a bigger change than this one, an old and a new majority might share no server. So each change begins with an entry that has both lists, and needs a majority of each: **joint consensus**.",
      ],
      source: 'Raft paper, section 6 and figure 11',
      logs: true,
      facts: lists,
      marks: [MEMBERS_ENTRY],
      note: listNote,
      goals: [
        {
          says: 'Play until n4 is a voter and the change is complete',
          result:
            'Both majorities have stored the entry "both lists". The next one, "new list", needs only the new voters, and is committed too. A majority is now three of four.',
          when: (context) => noChange(context) && voters(context).includes(4),
          highlight: [serverElement(server(4)), PLAY],
        },
      ],
      hint: 'Press Play. The leader takes both steps by itself.',
      speed: 1 / 40,
    },
    {
      title: 'Remove a follower',
      text: [
        'Click a follower, and remove it. This takes the same two entries: first both lists, then only the new one.',
      ],
      source: 'Raft paper, section 6',
      logs: true,
      facts: lists,
      note: listNote,
      goals: [
        {
          says: 'Remove a follower, and play until the change is complete',
          result:
            'Three voters remain, so a majority is two again. The removed server still runs, but no longer counts.',
          when: all(noChange, oneRemoved),
          allows: [REMOVE_FOLLOWER],
          show: [changeVoters((now, run) => now.filter((id) => id !== leaving(run)?.id))],
          highlight: [changeElement(leaving, 'nonMember')],
        },
      ],
      hint: 'Click a follower and choose Remove. Then press Play.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: remove the leader',
      text: ['Remove the leader itself, and get an OK for a write from the next one.'],
      source: 'Raft dissertation, section 4.2.2',
      logs: true,
      facts: lists,
      note: listNote,
      goals: [
        {
          says: 'Remove the leader, and play until another server leads',
          result:
            'The old leader has completed the change first, with the same two entries. Then the remaining voters have elected one of them.',
          when: all(leaderChanged, oneRemoved),
          allows: [REMOVE_LEADER],
          show: [changeVoters((now, run) => now.filter((id) => id !== leader(run)?.id))],
          highlight: [changeElement(leader, 'nonMember')],
        },
        {
          says: 'Click c1, send a write, and play until the client gets its OK',
          result:
            'The client has found the new leader, and has its OK. That leader sends the removed servers nothing.',
          when: writeAcknowledged,
          allows: [ONE_WRITE],
          show: [send(1, 'SET lamp lit')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click the leader and choose Remove. Then press Play.',
      speed: 1 / 20,
    },
  ],
  close:
    'The list of members is an entry in the log, so the cluster can change while it runs. During a change, each decision needs an old and a new majority.',
};

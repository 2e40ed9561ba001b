/**
 * The lesson on adding and removing servers: learners, joint consensus, a leader that is removed.
 */
import { serverNames } from '../../drawing/membership';
import type { NodeView } from '../../engine/core';
import {
  act,
  CLIENT,
  entryElement,
  exists,
  happened,
  leader,
  leaderChanged,
  logElement,
  PLAY,
  put,
  selected,
  server,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { DemoStep, Fact, FindElement, FindServer, Lesson, Note, RunState } from './lesson';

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

/** Says whether a server is among the old voters, the new ones or both, during joint consensus. */
function listNote({ id }: NodeView, run: RunState): Note | undefined {
  const members = leader(run)?.membership;
  if (members === undefined || members.outgoing.length === 0) return undefined;
  const old = members.outgoing.includes(id);
  const next = members.voters.includes(id);
  if (old && next) return { text: 'old and new list' };
  return old || next ? { text: `${old ? 'old' : 'new'} list only` } : undefined;
}

/** Describes the lists of voters in the leader's newest entry of members, and their majorities. */
function lists(run: RunState): Fact[] {
  const members = leader(run)?.membership;
  if (members === undefined) return [];

  const { index, outgoing, voters } = members;
  const row = (name: string, ids: readonly number[]): Fact => {
    const stored = run.nodes.filter(({ id, durable }) => ids.includes(id) && durable >= index);
    const needed = Math.floor(ids.length / 2) + 1;
    return [`${name}: ${serverNames(ids)}`, `needs ${needed}, has ${stored.length}`];
  };
  const isJoint = outgoing.length > 0;
  return [
    [`Entry ${index}: ${isJoint ? 'both lists' : 'one list'}`, 'stored copies'],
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
  steps: [
    {
      title: 'A fourth server',
      text: [
        'Two new servers, n4 and n5, are running. But only n1, n2 and n3 are **voters**: servers that count in a majority. Click n4 and make it a voter. Each list of members is an entry in the log.',
      ],
      source: 'Raft paper, section 6',
      goals: [
        {
          says: 'Click n4',
          when: selected(server(4)),
          show: [{ select: server(4) }],
          highlight: [serverElement(server(4))],
        },
        {
          says: 'Ask to make it a voter',
          when: exists(leader, ({ membership }) =>
            [...membership.voters, ...membership.learners].includes(4),
          ),
          show: [changeVoters((now) => [...now, 4])],
          section: 'members',
          highlight: [changeElement(server(4), 'voter')],
        },
      ],
      hint: 'Click n4, and choose Make a voter.',
      speed: 1 / 30,
    },
    {
      title: 'Learn first, vote later',
      text: [
        "n4 starts with an empty log, so its vote would only slow down every decision. It joins as a **learner**: it receives the log, but it can't vote until it has caught up.",
      ],
      source: 'Raft dissertation, section 4.2.1',
      logs: true,
      endsOn: ['caught-up'],
      goals: [
        {
          says: 'Play until n4 has caught up',
          when: happened('caught-up'),
          highlight: [logElement(server(4)), PLAY],
        },
      ],
      hint: "Watch n4's log grow.",
      speed: 1 / 30,
    },
    {
      title: 'Two majorities',
      text: [
        "Servers can't all switch to the new list of voters at the same moment. An old and a new majority could decide different things.",
        'So one entry holds both lists, and needs a majority of each: **joint consensus**. Once it is committed, a second entry keeps only the new list.',
      ],
      source: 'Raft paper, section 6 and figure 11',
      logs: true,
      facts: lists,
      marks: [MEMBERS_ENTRY],
      note: listNote,
      goals: [
        {
          says: 'Play until n4 is a voter and the change is complete',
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
        'Now remove a follower. This takes the same two entries: first both lists, then only the new one.',
      ],
      source: 'Raft paper, section 6',
      facts: lists,
      note: listNote,
      goals: [
        {
          says: 'Remove a follower, and play until the change is complete',
          when: (context) =>
            noChange(context) && voters(context).length < voters(context.before).length,
          show: [changeVoters((now, run) => now.filter((id) => id !== leaving(run)?.id))],
          section: 'members',
          highlight: [changeElement(leaving, 'nonMember')],
        },
      ],
      hint: 'Click a follower and choose Remove. Then press Play.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: remove the leader',
      text: [
        "Remove the leader itself, and get an OK for a write from the next one. The old leader completes the change first. It isn't in the new list, so a majority of the others must store that change.",
      ],
      source: 'Raft dissertation, section 4.2.2',
      facts: lists,
      note: listNote,
      goals: [
        {
          says: 'Remove the leader, and play until another server leads',
          when: (context) =>
            leaderChanged(context) && !voters(context).includes(leader(context.before)?.id ?? 0),
          show: [changeVoters((now, run) => now.filter((id) => id !== leader(run)?.id))],
          section: 'members',
          highlight: [changeElement(leader, 'nonMember')],
        },
        {
          says: 'Send a write, and play until the client gets its OK',
          when: writeAcknowledged,
          show: [put(1, 'lamp', 'lit')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click the leader and choose Remove. Then press Play.',
      speed: 1 / 20,
    },
  ],
  close:
    'The member list is an entry in the log. A server uses the newest list in its log, even before that entry is committed.',
};

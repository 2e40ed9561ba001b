/**
 * The lesson on adding and removing servers: learners, joint consensus, a leader that is removed.
 */
import type { NodeView } from '../../engine/core';
import {
  act,
  CLIENT,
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
import type { DemoStep, FindServer, Lesson, Note, RunState } from './lesson';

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

export const lesson: Lesson = {
  id: 'membership',
  title: 'Add and remove servers',
  opening: { scenario: 'lesson-members', at: 1_200_000 },
  steps: [
    {
      title: 'A fourth server',
      text: [
        'Two new servers, n4 and n5, are running. The cluster still consists of n1, n2 and n3. Click n4 and make it a voter.',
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
          says: 'Make it a voter',
          when: exists(leader, ({ membership }) =>
            [...membership.voters, ...membership.learners].includes(4),
          ),
          show: [changeVoters((now) => [...now, 4])],
        },
      ],
      hint: "The button is in n4's Members section. Then press Play.",
      speed: 1 / 30,
    },
    {
      title: 'Learn first, vote later',
      text: [
        "n4's log is empty, so its vote would only slow down every decision. It joins as a **learner**: it receives the log, but it can't vote until it has caught up. n4 finds that out from the log itself.",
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
        "Servers can't all switch to the new list at the same moment. For a while, an old and a new majority could decide different things. So both must agree, which is called **joint consensus**.",
      ],
      source: 'Raft paper, section 6 and figure 11',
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
        "Now remove a follower. The cluster tells it that it no longer belongs, so it won't disturb the others with elections.",
      ],
      source: 'Raft dissertation, section 4.2.3',
      note: listNote,
      goals: [
        {
          says: 'Remove a follower, and play until the change is complete',
          when: (context) =>
            noChange(context) && voters(context).length < voters(context.before).length,
          show: [changeVoters((now, run) => now.filter((id) => id !== leaving(run)?.id))],
          highlight: [(run) => (noChange(run) ? serverElement(leaving) : PLAY)(run)],
        },
      ],
      hint: 'Click a follower and choose Remove in its Members section.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: remove the leader',
      text: [
        'Remove the leader itself, and get a write acknowledged by the next one. The old leader completes the change first, but its own copy no longer counts.',
      ],
      source: 'Raft dissertation, section 4.2.2',
      note: listNote,
      goals: [
        {
          says: 'Remove the leader, and play until another server leads',
          when: (context) =>
            leaderChanged(context) && !voters(context).includes(leader(context.before)?.id ?? 0),
          show: [changeVoters((now, run) => now.filter((id) => id !== leader(run)?.id))],
          highlight: [serverElement(leader)],
        },
        {
          says: 'Get a write acknowledged',
          when: writeAcknowledged,
          show: [put(1, 'lamp', 'lit')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Click the leader and choose Remove in its Members section. Then play.',
      speed: 1 / 20,
    },
  ],
  close:
    'The member list is an entry in the log. A server uses the newest list in its log, even before that entry is committed.',
};

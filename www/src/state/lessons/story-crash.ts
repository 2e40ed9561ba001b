/** The short lesson "Your turn" after the story "The leader crashes". */
import {
  all,
  candidate,
  downOrIsolated,
  downServer,
  entryElement,
  exists,
  leader,
  newLeaderElected,
  onServer,
  PLAY,
  restart,
  SECOND_CLIENT,
  send,
  sent,
  serverElement,
  valueRead,
} from './conditions';
import { majorities, sharedNote } from './crash-picture';
import type { Condition, Lesson, Move } from './lesson';
import { ONE_RESTART, THE_LEADER } from './moves';

const CRASH_LEADER: Move = { verbs: ['crash'], target: THE_LEADER };
const leaderDown: Condition = ({ nodes, before }) =>
  nodes.some(({ id, status }) => id === leader(before)?.id && status === 'down');
const oneLeft = downOrIsolated(2);
const read = send(2, 'GET color');

export const lesson: Lesson = {
  id: 'story-crash',
  title: 'Your turn',
  opening: { scenario: 'lesson-crash', at: 650_000 },
  steps: [
    {
      title: 'Two majorities share a server',
      text: [
        'Crash the leader at any moment. Two servers have stored its last committed write, and two will elect the next leader. There are only three servers, so at least one does both. It votes only for a server that has the write.',
      ],
      source: 'Raft paper, section 5.4',
      logs: true,
      key: 'color',
      majorities,
      note: sharedNote,
      marks: [entryElement((run) => majorities(run)[0]?.entry)],
      goals: [
        {
          says: 'Crash the leader',
          when: leaderDown,
          allows: [CRASH_LEADER],
          show: [onServer(leader, 'crash')],
          highlight: [serverElement(leader)],
        },
        { says: 'Play until a new leader is elected', when: newLeaderElected, highlight: [PLAY] },
      ],
      hint: 'Click n1 and choose Crash. Then press Play.',
    },
    {
      title: 'A second crash',
      text: [
        'Crash the new leader, too, and leave one server running. It asks for votes, gets no answer, and never leads. Restart one of the others, and send `GET color`.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        {
          says: 'Crash the new leader',
          when: oneLeft,
          allows: [CRASH_LEADER],
          show: [onServer(leader, 'crash')],
          highlight: [serverElement(leader)],
        },
        {
          says: 'Play until the last server asks for votes',
          when: all(oneLeft, exists(candidate)),
          highlight: [PLAY],
        },
        {
          says: 'Restart a server',
          when: downOrIsolated(1),
          allows: [ONE_RESTART],
          show: [restart],
          highlight: [serverElement(downServer)],
        },
        {
          says: 'Click c2, send `GET color`, and play',
          when: all(sent('GET color', 2), valueRead(2)),
          show: [read],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'Click a crashed server and choose Restart. Two of three are a majority again.',
      speed: 1 / 10,
    },
  ],
  close:
    'Any two of three servers can carry on: every write that got an answer is on at least two of them. A crashed leader costs a short pause.',
};

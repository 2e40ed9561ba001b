/** The leader crashes: two of three servers carry on, and nothing is lost. */
import {
  all,
  candidate,
  downOrIsolated,
  downServer,
  exists,
  follower,
  leader,
  leaderDownOrIsolated,
  newLeaderElected,
  not,
  onServer,
  PLAY,
  request,
  restart,
  SECOND_CLIENT,
  serverElement,
  valueRead,
} from './conditions';
import type { Lesson } from './lesson';

const oneLeft = downOrIsolated(2);
const read = request(2, { do: 'get', key: 'key-3' });

export const lesson: Lesson = {
  id: 'leader-crash',
  title: 'Crash the leader',
  opening: { scenario: 'lesson-crash', at: 650_000 },
  steps: [
    {
      title: 'Crash the leader',
      text: [
        'A client is writing keys, and three servers keep copies. n1, with the crown, is the **leader**: every write goes through it. Crash it.',
      ],
      source: 'Raft paper, section 5',
      logs: true,
      goals: [
        {
          says: 'Crash the leader',
          when: leaderDownOrIsolated,
          show: [onServer(leader, 'crash')],
          highlight: [serverElement(leader)],
        },
      ],
      hint: 'Click n1 and choose Crash.',
    },
    {
      title: 'Two servers carry on',
      text: [
        'The other two hear nothing from n1. After 150 to 300 ms, one of them asks to be the new leader. Two of three votes are enough.',
      ],
      source: 'Raft paper, section 5.2',
      logs: true,
      goals: [
        { says: 'Play until a new leader is elected', when: newLeaderElected, highlight: [PLAY] },
      ],
      hint: 'Just press Play. If both servers ask at the same time, they try again.',
      speed: 1 / 100,
    },
    {
      title: 'Nothing is lost',
      text: [
        'Read `key-3`, which the client wrote before the crash. The new leader has it. The client gets its answer only after two of three servers have stored the write.',
      ],
      source: 'Raft paper, sections 5.3 and 5.4',
      logs: true,
      goals: [
        {
          says: 'Click client c2 and get `key-3`',
          when: valueRead,
          show: [read],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'In the card of c2, choose Get, enter `key-3` and send. Then press Play.',
      speed: 1 / 20,
    },
    {
      title: 'Challenge: a second crash',
      text: [
        'Crash the new leader, too, and leave one server running. It asks for votes, gets no answer, and never leads. Restart one of the others, and read `key-3` again.',
      ],
      source: 'Raft paper, section 5.2',
      goals: [
        {
          says: 'Crash servers until one is left',
          when: oneLeft,
          show: [onServer(leader, 'crash'), onServer(follower, 'crash')],
          highlight: [serverElement(leader)],
        },
        {
          says: 'Play until the last server asks for votes',
          when: all(oneLeft, exists(candidate)),
          missed: {
            when: not(oneLeft),
            says: 'Two servers are running again, so they can elect a leader. Crash one of them.',
          },
          highlight: [PLAY],
        },
        {
          says: 'Restart a server',
          when: not(oneLeft),
          show: [restart],
          highlight: [serverElement(downServer)],
        },
        { says: 'Get `key-3` again', when: valueRead, show: [read], highlight: [SECOND_CLIENT] },
      ],
      hint: 'Click a crashed server and choose Restart. Two of three are a majority again.',
      speed: 1 / 10,
    },
  ],
  close:
    'Any two of three servers can carry on: every write that got an answer is on at least two of them. A crashed leader costs a short pause.',
};

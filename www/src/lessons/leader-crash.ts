/** The leader crashes: two of three servers carry on, and nothing is lost. */
import {
  act,
  all,
  candidate,
  downOrIsolated,
  downServer,
  entryElement,
  exists,
  follower,
  leader,
  leaderDownOrIsolated,
  newLeaderElected,
  not,
  onServer,
  PLAY,
  restart,
  SECOND_CLIENT,
  serverElement,
  valueRead,
} from './conditions';
import { followedRequest, majorities, sharedNote } from './crash-picture';
import type { Condition, Lesson } from './lesson';

const oneLeft = downOrIsolated(2);
/** A link of release 0.2.0 has a run with other keys. */
const read = act(({ details }) => {
  const written = details.flatMap(({ cache }) => cache?.lastWritten?.[1] ?? []);
  return { do: 'get', client: 2, key: written.find((key) => key.startsWith('key-')) ?? 'color' };
});

/** Already while the answer is on its way: with its arrival, c1 shows its next request. */
const writeAnswered: Condition = (run) => {
  const asked = followedRequest(run)?.id ?? 0;
  return (
    (leader(run)?.term ?? 0) > 1 &&
    (run.clients[0]?.current == null ||
      run.messages.some(({ from, to }) => to === 'c1' && from === `n${leader(run)?.id}`) ||
      run.past.some(({ id, place, kind }) => id > asked && place === 'c1' && kind === 'answered'))
  );
};

export const lesson: Lesson = {
  id: 'leader-crash',
  title: 'Crash the leader',
  opening: { scenario: 'lesson-crash', at: 650_000 },
  steps: [
    {
      title: 'Crash the leader',
      text: [
        'A client is writing keys, and three servers keep copies in their logs. n1, with the crown, is the **leader**: every write goes through it. Crash it in the middle of a write.',
      ],
      source: 'Raft paper, section 5',
      logs: true,
      key: 'color',
      marks: [entryElement((run) => leader(run)?.last)],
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
        'The other two hear nothing from n1. After 150 to 300 ms, one of them asks to be the new leader. Two of three votes are enough. Meanwhile c1 waits for the answer to its write.',
      ],
      source: 'Raft paper, section 5.2',
      logs: true,
      key: 'color',
      goals: [
        { says: 'Play until a new leader is elected', when: newLeaderElected, highlight: [PLAY] },
      ],
      hint: 'Just press Play. If both servers ask at the same time, they try again.',
      speed: 1 / 100,
    },
    {
      title: 'Nothing is lost',
      text: [
        'Two servers stored the marked write before it was **committed**, and two elected the new leader. With three servers, one is in both pairs. It votes only for a server that has the write.',
      ],
      source: 'Raft paper, sections 5.3 and 5.4',
      logs: true,
      majorities,
      note: sharedNote,
      key: 'color',
      marks: [entryElement((run) => majorities(run)[0]?.entry)],
      goals: [
        {
          says: 'Click client c2 and send `GET color`',
          when: valueRead,
          show: [read],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'In the card of c2, send `GET color`.',
      speed: 1 / 20,
    },
    {
      title: 'The interrupted write',
      text: [
        "c1's last write got no answer, so c1 asks again after 500 ms. If the new leader has that write already, it skips the copy. So the write happens once.",
      ],
      source: 'Raft paper, sections 5.4.2 and 8',
      logs: true,
      key: 'visits',
      endsOn: ['duplicate', 'committed'],
      goals: [
        { says: 'Play until the new leader answers c1', when: writeAnswered, highlight: [PLAY] },
      ],
      hint: 'Just press Play. c1 tries one server after the other.',
      speed: 1 / 30,
    },
    {
      title: 'Challenge: a second crash',
      text: [
        'Crash the new leader, too, and leave one server running. It asks for votes, gets no answer, and never leads. Restart one of the others, and send `GET color` again.',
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
        {
          says: 'Send `GET color` again',
          when: valueRead,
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

/** Two logs disagree, as in figure 7 of the Raft paper, and the write is not lost. */
import {
  all,
  allCaughtUp,
  BREAK,
  CLIENT,
  exists,
  happened,
  heal,
  isolatedServer,
  LOGS,
  leader,
  logConflict,
  newLeaderElected,
  OPEN_ENTRY,
  onServer,
  PLAY,
  playUntil,
  put,
  SECOND_CLIENT,
  serverElement,
  writeAcknowledged,
  writeAcknowledgedBy,
} from './conditions';
import type { Lesson } from './lesson';

export const lesson: Lesson = {
  id: 'log-conflict',
  title: 'Two logs disagree',
  opening: { scenario: 'lesson-patient-clients', at: 400_000 },
  needsRequests: true,
  steps: [
    {
      title: 'Write to a leader that is cut off',
      text: [
        'Isolate the leader, then send `SET boat one` with client c1. c1 still reaches the old leader, which adds an entry to its log. But that entry reaches no other server.',
      ],
      source: 'Raft paper, section 5.3',
      logs: true,
      endsOn: ['sent'],
      marks: [OPEN_ENTRY],
      goals: [
        {
          says: 'Isolate the leader',
          when: exists(isolatedServer, (node) => node.role === 'leader'),
          show: [onServer(leader, 'isolate')],
          highlight: [serverElement(leader)],
        },
        {
          says: "Play until it has an entry that isn't committed",
          when: exists(isolatedServer, (node) => node.last > node.commit),
          show: [put(1, 'boat', 'one')],
          highlight: [CLIENT],
        },
      ],
      hint: 'Isolate, write, then press Play, in this order. The leader steps down after 300 ms.',
    },
    {
      title: 'One index, two entries',
      text: [
        'The other two servers elect a leader, and its first entry gets the same index. Now two logs disagree. Look for one column with two colors.',
      ],
      source: 'Raft paper, section 5.3 and figure 7',
      logs: true,
      goals: [
        { says: 'Play until there is a new leader', when: newLeaderElected, highlight: [PLAY] },
        { says: 'Play until two logs disagree at one index', when: logConflict, highlight: [LOGS] },
        {
          says: 'Get a write by c2 acknowledged',
          when: writeAcknowledgedBy(2),
          show: [put(2, 'boat', 'two')],
          highlight: [SECOND_CLIENT],
        },
      ],
      hint: 'Click c2 and send `SET boat two`.',
      speed: 1 / 20,
    },
    {
      title: 'The new leader decides',
      text: [
        'Heal the network. The new leader finds the last entry that both logs share, and the old leader replaces everything after it. A leader never removes entries from its own log.',
      ],
      source: 'Raft paper, section 5.3',
      logs: true,
      endsOn: ['truncated'],
      goals: [
        {
          says: 'Heal the network',
          when: (context) => context.cuts.length === 0,
          show: [heal],
          highlight: [BREAK],
        },
        {
          says: 'Play until a server removes an entry',
          when: happened('truncated'),
          highlight: [LOGS],
        },
        { says: 'Play until all three servers are equal', when: allCaughtUp, highlight: [PLAY] },
      ],
      hint: 'Choose Break something, then Heal network. Then play or step forward.',
      speed: 1 / 40,
    },
    {
      title: 'Challenge: lose the entry, keep the write',
      text: [
        'Write something, and make a server remove the entry. Then get your write acknowledged all the same.',
      ],
      source: 'Raft paper, sections 5.3 and 8',
      logs: true,
      goals: [
        {
          says: 'Have an entry removed and a write acknowledged',
          when: all(happened('truncated'), writeAcknowledged),
          show: [
            onServer(leader, 'isolate'),
            put(
              1,
              'boat',
              'three',
              exists(isolatedServer, (node) => node.last > node.commit),
            ),
            playUntil(writeAcknowledged),
            heal,
          ],
          highlight: [serverElement(leader), CLIENT],
        },
      ],
      hint: 'Isolate the leader and write with c1, as before. A client without an answer asks another server. Then heal the network.',
      speed: 1 / 10,
    },
  ],
  close:
    'Raft removes only entries that were never committed. A client that got no answer asks again, so its write is not lost.',
};

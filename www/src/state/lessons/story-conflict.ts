/** The short lesson "Your turn" after the story "Two logs disagree". */
import {
  all,
  CLIENT,
  exists,
  happened,
  heal,
  isolatedServer,
  leader,
  onServer,
  playUntil,
  put,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { Lesson } from './lesson';

export const lesson: Lesson = {
  id: 'story-conflict',
  title: 'Your turn',
  opening: { scenario: 'lesson-patient-clients', at: 400_000 },
  needsRequests: true,
  steps: [
    {
      title: 'Lose an entry, keep the write',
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
              'one',
              exists(isolatedServer, (node) => node.last > node.commit),
            ),
            playUntil(writeAcknowledged),
            heal,
          ],
          highlight: [serverElement(leader), CLIENT],
        },
      ],
      hint: 'Isolate the leader and write with c1. A client without an answer asks another server. Then heal the network.',
      speed: 1 / 10,
    },
  ],
  close:
    'Raft removes only entries that were never committed. A client that got no answer asks again, so its write is not lost.',
};

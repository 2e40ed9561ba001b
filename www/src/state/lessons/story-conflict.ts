/** The short lesson "Your turn" after the story "Two logs disagree". */
import {
  all,
  BREAK,
  CLIENT,
  exists,
  firstOf,
  happened,
  heal,
  isolatedServer,
  leader,
  not,
  onServer,
  PLAY,
  playUntil,
  send,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { Condition, Lesson } from './lesson';

/** Holds if an entry of a later term has the index of a client's write. */
const writeReplaced: Condition = ({ stage }) => {
  const entries = stage?.entries ?? [];
  return entries.some(
    (write) =>
      write.key != null &&
      entries.some(({ index, term }) => index === write.index && term > write.term),
  );
};

export const lesson: Lesson = {
  id: 'story-conflict',
  title: 'Your turn',
  opening: { scenario: 'lesson-patient-clients', at: 400_000 },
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
          says: 'Have the entry of your write removed, and the write acknowledged',
          when: all(happened('truncated'), writeReplaced, writeAcknowledged),
          allows: 'anything',
          missed: [
            {
              when: all(writeAcknowledged, not(writeReplaced)),
              says: 'The write has its OK, but none of its entries has to go. Isolate the leader, and send the write before you play.',
            },
          ],
          show: [
            onServer(leader, 'isolate'),
            send(
              1,
              'SET boat one',
              exists(isolatedServer, (node) => node.last > node.commit),
            ),
            playUntil(writeAcknowledged),
            heal,
          ],
          highlight: [
            firstOf(
              [
                [all(writeAcknowledged, exists(isolatedServer)), BREAK],
                [writeReplaced, PLAY],
                [exists(isolatedServer), CLIENT],
              ],
              serverElement(leader),
            ),
          ],
        },
      ],
      hint: 'Isolate the leader and write with c1. A client without an answer asks another server. Then heal the network.',
      speed: 1 / 10,
    },
  ],
  close:
    'Raft removes only entries that were never committed. A client that got no answer asks again, so its write is not lost.',
};

/** The short lesson "Your turn" after the story "A write is replicated". */
import {
  acknowledged,
  all,
  CLIENT,
  exists,
  follower,
  isolatedServer,
  leader,
  leaderConnected,
  onServer,
  send,
  serverElement,
} from './conditions';
import type { Lesson } from './lesson';
import { A_FOLLOWER, toSend } from './moves';

export const lesson: Lesson = {
  id: 'story-write',
  title: 'Your turn',
  opening: { scenario: 'lesson-write', at: 400_000 },
  steps: [
    {
      title: 'Two copies are enough',
      text: ['Get an OK for a write that one running server has never received.'],
      source: 'Raft paper, section 5.3',
      logs: true,
      key: 'fruit',
      goals: [
        {
          says: 'Isolate a follower',
          when: all(exists(isolatedServer), leaderConnected),
          allows: [{ verbs: ['isolate'], target: A_FOLLOWER }],
          show: [onServer(follower, 'isolate')],
          highlight: [serverElement(follower)],
        },
        {
          says: 'Click c1, send `SET fruit pear`, and play',
          when: all(acknowledged('SET fruit pear', 1), (context) =>
            context.nodes.some(
              (node) => node.status === 'up' && node.last < (leader(context)?.commit ?? 0),
            ),
          ),
          allows: [toSend('SET fruit pear', 1)],
          show: [send(1, 'SET fruit pear')],
          highlight: [CLIENT],
        },
      ],
      hint: 'The leader needs one follower, not both. Click the other one, and choose Isolate.',
    },
  ],
  close:
    'A write is safe once a majority has it on disk, and the client gets its answer only then. Slow servers catch up later.',
};

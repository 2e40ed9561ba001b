/** The short lesson "Your turn" after the story "A snapshot is reconciled". */
import {
  act,
  all,
  downServer,
  exists,
  firstOf,
  happened,
  leader,
  onServer,
  PLAY,
  playUntil,
  restart,
  selected,
  send,
  server,
  serverElement,
  writeAcknowledged,
} from './conditions';
import type { FindElement, FindServer, Lesson } from './lesson';
import { ANY_WRITES, ONE_RESTART } from './moves';

const third = server(3);
const recreate = act((run) => ({ do: 'recreate_cluster', except: [downServer(run)?.id ?? 3] }));
/**
 * A voter with a new incarnation: it had lost its data, and the entry that restores its vote is
 * committed.
 */
const renewedVoter: FindServer = (run) =>
  run.nodes.find(
    ({ status, incarnation, standing, membership }) =>
      status === 'up' && incarnation > 1 && standing === 'voter' && membership.committed,
  );

const NEXT: FindElement = (run) => (run.playing ? undefined : '[data-next-step]');

export const lesson: Lesson = {
  id: 'story-reconcile',
  title: 'Your turn',
  opening: { scenario: 'lesson-three', at: 600_000 },
  steps: [
    {
      title: 'Bring back an old disk',
      text: [
        'Bring a server back with data from an old cluster, and watch it recover. Crash n3, start a new cluster without it, then restart it.',
      ],
      logs: true,
      goals: [
        {
          says: 'Start a new cluster while a server is down',
          when: all(happened('recreated'), exists(downServer)),
          allows: [ANY_WRITES, { verbs: ['crash'] }, { verbs: ['recreate_cluster'] }],
          missed: [
            {
              when: happened('recreated'),
              says: 'The new cluster must leave out the crashed server.',
            },
          ],
          pauses: [
            {
              when: exists(downServer),
              says: 'Start a new cluster without that server, in the section Disk of its card',
              move: recreate,
            },
          ],
          show: [
            send(1, 'SET old life'),
            playUntil(writeAcknowledged),
            onServer(third, 'crash'),
            recreate,
          ],
          highlight: [
            firstOf(
              [[selected(downServer), () => '[data-recreate]']],
              serverElement((run) => downServer(run) ?? third(run)),
            ),
          ],
        },
        {
          says: 'Restart the server, so that it checks its disk',
          when: happened('set-aside'),
          allows: [ANY_WRITES, ONE_RESTART],
          show: [
            playUntil(exists(leader)),
            send(2, 'SET new life'),
            playUntil(writeAcknowledged),
            restart,
          ],
          highlight: [(run) => serverElement(downServer)(run) ?? PLAY(run)],
        },
        {
          says: 'Play until it can vote again, or choose Show the steps',
          when: exists(renewedVoter),
          highlight: [NEXT, PLAY],
        },
      ],
      hint: 'Write a key first, so that n3 has data. "New cluster without n3" is in n3\'s Disk section.',
      speed: 1 / 20,
    },
  ],
  close:
    'The old data is intact, so no checksum finds this fault, and every cluster counts from 1. So every file names its cluster, and a server sets aside what is not its own.',
};

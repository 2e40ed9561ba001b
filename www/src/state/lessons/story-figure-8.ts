/** The short lesson "Your turn" after the story "An entry from an older term". */

import type { NodeView } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
import {
  all,
  entryElement,
  exists,
  firstOf,
  happened,
  leader,
  leaderChanged,
  leaderConnected,
  newLeaderElected,
  not,
  onServer,
  PLAY,
  playUntil,
  restart,
  server,
  serverElement,
} from './conditions';
import type { Lesson, Note } from './lesson';

const oldEntry = entryElement(() => 4);
/** Shows the term of a server's last entry, which elections compare first. */
const lastTermNote = ({ lastTerm }: NodeView): Note => ({ text: `last entry: term ${lastTerm}` });

export const lesson: Lesson = {
  id: 'story-figure-8',
  title: 'Your turn',
  opening: { scenario: 'figure-8', at: 1_592_000 },
  steps: [
    {
      title: 'An old entry spreads',
      text: [
        'In this run, n1 leads term 3, and is copying entry 4 of term 1 to a third server. n5 is down, and has another entry 4, from term 2.',
      ],
      source: 'Raft paper, figure 8 (c)',
      logs: true,
      marks: [oldEntry],
      note: lastTermNote,
      goals: [
        {
          says: 'Play until three of five servers have stored the old entry',
          when: happened('commit-withheld'),
          highlight: [PLAY],
        },
      ],
      speed: 1 / 80,
    },
    {
      title: 'Overwrite it',
      text: ['A majority has entry 4, but n1 does not commit it. Show that n1 is right to wait.'],
      source: 'Raft paper, figure 8 (d)',
      logs: true,
      marks: [oldEntry],
      note: lastTermNote,
      goals: [
        {
          says: 'Make n5 the leader, so that it overwrites that entry',
          allows: 'anything',
          allowsPast: true,
          missed: [
            {
              when: ({ nodes }) => nodes.some(({ commit, id }) => id === 1 && commit > 4),
              says: 'n1 has committed an entry of its own term, and entry 4 with it. Isolate n1 before you play.',
            },
          ],
          // n5 is the only server with another entry at that index.
          when: (context) =>
            leader(context)?.id === 5 &&
            context.since.some((event) => hasKind(event, 'truncated') && event.place !== 'n5'),
          show: [onServer(leader, 'isolate'), restart, playUntil(newLeaderElected)],
          highlight: [
            firstOf(
              [
                [all(leaderConnected, not(leaderChanged)), serverElement(leader)],
                [exists(server(5), ({ status }) => status !== 'up'), serverElement(server(5))],
              ],
              PLAY,
            ),
          ],
        },
      ],
      hint: 'Isolate n1 before its own entry from term 3 spreads. Then restart n5. Too late? Step back.',
      speed: 1 / 20,
    },
  ],
  close:
    'A leader counts copies only for entries of its own term. Older entries are committed along with them. So a committed entry is never overwritten.',
};

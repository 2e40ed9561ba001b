/** Figure 8 of the Raft paper: a majority has stored an entry, and it is overwritten. */

import type { NodeView } from '../core/core';
import { hasKind } from '../core/event-kinds';
import {
  downServer,
  entryElement,
  happened,
  leader,
  newLeaderElected,
  onServer,
  PLAY,
  playUntil,
  restart,
  serverElement,
} from './conditions';
import type { Lesson, Note } from './lesson';

const oldEntry = entryElement(() => 4);
/** Elections compare this first. */
const lastTermNote = ({ lastTerm }: NodeView): Note => ({ text: `last entry: term ${lastTerm}` });

export const lesson: Lesson = {
  id: 'figure-8',
  title: 'A majority is not enough',
  opening: { scenario: 'figure-8', at: 1_592_000 },
  steps: [
    {
      title: 'An old entry spreads',
      text: [
        "n1 leads term 3. It is copying entry 4, from term 1, which only two of five servers have. Soon n3 will have stored it, too. Cut links and n3's slow disk hold back entry 5, from term 3.",
      ],
      source: 'Raft paper, section 5.4.2 and figure 8',
      logs: true,
      marks: [oldEntry],
      goals: [
        {
          says: 'Play until three of five servers have stored the old entry',
          when: happened('commit-withheld'),
          highlight: [PLAY],
        },
      ],
      hint: 'Press Play and watch the logs.',
      speed: 1 / 80,
    },
    {
      title: 'n1 waits',
      text: [
        'Three of five servers have stored entry 4, but n1 does not commit it. n5 is down, and its disk has a different entry at the same index, from term 2.',
      ],
      source: 'Raft paper, section 5.4.2 and figure 8',
      logs: true,
      marks: [oldEntry],
      note: lastTermNote,
      goals: [
        {
          asks: 'Why does n1 wait?',
          choices: [
            {
              text: 'The entry is only in memory',
              right: false,
              because: 'A follower reports an entry only after its disk has stored it.',
            },
            {
              text: 'n5 could still become the leader and overwrite it',
              right: true,
              because:
                "The last entry in n5's log is from a newer term than theirs, so n3 and n4 would vote for n5.",
            },
            {
              text: 'No client asked for it',
              right: false,
              because: 'That makes no difference.',
            },
          ],
        },
      ],
      hint: 'Which servers would vote for n5 if it came back?',
    },
    {
      title: 'Challenge: overwrite it',
      text: [
        'Show that n1 is right to wait. Make n5 the leader, and it will overwrite the entry that three servers have stored.',
      ],
      source: 'Raft paper, figure 8 (d)',
      logs: true,
      marks: [oldEntry],
      note: lastTermNote,
      goals: [
        {
          says: 'Have an entry removed that a majority had stored',
          // n5 is the only server with another entry at that index.
          when: (context) =>
            context.since.some((event) => hasKind(event, 'truncated') && event.place !== 'n5'),
          show: [onServer(leader, 'isolate'), restart, playUntil(newLeaderElected)],
          highlight: [serverElement(leader), serverElement(downServer)],
        },
      ],
      hint: 'Isolate n1 now, before its own entry from term 3 spreads. Then restart n5. Too late? Step back.',
      speed: 1 / 20,
    },
  ],
  close:
    'A leader counts copies only for entries of its own term. Older entries are committed along with them. So a committed entry is never overwritten.',
};

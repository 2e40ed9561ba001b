/** The lessons that come with the playground. Each is loaded when it is begun. */
import type { LessonEntry } from './lesson';

/** The lessons on subjects that have no story. */
export const LESSONS: readonly LessonEntry[] = [
  {
    id: 'election',
    name: 'Electing a leader',
    about: 'Timers, votes and terms.',
    load: () => import('./election'),
  },
  {
    id: 'commit',
    name: 'How many servers can fail?',
    about: 'Two of five can. See what happens when a third one fails.',
    load: () => import('./commit'),
  },
  {
    id: 'partitions',
    name: 'A network cut in two',
    about: 'Why only one side can go on.',
    load: () => import('./partitions'),
  },
  {
    id: 'exactly-once',
    name: 'Count every visit once',
    about: 'A lost answer, a repeated request, and a counter that is still right.',
    load: () => import('./exactly-once'),
  },
  {
    id: 'leases',
    name: 'Fast reads, wrong clocks',
    about: 'Why a leader asks before it answers, and when it can skip that.',
    load: () => import('./leases'),
  },
  {
    id: 'membership',
    name: 'Add and remove servers',
    about: 'Grow the cluster, shrink it, remove its leader.',
    load: () => import('./membership'),
  },
  {
    id: 'advisor',
    name: 'A cache that gets bad advice',
    about: 'The leader learns which keys to drop. Then a model lies to it.',
    load: () => import('./eviction'),
  },
  {
    id: 'mistake',
    name: 'Find the bug',
    about: 'These servers break one rule of Raft. Which one?',
    load: () => import('./find-the-bug'),
  },
];

/** "Your turn" is a short lesson at the end of a story. It has the id of that story. */
export const TURNS: readonly LessonEntry[] = [
  {
    id: 'story-write',
    name: 'Your turn: two copies are enough',
    about: 'Write while a follower is cut off.',
    load: () => import('./story-write'),
  },
  {
    id: 'story-crash',
    name: 'Your turn: crash two leaders',
    about: 'See which server keeps a write safe, and when the cluster stops.',
    load: () => import('./story-crash'),
  },
  {
    id: 'story-catch-up',
    name: 'Your turn: crash at the worst moment',
    about: 'Interrupt a follower while it gets an entry, and then a snapshot.',
    load: () => import('./story-catch-up'),
  },
  {
    id: 'story-reconcile',
    name: 'Your turn: bring back an old disk',
    about: 'Restart a server with the data of another cluster.',
    load: () => import('./story-reconcile'),
  },
  {
    id: 'story-conflict',
    name: 'Your turn: lose an entry, keep the write',
    about: 'Make a server remove the entry of your write.',
    load: () => import('./story-conflict'),
  },
  {
    id: 'story-figure-8',
    name: 'Your turn: overwrite an entry',
    about: 'Three of five servers have it, and that is not enough.',
    load: () => import('./story-figure-8'),
  },
];

export const lessonEntry = (id: string): LessonEntry | undefined =>
  [...LESSONS, ...TURNS].find((entry) => entry.id === id);

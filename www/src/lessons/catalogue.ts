/** The lessons in the order in which they are best taken. Each is loaded when it is begun. */
import type { LessonEntry, LessonGroup } from './lesson';

export const GROUPS: readonly LessonGroup[] = [
  {
    name: 'Start here',
    lessons: [
      {
        id: 'leader-crash',
        title: 'Crash the leader',
        about: 'Three servers keep one cache. Take one away and see what is lost.',
        minutes: 2,
        load: () => import('./leader-crash').then((module) => module.lesson),
      },
      {
        id: 'election',
        title: 'Electing a leader',
        about: 'Timers, votes and terms.',
        minutes: 3,
        load: () => import('./election').then((module) => module.lesson),
      },
      {
        id: 'replication',
        title: 'How a write is stored',
        about: 'From the client to a majority, and back.',
        minutes: 3,
        load: () => import('./replication').then((module) => module.lesson),
      },
      {
        id: 'commit',
        title: 'How many servers can fail?',
        about: 'Two of five can. See what happens when a third one fails.',
        minutes: 3,
        load: () => import('./commit').then((module) => module.lesson),
      },
    ],
  },
  {
    name: 'When something fails',
    lessons: [
      {
        id: 'catch-up',
        title: 'A follower catches up',
        about: 'What a crash takes, what the disk keeps.',
        minutes: 3,
        load: () => import('./catch-up').then((module) => module.lesson),
      },
      {
        id: 'partitions',
        title: 'A network cut in two',
        about: 'Why only one side can go on.',
        minutes: 4,
        load: () => import('./partitions').then((module) => module.lesson),
      },
      {
        id: 'log-conflict',
        title: 'Two logs disagree',
        about: 'How Raft decides which entry stays.',
        minutes: 3,
        load: () => import('./log-conflict').then((module) => module.lesson),
      },
      {
        id: 'snapshots',
        title: 'A snapshot replaces the log',
        about: 'What happens when a follower is too far behind.',
        minutes: 4,
        load: () => import('./snapshots').then((module) => module.lesson),
      },
      {
        id: 'another-life',
        title: 'The snapshot from the future',
        about: 'A server restarts with a snapshot of another cluster.',
        minutes: 5,
        load: () => import('./another-life').then((module) => module.lesson),
      },
    ],
  },
  {
    name: 'What clients see',
    lessons: [
      {
        id: 'exactly-once',
        title: 'Count every visit once',
        about: 'A lost answer, a repeated request, and a counter that is still right.',
        minutes: 3,
        load: () => import('./exactly-once').then((module) => module.lesson),
      },
      {
        id: 'leases',
        title: 'Fast reads, wrong clocks',
        about: 'Why a leader asks before it answers, and when it can skip that.',
        minutes: 5,
        load: () => import('./leases').then((module) => module.lesson),
      },
    ],
  },
  {
    name: 'Go further',
    lessons: [
      {
        id: 'membership',
        title: 'Add and remove servers',
        about: 'Grow the cluster, shrink it, remove its leader.',
        minutes: 4,
        load: () => import('./membership').then((module) => module.lesson),
      },
      {
        id: 'figure-8',
        title: 'A majority is not enough',
        about:
          'Figure 8 of the Raft paper: three of five servers have an entry, and it still disappears.',
        minutes: 3,
        load: () => import('./figure-8').then((module) => module.lesson),
      },
      {
        id: 'advisor',
        title: 'A cache that gets bad advice',
        about: 'The leader learns which keys to drop. Then a model lies to it.',
        minutes: 5,
        load: () => import('./advisor').then((module) => module.lesson),
      },
      {
        id: 'mistake',
        title: 'Find the bug',
        about: 'These servers break one rule of Raft. Which one?',
        minutes: 4,
        load: () => import('./mistake').then((module) => module.lesson),
      },
    ],
  },
];

export const lessonEntry = (id: string): LessonEntry | undefined =>
  GROUPS.flatMap((group) => group.lessons).find((entry) => entry.id === id);

/** The stories that come with the page. The first screen names them before the core, which has their files, is there. */
export const FIRST_STORIES = [
  { id: 'story-write', name: 'A write is replicated', picture: 'replication' },
  { id: 'story-crash', name: 'The leader crashes', picture: 'leader-crash' },
  { id: 'story-catch-up', name: 'A follower catches up', picture: 'catch-up' },
  { id: 'story-reconcile', name: 'A snapshot is reconciled', picture: 'another-life' },
] as const;

/** Each ends with the next one. */
export const STORY_ORDER: readonly string[] = [
  ...FIRST_STORIES.map(({ id }) => id),
  'story-conflict',
  'story-read',
  'lost-lock',
  'paused-lock-holder',
  'partial-partition',
  'slow-disk-elections',
  'hanging-disk',
  'two-data-centers',
  'never-catches-up',
];

/** The stories that come with the playground. */

/** The order of the stories. Each ends with a button for the next one. */
export const STORY_ORDER: readonly string[] = [
  'story-write',
  'story-crash',
  'story-catch-up',
  'story-reconcile',
  'story-conflict',
  'story-figure-7',
  'story-figure-8',
  'story-read',
  'lost-lock',
  'paused-lock-holder',
  'partial-partition',
  'slow-disk-elections',
  'hanging-disk',
  'two-data-centers',
  'never-catches-up',
];

/** Returns the id of the next story, if `id` names a story that has one. */
export const storyAfter = (id = ''): string | undefined =>
  STORY_ORDER.find((_, at) => STORY_ORDER[at - 1] === id);

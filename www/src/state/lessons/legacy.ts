/**
 * Redirects lessons of earlier releases to the stories that replaced them, so that their links and
 * progress still work.
 */

/** The story of each such lesson, and the step at which the lesson's subject begins. */
const REPLACED_LESSONS: ReadonlyMap<string, { story: string; step?: number }> = new Map([
  ['leader-crash', { story: 'story-crash' }],
  ['replication', { story: 'story-write' }],
  ['catch-up', { story: 'story-catch-up' }],
  ['snapshots', { story: 'story-catch-up', step: 6 }],
  ['log-conflict', { story: 'story-conflict' }],
  ['another-life', { story: 'story-reconcile' }],
  ['figure-8', { story: 'story-figure-8' }],
]);

/** Marks a story in the stored progress if a replaced lesson had its id, as `another-life` did. */
const STORY_MARK = 'story:';

/** Returns the name under which the visitor's progress has a story. */
export const nameInProgress = (story: string): string =>
  REPLACED_LESSONS.has(story) ? STORY_MARK + story : story;

/** Returns the story that has replaced a lesson, or that a marked name in the progress means. */
export const storyOfLesson = (id: string): string | undefined =>
  id.startsWith(STORY_MARK) ? id.slice(STORY_MARK.length) : REPLACED_LESSONS.get(id)?.story;

/** Changes the address of such a lesson into that of its story. A link keeps its own run. */
export function redirectReplacedLesson(): void {
  const address = new URL(location.href);
  const query = address.searchParams;
  const successor = REPLACED_LESSONS.get(query.get('lesson') ?? '');
  if (successor === undefined) return;

  query.delete('lesson');
  if (address.hash === '') {
    query.set('scenario', successor.story);
    if (successor.step) query.set('step', String(successor.step));
  }
  history.replaceState(null, '', address);
}

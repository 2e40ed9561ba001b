/**
 * Finds out whether the learner has left a lesson's path. The texts are written for a run with only
 * the actions that the goals ask for. After any other, no goal is met, and the lesson offers its
 * way back instead of its text.
 */
import { isWriteRequest } from './conditions';
import type { Goal, GoalContext, Lesson, RunAction } from './lesson';

/** Returns what to say about the learner's detour, or undefined if there is none. */
export function detourIn(lesson: Lesson, goal: Goal, context: GoalContext): string | undefined {
  const { allows = [] } = goal;
  const { added, before, since, setup } = context;
  if (setup !== before.setup)
    return 'This lesson is written for its own seed, settings and injected bugs.';
  if (!allows.includes('past') && added.some(({ time }) => time < before.time))
    return 'You have changed the run before this task began, so it no longer fits the lesson.';

  const writes = ({ place, time }: RunAction): boolean =>
    since.some((event) => isWriteRequest(event) && event.place === place && event.time >= time);
  const isHarmless = (action: RunAction): boolean =>
    action.kind === 'request' && !(lesson.tellsValues && writes(action));
  const stray = added.find((action) => !allows.includes(action.kind) && !isHarmless(action));
  return stray && `This task doesn't ask for that: ${stray.sentence.replace(/\.$/, '')}.`;
}

import type { EventView } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
import type { Lessons } from '../lessons/lessons.svelte';
import type { Focus } from '../session/focus.svelte';
import type { ShownRun } from '../session/shown-run.svelte';
import type { Story } from '../stories/story.svelte';

const isAlert = (event: EventView | undefined): boolean => hasKind(event, 'alert', 'alert-cleared');

/**
 * Chooses the one event that the playground tells: the one that the reader has selected, else that
 * of the present step, else the most recent one.
 */
export function currentEvent(
  shown: ShownRun,
  focus: Focus,
  story: Story,
  lessons: Lessons,
  isTeaching: boolean,
): EventView | undefined {
  const { past } = shown.history;
  const selected = focus.event;
  const chosen = selected === undefined ? undefined : past.findLast(({ id }) => id === selected);
  const told = chosen ?? story.present?.event;
  if (told) return told;

  // Walkthroughs and lessons hide alerts, which they don't explain.
  const recent = lessons.endingEvent ?? shown.present;
  if (!(story.isTold || isTeaching) || !isAlert(recent)) return recent;
  return past.findLast((event) => event.weight !== 'trace' && !isAlert(event));
}

import type { EventView, PromptState } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';

/**
 * Returns a caption of what a prompt has sent or got, if that says more than the event: it is
 * newer, or the event is only a request that the prompt's server makes for its command.
 */
export function promptCaption(
  prompts: readonly PromptState[],
  event: EventView,
): string | undefined {
  const saysMore = ({ client, changedAt, open }: PromptState): boolean => {
    if (event.weight === 'story') return changedAt > event.step;
    const isOwn = hasKind(event, 'asks') && event.place === `c${client}`;
    return changedAt >= event.step || (isOwn && open?.waitsFor === 'reply');
  };
  return prompts.filter(saysMore).sort((a, b) => b.changedAt - a.changedAt)[0]?.caption;
}

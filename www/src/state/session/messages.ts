import type { Frame, MessageView } from '../../engine/core';

/**
 * Returns the messages in flight after a frame, sorted by their numbers. An unchanged message stays
 * the same object, so that only its position is drawn again.
 */
export function updateMessages(
  previous: readonly MessageView[],
  { messages, messagesGone }: Pick<Frame, 'messages' | 'messagesGone'>,
): readonly MessageView[] {
  if (messages.length === 0 && messagesGone.length === 0) return previous;
  const changed = new Set([...messagesGone, ...messages.map(({ id }) => id)]);
  const unchanged = previous.filter(({ id }) => !changed.has(id));
  return [...unchanged, ...messages].sort((one, other) => one.id - other.id);
}

import type { EventKind, EventView } from './core';

/**
 * Tells whether an event has one of these kinds. Unlike a comparison of strings, it lets the
 * compiler catch typos.
 */
export const hasKind = (event: EventView | undefined, ...kinds: readonly EventKind[]): boolean =>
  kinds.some((kind) => kind === event?.kind);

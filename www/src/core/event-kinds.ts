import type { EventKind, EventView } from './core';

/** `EventView.kind` is any text, so a misspelled kind compiles only in a comparison without this. */
export const hasKind = (event: EventView | undefined, ...kinds: readonly EventKind[]): boolean =>
  kinds.some((kind) => kind === event?.kind);

/** A cache as a box, with a block for each key. */
import type { CacheEntryView } from '../core/core';

export interface Block {
  entry: CacheEntryView;
  /** From 0, used least, to 4, used most. Compares keys of one cache: each level has a fifth of them. */
  heat: number;
  /** Its share of the capacity. */
  share: number;
}

/** Smaller blocks would be hard to see and click. */
const MIN_SHARE = 1 / 400;

export function cacheBlocks(entries: readonly CacheEntryView[], capacity: number): Block[] {
  const ranked = [...entries].sort((a, b) => a.uses - b.uses || a.place - b.place);
  const heats = new Map(
    ranked.map((entry, place) => [entry.key, Math.floor((place * 5) / ranked.length)]),
  );
  return entries.map((entry) => ({
    entry,
    heat: heats.get(entry.key) ?? 0,
    share: Math.max(MIN_SHARE, entry.size / Math.max(1, capacity)),
  }));
}

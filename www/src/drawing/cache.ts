/** Sizes, shades and labels for the map of a cache, which has a block for each key. */
import type { CacheRowView, CollectionView, EvictionPolicy } from '../engine/core';

export interface Block extends CacheRowView {
  /** How much the key is used, from 0 to 4: how many fifths of the keys are used less. */
  heat: number;
  /** Its share of the capacity. */
  share: number;
}

/** The least share that is drawn. Smaller blocks would be hard to see and click. */
const MIN_SHARE = 1 / 400;

/** Up to this many keys, the map has room for their names. */
export const FEW_KEYS = 12;
const HEAT_LEVELS = 5;

export function cacheBlocks(
  rows: readonly CacheRowView[],
  capacity: number,
  policy: EvictionPolicy | undefined,
): Block[] {
  // LRU counts no uses. Its queue says which key was used last.
  const useOf = ({ entry }: CacheRowView): number => (policy === 'lru' ? entry.place : entry.uses);
  const ranked = rows.map(useOf).sort((a, b) => a - b);
  return rows.map((row) => ({
    ...row,
    heat: Math.floor((ranked.indexOf(useOf(row)) * HEAT_LEVELS) / rows.length),
    share: Math.max(MIN_SHARE, row.entry.size / Math.max(1, capacity)),
  }));
}

/** Returns a key with its database in front, as in the prompt, unless that is 0. */
export const keyLabel = ({ database, entry }: CacheRowView): string =>
  database > 0 ? `[${database}] ${entry.key}` : entry.key;

const KINDS = { hash: 'hash', list: 'list', set: 'set', zset: 'sorted set', stream: 'stream' };

/** Describes a collection, such as `list of 3`. */
export const collectionText = ({ kind, len }: CollectionView): string =>
  len > 0 ? `${KINDS[kind]} of ${len}` : `empty ${KINDS[kind]}`;

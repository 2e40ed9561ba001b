/** Sizes, shades and labels for the map of a cache, which has a block for each key. */
import type { CacheRowView, CollectionView } from '../engine/core';

export interface Block extends CacheRowView {
  /** How much the key is used, from 0 (least) to 4 (most). Each level has a fifth of the cache's keys. */
  heat: number;
  /** Its share of the capacity. */
  share: number;
}

/** The least share that is drawn. Smaller blocks would be hard to see and click. */
const MIN_SHARE = 1 / 400;

export function cacheBlocks(rows: readonly CacheRowView[], capacity: number): Block[] {
  const ranked = rows.toSorted(
    ({ entry: a }, { entry: b }) => a.uses - b.uses || a.place - b.place,
  );
  const heats = new Map(ranked.map(({ id }, place) => [id, Math.floor((place * 5) / rows.length)]));
  return rows.map((row) => ({
    ...row,
    heat: heats.get(row.id) ?? 0,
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

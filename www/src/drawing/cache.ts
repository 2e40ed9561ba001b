/** A cache as a box, with a block for each key. */
import type { CacheRowView, CollectionView } from '../core/core';

export interface Block extends CacheRowView {
  /** From 0, used least, to 4, used most. Compares keys of one cache: each level has a fifth of them. */
  heat: number;
  /** Its share of the capacity. */
  share: number;
}

/** Smaller blocks would be hard to see and click. */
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

/** With its database in front, as in the prompt, unless that is 0. */
export const keyLabel = ({ database, entry }: CacheRowView): string =>
  database > 0 ? `[${database}] ${entry.key}` : entry.key;

const KINDS = { hash: 'hash', list: 'list', set: 'set', zset: 'sorted set', stream: 'stream' };

/** `list of 3` */
export const collectionText = ({ kind, len }: CollectionView): string =>
  len > 0 ? `${KINDS[kind]} of ${len}` : `empty ${KINDS[kind]}`;

/** The command that is being typed. The tab's session storage keeps it across a reload. */
import type { ReadPath } from '../../engine/core';
import { parseCount, parseObject, parseOptional, parseString, unlessDamaged } from '../parse';
import { isEmbedded } from '../url-parameters';

const ITEM = 'flotilla.command';

/** The kinds of reads, with their names. The first one is the default. */
export const READ_PATHS: readonly (readonly [path: ReadPath, name: string])[] = [
  ['quorum', 'ask a majority'],
  ['lease', 'by lease'],
  ['stale', 'maybe stale'],
  ['log', 'through the log'],
];

/** The fields of the action `redis` that say where and how a read is answered. */
export interface ReadOptions {
  node?: number;
  path?: ReadPath;
}

export interface Draft {
  text: string;
  node?: number | undefined;
  path?: ReadPath | undefined;
}

interface StoredDraft {
  draft: Draft;
  /** Whether it was typed as a request, and not for a connection. */
  isRequest: boolean;
}

/** Returns the stored draft, unless there is none, it is damaged, or the storage is turned off. */
export function loadDraft(): StoredDraft | undefined {
  if (isEmbedded()) return undefined;
  return unlessDamaged(() => {
    const stored = parseObject(JSON.parse(sessionStorage.getItem(ITEM) ?? 'null'));
    const { text, node, path } = parseObject(stored.draft);
    const draft = {
      text: parseString(text),
      node: parseOptional(node, parseCount),
      path: READ_PATHS.find(([known]) => known === path)?.[0],
    };
    return { draft, isRequest: stored.isRequest === true };
  });
}

/** Stores a draft, or removes the stored one if this has no text. */
export function saveDraft(stored: StoredDraft): void {
  if (isEmbedded()) return;
  try {
    if (stored.draft.text === '') sessionStorage.removeItem(ITEM);
    else sessionStorage.setItem(ITEM, JSON.stringify(stored));
  } catch {
    // The storage is full or turned off, so the draft lasts as long as the page.
  }
}

/** What the browser remembers of the visitor's progress. All tabs share it, and it only grows. */
import { readSetting, writeSetting } from '../stored-setting';

const KEY = 'flotilla.lessons';

/**
 * The stored progress. Its form must stay, because browsers have it from earlier versions of the
 * playground.
 */
export interface SavedProgress {
  /** Ids of completed lessons. */
  readonly done: readonly string[];
  /** Whether the first lesson was offered, and taken or declined. */
  readonly greeted: boolean;
}

const NOTHING: SavedProgress = { done: [], greeted: false };

export function loadProgress(): SavedProgress {
  try {
    const stored: unknown = JSON.parse(readSetting(KEY) ?? '{}');
    if (typeof stored !== 'object' || stored === null) return NOTHING;
    const done = 'done' in stored && Array.isArray(stored.done) ? stored.done : [];
    return {
      done: done.filter((id): id is string => typeof id === 'string'),
      greeted: 'greeted' in stored && stored.greeted === true,
    };
  } catch {
    return NOTHING;
  }
}

/** Adds what other tabs have stored meanwhile. */
export function mergeProgress(progress: SavedProgress): SavedProgress {
  const stored = loadProgress();
  return {
    done: [...new Set([...stored.done, ...progress.done])],
    greeted: stored.greeted || progress.greeted,
  };
}

/** Stores the progress. Returns false if the browser doesn't store it. */
export function saveProgress(progress: SavedProgress): boolean {
  return writeSetting(KEY, JSON.stringify(progress));
}

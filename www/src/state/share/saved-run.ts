/**
 * The runs that the browser stores. The session storage has the run of this tab, for a reload. A
 * database, which all tabs share, has the changed runs and the last untouched one.
 *
 * The key of a changed run is a hash of its content. So no run overwrites another, and two tabs
 * that change the same run leave two runs. A change deletes the run's earlier form only in the tab
 * that has made that form.
 */
import { createStore, delMany, entries, promisifyRequest, type UseStore } from 'idb-keyval';
import { xxHash32 } from 'js-xxhash';
import type { Action } from '../../engine/core';
import type { Location } from './location';

export interface SavedRun extends Omit<Location, 'file'> {
  name: string;
  time: number;
  /** Whether the visitor has changed it. */
  changed: boolean;
  /**
   * Set in the place of a recording or a trace, which are not stored. Only the example can be
   * fetched again.
   */
  replay?: 'example' | 'file' | undefined;
  /** Actions that the core had not answered when the page closed. */
  pending: readonly Action[];
  /** The fragment of the address: a reload continues the run, another link opens its own. */
  fragment: string;
  /** Whether that link didn't open, so that a reload tries it again first. */
  isLinkRefused?: boolean | undefined;
  /** The unfinished lesson that the run is part of. `WorkStore` has the place in it. */
  lessonId?: string | undefined;
  /** The index of the step, if the reader is in the middle of an untouched run's story. */
  storyStep?: number | undefined;
  /** The tab that alone has made this form of the run, if one has. */
  author?: string | undefined;
  /** When it was changed last, or else opened. Watching a run doesn't make it newer. */
  at: number;
}

/**
 * A run as it may be found in the storage. Releases up to 0.5.0 stored one run for each tab,
 * without a name.
 */
type StoredRun = Omit<SavedRun, 'name'> & { name?: string };

/** The number of runs that are kept. The newest one of each exercise stays beyond that. */
const MAX_RUNS = 30;
const TAB_KEY = 'flotilla.left';
const AUTHOR_KEY = 'flotilla.author';

const hasTable = (toml: string, name: string): boolean => toml.includes(`\n[${name}]`);
export const isUnansweredExercise = (toml: string): boolean =>
  hasTable(toml, 'exercise') && !hasTable(toml, 'answer');

/** Finds the newest work on the exercise with this name or text. */
export const workOn = (
  origin: string | undefined,
  runs: readonly SavedRun[],
): SavedRun | undefined =>
  runs.find((run) => run.changed && run.origin === origin && hasTable(run.toml, 'exercise'));

const hashOf = (text: string): string => `${text.length}:${xxHash32(text)}`;

/** The content itself would do as a key, but the database takes milliseconds for a long one. */
const keyOf = ({ changed, origin, toml }: SavedRun): string =>
  changed ? `${hashOf(origin ?? '')} ${hashOf(toml)}` : 'untouched';

function upgrade(run: StoredRun): SavedRun {
  if (run.name !== undefined) return { ...run, name: run.name };
  // Releases up to 0.5.0 marked every exercise as changed. A written rule counts as an answer.
  const isUntouched = isUnansweredExercise(run.toml) && !hasTable(run.toml, 'rules');
  const name = /^name = ["'](.*)["']$/m.exec(run.toml)?.[1] ?? 'A run';
  return { ...run, name, changed: run.changed && !isUntouched };
}

export class RunDatabase {
  /** Pages under other paths of the same origin have their own databases. */
  readonly #store: UseStore = createStore(
    `flotilla ${location.pathname.replace(/[^/]*$/, '')}`,
    'sessions',
  );
  /** The name of this tab, as the author of runs. */
  #author = Math.random().toString(36).slice(2);

  /**
   * Makes the tab keep its name over a reload. The name is stored only while no page is shown, or a
   * duplicated tab would have it too.
   */
  keepAuthor(): void {
    try {
      this.#author = sessionStorage.getItem(AUTHOR_KEY) ?? this.#author;
      sessionStorage.removeItem(AUTHOR_KEY);
    } catch {
      // Without the storage, a reloaded tab counts as another one.
    }
    addEventListener('pagehide', () => writeToTab(AUTHOR_KEY, this.#author));
  }

  /**
   * Reads all runs, the newest first. There are none if the storage is forbidden. It also deletes
   * surplus runs and duplicates, and moves those of older releases to their present keys.
   */
  async read(): Promise<SavedRun[]> {
    try {
      const stored = await entries<string, StoredRun>(this.#store);
      stored.sort(([, one], [, other]) => other.at - one.at);

      const kept = new Map<string, SavedRun>();
      const dropped: string[] = [];
      for (const [key, found] of stored) {
        const run = upgrade(found);
        const ownKey = keyOf(run);
        const isWanted =
          kept.size < MAX_RUNS || workOn(run.origin, [...kept.values(), run]) === run;
        if (isWanted && !kept.has(ownKey)) {
          kept.set(ownKey, run);
          if (key !== ownKey) void this.#move(run, key);
        } else if (!isWanted || key !== ownKey) dropped.push(key);
      }
      delMany(dropped, this.#store).catch(() => undefined);
      return [...kept.values()];
    } catch {
      return [];
    }
  }

  /**
   * Stores a run, in the place of its `earlier` form if this tab alone has made that. `isEdit` says
   * that the run was changed, and not only watched. Returns false if the browser refuses.
   */
  write(
    run: SavedRun,
    { earlier, isEdit }: { earlier: SavedRun | undefined; isEdit: boolean },
  ): Promise<boolean> {
    const key = keyOf(run);
    const formerKey = earlier ? keyOf(earlier) : key;
    return this.#change((store) => {
      const existing: IDBRequest<StoredRun | undefined> = store.get(key);
      const former: IDBRequest<StoredRun | undefined> = store.get(formerKey);
      former.onsuccess = () => {
        // Watching a run changes no author. A form that two tabs have come to belongs to neither.
        let author = existing.result ? existing.result.author : this.#author;
        if (isEdit && author !== this.#author) author = undefined;

        store.put({ ...run, author }, key);
        if (formerKey !== key && former.result?.author === this.#author) store.delete(formerKey);
      };
    });
  }

  #move(run: SavedRun, formerKey: string): Promise<boolean> {
    return this.#change((store) => {
      store.put(run, keyOf(run));
      store.delete(formerKey);
    });
  }

  /** Makes changes in one transaction, so that a full storage keeps the earlier form of a run. */
  async #change(change: (store: IDBObjectStore) => void): Promise<boolean> {
    try {
      await this.#store('readwrite', (store) => {
        change(store);
        return promisifyRequest(store.transaction);
      });
      return true;
    } catch {
      return false;
    }
  }
}

export function readRunOfTab(): SavedRun | undefined {
  try {
    const text = sessionStorage.getItem(TAB_KEY);
    return text === null ? undefined : upgrade(JSON.parse(text));
  } catch {
    return undefined;
  }
}

export const writeRunOfTab = (run: SavedRun): void => writeToTab(TAB_KEY, JSON.stringify(run));

function writeToTab(key: string, text: string): void {
  try {
    // Remove the old text first, so that a reload doesn't find it if the new one doesn't fit.
    sessionStorage.removeItem(key);
    sessionStorage.setItem(key, text);
  } catch {
    // A reload then finds the run in the database.
  }
}

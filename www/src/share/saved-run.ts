/**
 * Saves the run in the browser while it changes, so that a reload or a crash of the tab loses nothing.
 * Each tab has its own run; a new tab continues the newest of all.
 */

import { createStore, delMany, entries, set, type UseStore } from 'idb-keyval';
import type { Action } from '../core/core';

/** Saved in this form: browsers have runs from earlier versions of the page. */
export interface SavedRun {
  toml: string;
  time: number;
  step: number;
  /** Whether something was done in it by hand. */
  changed?: boolean;
  /** Actions that the core had not answered yet. */
  pending: readonly Action[];
  /** What it began as: a built-in scenario or exercise by its name, or a text. */
  origin: string | undefined;
  /** The fragment of the address: a reload continues the run, another link opens its own. */
  fragment: string;
  /** The view in the address; undefined for the usual one. */
  view: string | undefined;
  /** The steps that were open, as a link names them. */
  steps?: string | undefined;
  /** When it was saved: the newest run is continued. */
  at: number;
}

/** In milliseconds. */
const SAVE_EVERY = 400;
/** How many runs of other tabs are kept. */
const MAX_OTHER_TABS = 5;
const TAB_KEY = 'flotilla.tab';
/** In the session storage: a page that closes can't wait for the database. */
const RUN_KEY = 'flotilla.left';

export class RunStorage {
  readonly #store: UseStore | undefined = openStore();
  readonly #tab = tabName();
  /** As JSON. */
  #lastSaved = '';
  #timer = 0;

  /** The run of this tab, else the newest one, unless the address asks for another. */
  async find(fragment: string): Promise<SavedRun | undefined> {
    if (this.#store === undefined) return undefined;
    try {
      const all = (await entries<string, SavedRun>(this.#store)).sort(
        ([, one], [, other]) => other.at - one.at,
      );
      const old = all.filter(([tab]) => tab !== this.#tab).slice(MAX_OTHER_TABS);
      await delMany(
        old.map(([tab]) => tab),
        this.#store,
      );
      const stored = all.find(([tab]) => tab === this.#tab)?.[1];
      const closed = savedOnClose();
      const own = closed && closed.at > (stored?.at ?? 0) ? closed : stored;
      if (fragment.length > 1) return own?.fragment === fragment ? own : undefined;
      return own ?? all[0]?.[1];
    } catch {
      return undefined;
    }
  }

  /** From now on, saves what `current` returns whenever it changes; undefined is not saved. */
  begin(current: () => Omit<SavedRun, 'at'> | undefined): void {
    clearInterval(this.#timer);
    const save = (): void => this.#save(current());
    this.#timer = window.setInterval(save, SAVE_EVERY);
    addEventListener('pagehide', () => {
      save();
      saveOnClose(current());
    });
    document.addEventListener('visibilitychange', save);
  }

  /** This run is saved already. */
  markSaved(run: Omit<SavedRun, 'at'> | undefined): void {
    this.#lastSaved = JSON.stringify(run);
  }

  #save(run: Omit<SavedRun, 'at'> | undefined): void {
    const text = JSON.stringify(run);
    if (run === undefined || this.#store === undefined || text === this.#lastSaved) return;
    this.#lastSaved = text;
    set(this.#tab, { ...run, at: Date.now() } satisfies SavedRun, this.#store).catch(() => {
      // The store is full or forbidden. The page tries again when something changes.
    });
  }
}

function saveOnClose(run: Omit<SavedRun, 'at'> | undefined): void {
  if (run === undefined) return;
  try {
    sessionStorage.setItem(RUN_KEY, JSON.stringify({ ...run, at: Date.now() } satisfies SavedRun));
  } catch {
    // Too long, or no storage: the database has the run, at most `SAVE_EVERY` older.
    sessionStorage.removeItem(RUN_KEY);
  }
}

function savedOnClose(): SavedRun | undefined {
  try {
    return JSON.parse(sessionStorage.getItem(RUN_KEY) ?? 'null') ?? undefined;
  } catch {
    return undefined;
  }
}

/** Pages under other paths of the same origin have their own stores. */
function openStore(): UseStore | undefined {
  try {
    const folder = location.pathname.replace(/[^/]*$/, '');
    return createStore(`flotilla ${folder}`, 'sessions');
  } catch {
    return undefined;
  }
}

/** Survives a reload. */
function tabName(): string {
  const fresh = crypto.getRandomValues(new Uint32Array(2)).join('-');
  try {
    const known = sessionStorage.getItem(TAB_KEY);
    if (known !== null) return known;
    sessionStorage.setItem(TAB_KEY, fresh);
  } catch {
    // Without storage, each page is a tab of its own.
  }
  return fresh;
}

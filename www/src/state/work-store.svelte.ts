/**
 * Stores the visitor's work in progress: the place in each lesson, drafts, unconfirmed answers and
 * a changed comparison. It is apart from the saved runs (`share/saved-run.ts`), and displaces none.
 *
 * Each piece of work is one item of the local storage, so tabs that work on different things never
 * overwrite each other. Of two tabs that type the same draft, the later one sets what the next
 * visit finds, and each keeps its own text in its session storage. An embedded frame neither reads
 * nor writes the browser's storage.
 */
import { untrack } from 'svelte';
import { on } from 'svelte/events';
import { isEmbedded } from './url-parameters';

const KINDS = ['lesson', 'scenario', 'exercise', 'answers', 'rule', 'comparison'] as const;
export type WorkKind = (typeof KINDS)[number];

/** Names a piece of work. `id` tells apart those of one kind, such as lessons. */
export interface WorkKey {
  readonly kind: WorkKind;
  readonly id?: string | undefined;
}

/** A piece of work, with the words that Home shows for it. */
export interface Work extends WorkKey {
  readonly title: string;
  /** A few words below the title, such as "Step 2 of 5". */
  readonly detail: string;
  /** The work itself, in a form that JSON can hold. */
  readonly value: unknown;
}

/** A piece of work, and when it was changed last. */
export type StoredWork = Work & { readonly at: number };

type Area = 'sessionStorage' | 'localStorage';

/** Lists where a kind is stored, in the order of reading. All tabs share a lesson's place. */
const areasOf = (kind: WorkKind): readonly Area[] =>
  kind === 'lesson' ? ['localStorage'] : ['sessionStorage', 'localStorage'];

export class WorkStore {
  /** Pages under other paths of the same origin have their own work. */
  readonly #prefix = `flotilla.work ${location.pathname.replace(/[^/]*$/, '')} `;
  readonly #isEmbedded = isEmbedded();
  /** The work that the browser has not stored, by its item's name. It lasts as long as the page. */
  readonly #unstored = new Map<string, StoredWork>();
  /** Counts the changes in all tabs, so that `list` and `isRefused` are reactive. */
  #changes = $state(0);

  constructor() {
    $effect(() => on(window, 'storage', () => this.#onChanged()));
  }

  /**
   * Returns the value of a piece of work. It is undefined if there is none, or if `parse` throws
   * because it is damaged. Reading is not reactive.
   */
  read<T>(key: WorkKey, parse: (value: unknown) => T): T | undefined {
    const work = this.#find(key);
    try {
      return work && parse(work.value);
    } catch {
      return undefined;
    }
  }

  /** Stores a piece of work at once, unless it is unchanged. It never throws. */
  keep(work: Work): void {
    const before = this.#find(work);
    const isSame = before && JSON.stringify({ ...work, at: before.at }) === JSON.stringify(before);
    if (isSame) return;

    const name = this.#nameOf(work);
    const text = JSON.stringify({ ...work, at: Date.now() });
    const results = areasOf(work.kind).map((area) => this.#write(area, name, text));
    if (results.includes(false)) this.#unstored.set(name, JSON.parse(text));
    else this.#unstored.delete(name);
    this.#onChanged();
  }

  /** Deletes a piece of work that is finished or discarded. Another tab's version of it stays. */
  forget(key: WorkKey): void {
    const name = this.#nameOf(key);
    const copies = areasOf(key.kind).map((area) => ({ area, work: this.#load(area, name) }));
    const own = copies.find(({ work }) => work !== undefined)?.work;
    for (const { area, work } of copies)
      if (work && JSON.stringify(work) === JSON.stringify(own)) window[area].removeItem(name);
    if (this.#unstored.delete(name) || own) this.#onChanged();
  }

  /** Lists all work in progress, the newest first. */
  get list(): StoredWork[] {
    void this.#changes;
    const names = new Set([...this.#unstored.keys(), ...this.#storedNames()]);
    return [...names]
      .flatMap((name) => this.#findByName(name) ?? [])
      .sort((one, other) => other.at - one.at);
  }

  /** Whether the browser has refused some work, because its storage is full or turned off. */
  get isRefused(): boolean {
    void this.#changes;
    return !this.#isEmbedded && this.#unstored.size > 0;
  }

  #nameOf({ kind, id = '' }: WorkKey): string {
    return `${this.#prefix}${kind} ${id}`;
  }

  #find(key: WorkKey): StoredWork | undefined {
    return this.#findByName(this.#nameOf(key));
  }

  #findByName(name: string): StoredWork | undefined {
    return (
      this.#unstored.get(name) ??
      this.#load('sessionStorage', name) ??
      this.#load('localStorage', name)
    );
  }

  #storedNames(): string[] {
    try {
      const names = [...Object.keys(sessionStorage), ...Object.keys(localStorage)];
      return names.filter((name) => name.startsWith(this.#prefix));
    } catch {
      return [];
    }
  }

  /** Reads an item. It is undefined if it is missing or damaged, or the storage is turned off. */
  #load(area: Area, name: string): StoredWork | undefined {
    if (this.#isEmbedded) return undefined;
    try {
      const work: StoredWork = JSON.parse(window[area].getItem(name) ?? '{}');
      const hasWords = typeof work.title === 'string' && typeof work.detail === 'string';
      const hasKey = KINDS.includes(work.kind) && this.#nameOf(work) === name;
      return hasWords && hasKey && Number.isFinite(work.at) ? work : undefined;
    } catch {
      return undefined;
    }
  }

  /** Writes an item. Returns false if the browser refuses, and then the earlier item stays. */
  #write(area: Area, name: string, text: string): boolean {
    if (this.#isEmbedded) return false;
    try {
      window[area].setItem(name, text);
      return true;
    } catch {
      return false;
    }
  }

  #onChanged(): void {
    untrack(() => {
      this.#changes += 1;
    });
  }
}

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
  /** The origin of the run that the work belongs to, as `Provenance` has it. */
  readonly origin?: string | undefined;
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
  /** The values that this page has read or written last, as JSON, by their items' names. */
  readonly #known = new Map<string, string>();
  /** Counts the changes in all tabs, so that `list` and `isRefused` are reactive. */
  #changes = $state(0);

  constructor() {
    $effect(() => on(window, 'storage', (event) => this.#onOtherTab(event)));
  }

  /**
   * Returns the value of a piece of work. It is undefined if there is none, or if `parse` throws
   * because it is damaged. Reading is not reactive.
   */
  read<T>(key: WorkKey, parse: (value: unknown) => T): T | undefined {
    const name = this.#nameOf(key);
    const work = this.#find(name);
    if (work === undefined) return undefined;
    this.#known.set(name, JSON.stringify(work.value));
    try {
      return parse(work.value);
    } catch {
      return undefined;
    }
  }

  /** Tells whether this tab has changed a piece of work, perhaps before a reload. */
  isOfThisTab(key: WorkKey): boolean {
    return this.#load('sessionStorage', this.#nameOf(key)) !== undefined;
  }

  /** Stores a piece of work at once, unless its value is unchanged. It never throws. */
  keep(work: Work): void {
    const name = this.#nameOf(work);
    const value = JSON.stringify(work.value);
    if (value === this.#known.get(name)) return;
    this.#known.set(name, value);

    const text = JSON.stringify({ ...work, at: Date.now() });
    const results = areasOf(work.kind).map((area) => this.#write(area, name, text));
    if (results.includes(false)) this.#unstored.set(name, JSON.parse(text));
    else this.#unstored.delete(name);
    this.#onChanged();
  }

  /** Deletes a piece of work that is finished or discarded. Another tab's draft of it stays. */
  forget(key: WorkKey): void {
    const name = this.#nameOf(key);
    for (const area of areasOf(key.kind)) {
      const work = this.#load(area, name);
      const isOwn = key.kind === 'lesson' || JSON.stringify(work?.value) === this.#known.get(name);
      if (work && isOwn) window[area].removeItem(name);
    }
    this.#known.delete(name);
    this.#unstored.delete(name);
    this.#onChanged();
  }

  /** Lists all work in progress, the newest first. */
  get list(): StoredWork[] {
    void this.#changes;
    const names = new Set([...this.#unstored.keys(), ...this.#storedNames()]);
    return [...names]
      .flatMap((name) => this.#find(name) ?? [])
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

  #find(name: string): StoredWork | undefined {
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
      const { id = '', origin = '', title, detail } = work;
      const hasTexts = [id, origin, title, detail].every((text) => typeof text === 'string');
      const hasKey = KINDS.includes(work.kind) && this.#nameOf(work) === name;
      return hasTexts && hasKey && Number.isFinite(work.at) ? work : undefined;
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

  /** Shares this tab's draft again once another tab has deleted the one that had replaced it. */
  #onOtherTab({ key: name, oldValue, newValue }: StorageEvent): void {
    if (name !== null && newValue === null) {
      const own = this.#load('sessionStorage', name);
      const text = JSON.stringify(own);
      if (own && text !== oldValue) this.#write('localStorage', name, text);
    }
    this.#onChanged();
  }

  #onChanged(): void {
    untrack(() => {
      this.#changes += 1;
    });
  }
}

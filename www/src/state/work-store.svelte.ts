/**
 * Stores the visitor's work in progress: the place in each lesson and story, drafts, unconfirmed
 * answers and a changed comparison. It is apart from the saved runs (`share/saved-run.ts`), and
 * displaces none.
 *
 * Each piece of work is one item of the local storage. A tab replaces or deletes only the version
 * that it has read, so two tabs that type the same draft leave two items. The session storage has a
 * copy of this tab's own, for a reload. An embedded frame neither reads nor writes the browser's
 * storage.
 */
import { untrack } from 'svelte';
import { on } from 'svelte/events';
import { parseNumber, parseObject, parseOptional, parseString, unlessDamaged } from './parse';
import { isEmbedded } from './url-parameters';

const KINDS = [
  'lesson',
  'story',
  'scenario',
  'exercise',
  'answers',
  'rule',
  'comparison',
  'logs',
] as const;
export type WorkKind = (typeof KINDS)[number];

/** Says what a piece of work belongs to: its `id`, such as a lesson's, or else its `origin`. */
export interface WorkKey {
  readonly kind: WorkKind;
  readonly id?: string | undefined;
  /** The origin of the run that the work belongs to, as `Provenance` has it. */
  readonly origin?: string | undefined;
}

/** A piece of work, with the words that Home shows for it. */
export interface Work extends WorkKey {
  readonly title: string;
  /** A few words below the title, such as "Step 2 of 5". */
  readonly detail: string;
  /** The work itself, in a form that JSON can hold. */
  readonly value: unknown;
}

/** A piece of work, when it was changed last, and the name of its item in the storage. */
export type StoredWork = Work & { readonly at: number; readonly item: string };

type Area = 'sessionStorage' | 'localStorage';

/** Tells whether a kind is a place in a lesson or a story. All tabs share that. */
const isPlace = (kind: WorkKind): boolean => kind === 'lesson' || kind === 'story';

const nameOf = ({ kind, id, origin }: WorkKey): string => `${kind} ${id ?? origin ?? ''}`;

/** A draft of a release up to 0.10.0 has no origin, so it belongs to any run. */
const belongsTo = (work: Work, key: WorkKey): boolean =>
  nameOf(work) === nameOf(key) || nameOf(work) === nameOf({ kind: key.kind });

const isSame = (one: Work | undefined, other: Work | undefined): boolean =>
  JSON.stringify(one?.value) === JSON.stringify(other?.value);

function parseWork(stored: unknown, item: string): StoredWork {
  const { kind, id, origin, title, detail, value, at } = parseObject(stored);
  const knownKind = KINDS.find((known) => known === kind);
  if (knownKind === undefined) throw new TypeError('not a kind of work');
  return {
    kind: knownKind,
    id: parseOptional(id, parseString),
    origin: parseOptional(origin, parseString),
    title: parseString(title),
    detail: parseString(detail),
    value,
    at: parseNumber(at),
    item,
  };
}

export class WorkStore {
  /** Pages under other paths of the same origin have their own work. */
  readonly #prefix = `flotilla.work ${location.pathname.replace(/[^/]*$/, '')} `;
  readonly #isEmbedded = isEmbedded();
  /** The work that the browser has not stored, by its item's name. It lasts as long as the page. */
  readonly #unstored = new Map<string, StoredWork>();
  /** The version of each piece of work that this page has read or written last, by its key. */
  readonly #known = new Map<string, StoredWork>();
  /** Counts the changes in all tabs, so that `list` and `isRefused` are reactive. */
  #changes = $state(0);

  constructor() {
    $effect(() => on(window, 'storage', (event) => this.#onOtherTab(event)));
  }

  /**
   * Returns the value of a piece of work: this tab's version, or else the newest. It is undefined
   * if there is none, or if `parse` throws because it is damaged. Reading is not reactive.
   */
  read<T>(key: WorkKey, parse: (value: unknown) => T): T | undefined {
    const work = this.#own(key) ?? this.#all('localStorage').find((found) => belongsTo(found, key));
    this.#known.delete(nameOf(key));
    if (work === undefined) return undefined;

    this.#known.set(nameOf(key), work);
    return unlessDamaged(() => parse(work.value));
  }

  /** Tells whether this tab has changed a piece of work, perhaps before a reload. */
  isOfThisTab(key: WorkKey): boolean {
    return this.#own(key) !== undefined;
  }

  /** Stores a piece of work at once, unless its value is unchanged. It never throws. */
  keep(work: Work): void {
    const known = this.#known.get(nameOf(work));
    if (known && isSame(known, work)) return;

    let item = known && this.#mayReplace(known) ? known.item : this.#newItem(work);
    if (isPlace(work.kind)) item = this.#prefix + nameOf(work);
    this.#store({ ...work, at: Date.now(), item });
  }

  /** Deletes a piece of work that is finished or discarded. Another tab's version of it stays. */
  forget(key: WorkKey): void {
    const known = this.#known.get(nameOf(key));
    if (isPlace(key.kind)) this.#remove('localStorage', this.#prefix + nameOf(key));
    else if (known && this.#mayReplace(known)) this.#remove('localStorage', known.item);
    this.setAside(key);
  }

  /** Stops working on this tab's version. It stays stored, and the next `keep` begins another. */
  setAside(key: WorkKey): void {
    const known = this.#known.get(nameOf(key));
    if (known) {
      this.#remove('sessionStorage', known.item);
      this.#unstored.delete(known.item);
    }
    this.#known.delete(nameOf(key));
    this.#onChanged();
  }

  /** Makes this version of a piece of work the one that `read` returns. */
  choose(work: StoredWork): void {
    const own = this.#own(work);
    if (isPlace(work.kind) || own?.item === work.item) return;
    if (own) this.#remove('sessionStorage', own.item);
    this.#write('sessionStorage', work);
  }

  /** Lists all work in progress, the newest first. */
  get list(): StoredWork[] {
    void this.#changes;
    const stored = [...this.#all('localStorage'), ...this.#all('sessionStorage')];
    const byItem = new Map(
      [...stored, ...this.#unstored.values()].map((work) => [work.item, work]),
    );
    return [...byItem.values()].sort((one, other) => other.at - one.at);
  }

  /** Whether the browser has refused some work, because its storage is full or turned off. */
  get isRefused(): boolean {
    void this.#changes;
    return !this.#isEmbedded && this.#unstored.size > 0;
  }

  #own(key: WorkKey): StoredWork | undefined {
    const own = [...this.#unstored.values(), ...this.#all('sessionStorage')];
    return own.find((work) => belongsTo(work, key));
  }

  /** Tells whether no other tab has changed the item of this version since it was read. */
  #mayReplace(known: StoredWork): boolean {
    const stored = this.#load('localStorage', known.item);
    return stored === undefined || isSame(stored, known) || this.#unstored.has(known.item);
  }

  #newItem({ kind }: WorkKey): string {
    return `${this.#prefix}${kind} ${Math.random().toString(36).slice(2)}`;
  }

  /** Stores a version in its item, and makes it this tab's own. */
  #store(work: StoredWork): void {
    const former = this.#own(work);
    if (former && former.item !== work.item) this.#remove('sessionStorage', former.item);

    // The caller may go on changing the value.
    const copy: StoredWork = JSON.parse(JSON.stringify(work));
    this.#known.set(nameOf(work), copy);
    const isInTab = isPlace(work.kind) || this.#write('sessionStorage', work);
    if (this.#write('localStorage', work) && isInTab) this.#unstored.delete(work.item);
    else this.#unstored.set(work.item, copy);
    this.#onChanged();
  }

  /** Reads all work in an area, the newest first. There is none if the storage is turned off. */
  #all(area: Area): StoredWork[] {
    try {
      return Object.keys(window[area])
        .filter((item) => item.startsWith(this.#prefix))
        .flatMap((item) => this.#load(area, item) ?? [])
        .sort((one, other) => other.at - one.at);
    } catch {
      return [];
    }
  }

  /** Reads an item. It is undefined if it is missing or damaged, or the storage is turned off. */
  #load(area: Area, item: string): StoredWork | undefined {
    if (this.#isEmbedded) return undefined;
    return unlessDamaged(() => parseWork(JSON.parse(window[area].getItem(item) ?? '{}'), item));
  }

  /** Writes an item. Returns false if the browser refuses, and then the earlier item stays. */
  #write(area: Area, { item, ...work }: StoredWork): boolean {
    if (this.#isEmbedded) return false;
    try {
      window[area].setItem(item, JSON.stringify(work));
      return true;
    } catch {
      return false;
    }
  }

  #remove(area: Area, item: string): void {
    if (this.#load(area, item)) window[area].removeItem(item);
  }

  /** Stores this tab's version anew if another tab has continued or discarded it. */
  #onOtherTab({ key: item }: StorageEvent): void {
    const own = item === null ? undefined : this.#load('sessionStorage', item);
    if (own && !isSame(own, this.#load('localStorage', own.item)))
      this.#store({ ...own, item: this.#newItem(own) });
    this.#onChanged();
  }

  #onChanged(): void {
    untrack(() => {
      this.#changes += 1;
    });
  }
}

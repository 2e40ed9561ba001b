/**
 * The cache key that the reader follows. It stays on the stage while its panel is open, even below
 * another.
 */
import { untrack } from 'svelte';
import { shorten, withoutPadding } from '../drawing/format';
import type { KeyName, StageKey } from '../engine/core';
import type { Lessons } from './lessons/lessons.svelte';
import type { Panel } from './panel-state.svelte';
import { REPLACED } from './session/replaced';
import type { Session } from './session/session.svelte';
import type { Story } from './stories/story.svelte';

export const keyText = ({ database, name }: KeyName): string =>
  database === 0 ? name : `${name} [${database}]`;

const MAX_VALUE_LETTERS = 8;
/** A line names a value only once if more servers than this all have it. */
const MAX_EQUAL_VALUES = 3;

/** The most important key in one cache. `at` is its place among the keys shown. */
interface FirstKey {
  at: number;
  key: KeyName;
  text: string;
  isWrong: boolean;
}

export class Keys {
  #chosen: KeyName | undefined = $state.raw();
  /** Whether the core may still have a walkthrough's keys. It starts without any. */
  #hasSentStepKeys = false;
  readonly followed: KeyName | undefined = $derived.by(() =>
    this.panel.has('key') ? this.#chosen : undefined,
  );
  /** The keys of the caches. */
  readonly shown: readonly StageKey[] = $derived.by(() => this.session.shown.stage?.keys ?? []);
  /** How many of these keys the stage has room for. It sets this from its layout. */
  drawnRows: number = $state(1);
  /** A line for each key that the present step names, but that the stage has no room for. */
  readonly undrawn: readonly string[] = $derived.by(() => {
    const named = this.story.present?.subject?.keys.map(keyText) ?? [];
    const hidden = this.shown.filter(
      ({ key, rank }) => rank >= this.drawnRows && named.includes(keyText(key)),
    );
    return hidden.flatMap(({ rank }) => this.lineOf(rank) ?? []);
  });

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    lessons: Lessons,
    private readonly story: Story,
    /** Returns the key that Why? explains. */
    explained: () => KeyName | undefined,
  ) {
    const ofLesson = $derived(lessons.key ?? '');
    $effect(() => {
      const wanted = [this.followed, ofLesson] as const;
      if (session.shown.run > 0) untrack(() => void session.showKeys(...wanted));
    });

    // Unless the steps name another key, a cache with one row keeps the one that it had before.
    const kept = $derived.by(() => {
      const first = untrack(() => this.shown.find(({ rank }) => rank === 0));
      return story.generated?.rows?.filter(({ name }) => name === first?.key.name) ?? [];
    });

    // These are JSON, so that a step with the same keys as the last one asks the core nothing.
    const rows = $derived(JSON.stringify(story.generated?.rows ?? []));
    const named = $derived.by(() => {
      const steps = [story.isOpen ? story.current : story.present, ...story.openSteps];
      const ofWhy = panel.shown === 'why' ? explained() : undefined;
      const ofSteps = steps.flatMap((step) => step?.subject?.keys ?? []);
      const keys = [ofWhy ?? [], ofSteps, kept].flat();
      return JSON.stringify([...new Map(keys.map((key) => [keyText(key), key])).values()]);
    });
    $effect(() => {
      const rowKeys: KeyName[] = JSON.parse(rows);
      const namedKeys: KeyName[] = JSON.parse(named);
      if (session.shown.run > 0) untrack(() => void this.#showStepKeys(rowKeys, namedKeys));
    });
  }

  async #showStepKeys(rows: KeyName[], named: KeyName[]): Promise<void> {
    const hasKeys = rows.length > 0 || named.length > 0;
    if (!hasKeys && !this.#hasSentStepKeys) return;
    this.#hasSentStepKeys = hasKeys;

    const { queue, shown } = this.session;
    const stage = await queue.whileBusy(() => queue.ask('showStepKeys', rows, named));
    if (stage !== REPLACED) shown.showStage(stage);
  }

  /** Returns what a running server's cache has for the first key: `pet = cat`, or `pet: no key`. */
  firstIn(server: number): FirstKey | undefined {
    const at = this.shown.findIndex(({ rank }) => rank === 0);
    const key = this.shown[at]?.key;
    const cache = this.session.shown.stage?.caches.find((cache) => cache.server === server);
    const value = cache?.values[at];
    if (key === undefined || value === undefined) return undefined;

    const text = `${keyText(key)}${value.exists ? ' =' : ':'} ${withoutPadding(value.text)}`;
    return { at, key, text, isWrong: value.state === 'wrong' };
  }

  /**
   * Lists the values of the key with this rank on all running servers: `color: n1 red, n2 blue`.
   */
  lineOf(rank: number): string | undefined {
    const row = this.shown.findIndex((key) => key.rank === rank);
    const key = this.shown[row]?.key;
    const caches = this.session.shown.stage?.caches ?? [];
    if (key === undefined || caches.length === 0) return undefined;

    const values = caches.map((cache) => cache.values[row]?.text ?? '');
    const texts = values.map((value) => shorten(withoutPadding(value), MAX_VALUE_LETTERS));
    if (caches.length > MAX_EQUAL_VALUES && new Set(values).size === 1)
      return `${keyText(key)}: ${texts[0]} in all ${caches.length} caches`;
    return `${keyText(key)}: ${caches.map(({ server }, index) => `n${server} ${texts[index]}`).join(', ')}`;
  }

  follow = (key: KeyName): void => {
    this.#chosen = key;
    this.panel.open('key');
  };
}

/**
 * The settings as the reader edits them. Changed settings are tried together, because some depend
 * on one another: a refused one is applied as soon as the others suit it.
 */
import { SvelteMap } from 'svelte/reactivity';
import type { SettingView } from '../../engine/core';
import type { Session } from './session.svelte';

export class Settings {
  /** Texts that are not applied yet, by path. */
  readonly drafts = new SvelteMap<string, string>();
  /** Why the core refuses a setting, by path. */
  readonly refusals = new SvelteMap<string, string>();
  /** The result of the last change, for screen readers. */
  status = $state('');
  readonly #session: Session;
  /** Resolves when the last change is done. */
  #queue: Promise<void> = Promise.resolve();

  constructor(session: Session) {
    this.#session = session;
  }

  readonly all = $derived.by(() => this.#session.shown.settings.flatMap((table) => table.settings));
  /** The values that the scenario had instead of the defaults when it was opened, by path. */
  readonly #ofScenario = $derived.by(() => {
    const opened = this.#session.shown.openedSettings?.flatMap((table) => table.settings) ?? [];
    const own = opened.filter((setting) => setting.given !== setting.default);
    return new Map(own.map(({ path, given }) => [path, given]));
  });
  readonly changed = $derived.by(() => this.all.filter(this.isChanged));

  /** Tells whether the scenario itself has given a setting its value. */
  isOfScenario = ({ path, given, default: usual }: SettingView): boolean =>
    given !== usual && given === this.#ofScenario.get(path);

  /** Tells whether the reader has given a setting its value. */
  isChanged = (setting: SettingView): boolean =>
    setting.given !== setting.default && !this.isOfScenario(setting);

  /** Returns the text in the field. */
  textOf = (setting: SettingView): string => this.drafts.get(setting.path) ?? setting.given;

  /** Adds `ms` to a duration that was typed without a unit. */
  complete(setting: SettingView): void {
    const text = this.textOf(setting).trim();
    const isTime = setting.kind === 'duration' || setting.kind === 'latency';
    if (isTime && /^\d+(\.\d+)?$/.test(text)) this.write(setting, `${text}ms`);
  }

  write(setting: SettingView, text: string): void {
    if (text === setting.given) this.drafts.delete(setting.path);
    else this.drafts.set(setting.path, text);
  }

  /** Returns the field to the applied value. */
  discard(setting: SettingView): void {
    this.drafts.delete(setting.path);
    // Try the other drafts again, because they may have been refused only on account of this one.
    this.apply(setting.path);
  }

  reset(setting: SettingView): void {
    this.write(setting, setting.default);
    this.apply(setting.path);
  }

  /** Takes back the reader's changes, and keeps the scenario's own values. */
  resetAll(): void {
    this.drafts.clear();
    for (const { path, default: usual } of this.changed)
      this.drafts.set(path, this.#ofScenario.get(path) ?? usual);
    this.apply('');
  }

  /**
   * Tries all drafts together; `path` was written last. A refused draft does not keep the others
   * from being applied. If drafts contradict each other, the last one is also tried alone.
   */
  apply(path: string): Promise<void> {
    this.#queue = this.#queue.then(() => this.#apply(path));
    return this.#queue;
  }

  async #apply(path: string): Promise<void> {
    this.refusals.clear();
    this.status = '';
    const batch = new Set(this.drafts.keys());
    while (batch.size > 0) {
      const refused = await this.#applyDrafts([...batch]);
      if (refused === undefined || !batch.has(refused)) break;
      batch.delete(refused);
    }
    const isPending = this.drafts.has(path) && !this.refusals.has(path);
    if (isPending && this.drafts.size > 1) await this.#applyDrafts([path]);
  }

  /** Applies the drafts at `paths` together. Returns the path that the core refuses, if any. */
  async #applyDrafts(paths: string[]): Promise<string | undefined> {
    const changes = paths.map((path) => ({ path, value: this.drafts.get(path) ?? '' }));
    const refusal = await this.#session.configure(changes);
    if (refusal !== undefined) {
      const { path, sentence } = refusal;
      if (!this.refusals.has(path)) this.refusals.set(path, sentence);
      this.status ||= sentence;
      return path;
    }

    for (const { path, value } of changes) {
      // Keep a draft that the reader has changed meanwhile.
      if (this.drafts.get(path) === value) this.drafts.delete(path);
    }

    const [first] = changes;
    this.status ||=
      changes.length === 1
        ? `${first?.path} is now ${first?.value}.`
        : `${changes.length} settings are changed.`;
    return undefined;
  }

  /** Returns why a draft is not applied: its own refusal, or else that of another draft. */
  refusalOf(setting: SettingView): string | undefined {
    const refusal = this.refusals.get(setting.path);
    if (refusal !== undefined || !this.drafts.has(setting.path)) return refusal;
    const [other] = this.refusals.values();
    return other;
  }
}

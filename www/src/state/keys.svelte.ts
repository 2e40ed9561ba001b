/** The cache key that the reader follows. It stays on the stage while its panel is open, even below another. */
import { untrack } from 'svelte';
import type { KeyName, StageKey } from '../engine/core';
import type { Lessons } from './lessons/lessons.svelte';
import type { Panel } from './panel-state.svelte';
import { REPLACED } from './session/replaced';
import type { Session } from './session/session.svelte';
import type { Story } from './stories/story.svelte';

export const keyText = ({ database, name }: KeyName): string =>
  database === 0 ? name : `${name} [${database}]`;

export class Keys {
  #chosen: KeyName | undefined = $state.raw();
  readonly followed: KeyName | undefined = $derived.by(() =>
    this.panel.has('key') ? this.#chosen : undefined,
  );
  /** The keys of the caches. */
  readonly shown: readonly StageKey[] = $derived.by(() => this.session.shown.stage?.keys ?? []);

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    lessons: Lessons,
    story: Story,
  ) {
    const ofLesson = $derived(lessons.key ?? '');
    $effect(() => {
      const wanted = [this.followed, ofLesson] as const;
      if (session.shown.run > 0) untrack(() => void session.showKeys(...wanted));
    });

    // These are JSON, so that a step with the same keys as the last one asks the core nothing.
    const rows = $derived(JSON.stringify(story.generated?.rows ?? []));
    const named = $derived.by(() => {
      const steps = [story.isOpen ? story.current : story.present, ...story.openSteps];
      const keys = steps.flatMap((step) => step?.subject?.keys ?? []);
      return JSON.stringify([...new Map(keys.map((key) => [keyText(key), key])).values()]);
    });
    $effect(() => {
      const wanted: [KeyName[], KeyName[]] = [JSON.parse(rows), JSON.parse(named)];
      if (session.shown.run > 0) untrack(() => void this.#showStepKeys(...wanted));
    });
  }

  async #showStepKeys(rows: KeyName[], named: KeyName[]): Promise<void> {
    const { queue, shown } = this.session;
    const stage = await queue.whileBusy(() => queue.ask('showStepKeys', rows, named));
    if (stage !== REPLACED) shown.showStage(stage);
  }

  follow = (key: KeyName): void => {
    this.#chosen = key;
    this.panel.open('key');
  };
}

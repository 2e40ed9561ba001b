/** The key that the reader follows. It stays on the stage for as long as its panel is open, also below another. */
import { untrack } from 'svelte';
import type { Panel } from '../app/panel-state.svelte';
import type { KeyName } from '../core/core';
import type { Lessons } from '../lessons/lessons.svelte';
import type { Session } from '../session/session.svelte';

export const keyText = ({ database, name }: KeyName): string =>
  database === 0 ? name : `${name} [${database}]`;

export class Keys {
  #chosen: KeyName | undefined = $state.raw();
  readonly followed: KeyName | undefined = $derived.by(() =>
    this.panel.has('key') ? this.#chosen : undefined,
  );

  constructor(
    session: Session,
    private readonly panel: Panel,
    lessons: Lessons,
  ) {
    const ofLesson = $derived(lessons.key ?? '');
    $effect(() => {
      const wanted = [this.followed, ofLesson] as const;
      if (session.shown.run > 0) untrack(() => void session.showKeys(...wanted));
    });
  }

  follow = (key: KeyName): void => {
    this.#chosen = key;
    this.panel.open('key');
  };
}

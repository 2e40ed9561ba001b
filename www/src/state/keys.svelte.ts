/** The cache key that the reader follows. It stays on the stage while its panel is open, even below another. */
import { untrack } from 'svelte';
import type { KeyName, StageKey } from '../engine/core';
import type { Lessons } from './lessons/lessons.svelte';
import type { Panel } from './panel-state.svelte';
import type { Session } from './session/session.svelte';
import type { Story } from './stories/story.svelte';

export const keyText = ({ database, name }: KeyName): string =>
  database === 0 ? name : `${name} [${database}]`;

/** Gives the first rank to the key that a text names first as `code`, so that a cache with one row shows it. */
function rankedFor(text: string, keys: readonly StageKey[]): readonly StageKey[] {
  const words = [...text.matchAll(/`([^`]+)`/g)].flatMap(([, code = '']) => [
    code,
    ...code.split(' '),
  ]);
  const [named] = words.flatMap((word) => keys.filter(({ key }) => key.name === word));
  if (named === undefined) return keys;
  return keys.map(({ key, rank }) => ({
    key,
    rank: rank === named.rank ? 0 : rank + Number(rank < named.rank),
  }));
}

export class Keys {
  #chosen: KeyName | undefined = $state.raw();
  readonly followed: KeyName | undefined = $derived.by(() =>
    this.panel.has('key') ? this.#chosen : undefined,
  );
  /** The keys of the caches. The one that is followed comes first, or else the one that a story's step speaks of. */
  readonly shown: readonly StageKey[] = $derived.by(() => {
    const { story } = this;
    const text = this.followed ? '' : (story.current?.step.text ?? '');
    return rankedFor(text, this.session.shown.stage?.keys ?? []);
  });

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    lessons: Lessons,
    private readonly story: Story,
  ) {
    const ofLesson = $derived(story.generated?.key ?? lessons.key ?? '');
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

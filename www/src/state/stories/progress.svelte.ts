/** Remembers the reader's place in each built-in story, and which stories are read to their end. */
import { untrack } from 'svelte';
import { findSubject } from '../course/course';
import { nameInProgress } from '../lessons/legacy';
import type { Lessons } from '../lessons/lessons.svelte';
import { parseCount, parseObject } from '../parse';
import type { Session } from '../session/session.svelte';
import type { Scenarios } from '../share/scenarios.svelte';
import { isEmbedded } from '../url-parameters';
import type { WorkStore } from '../work-store.svelte';
import type { Story } from './story.svelte';

interface Place {
  /** The index of the step. */
  at: number;
  /** Whether its question is still open. */
  asks: boolean;
}

function parsePlace(value: unknown): Place {
  const { at, asks } = parseObject(value);
  return { at: parseCount(at), asks: asks === true };
}

export class StoryProgress {
  constructor(
    session: Session,
    scenarios: Scenarios,
    private readonly story: Story,
    lessons: Lessons,
    private readonly work: WorkStore,
  ) {
    if (isEmbedded()) return;
    $effect(() => {
      const { id, name } =
        scenarios.builtIn.find(({ id }) => id === scenarios.sourceScenario) ?? {};
      // While a run opens, the steps may still be those of the previous one.
      if (id === undefined || name === undefined || session.queue.busy > 0) return;

      const { isFinished, unfinishedAt: at, asks, titles } = story;
      untrack(() => {
        if (isFinished) {
          work.forget({ kind: 'story', id });
          if (findSubject('scenario', id)) lessons.complete(nameInProgress(id));
        } else if (at !== undefined) {
          const detail = `Step ${at + 1} of ${titles.length}`;
          work.keep({
            kind: 'story',
            id,
            title: name,
            detail,
            value: { at, asks } satisfies Place,
          });
          // The next visit returns here, so it is no first visit.
          if (!lessons.savedProgress.greeted) lessons.decline();
        }
      });
    });
  }

  /** Goes to the step at which the reader has left the story `id`, whose run is `opening`. */
  async resume(id: string, opening: Promise<void>): Promise<void> {
    const place = this.work.read({ kind: 'story', id }, parsePlace);
    if (place === undefined) return opening;

    // An open question is asked at the moment of the step before it.
    const step = String(place.asks ? place.at : place.at + 1);
    await this.story.showNamed(new URLSearchParams({ step }), opening);
    if (place.asks) await this.story.stopAt(place.at);
  }
}

/**
 * The event that a lesson's step has ended on. The caption tells it for as long as that moment is
 * shown.
 */

import { untrack } from 'svelte';
import type { EventView } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
import type { ShownRun } from '../session/shown-run.svelte';
import type { Step } from './lesson';
import type { Lessons } from './lessons.svelte';

export class StepEnding {
  #ended: { event: EventView | undefined; run: number; step: number } | undefined = $state.raw();

  constructor(
    private readonly shown: ShownRun,
    lessons: Lessons,
  ) {
    /**
     * The step whose goals were open at the last change: one that is only read again does not end.
     */
    let open: Step | undefined;
    $effect(() => {
      const { step, stepDone } = lessons;
      if (stepDone && step !== undefined && step === open) untrack(() => this.#end(step));
      open = stepDone ? undefined : step;
    });
  }

  #end({ endsOn = [] }: Step): void {
    const { history, run, step } = this.shown;
    this.#ended = { event: history.past.findLast((event) => hasKind(event, ...endsOn)), run, step };
  }

  get event(): EventView | undefined {
    const ended = this.#ended;
    const { run, step, history } = this.shown;
    if (ended?.run !== run || ended.step !== step) return undefined;
    // Look the event up again, because the run may now be on another branch, with other events at
    // this step.
    return history.past.findLast(
      ({ id, kind }) => id === ended.event?.id && kind === ended.event.kind,
    );
  }
}

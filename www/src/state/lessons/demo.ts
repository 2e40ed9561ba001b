/** "Show me": does what a goal waits for, step by step, so that the learner can watch. */
import type { Action, EventView } from '../../engine/core';
import type { Selected } from '../session/shown-run.svelte';
import type { DemoStep, GoalContext } from './lesson';

/** What a demo can do with the run. */
export interface DemoControls {
  act: (action: Action) => void;
  select: (what: Selected) => void;
  goTo: (event: EventView) => void;
  stepBack: () => void;
  stepForward: () => void;
  play: () => void;
}

export class Demo {
  readonly #steps: readonly DemoStep[];
  readonly #controls: DemoControls;
  #stepIndex = 0;
  /** Whether the current step has acted, and waits until its condition is true. */
  #acted = false;

  constructor(steps: readonly DemoStep[], controls: DemoControls) {
    this.#steps = steps;
    this.#controls = controls;
  }

  /** Advances the demo. Call it for each moment shown, until the goal is met. */
  update(context: GoalContext): void {
    for (
      let step = this.#steps[this.#stepIndex];
      step !== undefined;
      step = this.#steps[this.#stepIndex]
    ) {
      if (!this.#acted) {
        this.#acted = true;
        if (this.#act(step, context)) return;
      }
      if (step.until !== undefined && !step.until(context)) {
        if (step.byEvent) this.#controls.stepForward();
        else this.#controls.play();
        return;
      }
      this.#stepIndex += 1;
      this.#acted = false;
    }
    this.#controls.play();
  }

  /**
   * Carries out a step. Returns whether that has changed the run, so that `context` is outdated.
   */
  #act(step: DemoStep, context: GoalContext): boolean {
    const node = step.select?.(context);
    if (node !== undefined) this.#controls.select({ node: node.id });
    if (step.selectModel) this.#controls.select({ model: true });
    if (step.backTo !== undefined) {
      const event = context.past.findLast(({ kind }) => kind === step.backTo);
      if (event !== undefined && event.step < context.step) this.#controls.goTo(event);
      else this.#controls.stepBack();
    }
    const action = step.act?.(context);
    if (action !== undefined) this.#controls.act(action);
    return (
      node !== undefined ||
      step.selectModel === true ||
      action !== undefined ||
      step.backTo !== undefined
    );
  }
}

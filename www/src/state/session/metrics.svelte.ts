/**
 * Reads the servers' metrics for the charts: as series over time, or side by side at one moment.
 */

import { untrack } from 'svelte';
import type { ComparisonView, SeriesView } from '../../engine/core';
import { REPLACED } from './replaced';
import type { Session } from './session.svelte';

interface Results {
  series: SeriesView;
  comparison: ComparisonView;
}

/** While time runs, the core is asked this often, in milliseconds. */
const READ_EVERY = 250;

/** A query whose result follows the moment shown. Create it in a component, with which it ends. */
export class MetricsReader<K extends keyof Results> {
  result: Results[K] | undefined = $state.raw();
  #reading = false;
  /** Whether the moment shown has changed since the last query. */
  #outdated = false;
  #timer = 0;

  constructor(
    private readonly session: Session,
    private readonly method: K,
  ) {
    $effect(() => {
      void [
        session.shown.time,
        session.shown.step,
        session.shown.run,
        session.shown.scenario?.actions,
      ];
      untrack(() => this.#read());
    });
    $effect(() => () => clearTimeout(this.#timer));
  }

  #read(): void {
    if (this.#reading || this.#timer !== 0) {
      this.#outdated = true;
      return;
    }
    this.#reading = true;
    this.#outdated = false;
    const method: keyof Results = this.method;
    this.session.queue
      .ask(method)
      .then((result) => {
        if (result !== REPLACED) this.result = result as Results[K];
      })
      .finally(() => {
        this.#reading = false;
        this.#wait();
      });
  }

  #wait(): void {
    this.#timer = window.setTimeout(
      () => {
        this.#timer = 0;
        if (this.#outdated) this.#read();
      },
      this.session.playback.moving ? READ_EVERY : 0,
    );
  }
}

/**
 * The core's lists of checks, injected bugs (mutants) and kinds of faults. They never change, so
 * they are read once.
 */
import type { CheckInfo, InjectedBugInfo, ModeInfo } from '../../engine/core';
import type { SearchOptions } from '../../engine/search/protocol';
import type { CommandQueue } from './command-queue.svelte';
import type { Feedback } from './feedback.svelte';

export class Catalogue {
  checks: readonly CheckInfo[] = $state.raw([]);
  mutants: readonly InjectedBugInfo[] = $state.raw([]);
  /** Kinds of faults of the failure search. */
  modes: readonly ModeInfo[] = $state.raw([]);
  /** Names of the situations that the failure search counts. */
  coverage: readonly string[] = $state.raw([]);

  /** Injected bugs by subject, in the order of the core. */
  readonly subjects = $derived(
    [...new Set(this.mutants.map((bug) => bug.subject))].map((name) => ({
      name,
      mutants: this.mutants.filter((bug) => bug.subject === name),
    })),
  );

  constructor(queue: CommandQueue, feedback: Feedback) {
    queue.firstRun
      .then(() => this.#load(queue))
      .catch((error: unknown) => {
        feedback.problem ??= { title: 'The page is not complete', text: String(error) };
      });
  }

  async #load(queue: CommandQueue): Promise<void> {
    [this.checks, this.mutants, this.modes, this.coverage] = await Promise.all([
      queue.library('checks'),
      queue.library('mutants'),
      queue.library('modes'),
      queue.library('coverage'),
    ]);
  }

  /**
   * Returns options to search for `bug` under all faults that Raft survives, because few bugs show
   * without faults.
   */
  searchFor(bug: string): SearchOptions {
    const faults = this.modes.filter((mode) => mode.survivable && mode.name !== 'calm');
    return { modes: faults.map((mode) => mode.name), mutants: [bug], firstSeed: 0 };
  }
}

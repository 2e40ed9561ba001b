/** A run's source scenario is the built-in one that it comes from, even after changes. */
import type { ScenarioInfo } from '../../engine/core';

/** The source scenario of the first screen's run. */
export const FIRST_SCREEN = 'first-screen';

/** The names that built-in scenarios had in earlier releases. */
const FORMER_NAMES: ReadonlyMap<string | undefined, string> = new Map([
  ['A client writes', FIRST_SCREEN],
  ['A follower never catches up', 'never-catches-up'],
  ['A snapshot is ahead of the leader', 'old-volumes'],
  ['An entry is overwritten', 'story-conflict'],
  ['Figure 8 of the paper', 'story-figure-8'],
]);

/**
 * Finds the source scenario of a run in a released format that has none: a link, a file, or a saved
 * run up to 0.6.0.
 */
export function sourceScenarioByName(
  name: string | undefined,
  builtIn: readonly ScenarioInfo[],
): string | undefined {
  return FORMER_NAMES.get(name) ?? builtIn.find((scenario) => scenario.name === name)?.id;
}

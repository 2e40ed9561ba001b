/** A run's source scenario is the built-in one that it comes from, even after changes. */
import type { ScenarioInfo } from '../../engine/core';

/** The source scenario of the first screen's run. */
export const FIRST_SCREEN = 'first-screen';

/**
 * Finds the source scenario of a run in a released format that has none: a link, a file, or a saved
 * run up to 0.6.0.
 */
export function sourceScenarioByName(
  name: string | undefined,
  builtIn: readonly ScenarioInfo[],
): string | undefined {
  if (name === 'A client writes') return FIRST_SCREEN;
  return builtIn.find((scenario) => scenario.name === name)?.id;
}

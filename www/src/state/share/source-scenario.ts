/** A run's basis is the built-in scenario that it comes from, however it has been changed since. */
import type { ScenarioInfo } from '../../engine/core';

/** The basis of the first screen's run. */
export const FIRST_SCREEN = 'first-screen';

/**
 * Finds the basis of a run in a released format that has none: a link, a file, or a saved run up to
 * 0.6.0.
 */
export function basisOfReleased(
  name: string | undefined,
  builtIn: readonly ScenarioInfo[],
): string | undefined {
  if (name === 'A client writes') return FIRST_SCREEN;
  return builtIn.find((scenario) => scenario.name === name)?.id;
}

/** The worker's part of reading the undo groups that releases up to 0.10.0 have saved. */
import { Playground } from '../wasm/flotilla_web.js';

/**
 * Reverts the groups one after the other, and returns the scenario file after each. A group names
 * the actions that it added by their numbers in `toml`.
 */
export function filesBeforeGroups(
  toml: string,
  groups: readonly { ids: readonly number[]; formerBugs?: readonly string[] | undefined }[],
): string[] {
  const run = new Playground(toml);
  try {
    return groups.map(({ ids, formerBugs }) => {
      // In a run that was just opened, an action's id is its number.
      for (const id of ids.toReversed()) run.removeAction(id);
      if (formerBugs) run.setMutants([...formerBugs]);
      return run.toml();
    });
  } finally {
    run.free();
  }
}

/** Reads the undo groups that releases up to 0.10.0 have saved with a run, as a history of edits. */
import type { ActionView } from '../../engine/core';
import type { CommandQueue } from './command-queue.svelte';
import {
  type Edit,
  type EditHistory,
  isIntactStep,
  MAX_EDITS,
  renumbered,
  type StepBookmark,
  SWITCHING_BUG,
  type TourProgress,
} from './edit-history';

/** The changes of one gesture. It names actions by their numbers in the saved file. */
export interface UndoGroup {
  /** The actions that it added. */
  ids: readonly number[];
  /** The injected bugs that were on before, if it switched any. */
  formerBugs?: readonly string[] | undefined;
  formerStep?: StepBookmark | undefined;
}

interface GroupedRun {
  toml: string;
  actions: readonly ActionView[];
  byHand: readonly number[];
  groups: readonly UndoGroup[];
  tour: readonly TourProgress[] | undefined;
  time: number;
}

/** Tells whether a value from the browser's storage is a list of groups. */
export const areIntactGroups = (stored: unknown): boolean =>
  Array.isArray(stored) &&
  stored.every(
    (group: Partial<UndoGroup> | null) =>
      [group?.ids, group?.formerBugs ?? []].every(Array.isArray) && isIntactStep(group?.formerStep),
  );

/** Makes an edit of each group, and of each action by hand that is in no group. */
export async function editsOfGroups(run: GroupedRun, queue: CommandQueue): Promise<EditHistory> {
  const grouped = new Set(run.groups.flatMap(({ ids }) => ids));
  const singles = run.byHand.flatMap((id): UndoGroup | [] =>
    grouped.has(id) ? [] : { ids: [id] },
  );
  const newestFirst = [...singles, ...run.groups].slice(-MAX_EDITS).reverse();
  // The run opens even if its groups don't suit its file.
  const files = await queue.library('filesBeforeGroups', run.toml, newestFirst).catch(() => []);

  const undo: Edit[] = [];
  let remaining = run.actions.map((_, index) => index + 1);
  for (const [index, { ids, formerStep }] of newestFirst.entries()) {
    const toml = files[index];
    if (toml === undefined) break;
    remaining = remaining.filter((number) => !ids.includes(number));
    const renumber = (numbers: readonly number[]): number[] =>
      numbers.flatMap((number) => remaining.indexOf(number) + 1 || []);
    const times = new Set(remaining.map((number) => run.actions[number - 1]?.time));

    undo.unshift({
      name: run.actions[(ids.at(-1) ?? 0) - 1]?.label ?? SWITCHING_BUG,
      added: ids.length,
      version: {
        toml,
        byHand: renumber(run.byHand),
        time: run.time,
        step: renumbered(formerStep, renumber),
        tour: run.tour?.filter(({ time }) => times.has(time)),
      },
    });
  }
  return { undo, redo: [] };
}

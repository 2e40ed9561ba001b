/**
 * Remembers which changes the visitor made with one gesture, so that one undo reverts them all.
 * Saved runs keep these groups. Scenarios and links don't.
 */
import type { TourSubject } from '../../engine/core';
import type { ShownRun } from './shown-run.svelte';

/** The actions whose steps were open. See `ActionWalkthrough`. */
interface Followed {
  ids: readonly number[];
  areOwn: boolean;
  from?: number | undefined;
  question?: TourSubject | undefined;
}

/** A step of a walkthrough, to which undo returns. */
export interface StepBookmark {
  time: number;
  /** The step's position among those of its moment. */
  position: number;
  /** The index of the step whose question was shown, if any. */
  stoppedAt?: number | undefined;
  /** What the steps followed. Without it, they were those of the scenario's story. */
  followed?: Followed | undefined;
}

/** The changes of one gesture. In a saved run, actions go by their numbers instead of their ids. */
export interface UndoGroup {
  /** The actions that it added. */
  ids: readonly number[];
  /** The injected bugs that were on before, if it switched any. */
  formerBugs?: readonly string[] | undefined;
  formerStep?: StepBookmark | undefined;
}

export class UndoHistory {
  /** The groups of all branches, oldest first. */
  #groups: readonly UndoGroup[] = $state.raw([]);

  /** The ids of the visitor's actions on this branch, in the order in which they were done. */
  readonly idsByHand: readonly number[] = $derived.by(() => {
    const actions = this.shown.scenario?.actions ?? [];
    return actions.flatMap(({ id, byHand }) => (byHand ? id : [])).sort((a, b) => a - b);
  });

  /** The groups that are in effect on this branch, each with its remaining actions. */
  readonly #inEffect: readonly UndoGroup[] = $derived.by(() => {
    const present = new Set(this.idsByHand);
    return this.#groups.flatMap((group) => {
      if (group.ids.length === 0) return this.#differsInBugs(group.formerBugs) ? group : [];
      const ids = group.ids.filter((id) => present.has(id));
      return ids.length > 0 ? { ...group, ids } : [];
    });
  });

  /** What undo reverts next. An action that was saved without a group is one by itself. */
  readonly last: UndoGroup | undefined = $derived.by(() => {
    const id = this.idsByHand.at(-1);
    return this.#inEffect.at(-1) ?? (id === undefined ? undefined : { ids: [id] });
  });

  constructor(private readonly shown: ShownRun) {}

  #differsInBugs(bugs: readonly string[] | undefined): boolean {
    return bugs !== undefined && bugs.join() !== this.shown.scenario?.mutants.join();
  }

  /** Starts a group. The returned function ends it, and records whatever has changed meanwhile. */
  begin(formerStep: StepBookmark | undefined): () => void {
    const { opened, scenario } = this.shown;
    const earlier = new Set(this.idsByHand);
    return () => {
      const ids = this.idsByHand.filter((id) => !earlier.has(id));
      const formerBugs = this.#differsInBugs(scenario?.mutants) ? scenario?.mutants : undefined;
      if (opened !== this.shown.opened || (ids.length === 0 && formerBugs === undefined)) return;

      // A run that has restarted, as with another seed, uses the ids of old groups again.
      const others = this.#groups.filter((group) => !group.ids.some((id) => ids.includes(id)));
      this.#groups = [...others, { ids, formerBugs, formerStep }];
    };
  }

  /** Notes that a group was undone. One with actions is kept, for a return to its branch. */
  onUndone(group: UndoGroup): void {
    if (group.ids.length === 0) this.#groups = this.#groups.filter((other) => other !== group);
  }

  get saved(): UndoGroup[] {
    const numbers = new Map(this.shown.scenario?.actions.map(({ id }, index) => [id, index + 1]));
    return this.#inEffect.map((group) => renumbered(group, (id) => numbers.get(id)));
  }

  /**
   * Replaces all groups with the saved ones of the run that was just opened. Returns false if those
   * are damaged, and then keeps none.
   */
  restore(saved: unknown): boolean {
    const isIntact = Array.isArray(saved) && saved.every(isGroup);
    const actions = this.shown.scenario?.actions ?? [];
    const groups = isIntact ? saved : [];
    this.#groups = groups.map((group) => renumbered(group, (number) => actions[number - 1]?.id));
    return isIntact;
  }
}

/** Tells whether a value from the browser's storage has the parts of a group that undo reads. */
function isGroup(stored: Partial<UndoGroup> | null | undefined): stored is UndoGroup {
  const { ids, formerBugs, formerStep } = stored ?? {};
  const lists = [ids, formerBugs ?? [], formerStep?.followed ? formerStep.followed.ids : []];
  return lists.every(Array.isArray) && (!formerStep || Number.isFinite(formerStep.time));
}

/** Converts all references to actions in a group, and drops those without a counterpart. */
function renumbered(group: UndoGroup, convert: (id: number) => number | undefined): UndoGroup {
  const convertAll = (ids: readonly number[]): number[] => ids.flatMap((id) => convert(id) ?? []);
  const step = group.formerStep;
  const followed = step?.followed && { ...step.followed, ids: convertAll(step.followed.ids) };
  return { ...group, ids: convertAll(group.ids), formerStep: step && { ...step, followed } };
}

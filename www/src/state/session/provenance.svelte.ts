/** Records where the open run comes from, and whether the visitor has changed it. */
import type { Actions } from './actions.svelte';
import type { Branches } from './branches.svelte';
import type { ShownRun } from './shown-run.svelte';

/** The part of `Provenance` that is saved with a run. Browsers have stored these field names. */
export interface SavedProvenance {
  origin?: string | undefined;
  /** The value of `sourceScenario`. */
  basis?: string | undefined;
  /** The value of `isEdited`. */
  changed?: boolean;
}

export class Provenance {
  /** What was first opened: the id of a built-in scenario or exercise, or a scenario's text. */
  origin: string | undefined = $state();
  /** The built-in scenario that the run comes from, if that was known when it was opened. */
  sourceScenario: string | undefined = $state();
  #wasEditedWhenOpened = $state(false);
  /** The file as it was opened, and those of its story's other runs. */
  uneditedFiles: (string | undefined)[] = [];

  constructor(
    private readonly shown: ShownRun,
    private readonly actions: Actions,
    private readonly branches: Branches,
  ) {}

  /** Starts the record of a newly opened run, whose scenario file is `toml`. */
  reset({ origin, basis, changed = false }: SavedProvenance, toml: string | undefined): void {
    this.origin = origin;
    this.sourceScenario = basis;
    this.#wasEditedWhenOpened = changed;
    this.uneditedFiles = changed ? [] : [toml];
  }

  /** Whether the run is no longer the one that its scenario describes. */
  get changedByHand(): boolean {
    if (this.shown.exercise !== undefined || this.#wasEditedWhenOpened) return true;
    return this.actions.lastByHand !== undefined || this.branches.list.length > 1;
  }

  /** Whether the file has the visitor's work: an action, an answer, a setting, a seed or a rule. */
  get isEdited(): boolean {
    return !this.uneditedFiles.includes(this.shown.toml);
  }

  get saved(): SavedProvenance {
    return { changed: this.isEdited, origin: this.origin, basis: this.sourceScenario };
  }
}

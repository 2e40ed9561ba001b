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
  /** The text under which the browser has the run, if it was converted before it was opened. */
  storedText?: string;
}

export class Provenance {
  /** What was first opened: the id of a built-in scenario or exercise, or a scenario's text. */
  origin: string | undefined = $state();
  /** The built-in scenario that the run comes from, if that was known when it was opened. */
  sourceScenario: string | undefined = $state();
  #wasEditedWhenOpened = $state(false);
  /** The file as it was opened, and those of its story's other runs. */
  uneditedFiles: (string | undefined)[] = [];

  /** The file of a saved run as it was stored, and as this release writes it. */
  #restored: { stored: string; written: string | undefined } | undefined;

  constructor(
    private readonly shown: ShownRun,
    private readonly actions: Actions,
    private readonly branches: Branches,
  ) {}

  /** Starts the record of a run that was opened from `text`, and whose scenario file is `toml`. */
  reset(
    { origin, basis, changed = false, storedText }: SavedProvenance,
    text: string | undefined,
    toml: string | undefined,
  ): void {
    this.#restored =
      changed && text !== undefined ? { stored: storedText ?? text, written: toml } : undefined;
    this.origin = origin;
    this.sourceScenario = basis;
    this.#wasEditedWhenOpened = changed;
    this.uneditedFiles = changed ? [] : [toml];
  }

  /**
   * Returns the text under which the browser stores the run with this file. A saved run keeps its
   * text until it changes, even if this release writes it differently.
   */
  storedForm(toml: string): string {
    return this.#restored?.written === toml ? this.#restored.stored : toml;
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

/** Messages between the page and a worker of the failure search. A worker does a single task. */
import type {
  FailureView,
  RuleDifference,
  RuleReport,
  ScenarioRunReport,
  SearchReport,
  ShrinkView,
  ShrunkView,
} from '../core/core';

export interface SearchOptions {
  modes: string[];
  /** Names of the known bugs that are on. */
  mutants: string[];
  firstSeed: number;
}

export type Task =
  /** Takes the part of worker `index` out of `count`. */
  | ({ do: 'search'; index: number; count: number } & SearchOptions)
  | { do: 'shrink'; found: FailureView; maxRuns: number }
  | { do: 'run'; toml: string }
  | { do: 'rule'; name: string; text: string; maxRuns: number };

/** The only message to a worker. */
export interface Assignment {
  module: WebAssembly.Module;
  task: Task;
}

export type Report =
  | { searched: SearchReport }
  | { shrinking: ShrinkView }
  | { shrunk: ShrunkView }
  | { ran: ScenarioRunReport }
  /** With `shrinks`, a run has failed, and only its shrinking is left. */
  | { ruleRuns: number; shrinks: boolean }
  | { ruleTested: RuleReport; difference: RuleDifference | undefined }
  /** The core panicked or refused the task. */
  | { error: string };

/**
 * Messages between the page and a worker of the failure search or of a comparison. A worker does a
 * single task.
 */
import type {
  CompareSetup,
  FailureView,
  HarmView,
  RuleDifference,
  RuleReport,
  RunOutcome,
  ScenarioRunReport,
  SearchReport,
  SettingChange,
  ShrinkView,
  ShrunkView,
} from '../core';

export interface SearchOptions {
  /** The names of the kinds of faults to search with. */
  modes: string[];
  /** Names of the injected bugs that are on. */
  mutants: string[];
  firstSeed: number;
}

interface Compared {
  /** The scenario or incident that is compared, as the core has encoded it. */
  subject: string;
  changes: SettingChange[];
}

export type Task =
  /** Searches the share of the runs that falls to worker `index` out of `count`. */
  | ({ do: 'search'; index: number; count: number } & SearchOptions)
  /** Looks for the prepared run of an injected bug. */
  | { do: 'prepared'; bug: string }
  /**
   * Shrinks a failing run. With `toHarm`, the run first goes on to a broken guarantee or a wrong
   * answer.
   */
  | { do: 'shrink'; found: FailureView; maxRuns: number; toHarm: boolean }
  | { do: 'run'; toml: string }
  | { do: 'rule'; name: string; text: string; maxRuns: number }
  /** Makes its part of the runs that are not `done`. */
  | ({ do: 'compare'; done: RunOutcome[]; index: number; count: number } & Compared)
  /** Makes one run of a comparison for the page to open. `side` is 0 for variant A and 1 for B. */
  | ({ do: 'comparedRun'; side: number; seed: number } & Compared);

/** The only message to a worker. */
export interface Assignment {
  module: WebAssembly.Module;
  task: Task;
}

export type Report =
  | { searched: SearchReport }
  | { shrinking: ShrinkView }
  | { shrunk: ShrunkView }
  | { prepared: HarmView | null }
  | { harm: HarmView }
  | { ran: ScenarioRunReport }
  /**
   * The progress of a rule's test. With `shrinks`, a run has failed, and only its shrinking is
   * left.
   */
  | { ruleRuns: number; shrinks: boolean }
  | { ruleTested: RuleReport; difference: RuleDifference | undefined }
  | { setup: CompareSetup }
  | { outcome: RunOutcome }
  | { encodedRun: string }
  /** The core panicked or refused the task. */
  | { error: string };

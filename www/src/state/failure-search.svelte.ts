/**
 * The state of the failure search, which makes random runs until a check fails and then shrinks
 * that run. `ScenarioTrial` instead runs one given scenario to its end.
 */
import type {
  FailureView,
  HarmView,
  ScenarioRunReport,
  SearchReport,
  ShrinkView,
  ShrunkView,
} from '../engine/core';
import type { Report, SearchOptions } from '../engine/search/protocol';
import { Workers, workerCount } from '../engine/search/workers';

const MAX_SHRINK_RUNS = 1_500;
/** Time between two updates of the page, in milliseconds. */
const UPDATE_EVERY = 200;

/** Sums over all workers. */
interface Tally {
  runs: number;
  steps: number;
  /** The simulated time, in microseconds. */
  simulated: number;
  undecided: number;
  /** How often each situation occurred, in the order of `Catalogue.coverage`. */
  coverage: readonly number[];
  /** The kind of faults of the run that started last. `seed` is that run's, too. */
  mode: string;
  seed: number;
}

const EMPTY_TALLY: Tally = {
  runs: 0,
  steps: 0,
  simulated: 0,
  undecided: 0,
  coverage: [],
  mode: '',
  seed: 0,
};

/** How far the search is. Tests read it from `data-phase`. */
type Phase = 'idle' | 'hunting' | 'shrinking' | 'found' | 'stopped' | 'failed';

export class Search {
  phase: Phase = $state('idle');
  options: SearchOptions | undefined = $state.raw();
  /** The injected bug that the search should show; undefined if any failure will do. */
  bug: string | undefined = $state();
  tally: Tally = $state.raw(EMPTY_TALLY);
  /** Duration of the search, without the shrinking. */
  seconds = $state(0);
  workerCount = $state(0);
  found: FailureView | undefined = $state.raw();
  shrinking: ShrinkView | undefined = $state.raw();
  shrunk: ShrunkView | undefined = $state.raw();
  /** How the harm of `bug` came about, or what the failed check protects. */
  note = $state('');
  error = $state('');
  readonly busy = $derived(this.phase === 'hunting' || this.phase === 'shrinking');

  readonly #workers = new Workers((report) => this.#onReport(report));
  /** The current sums, which are copied to `tally` at intervals. */
  #runningTally: Tally = EMPTY_TALLY;
  #startedAt = 0;
  #updatedAt = 0;
  #open: (found: FailureView) => void = () => undefined;

  /**
   * Searches until a check fails, then shrinks that run and passes it to `open`. For a `bug`, it
   * takes the prepared run, or continues the found one to its harm: a broken guarantee or a wrong
   * answer.
   */
  start(options: SearchOptions, open: (found: FailureView) => void, bug?: string): void {
    this.#workers.stop();
    this.options = options;
    this.bug = bug;
    this.#open = open;

    this.#runningTally = EMPTY_TALLY;
    this.tally = EMPTY_TALLY;
    this.found = undefined;
    this.shrinking = undefined;
    this.shrunk = undefined;
    this.note = '';
    this.error = '';
    this.seconds = 0;

    this.#startedAt = performance.now();
    this.workerCount = workerCount();
    this.phase = 'hunting';
    if (bug === undefined) this.#workers.search(options);
    else this.#workers.start({ do: 'prepared', bug });
  }

  /** Stops the search. If a failure is being shrunk, opens it as it was found. */
  stop(): void {
    if (!this.busy) return;
    this.#workers.stop();
    this.#publishTally();
    const { found } = this;
    if (found === undefined) {
      this.phase = 'stopped';
      return;
    }
    this.phase = 'found';
    this.#open(found);
  }

  #onReport(report: Report): void {
    if ('searched' in report) this.#add(report.searched);
    else if ('shrinking' in report) this.shrinking = report.shrinking;
    else if ('shrunk' in report)
      this.#finish({ found: report.shrunk.found, shrunk: report.shrunk, note: '' });
    else if ('prepared' in report) this.#openOrSearch(report.prepared);
    else if ('harm' in report) this.#finish(report.harm);
    else if ('error' in report) this.#fail(report.error);
  }

  #openOrSearch(prepared: HarmView | null): void {
    this.#workers.stop();
    if (prepared) this.#finish(prepared);
    else if (this.options) this.#workers.search(this.options);
  }

  #add(report: SearchReport): void {
    const before = this.#runningTally;
    this.#runningTally = {
      runs: before.runs + report.runs,
      steps: before.steps + report.steps,
      simulated: before.simulated + report.simulated,
      undecided: before.undecided + report.undecided,
      coverage: report.coverage.map((count, index) => count + (before.coverage[index] ?? 0)),
      mode: report.mode,
      seed: report.seed,
    };
    if (report.found !== undefined) {
      this.#publishTally();
      this.#workers.stop();
      this.found = report.found;
      this.phase = 'shrinking';
      const toHarm = this.bug !== undefined;
      this.#workers.start({ do: 'shrink', found: report.found, maxRuns: MAX_SHRINK_RUNS, toHarm });
    } else if (performance.now() - this.#updatedAt > UPDATE_EVERY) this.#publishTally();
  }

  #publishTally(): void {
    this.#updatedAt = performance.now();
    this.tally = this.#runningTally;
    if (this.phase === 'hunting') this.seconds = (this.#updatedAt - this.#startedAt) / 1000;
  }

  #finish({ found, shrunk, note }: HarmView): void {
    this.#workers.stop();
    this.shrunk = shrunk;
    this.found = found;
    this.note = note;
    this.phase = 'found';
    this.#open(found);
  }

  #fail(error: string): void {
    this.#workers.stop();
    this.#publishTally();
    this.error = error;
    this.phase = 'failed';
  }
}

/** Runs a scenario to its end in a worker, to see if a check fails. */
export class ScenarioTrial {
  report: ScenarioRunReport | undefined = $state.raw();
  error = $state('');
  readonly #workers = new Workers((report) => this.#onReport(report));

  start(toml: string): void {
    this.stop();
    this.#workers.start({ do: 'run', toml });
  }

  stop(): void {
    this.#workers.stop();
    this.report = undefined;
    this.error = '';
  }

  #onReport(report: Report): void {
    if ('error' in report) this.error = report.error;
    if ('ran' in report) this.report = report.ran;
    if ('error' in report || ('ran' in report && report.ran.over)) this.#workers.stop();
  }
}

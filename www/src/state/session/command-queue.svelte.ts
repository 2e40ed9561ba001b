/**
 * Passes commands to the core one after the other. It knows neither what they do nor what is drawn.
 */

import { CoreStopped, Engine } from '../../engine/engine';
import { errorText } from '../../engine/error-text';
import type {
  Args,
  LibraryArgs,
  LibraryFunction,
  LibraryResult,
  Method,
  Result,
} from '../../engine/protocol';
import { MethodMissing } from '../../engine/protocol';
import type { Problem } from './feedback.svelte';
import { type OrReplaced, REPLACED } from './replaced';
import type { ShownRun } from './shown-run.svelte';

export class CommandQueue {
  /** The number of commands in progress or in the queue. */
  busy = $state(0);
  /** How many of them are doing work that may take many seconds. */
  slow = $state(0);

  /** Resolves `firstRun`. */
  onRunRequested: (() => void) | undefined;
  /**
   * Resolves when the core has been asked for the first run. It answers later requests while the
   * page draws that run.
   */
  readonly firstRun: Promise<void> = new Promise((resolve) => {
    this.onRunRequested = resolve;
  });

  #engine = new Engine((reason) => this.onCoreStopped(reason));
  /**
   * The value of `ShownRun.opened` for the run on the screen, which is the run that a new command
   * is meant for.
   */
  #onScreen = 0;
  /** Resolves when the last command is done. */
  #queue: Promise<unknown> = Promise.resolve();
  /** The number of commands that have not begun. */
  #queued = 0;
  /**
   * The result of the last command, if that has not begun and is meant for the run on the screen.
   */
  #last: Promise<unknown> | undefined;

  constructor(
    private readonly shown: Pick<ShownRun, 'opened' | 'run'>,
    private readonly onFailed: (problem: Problem) => void,
    private readonly onCoreStopped: (reason: CoreStopped) => void,
  ) {}

  /** The engine, for use inside a command whose turn has come. */
  get engine(): Engine {
    return this.#engine;
  }

  /** Whether the core has opened a run that is not on the screen yet. */
  get isOpening(): boolean {
    return this.#onScreen !== this.shown.opened;
  }

  get hasWaiting(): boolean {
    return this.#queued > 0;
  }

  /**
   * Whether the command with this result can still be changed: it is the last one, and has not
   * begun.
   */
  isLastWaiting(result: Promise<unknown>): boolean {
    return result === this.#last;
  }

  replaceStoppedCore(): void {
    if (this.#engine.stopped) this.#engine = new Engine(this.onCoreStopped);
  }

  /** Notes that commands from now on are meant for the scenario that was opened last. */
  onRunShown(): void {
    if (this.isOpening) this.#last = undefined;
    this.#onScreen = this.shown.opened;
  }

  /** Calls a function of the core that needs no run. */
  library<F extends LibraryFunction>(name: F, ...args: LibraryArgs<F>): Promise<LibraryResult<F>> {
    return this.#engine.library(name, ...withoutProxies(args));
  }

  /**
   * Reads something from the core, after all earlier commands. If another run replaces this one
   * meanwhile, or if it is a trace that has no answer, the result is `REPLACED`.
   */
  async ask<M extends Method>(method: M, ...args: Args<M>): Promise<OrReplaced<Result<M>>> {
    const copy = withoutProxies(args);
    while (this.hasWaiting) await this.#queue;
    const { run } = this.shown;
    try {
      const result = await this.#engine.ask(method, ...copy);
      if (run === this.shown.run) return result;
    } catch (error) {
      const hasNoAnswer = error instanceof CoreStopped || error instanceof MethodMissing;
      if (run === this.shown.run && !hasNoAnswer) throw error;
    }
    return REPLACED;
  }

  /** Resolves when all commands have begun. */
  async drained(): Promise<void> {
    while (this.hasWaiting) await this.#queue;
  }

  /** Runs `command` after all earlier ones, and interrupts any long work of the current one. */
  enqueue<T>(command: () => Promise<T>): Promise<T> {
    this.#engine.halt();
    this.#queued += 1;
    this.#last = undefined;
    const done = this.#queue.then(() => {
      this.#queued -= 1;
      return command();
    });
    this.#queue = done.catch(() => undefined);
    return done;
  }

  /**
   * Like `runInTurn`, but skips the command and returns undefined if another scenario opens before
   * its turn.
   */
  runCommand<T>(title: string, command: () => Promise<T>): Promise<T | undefined> {
    const meantFor = this.#onScreen;
    const done = this.runInTurn(title, async (): Promise<T | undefined> => {
      if (this.#last === done) this.#last = undefined;
      return meantFor === this.shown.opened ? command() : undefined;
    });
    this.#last = done;
    return done;
  }

  /** Counts work of several requests as a command in progress. Time stands still meanwhile. */
  async whileBusy<T>(work: () => Promise<T>): Promise<T> {
    this.busy += 1;
    try {
      return await work();
    } finally {
      this.busy -= 1;
    }
  }

  /** Marks a part of a command as possibly slow, so that input waits for it only briefly. */
  async whileSlow<T>(work: () => Promise<T>): Promise<T> {
    this.slow += 1;
    try {
      return await work();
    } finally {
      this.slow -= 1;
    }
  }

  /** Queues a command. If it fails, reports a problem with this title and returns undefined. */
  async runInTurn<T>(title: string, command: () => Promise<T>): Promise<T | undefined> {
    this.busy += 1;
    try {
      return await this.enqueue(command);
    } catch (error) {
      if (!(error instanceof CoreStopped)) this.onFailed({ title, text: errorText(error) });
      return undefined;
    } finally {
      this.busy -= 1;
    }
  }
}

/**
 * Returns a plain copy, because workers can't receive the proxies by which Svelte tracks changes.
 */
export const withoutProxies = <T>(value: T): T => $state.snapshot(value) as T;

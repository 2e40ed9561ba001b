/** Passes commands to the core one after the other, and starts another core if that one stops. */

import type { Action } from '../core/core';
import { errorText } from '../core/error-text';
import { CoreStopped, Engine } from '../engine/engine';
import type {
  Args,
  LibraryArgs,
  LibraryFunction,
  LibraryResult,
  Method,
  Result,
} from '../engine/protocol';
import { type OrReplaced, REPLACED } from './replaced';
import { type Selected, ShownRun } from './shown-run.svelte';

/** A moment that `goTo` shall show. */
export interface Goal {
  time: number;
  step: number | undefined;
  done?: Promise<void>;
}

export interface Problem {
  title: string;
  text: string;
}

export class CommandQueue extends ShownRun {
  /** Counts the scenarios opened. */
  opened = $state(0);
  /** The moment that a run in progress leads to. */
  target: number | undefined = $state();
  /** The name of the branch that was just left, by an action in the past. */
  left: string | undefined = $state();
  problem: Problem | undefined = $state.raw();
  panic: Problem | undefined = $state.raw();

  /** Commands in progress or in the queue. */
  busy = $state(0);

  protected engine = new Engine((reason) => this.onCoreStopped(reason));
  /** Counts the runs: answers about an earlier one are ignored. */
  run = $state(0);
  /** `opened` of the run on the screen, which is the one that a command is meant for. */
  protected onScreen = 0;
  /** The scenario file with the action that made the core panic. */
  protected crashedToml: string | undefined;
  /** Resolves when that action is in the file. */
  #crashSaved: Promise<void> | undefined;
  /** The action that the core has not answered yet. */
  protected currentAction: Action | undefined;
  /** Resolves when the last command is done. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Commands that have not begun. */
  protected queued = 0;
  /** The last command, if it is a `goTo` that has not begun. */
  protected goal: Goal | undefined;

  /** Calls a function of the core that needs no run. */
  library<F extends LibraryFunction>(name: F, ...args: LibraryArgs<F>): Promise<LibraryResult<F>> {
    return this.engine.library(name, ...withoutProxies(args));
  }

  /**
   * Reads something from the core, after all earlier commands. If another run replaces this one
   * meanwhile, the result is `REPLACED`.
   */
  async ask<M extends Method>(method: M, ...args: Args<M>): Promise<OrReplaced<Result<M>>> {
    const copy = withoutProxies(args);
    while (this.queued > 0) await this.#queue;
    const run = this.run;
    try {
      const result = await this.engine.ask(method, ...copy);
      if (run === this.run) return result;
    } catch (error) {
      if (run === this.run && !(error instanceof CoreStopped)) throw error;
    }
    return REPLACED;
  }

  /**
   * Calls a method that changes the moment shown, and shows the new one. If the core refuses, the
   * page shows the problem, and the result is undefined.
   */
  go<M extends Method>(method: M, ...args: Args<M>): Promise<Result<M> | undefined> {
    const copy = withoutProxies(args);
    return this.runCommand("That isn't possible", async () => {
      const update = await this.engine.go(this.updateOptions(), method, ...copy);
      this.show(update);
      return update.result;
    });
  }

  /** Shows the current moment in full: while time runs, some details are left out. */
  protected refresh(): Promise<void> {
    const title = "Can't show this moment";
    return this.runCommand(title, async () =>
      this.show(await this.engine.update(this.updateOptions())),
    );
  }

  /** Commands run one after the other. A new one halts the current one. */
  protected enqueue<T>(command: () => Promise<T>): Promise<T> {
    this.engine.halt();
    this.queued += 1;
    this.goal = undefined;
    const done = this.#queue.then(() => {
      this.queued -= 1;
      return command();
    });
    this.#queue = done.catch(() => undefined);
    return done;
  }

  /** Has no effect and returns undefined if another scenario is opened before its turn comes. */
  protected runCommand<T>(title: string, command: () => Promise<T>): Promise<T | undefined> {
    const meantFor = this.onScreen;
    return this.runInTurn(title, async () => (meantFor === this.opened ? command() : undefined));
  }

  /** If it fails, shows the problem and returns undefined. */
  protected async runInTurn<T>(title: string, command: () => Promise<T>): Promise<T | undefined> {
    this.busy += 1;
    try {
      return await this.enqueue(command);
    } catch (error) {
      // `onCoreStopped` has shown this problem.
      if (error instanceof CoreStopped) return undefined;
      this.playing = false;
      this.target = undefined;
      this.problem = { title, text: errorText(error) };
      // The run that it has halted may have gone further than was shown.
      this.engine.update(this.updateOptions()).then(
        (update) => this.show(update),
        () => undefined,
      );
      return undefined;
    } finally {
      this.busy -= 1;
    }
  }

  /** Starts another core, which also adds the fatal action to the scenario file. */
  protected onCoreStopped(reason: CoreStopped): void {
    if (this.scenario === undefined || this.panic !== undefined) return;
    this.halt();
    this.panic = { title: reason.title, text: reason.message };
    this.crashedToml = this.savedToml;
    this.engine = new Engine((next) => this.onCoreStopped(next));
    const action = this.currentAction;
    if (action === undefined) return;
    this.#crashSaved = this.engine.library('withAction', this.savedToml, this.time, action).then(
      (toml) => {
        this.crashedToml = toml;
      },
      // The file without the action is kept.
      () => undefined,
    );
  }

  /** The run as a scenario file. After a panic, it contains the fatal action. */
  toml(): string {
    return this.crashedToml ?? this.savedToml;
  }

  /** The same with every change that was asked for, even if the core has not answered yet. */
  async finalToml(): Promise<string> {
    while (this.queued > 0) await this.#queue;
    const toml = this.panic ? undefined : await this.engine.ask('toml').catch(() => undefined);
    await this.#crashSaved;
    return toml ?? this.toml();
  }

  protected halt(): void {
    this.engine.halt();
    this.playing = false;
    this.underway = false;
    this.target = undefined;
    this.notice = '';
    this.left = undefined;
  }

  select(selected: Selected): void {
    this.selected = selected;
    this.message = undefined;
    if (selected === undefined || !('message' in selected)) return;
    this.ask('message', selected.message).then(
      (message) => {
        if (message !== REPLACED && this.selected === selected) this.message = message;
      },
      (error: unknown) => {
        this.problem = { title: "Can't open this", text: String(error) };
      },
    );
  }
}

/** Workers can't receive the proxies by which Svelte tracks changes. */
export const withoutProxies = <T>(value: T): T => $state.snapshot(value) as T;

/**
 * The page's side of the worker that owns the core: requests go out, answers come back as promises.
 * If the core panics, or its worker fails or falls silent, the page needs another engine.
 */

import type { ActionView, ConnectionsView, LogsView, PageUpdate, ScenarioChange } from './core';
import { compiledCore } from './download';
import { errorText } from './error-text';
import type {
  Args,
  CoreAnswer,
  CoreModule,
  CoreRequest,
  LibraryArgs,
  LibraryFunction,
  LibraryResult,
  Method,
  RawUpdate,
  Result,
  RunControl,
  RunSource,
  ScenarioFile,
  SteppedArgs,
  SteppedMethod,
  Update,
  UpdateOptions,
} from './protocol';
import { MethodMissing } from './protocol';
import { freshWorker } from './start';

/** The error of an engine that can no longer answer. */
export class CoreStopped extends Error {
  constructor(
    /** The reason in a few words. */
    readonly title: string,
    message: string,
  ) {
    super(message);
  }
}

/** The page's callbacks during a long run. */
export interface RunObserver {
  /** Returns what the next update should contain. */
  nextOptions: () => UpdateOptions;
  onUpdate: (update: Update) => void;
  /** The delay before the first update, in milliseconds. */
  firstUpdateAfter: number;
}

/** The seconds of silence after which a worker that owes an answer counts as lost. */
const MAX_SILENCE = 10;
/**
 * The extra seconds that are allowed for opening, which are enough to check the largest recording.
 */
const MAX_OPENING = 120;

interface PendingRequest {
  resolve: (result: unknown) => void;
  reject: (error: Error) => void;
  onProgress?: (update: RawUpdate) => void;
}

export class Engine {
  readonly #worker = freshWorker();
  readonly #pending = new Map<number, PendingRequest>();
  readonly #onStopped: (reason: CoreStopped) => void;
  #lastId = 0;
  #stopped: CoreStopped | undefined;
  /**
   * Seconds without an answer. They count only while the page is awake, so that a sleeping machine
   * loses no worker.
   */
  #silence = 0;
  #silenceTimer: number | undefined;
  /** Whether a `run` request is in progress. */
  #running = false;
  /** Whether the worker waits for the page to draw. */
  #drawing = false;
  /** The actions of the last scenario that the worker has sent. */
  #actions: readonly ActionView[] = [];

  /** `onStopped` is called once, before pending requests fail. */
  constructor(onStopped: (reason: CoreStopped) => void) {
    this.#onStopped = onStopped;
    this.#worker.onmessage = ({ data }: MessageEvent<CoreAnswer>) => this.#onAnswer(data);
    this.#worker.onerror = (event) => {
      event.preventDefault();
      const { message } = event;
      this.#stop('The core was lost', message || "Its worker didn't load.");
    };
    this.#worker.onmessageerror = () =>
      this.#stop('The core was lost', "Its answer can't be read.");
    compiledCore
      .then((module) => this.#worker.postMessage({ module } satisfies CoreModule))
      .catch((error: unknown) => this.#stop("The core didn't load", errorText(error)));
  }

  get stopped(): boolean {
    return this.#stopped !== undefined;
  }

  library<F extends LibraryFunction>(name: F, ...args: LibraryArgs<F>): Promise<LibraryResult<F>> {
    return this.#send({ do: 'library', name, args });
  }

  open(scenario: RunSource, options: UpdateOptions): Promise<Update> {
    // A recording or a trace may take long to open, so the count of silent seconds starts below
    // zero.
    if (typeof scenario !== 'string') this.#silence = -MAX_OPENING;
    return this.#sendForUpdate({ do: 'open', scenario, options });
  }

  /** Calls a method of the open run, and returns only its result. */
  ask<M extends Method>(method: M, ...args: Args<M>): Promise<Result<M>> {
    return this.#send({ do: 'ask', method, args });
  }

  /** Requests an update of the moment shown. */
  update(options: UpdateOptions): Promise<Update> {
    return this.#sendForUpdate({ do: 'go', args: [], options });
  }

  /** Calls a method of the open run, and returns its result with an update for the screen. */
  go<M extends Method>(
    options: UpdateOptions,
    method: M,
    ...args: Args<M>
  ): Promise<Update<Result<M>>> {
    return this.#sendForUpdate({ do: 'go', method, args, options });
  }

  /**
   * Calls a method until it is done; `options` are for the last update. Returns undefined if the
   * run was halted.
   */
  async run<M extends SteppedMethod>(
    options: UpdateOptions,
    { nextOptions, onUpdate, firstUpdateAfter }: RunObserver,
    method: M,
    ...args: SteppedArgs<M>
  ): Promise<Update | undefined> {
    this.#running = true;
    const onProgress = (update: RawUpdate): void => {
      this.#drawing = true;
      onUpdate(this.#parse(update));
      requestAnimationFrame(() => {
        this.#drawing = false;
        if (this.#running) this.#control({ do: 'continue', options: nextOptions() });
      });
    };
    try {
      const request: CoreRequest = { do: 'run', method, args, options, firstUpdateAfter };
      const update = await this.#send<RawUpdate | undefined>(request, onProgress);
      return update && this.#parse(update);
    } finally {
      this.#running = false;
    }
  }

  /** Ends the worker for good. */
  close(): void {
    this.#stop('The core was closed', 'It is no longer needed.');
  }

  /** Ends a run at the moment that it has reached. */
  halt(): void {
    if (this.#running) this.#control({ do: 'halt' });
  }

  #control(control: RunControl): void {
    if (this.#stopped === undefined) this.#worker.postMessage(control);
  }

  async #sendForUpdate<T>(request: CoreRequest): Promise<Update<T>> {
    return this.#parse(await this.#send<RawUpdate<T>>(request));
  }

  #parse<T>({ update, logs, connections, scenarioFile, ...rest }: RawUpdate<T>): Update<T> {
    return {
      ...rest,
      ...(JSON.parse(update) as PageUpdate),
      logs: logs === undefined ? undefined : (JSON.parse(logs) as LogsView),
      connections:
        connections === undefined ? undefined : (JSON.parse(connections) as ConnectionsView),
      scenarioFile: scenarioFile && this.#withAllActions(scenarioFile),
    };
  }

  #withAllActions({ keptBefore, keptAfter, ...file }: ScenarioFile & ScenarioChange): ScenarioFile {
    const removed = this.#actions.length - keptBefore - keptAfter;
    const actions = this.#actions.toSpliced(keptBefore, removed, ...file.scenario.actions);
    this.#actions = actions;
    return { ...file, scenario: { ...file.scenario, actions } };
  }

  #send<T>(request: CoreRequest, onProgress?: (update: RawUpdate) => void): Promise<T> {
    if (this.#stopped !== undefined) return Promise.reject(this.#stopped);
    this.#lastId += 1;
    const id = this.#lastId;
    return new Promise<T>((resolve, reject) => {
      this.#pending.set(id, {
        resolve: (result) => resolve(result as T),
        reject,
        ...(onProgress && { onProgress }),
      });
      this.#worker.postMessage({ ...request, id });
    });
  }

  #onAnswer(answer: CoreAnswer): void {
    this.#silence = 0;
    this.#silenceTimer ??= window.setInterval(() => this.#checkSilence(), 1_000);
    if ('ready' in answer) return;
    if ('error' in answer && answer.stopped) {
      this.#stop('The core stopped', answer.error);
      return;
    }
    const pending = this.#pending.get(answer.id);
    if ('progress' in answer) {
      pending?.onProgress?.(answer.progress);
      return;
    }
    this.#pending.delete(answer.id);
    if ('result' in answer) pending?.resolve(answer.result);
    else if (answer.isMethodMissing) pending?.reject(new MethodMissing(answer.error));
    else pending?.reject(new Error(answer.error));
  }

  #checkSilence(): void {
    const owesAnswer = this.#pending.size > 0 && !this.#drawing;
    this.#silence = owesAnswer ? this.#silence + 1 : 0;
    if (this.#silence < MAX_SILENCE) return;
    this.#stop('The core does not answer', `Nothing was heard from it for ${MAX_SILENCE} seconds.`);
  }

  #stop(title: string, text: string): void {
    if (this.#stopped !== undefined) return;
    const reason = new CoreStopped(title, text);
    this.#stopped = reason;
    this.#worker.terminate();
    clearInterval(this.#silenceTimer);
    this.#onStopped(reason);
    for (const pending of this.#pending.values()) pending.reject(reason);
    this.#pending.clear();
  }
}

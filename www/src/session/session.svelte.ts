/**
 * The run that the page shows. All state comes from the core, frame by frame; this passes on what a
 * person does. It is `window.flotilla`, so tests and scripts use its public names.
 */

import type { FaultContext } from '../commands/faults';
import type {
  Action,
  ActionView,
  CheckState,
  ClientView,
  ConnectionsView,
  CutView,
  ExerciseView,
  Expectation,
  Frame,
  HitsView,
  LogsView,
  Marker,
  MessageDetail,
  MessageView,
  NodeDetail,
  NodeView,
  RecordingView,
  ScenarioView,
  ServiceView,
  SettingChange,
  SettingRefusal,
  SettingsTable,
  Stops,
  ViolationView,
} from '../core/core';
import { errorText } from '../core/error-text';
import { setCalendar } from '../drawing/time-of-day';
import { formatTime } from '../drawing/words';
import { CoreStopped, Engine } from '../engine/engine';
import type {
  Args,
  LibraryArgs,
  LibraryFunction,
  LibraryResult,
  Method,
  Result,
  RunSource,
  SteppedArgs,
  SteppedMethod,
  Update,
  UpdateOptions,
} from '../engine/protocol';
import { Branches } from './branches.svelte';
import { Catalogue } from './catalogue.svelte';
import { currentEvent, EMPTY_HISTORY, type History, updateHistory, updateMarkers } from './history';
import { updateMessages } from './messages';

/** What has its card open. */
export type Selected =
  | { node: number }
  | { message: number }
  | { client: number }
  | { model: true }
  | undefined;
/** A moment that `goTo` shall show. */
interface Goal {
  time: number;
  step: number | undefined;
  done?: Promise<void>;
}

interface FormerRun {
  toml: string;
  time: number;
  step: number;
  changed: true;
  origin: string | undefined;
}

export interface Problem {
  title: string;
  text: string;
}

/** While playing, moments in between are shown if the next one takes longer, in milliseconds. */
const FIRST_UPDATE_PLAYING = 33;
/** The same on the way to a chosen moment: each moment shown delays it. */
const FIRST_UPDATE_RUNNING = 100;
/** Real time that counts between two ticks, in milliseconds: a tab that slept does not jump ahead. */
const MAX_TICK = 100;
/** More steps than the servers need to start. */
const MAX_START_STEPS = 10_000;
/** While no message is in flight, time may pass faster by this factor. */
const IDLE_SPEEDUP = 8;
/** More servers than a run can have. */
const ALL_SERVERS = 1_000;
/** An opened server is read this often while time runs, in milliseconds. */
const DETAIL_EVERY = 40;
/** A run is first shown when its servers have started, in microseconds. */
export const STARTED_AT = 1_000;
/** An action by hand waits for what happens in the same instant: so long at most, in microseconds. */
export const ACTION_WAITS = 10;

/** The notice after another run has replaced one that was changed by hand. */
export const RUN_CLOSED = 'Your last run is closed.';

/** A live recording grows in steps. So far behind its end, time passes evenly, in microseconds. */
const LIVE_DELAY = 400_000;
const DEFAULT_SPEED = 1 / 50;

export class Session {
  scenario: ScenarioView | undefined = $state.raw();
  settings: readonly SettingsTable[] = $state.raw([]);
  /** Undefined unless the run began as the recording of a real cluster. */
  recording: RecordingView | undefined = $state.raw();
  /** Of a live recording: carries out an action on the real cluster, or says why it can't. */
  actOnCluster: ((action: Action) => Promise<boolean>) | undefined = $state.raw();
  exercise: ExerciseView | undefined = $state.raw();
  /** The run goes no further than this until the questions of its exercise are answered. */
  readonly heldAt = $derived.by(() => {
    const { file, start = 0 } = this.exercise ?? {};
    const isOpen = file && (file.answer.predictions?.length ?? 0) < file.questions.length;
    return isOpen ? Math.max(start, STARTED_AT) : undefined;
  });
  /** Counts the commands that were refused for that. */
  timesHeld = $state(0);
  /** Counts the scenarios opened. */
  opened = $state(0);
  /** What was opened, before anything was done by hand: a built-in scenario by its name, or a text. */
  origin: string | undefined = $state();
  time = $state(0);
  step = $state(0);
  headTime = $state(0);
  endTime = $state(0);
  /** Going to an earlier moment takes longer: to save memory, the core keeps fewer states of it. */
  thinnedBefore: number | undefined = $state();
  nodes: readonly NodeView[] = $state.raw([]);
  /** The rows of the log strip, and the servers' recoveries. */
  logs: LogsView | undefined = $state.raw();
  clients: readonly ClientView[] = $state.raw([]);
  connections: ConnectionsView | undefined = $state.raw();
  service: ServiceView | undefined = $state.raw();
  /** Hits and misses of reads, over time. */
  found: HitsView | undefined = $state.raw();
  messages: readonly MessageView[] = $state.raw([]);
  cuts: readonly CutView[] = $state.raw([]);
  history: History = $state.raw(EMPTY_HISTORY);
  markers: readonly Marker[] = $state.raw([]);
  violations: readonly ViolationView[] = $state.raw([]);
  /** The result of each check, in the order of the catalogue. */
  rules: readonly CheckState[] = $state.raw([]);
  expectations: readonly Expectation[] = $state.raw([]);
  /** Of all servers: logs, disks and so on. */
  details: readonly NodeDetail[] = $state.raw([]);
  message: MessageDetail | undefined = $state.raw();
  selected: Selected = $state.raw();
  playing = $state(false);
  /** Simulated time per real time; `Infinity` is as fast as possible. */
  speed = $state(DEFAULT_SPEED);
  /** Whether idle time passes faster. */
  hurry = $state(true);
  /** While time runs, the moments that are shown exactly, so that the page can pause there. */
  stops: Omit<Stops, 'message'> = { recovery: false };
  /** The same for the replies to this client's commands. */
  awaitedClient: number | undefined;
  /** Until this moment, time runs no faster than by default. */
  slowUntil = 0;
  /** The moment that a run in progress leads to. */
  target: number | undefined = $state();
  notice = $state('');
  /** The name of the branch that was just left, by an action in the past. */
  left: string | undefined = $state();
  /** What this run has replaced, if that was changed by hand. */
  former: FormerRun | undefined = $state.raw();
  problem: Problem | undefined = $state.raw();
  panic: Problem | undefined = $state.raw();

  /** Commands in progress or in the queue. */
  busy = $state(0);
  /** A search or a run to `target` is in progress. `cancel` ends it. */
  underway = $state(false);
  /** The moment that a search has reached. */
  reached: number | undefined = $state();
  /** Where the run to `target` began. */
  #startTime = $state(0);
  /** From 0 to 1; undefined for a search, which does not know where it ends. */
  readonly progress = $derived.by(() => {
    if (this.target === undefined || !this.underway) return undefined;
    const part = (this.time - this.#startTime) / Math.max(1, this.target - this.#startTime);
    return Math.min(1, Math.max(0, part));
  });

  /** The run is no longer the one that its scenario describes. */
  get changedByHand(): boolean {
    if (this.exercise !== undefined) return true;
    return this.#openedChanged || this.lastByHand !== undefined || this.branches.list.length > 1;
  }
  /** Its file has what was done by hand before it was opened again. */
  #openedChanged = $state(false);
  /** The moment shown is what a real cluster did. */
  readonly isReplay = $derived(
    this.recording !== undefined &&
      this.time < (this.recording.simulatedFrom ?? Number.POSITIVE_INFINITY),
  );
  readonly moving = $derived(this.playing || this.underway);
  /** The last command led to a single step, not through time. */
  #atStep = $state(false);
  readonly present = $derived(currentEvent(this.history, !this.#atStep));
  readonly selectedNode = $derived.by(() => {
    const selected = this.selected;
    if (selected === undefined || !('node' in selected)) return undefined;
    return this.nodes.find((node) => node.id === selected.node);
  });
  readonly leader = $derived(
    this.nodes
      .filter((node) => node.status === 'up' && node.role === 'leader')
      .reduce<NodeView | undefined>(
        (best, node) => (best && best.term >= node.term ? best : node),
        undefined,
      ),
  );

  #engine = new Engine((reason) => this.#onCoreStopped(reason));
  /** Counts the runs: answers about an earlier one are ignored. */
  run = $state(0);
  /** `opened` of the run on the screen, which is the one that a command is meant for. */
  #onScreen = 0;
  /** The recording that was opened. */
  #source: RunSource | undefined;
  /** The scenario file of the moment shown. */
  #savedToml = '';
  readonly catalogue = new Catalogue(this);
  readonly branches = new Branches(this);
  /** The scenario file with the action that made the core panic. */
  #crashedToml: string | undefined;
  /** Resolves when that action is in the file. */
  #crashSaved: Promise<void> | undefined;
  /** The action that the core has not answered yet. */
  #currentAction: Action | undefined;
  /** Actions that the scenario file lacks, because the core has not answered them yet. */
  pending: readonly Action[] = [];
  /** Resolves when the last command is done. */
  #queue: Promise<unknown> = Promise.resolve();
  /** Commands that have not begun. */
  #queued = 0;
  /** The last command, if it is a `goTo` that has not begun. */
  #goal: Goal | undefined;
  #detailsAt = 0;
  #tickedAt = 0;
  #drawing = false;
  /** The part of a microsecond that the last tick left over. */
  #remainder = 0;

  constructor() {
    // For tests, measurements and the browser's console.
    Object.assign(globalThis, { flotilla: this });
  }

  // The core, in its worker.

  /** Calls a function of the core that needs no run. */
  library<F extends LibraryFunction>(name: F, ...args: LibraryArgs<F>): Promise<LibraryResult<F>> {
    return this.#engine.library(name, ...withoutProxies(args));
  }

  /**
   * Reads something from the core, after all earlier commands. If another run replaces this one
   * meanwhile, the promise never resolves.
   */
  async ask<M extends Method>(method: M, ...args: Args<M>): Promise<Result<M>> {
    const copy = withoutProxies(args);
    while (this.#queued > 0) await this.#queue;
    const run = this.run;
    try {
      const result = await this.#engine.ask(method, ...copy);
      if (run === this.run) return result;
    } catch (error) {
      if (run === this.run && !(error instanceof CoreStopped)) throw error;
    }
    return new Promise(() => undefined);
  }

  /**
   * Calls a method that changes the moment shown, and shows the new one. If the core refuses, the
   * page shows the problem, and the result is undefined.
   */
  go<M extends Method>(method: M, ...args: Args<M>): Promise<Result<M> | undefined> {
    const copy = withoutProxies(args);
    return this.#runCommand("That isn't possible", async () => {
      const update = await this.#engine.go(this.#updateOptions(), method, ...copy);
      this.#show(update);
      return update.result;
    });
  }

  /**
   * Calls a method until it is done, and shows moments in between. Any other command interrupts it.
   * Returns whether it was done.
   */
  async way<M extends SteppedMethod>(method: M, ...args: SteppedArgs<M>): Promise<boolean> {
    if (method !== 'seekPrevious' && this.#isHeld()) return false;
    const copy = withoutProxies(args);
    this.#halt();
    const title = "Can't show this moment";
    return (await this.#runCommand(title, () => this.#runUntilDone(method, ...copy))) ?? false;
  }

  async #runUntilDone<M extends SteppedMethod>(
    method: M,
    ...args: SteppedArgs<M>
  ): Promise<boolean> {
    this.underway = true;
    const options = this.#updateOptions(true);
    return this.#runAndShow(
      options,
      () => undefined,
      FIRST_UPDATE_RUNNING,
      method,
      ...args,
    ).finally(this.#endRun);
  }

  #endRun = (): void => {
    this.underway = false;
    this.target = undefined;
    this.reached = undefined;
  };

  /** Returns false if it was halted. `onShown` is called for each moment in between. */
  async #runAndShow<M extends SteppedMethod>(
    options: UpdateOptions,
    onShown: () => void,
    firstUpdateAfter: number,
    method: M,
    ...args: SteppedArgs<M>
  ): Promise<boolean> {
    const onUpdate = (update: Update): void => {
      this.#show(update);
      onShown();
    };
    const observer = { nextOptions: () => this.#updateOptions(), onUpdate, firstUpdateAfter };
    const update = await this.#engine.run(options, observer, method, ...args);
    if (update !== undefined) this.#show(update);
    return update !== undefined;
  }

  /** Ends a search or a run to `target`, and shows the moment that it has reached. */
  async cancel(): Promise<void> {
    if (!this.underway) return;
    this.#halt();
    await this.#refresh();
  }

  /** Shows the current moment in full: while time runs, some details are left out. */
  #refresh(): Promise<void> {
    const title = "Can't show this moment";
    return this.#runCommand(title, async () =>
      this.#show(await this.#engine.update(this.#updateOptions())),
    );
  }

  /** Commands run one after the other. A new one halts the current one. */
  #enqueue<T>(command: () => Promise<T>): Promise<T> {
    this.#engine.halt();
    this.#queued += 1;
    this.#goal = undefined;
    const done = this.#queue.then(() => {
      this.#queued -= 1;
      return command();
    });
    this.#queue = done.catch(() => undefined);
    return done;
  }

  /** Has no effect and returns undefined if another scenario is opened before its turn comes. */
  #runCommand<T>(title: string, command: () => Promise<T>): Promise<T | undefined> {
    const meantFor = this.#onScreen;
    return this.#runInTurn(title, async () => (meantFor === this.opened ? command() : undefined));
  }

  /** If it fails, shows the problem and returns undefined. */
  async #runInTurn<T>(title: string, command: () => Promise<T>): Promise<T | undefined> {
    this.busy += 1;
    try {
      return await this.#enqueue(command);
    } catch (error) {
      // `#onCoreStopped` has shown this problem.
      if (error instanceof CoreStopped) return undefined;
      this.playing = false;
      this.target = undefined;
      this.problem = { title, text: errorText(error) };
      // The run that it has halted may have gone further than was shown.
      this.#engine.update(this.#updateOptions()).then(
        (update) => this.#show(update),
        () => undefined,
      );
      return undefined;
    } finally {
      this.busy -= 1;
    }
  }

  /** Starts another core, which also adds the fatal action to the scenario file. */
  #onCoreStopped(reason: CoreStopped): void {
    if (this.scenario === undefined || this.panic !== undefined) return;
    this.#halt();
    this.panic = { title: reason.title, text: reason.message };
    this.#crashedToml = this.#savedToml;
    this.#engine = new Engine((next) => this.#onCoreStopped(next));
    const action = this.#currentAction;
    if (action === undefined) return;
    this.#crashSaved = this.#engine.library('withAction', this.#savedToml, this.time, action).then(
      (toml) => {
        this.#crashedToml = toml;
      },
      // The file without the action is kept.
      () => undefined,
    );
  }

  /** Continues from the last moment before the core panicked. */
  async startAgain(): Promise<void> {
    const { time, step, origin } = this;
    this.panic = undefined;
    if (this.#engine.stopped) this.#engine = new Engine((next) => this.#onCoreStopped(next));
    if (await this.open(this.#source ?? this.#savedToml, { time, step }, origin)) {
      this.notice = `This is ${formatTime(time)}, the last moment that was shown.`;
    }
  }

  // Runs.

  /** Opens a scenario. Returns false if it is invalid; then the current run stays open. */
  async open(
    text: RunSource | Promise<RunSource>,
    at?: { time: number | undefined; step: number | undefined; changed?: boolean },
    origin?: string,
    title = "Can't open this scenario",
  ): Promise<boolean> {
    const { time, step, selected } = this;
    const former =
      this.changedByHand && !this.recording
        ? { toml: this.toml(), time, step, changed: true as const, origin: this.origin }
        : undefined;
    const loading = Promise.resolve(text);
    // If it fails, the command below handles that: until then, the error must not count as unhandled.
    loading.catch(() => undefined);
    const opened = await this.#runInTurn(title, async () => {
      const content = await loading;
      const first = await this.#engine.open(content, { servers: 0 });
      this.origin = origin ?? (typeof content === 'string' ? content : undefined);
      this.#source = typeof content === 'string' ? undefined : content;
      this.actOnCluster = undefined;
      this.opened += 1;
      this.#openedChanged = at?.changed ?? false;
      this.#crashedToml = undefined;
      await this.#showNewRun(first, selected);
      this.playing = false;
      this.problem = undefined;
      return this.opened;
    });
    if (opened === undefined) return false;
    this.former = former;
    if (at?.time !== undefined) await this.goTo(Math.min(at.time, this.heldAt ?? at.time), at.step);
    else if (this.exercise && this.exercise.start > this.time) await this.goTo(this.exercise.start);
    // `goTo` has cleared it.
    if (opened === this.opened) this.notice = this.scenario?.notice || (former ? RUN_CLOSED : '');
    return true;
  }

  /** Adds frames to a live recording. It halts nothing. */
  extendRecording(frames: Uint8Array): Promise<void> {
    return this.#engine.ask('extendRecording', frames);
  }

  /** @throws Error if no scenario file or link can describe this run. */
  checkIsScenario(): void {
    if (this.recording) throw new Error('This run needs its recording. Pass on that file instead.');
  }

  /** Opens the run again that this one has replaced. */
  async reopen(): Promise<void> {
    const { former } = this;
    if (former !== undefined) await this.open(former.toml, former, former.origin);
  }

  async reseed(seed?: number): Promise<void> {
    const { selected } = this;
    await this.#runCommand("Can't use this seed", async () => {
      const chosen = seed ?? (await this.#engine.library('freshSeed'));
      await this.#showNewRun(await this.#engine.go({ servers: 0 }, 'reseed', chosen), selected);
    });
  }

  /**
   * Runs the same scenario with other settings up to the moment shown. If the core refuses a setting,
   * returns why, and the current run stays.
   */
  async configure(changes: SettingChange[]): Promise<SettingRefusal | undefined> {
    const copy = withoutProxies(changes);
    const wanted = this.target ?? this.time;
    const done = await this.#runCommand("Can't use these settings", async () => {
      const first = await this.#engine.go({ servers: 0 }, 'configure', copy);
      if (first.result !== undefined) return { refusal: first.result };
      const { playing, selected } = this;
      await this.#showNewRun(first, selected && 'node' in selected ? undefined : selected);
      void this.goTo(wanted);
      this.playing = playing;
      this.notice = 'The scenario ran again with the new settings.';
      return { refusal: undefined };
    });
    if (done) return done.refusal;
    return { path: changes[0]?.path ?? '', sentence: (this.panic ?? this.problem)?.text ?? '' };
  }

  /** Runs the same scenario with these known bugs, up to the moment shown. */
  async setMutants(names: readonly string[]): Promise<void> {
    const wanted = this.target ?? this.time;
    const copy = [...names];
    const { selected } = this;
    await this.#runCommand("Can't switch this on", async () => {
      await this.#showNewRun(await this.#engine.go({ servers: 0 }, 'setMutants', copy), selected);
      void this.goTo(wanted);
      this.notice =
        copy.length === 0
          ? 'The known bug is off, and the scenario ran again.'
          : 'The scenario ran again with the known bug.';
    });
  }

  /** The same with the reader's expression for a rule; an empty one restores Raft's. */
  async setRule(name: string, text: string): Promise<void> {
    const wanted = this.target ?? this.time;
    const { selected } = this;
    await this.#runCommand("Can't use this rule", async () => {
      await this.#showNewRun(
        await this.#engine.go({ servers: 0 }, 'setRule', name, text),
        selected,
      );
      void this.goTo(wanted);
      this.notice = `The scenario ran again with ${text === '' ? "Raft's" : 'your'} rule.`;
    });
  }

  /**
   * `first` is the update at time 0. The run is shown once its servers have started. The card of `toClose`
   * closes; one that was opened while the run loaded stays, if the run has its server or client.
   */
  async #showNewRun(first: Update, toClose: Selected): Promise<void> {
    this.run += 1;
    const started = await this.#engine.go(
      { servers: ALL_SERVERS },
      'runUntil',
      STARTED_AT,
      MAX_START_STEPS,
    );
    // A `goTo` for the scenario before must not take in one for this.
    if (this.#onScreen !== this.opened) this.#goal = undefined;
    this.#onScreen = this.opened;
    this.target = undefined;
    this.nodes = [];
    this.clients = [];
    this.messages = [];
    this.details = [];
    this.history = EMPTY_HISTORY;
    this.message = undefined;
    this.notice = '';
    this.left = undefined;
    this.branches.reset();
    this.#show(first);
    this.#show(started);
    const { selected } = this;
    const isClient =
      selected && 'client' in selected && this.clients.some(({ id }) => id === selected.client);
    if (selected === toClose || !(isClient || this.selectedNode)) this.selected = undefined;
  }

  /** The run as a scenario file. After a panic, it contains the fatal action. */
  toml(): string {
    return this.#crashedToml ?? this.#savedToml;
  }

  /** The same with every change that was asked for, even if the core has not answered yet. */
  async finalToml(): Promise<string> {
    while (this.#queued > 0) await this.#queue;
    const toml = this.panic ? undefined : await this.#engine.ask('toml').catch(() => undefined);
    await this.#crashSaved;
    return toml ?? this.toml();
  }

  // Time.

  /** Whether open questions keep the run from going to `time`. If so, the page says it. */
  #isHeld(time = Number.POSITIVE_INFINITY): boolean {
    if (this.heldAt === undefined || time <= this.heldAt) return false;
    this.notice = 'Answer the questions first.';
    this.timesHeld += 1;
    return true;
  }

  togglePlay(): void {
    if (!this.playing && this.#isHeld()) return;
    this.#engine.halt();
    this.underway = false;
    this.playing = !this.playing;
    this.#atStep = false;
    if (!this.playing) void this.#refresh();
  }

  stepForward(): Promise<void> {
    return this.#step('stepForward', 'Nothing is left to happen.');
  }

  stepBack(): Promise<void> {
    return this.#step('stepBack', 'This is the beginning.');
  }

  async #step(method: 'stepForward' | 'stepBack', atEnd: string): Promise<void> {
    if (method === 'stepForward' && this.#isHeld(this.time + 1)) return;
    this.#halt();
    this.#atStep = true;
    if ((await this.go(method)) === false) this.notice = atEnd;
  }

  /** Moves by a duration, from the moment shown or from where an earlier command leads. */
  jump(by: number): Promise<void> {
    return this.goTo((this.#goal?.time ?? this.target ?? this.time) + by);
  }

  /** Shows any moment of the run. Of several calls in a row, only the last one counts. */
  goTo(time: number, step?: number): Promise<void> {
    const wanted = Math.max(0, Math.floor(time));
    if (this.#isHeld(wanted)) return Promise.resolve();
    this.#halt();
    this.#atStep = step !== undefined;
    if (wanted > this.headTime) this.target = wanted;
    if (this.#goal?.done !== undefined) {
      this.#goal.time = wanted;
      this.#goal.step = step;
      return this.#goal.done;
    }
    const goal: Goal = { time: wanted, step };
    goal.done = this.#runCommand("Can't show this moment", () => this.#showGoal(goal));
    this.#goal = goal;
    return goal.done;
  }

  async #showGoal(goal: Goal): Promise<void> {
    if (this.#goal === goal) this.#goal = undefined;
    const { time, step } = goal;
    if (!(await this.#runTo(time))) return;
    // Several steps can share one instant.
    if (step !== undefined && this.step > step)
      this.#show(await this.#engine.go(this.#updateOptions(), 'goToStep', step));
  }

  /** Shows progress only if the run takes a while. */
  async #runTo(time: number): Promise<boolean> {
    const showProgress = (): void => {
      if (this.underway) return;
      this.underway = true;
      this.target = time;
      this.#startTime = this.time;
    };
    if (time > this.headTime) showProgress();
    return this.#runAndShow(
      this.#updateOptions(true),
      showProgress,
      FIRST_UPDATE_RUNNING,
      'goTowards',
      time,
    ).finally(this.#endRun);
  }

  #halt(): void {
    this.#engine.halt();
    this.playing = false;
    this.underway = false;
    this.target = undefined;
    this.notice = '';
    this.left = undefined;
  }

  /** Called for each animation frame; `now` is real time in milliseconds. */
  tick(now: number): void {
    if (!this.playing || this.busy > 0 || this.#drawing) return;
    this.#drawing = true;
    this.#enqueue(() => this.#play(now))
      .catch((error: unknown) => {
        this.playing = false;
        if (error instanceof CoreStopped) return;
        const text = errorText(error);
        this.problem = { title: 'The simulation stopped', text };
      })
      .finally(() => {
        this.#drawing = false;
      });
  }

  resume(now: number): void {
    this.#tickedAt = now;
  }

  /** Runs as far as simulated time should be by now. At the highest speed, runs until it is halted. */
  async #play(now: number): Promise<void> {
    const speed = this.time < this.slowUntil ? Math.min(this.speed, DEFAULT_SPEED) : this.speed;
    const unlimited = !Number.isFinite(speed);
    const haltIfChanged = (): void => {
      if (!this.playing || (unlimited && this.speed !== speed)) this.#engine.halt();
    };
    // Skipping idle time ends at the next message, however slow the machine is.
    const isRecorded = this.recording !== undefined && this.recording.simulatedFrom == null;
    const follows = isRecorded && this.recording?.isLive === true;
    const idle = this.hurry && !(follows && speed >= 1) && !unlimited && this.messages.length === 0;
    const speedup = idle ? IDLE_SPEEDUP : 1;
    const elapsed = Math.min(MAX_TICK, Math.max(0, now - this.#tickedAt));
    this.#tickedAt = now;
    let until = unlimited ? speed : this.time + elapsed * 1000 * speed * speedup + this.#remainder;
    if (follows && speed >= 1) until = Math.max(until, this.endTime - LIVE_DELAY);
    const ends = !follows && (isRecorded || this.time < this.endTime) && until >= this.endTime;
    if (ends) until = this.endTime;
    const whole = Math.floor(until);
    this.#remainder = Number.isFinite(until) ? until - whole : 0;
    const done = await this.#runAndShow(
      this.#updateOptions(),
      haltIfChanged,
      FIRST_UPDATE_PLAYING,
      'runUntilStop',
      whole,
      { ...this.stops, message: idle, ...(this.awaitedClient && { reply: this.awaitedClient }) },
    );
    if (done && !follows && (unlimited || (ends && this.time >= this.endTime)))
      this.playing = false;
    if (!this.playing && this.#queued === 0)
      this.#show(await this.#engine.update(this.#updateOptions()));
  }

  // Actions.

  /** Several actions are one change by hand. Stops at the first one that fails. */
  async act(...actions: Action[]): Promise<boolean> {
    if (this.#isHeld()) return false;
    this.notice = '';
    this.left = undefined;
    for (const action of actions) if (!(await this.#actOnce(action))) return false;
    return true;
  }

  async #actOnce(action: Action): Promise<boolean> {
    if (this.isReplay && action.do !== 'simulate') {
      if (this.actOnCluster) return this.actOnCluster(action);
      this.notice = 'This is a recording. Continue as a simulation to change something.';
      return false;
    }
    const copy = withoutProxies(action);
    this.pending = [...this.pending, copy];
    this.#atStep = !this.playing;
    const done = await this.#runCommand("That isn't possible", async () => {
      this.#currentAction = copy;
      const update = await this.#engine.go(this.#updateOptions(), 'act', copy).finally(() => {
        this.#currentAction = undefined;
      });
      this.problem = undefined;
      const left = update.result;
      const before = this.#byHand;
      this.#show(update);
      if (left !== undefined) {
        this.left = left;
        const dropped = before.filter(({ id }) => this.#byHand.every((one) => one.id !== id));
        this.notice = branchNotice(left, dropped);
      }
      if (left !== undefined) void this.branches.refresh();
      return true;
    }).finally(() => {
      this.pending = this.pending.filter((one) => one !== copy);
    });
    return done ?? false;
  }

  /** The run continues without the action; the old one stays as a branch. */
  removeAction(id: number): Promise<void> {
    const removed = this.scenario?.actions.find((action) => action.id === id);
    return this.#changeActions(`Taken back: "${removed?.label}".`, 'removeAction', id);
  }

  moveAction(id: number, time: number): Promise<void> {
    return this.#changeActions('', 'moveAction', id, time);
  }

  readonly #byHand = $derived(this.scenario?.actions.filter((action) => action.byHand) ?? []);
  /** What was done last by hand. */
  readonly lastByHand = $derived(this.#byHand.toSorted((a, b) => a.id - b.id).at(-1));
  /** What was done by hand after the moment shown: it happens again, unless something is changed. */
  readonly comesAgain = $derived(
    this.#byHand.find(({ time }) => time > this.time && time <= this.headTime),
  );

  async undo(): Promise<void> {
    const last = this.lastByHand;
    if (last === undefined) this.notice = 'There is nothing to take back.';
    else await this.removeAction(last.id);
  }

  async #changeActions<M extends 'removeAction' | 'moveAction'>(
    says: string,
    method: M,
    ...args: Args<M>
  ): Promise<void> {
    const wanted = this.target ?? this.time;
    const { playing, opened } = this;
    const changed = this.go(method, ...args);
    // Both at once, so that nothing is asked of the run before it has come this far again.
    const shown = this.goTo(wanted);
    const left = await changed;
    await shown;
    if (opened !== this.opened) return;
    this.left = left;
    // The visitor may have done something else meanwhile.
    if (this.notice === '') this.notice = says || branchNotice(left);
    if (left !== undefined) void this.branches.refresh();
    if (playing && !this.playing) this.togglePlay();
  }

  /** What the faults need to know of a server. */
  placeOf(node: NodeView): FaultContext {
    const detail = this.details.find((known) => known.id === node.id);
    return { node, detail, servers: this.nodes.length, cuts: this.cuts };
  }

  select(selected: Selected): void {
    this.selected = selected;
    this.message = undefined;
    if (selected === undefined || !('message' in selected)) return;
    this.ask('message', selected.message).then(
      (message) => {
        if (this.selected === selected) this.message = message;
      },
      (error: unknown) => {
        this.problem = { title: "Can't open this", text: String(error) };
      },
    );
  }

  // Updates.

  /** With `full`, the next update shows all details; otherwise time runs on, and most are left out. */
  #updateOptions(full = !this.moving): UpdateOptions {
    const selected = this.selected;
    const message = selected && 'message' in selected ? selected.message : undefined;
    if (full) return { servers: ALL_SERVERS, message };
    const server = selected && 'node' in selected ? selected.node : undefined;
    // The other servers take turns, so that no frame has to draw them all.
    const due = performance.now() - this.#detailsAt > DETAIL_EVERY;
    if (due) this.#detailsAt = performance.now();
    return { servers: due ? 1 : 0, server, message, newestOnly: true };
  }

  #show({ frame, logs, connections, details, message, scenarioFile }: Update): void {
    if (scenarioFile !== undefined) {
      setCalendar(scenarioFile.recording?.began);
      this.recording = scenarioFile.recording;
      this.#savedToml = scenarioFile.toml;
      this.scenario = scenarioFile.scenario;
      this.settings = scenarioFile.settings;
      this.exercise = scenarioFile.exercise;
    }
    this.rules = frame.checks;
    this.time = frame.time;
    this.step = frame.step;
    this.headTime = frame.headTime;
    this.endTime = frame.endTime;
    this.thinnedBefore = frame.thinnedBefore ?? undefined;
    if (this.underway) this.reached = frame.searchedTo ?? frame.time;
    this.nodes = mergeById(this.nodes, frame.nodes);
    this.logs = logs ?? this.logs;
    this.clients = mergeById(this.clients, frame.clients);
    this.connections = connections ?? this.connections;
    this.service = frame.service;
    this.found = frame.hits;
    this.messages = updateMessages(this.messages, frame);
    if (frame.cuts.length > 0 || this.cuts.length > 0) this.cuts = frame.cuts;
    this.history = updateHistory(this.history, frame);
    this.markers = updateMarkers(this.markers, frame);
    if (frame.violations.length !== this.violations.length) this.#onViolations(frame);
    if (frame.expectations.length > 0 || this.expectations.length > 0)
      this.expectations = frame.expectations;
    this.details = mergeById(this.details, details);
    const selected = this.selected;
    const open = selected && 'message' in selected && message?.view.id === selected.message;
    this.message = open ? message : undefined;
  }

  #onViolations(frame: Frame): void {
    const hasNew = frame.violations.length > this.violations.length;
    this.violations = frame.violations;
    if (!hasNew || this.underway) return;
    this.playing = false;
    this.notice = `Check failed: ${frame.violations.at(-1)?.check}`;
  }
}

/** A change in the past drops what was done by hand after it. */
function branchNotice(left: string | undefined, dropped: readonly ActionView[] = []): string {
  if (left === undefined) return '';
  const [first, ...others] = dropped;
  if (first === undefined) return `The old run is now branch "${left}".`;
  const what = `"${first.label}"${others.length > 0 ? ` and ${others.length} more` : ''}`;
  return `${what} now happen${others.length > 0 ? '' : 's'} only in branch "${left}".`;
}

/** Workers can't receive the proxies by which Svelte tracks changes. */
const withoutProxies = <T>(value: T): T => $state.snapshot(value) as T;

/** Replaces what has changed; everything else stays the same object. */
function mergeById<T extends { id: number }>(
  known: readonly T[],
  changed: readonly T[],
): readonly T[] {
  if (changed.length === 0) return known;
  if (known.length === 0) return changed;
  const byId = new Map(changed.map((view) => [view.id, view]));
  return known.map((view) => byId.get(view.id) ?? view);
}

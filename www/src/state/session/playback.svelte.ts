/**
 * Moves the shown run through time. Playback is in one of four states:
 *
 * - paused: time changes only by single commands, such as `stepForward`.
 * - playing: `tick` advances time in each animation frame.
 * - seeking: the core runs to a known moment (`seek`).
 * - searching: the core runs until it finds something, such as the next election (`search`).
 *
 * All work goes through the command queue, where a new command interrupts a seek or a search.
 */

import { untrack } from 'svelte';
import type { Stops } from '../../engine/core';
import { CoreStopped } from '../../engine/engine';
import { errorText } from '../../engine/error-text';
import type {
  Args,
  Method,
  Result,
  SteppedArgs,
  SteppedMethod,
  Update,
  UpdateOptions,
} from '../../engine/protocol';
import { type CommandQueue, withoutProxies } from './command-queue.svelte';
import type { Feedback, Problem } from './feedback.svelte';
import type { ShownRun } from './shown-run.svelte';

/** How long the core may work on a tick before moments in between are shown, in milliseconds. */
const FIRST_UPDATE_PLAYING = 33;
/**
 * Like `FIRST_UPDATE_PLAYING`, during a seek or a search. It is longer because each update costs
 * time.
 */
const FIRST_UPDATE_SEEKING = 100;
/**
 * The most real time that counts between two ticks, in milliseconds, so that a tab that slept does
 * not jump ahead.
 */
const MAX_TICK = 100;
/** While no message is in flight, time may pass faster by this factor. */
const IDLE_SPEEDUP = 8;
/** The moment at which a run is first shown, in microseconds. Its servers have started by then. */
export const STARTED_AT = 1_000;

/**
 * How far playback may lag a live recording, in microseconds. The lag hides that the recording
 * grows in bursts.
 */
const LIVE_DELAY = 400_000;
const DEFAULT_SPEED = 1 / 50;

const SHOW_FAILED = "Can't show this moment";

/** `playsAfter` says whether the run plays or pauses when the seek or the search ends. */
type State =
  | { kind: 'paused' }
  | { kind: 'playing' }
  | { kind: 'seeking'; startTime: number; playsAfter: boolean }
  | { kind: 'searching'; playsAfter: boolean };

const PAUSED: State = { kind: 'paused' };
const PLAYING: State = { kind: 'playing' };

/** A seek in the command queue. Until it begins, a later seek can change its moment. */
interface QueuedSeek {
  time: number;
  step: number | undefined;
  done: Promise<void>;
}

export class Playback {
  #state: State = $state.raw(PAUSED);
  readonly #playing = $derived(
    'playsAfter' in this.#state ? this.#state.playsAfter : this.#state.kind === 'playing',
  );
  /** Whether a seek or a search is in progress. `cancel` ends it. */
  readonly underway = $derived(this.#state.kind === 'seeking' || this.#state.kind === 'searching');
  readonly moving = $derived(this.#state.kind !== 'paused');

  /** The moment that a long seek leads to. It is already set while that seek is in the queue. */
  target: number | undefined = $state();
  /** The progress of a seek, from 0 to 1. A search has none, because its end is unknown. */
  readonly progress = $derived.by(() => {
    if (this.#state.kind !== 'seeking' || this.target === undefined) return undefined;
    const { startTime } = this.#state;
    const fraction = (this.shown.time - startTime) / Math.max(1, this.target - startTime);
    return Math.min(1, Math.max(0, fraction));
  });
  /** The moment that a search has reached. */
  reached: number | undefined = $state();
  /** Whether a seek or a search has taken so long that moments on its way are shown. */
  readonly showsProgress: boolean = $derived(this.reached !== undefined);
  /** Counts the calls of `seek`. */
  seeks = 0;
  #lastSeek: QueuedSeek | undefined;

  /** The run goes no further than this until the questions of its exercise are answered. */
  readonly heldAt = $derived.by(() => {
    const { file, start = 0 } = this.shown.exercise ?? {};
    const isOpen = file && (file.answer.predictions?.length ?? 0) < file.questions.length;
    return isOpen ? Math.max(start, STARTED_AT) : undefined;
  });
  /** Counts the commands that were refused because of `heldAt`. */
  timesHeld = $state(0);

  /** Simulated time per real time; `Infinity` is as fast as possible. */
  speed = $state(DEFAULT_SPEED);
  /** Whether idle time passes faster. */
  hurry = $state(true);
  /** The events at which a tick ends early, so that the playground can pause exactly there. */
  stops: Omit<Stops, 'message'> = { recovery: false };
  /** The client whose replies also end a tick early. */
  awaitedClient: number | undefined;
  /** Until this moment, time runs no faster than by default. */
  slowUntil = 0;
  /** The moment at which playing pauses by itself, and the speed until then. */
  #autoPause: { until: number; speed: number } | undefined = $state.raw();
  readonly playsTo: number | undefined = $derived(
    this.#playing ? this.#autoPause?.until : undefined,
  );

  /** The real time of the last tick, in milliseconds. */
  #tickedAt = 0;
  #isTicking = false;
  /** The part of a microsecond that the last tick left over. */
  #remainder = 0;

  constructor(
    private readonly shown: ShownRun,
    private readonly queue: CommandQueue,
    private readonly feedback: Feedback,
  ) {}

  /** Whether the run plays, or will play after the seek or search in progress. */
  get playing(): boolean {
    return this.#playing;
  }

  set playing(playing: boolean) {
    // An effect that only pauses the run must not come to depend on the state.
    const state = untrack(() => this.#state);
    if ('playsAfter' in state) this.#state = { ...state, playsAfter: playing };
    else this.#state = playing ? PLAYING : PAUSED;
  }

  /** Returns what the next update should contain. While time runs, some details are left out. */
  updateOptions(): UpdateOptions {
    return this.shown.updateOptions(!this.moving);
  }

  /** Shows an update of the core. Playing pauses where a check fails. */
  show(update: Update): void {
    const { violations, searchedTo, time } = update.frame;
    const hasFailed = violations.length > this.shown.violations.length;
    this.shown.show(update);
    if (this.underway) this.reached = searchedTo ?? time;
    if (!hasFailed || this.underway || this.playsTo !== undefined) return;
    this.playing = false;
    this.feedback.notice = `Check failed: ${this.shown.trace?.failure?.title ?? violations.at(-1)?.check}`;
  }

  async #showAgain(): Promise<void> {
    this.show(await this.queue.engine.update(this.updateOptions()));
  }

  /** Shows the current moment in full. */
  #refresh(): Promise<void> {
    return this.queue.runCommand(SHOW_FAILED, () => this.#showAgain());
  }

  /** Pauses, and interrupts any seek or search. */
  halt(): void {
    this.queue.engine.halt();
    this.#state = PAUSED;
    this.target = undefined;
    this.feedback.clear();
  }

  onCommandFailed(problem: Problem): void {
    this.playing = false;
    this.target = undefined;
    this.feedback.problem = problem;
    // The failed command has interrupted the run, which may have gone further than was shown.
    this.#showAgain().catch(() => undefined);
  }

  /**
   * Calls a method that changes the moment shown, and shows the new one. If the core refuses, the
   * playground shows the problem, and the result is undefined.
   */
  execute<M extends Method>(method: M, ...args: Args<M>): Promise<Result<M> | undefined> {
    const copy = withoutProxies(args);
    return this.queue.runCommand("That isn't possible", async () => {
      const update = await this.queue.engine.go(this.updateOptions(), method, ...copy);
      this.show(update);
      return update.result;
    });
  }

  /**
   * Calls a method until it is done, and shows moments in between. Any other command interrupts it.
   * Returns whether it was done.
   */
  async search<M extends SteppedMethod>(method: M, ...args: SteppedArgs<M>): Promise<boolean> {
    const mayGoBack = method === 'seekPrevious' || method === 'seekStep';
    if (!mayGoBack && this.isHeld()) return false;

    const copy = withoutProxies(args);
    this.halt();
    const isDone = await this.queue.runCommand(SHOW_FAILED, () => this.#runSearch(method, ...copy));
    return isDone ?? false;
  }

  async #runSearch<M extends SteppedMethod>(method: M, ...args: SteppedArgs<M>): Promise<boolean> {
    this.#state = { kind: 'searching', playsAfter: this.playing };
    const options = this.shown.updateOptions(true);
    return this.#runAndShow(
      options,
      () => undefined,
      FIRST_UPDATE_SEEKING,
      method,
      ...args,
    ).finally(this.#endSeekOrSearch);
  }

  #endSeekOrSearch = (): void => {
    this.#state = this.playing ? PLAYING : PAUSED;
    this.target = undefined;
    this.reached = undefined;
  };

  /**
   * Runs `method`, and calls `onShown` after showing each moment in between. Returns false if it
   * was halted.
   */
  async #runAndShow<M extends SteppedMethod>(
    options: UpdateOptions,
    onShown: () => void,
    firstUpdateAfter: number,
    method: M,
    ...args: SteppedArgs<M>
  ): Promise<boolean> {
    const onUpdate = (update: Update): void => {
      this.show(update);
      onShown();
    };
    const observer = { nextOptions: () => this.updateOptions(), onUpdate, firstUpdateAfter };
    const update = await this.queue.engine.run(options, observer, method, ...args);
    if (update !== undefined) this.show(update);
    return update !== undefined;
  }

  /** Ends a seek or a search, and shows the moment that it has reached. */
  async cancel(): Promise<void> {
    if (!this.underway) return;
    this.halt();
    await this.#refresh();
  }

  /** Whether open questions keep the run from going to `time`. If so, the playground says it. */
  isHeld(time = Number.POSITIVE_INFINITY): boolean {
    if (this.heldAt === undefined || time <= this.heldAt) return false;
    this.feedback.notice = 'Answer the questions first.';
    this.timesHeld += 1;
    return true;
  }

  togglePlay(): void {
    if (!this.playing && this.isHeld()) return;
    this.queue.engine.halt();
    this.#state = this.playing ? PAUSED : PLAYING;
    this.#autoPause = undefined;
    this.shown.atStep = false;
    if (!this.playing) void this.#refresh();
  }

  /** Plays up to a later moment at a speed of its own, and pauses there. */
  playTo(until: number, speed: number): void {
    this.halt();
    this.togglePlay();
    this.#autoPause = { until, speed };
  }

  stepForward(): Promise<void> {
    return this.#step('stepForward', 'Nothing is left to happen.');
  }

  stepBack(): Promise<void> {
    return this.#step('stepBack', 'This is the beginning.');
  }

  async #step(method: 'stepForward' | 'stepBack', atEnd: string): Promise<void> {
    if (method === 'stepForward' && this.isHeld(this.#expectedTime() + 1)) return;
    this.halt();
    this.shown.atStep = true;
    if ((await this.execute(method)) === false) this.feedback.notice = atEnd;
    // Go back if the step has passed `heldAt`. The time of its event was not known beforehand.
    if (this.heldAt !== undefined && this.shown.time > this.heldAt) await this.seek(this.heldAt);
  }

  /** Returns the last command, if that is a seek that has not begun. */
  #pendingSeek(): QueuedSeek | undefined {
    const seek = this.#lastSeek;
    return seek && this.queue.isLastWaiting(seek.done) ? seek : undefined;
  }

  /** Returns the moment shown, or the one that an earlier command leads to. */
  #expectedTime(): number {
    return this.#pendingSeek()?.time ?? this.target ?? this.playsTo ?? this.shown.time;
  }

  /** Moves by a duration. */
  jump(by: number): Promise<void> {
    return this.seek(this.#expectedTime() + by);
  }

  /** Shows any moment of the run. Of several calls in a row, only the last one counts. */
  seek(time: number, step?: number): Promise<void> {
    const wanted = Math.max(0, Math.floor(time));
    if (this.isHeld(wanted)) return Promise.resolve();

    this.seeks += 1;
    this.halt();
    this.shown.atStep = step !== undefined;
    if (wanted > this.shown.headTime) this.target = wanted;

    const pending = this.#pendingSeek();
    if (pending) {
      pending.time = wanted;
      pending.step = step;
      return pending.done;
    }

    const done = this.queue.runCommand(SHOW_FAILED, () => this.#runSeek(seek));
    const seek: QueuedSeek = { time: wanted, step, done };
    this.#lastSeek = seek;
    return done;
  }

  async #runSeek({ time, step }: QueuedSeek): Promise<void> {
    if (!(await this.#runTo(time))) return;
    // Several steps can share one instant, so go back if running to that time has passed the wanted
    // one.
    if (step !== undefined && this.shown.step > step)
      this.show(await this.queue.engine.go(this.updateOptions(), 'goToStep', step));
  }

  /**
   * Runs to `time`, and returns false if it was halted. Shows progress only if the run takes a
   * while.
   */
  async #runTo(time: number): Promise<boolean> {
    const showProgress = (): void => {
      if (this.underway) return;
      this.#state = { kind: 'seeking', startTime: this.shown.time, playsAfter: this.playing };
      this.target = time;
    };
    if (time > this.shown.headTime) showProgress();
    return this.#runAndShow(
      this.shown.updateOptions(true),
      showProgress,
      FIRST_UPDATE_SEEKING,
      'goTowards',
      time,
    ).finally(this.#endSeekOrSearch);
  }

  /** Advances a playing run by one animation frame. `now` is real time in milliseconds. */
  tick(now: number): void {
    if (!this.playing || this.queue.busy > 0 || this.#isTicking) return;
    this.#isTicking = true;
    this.queue
      .enqueue(() => this.#play(now))
      .catch((error: unknown) => {
        this.playing = false;
        if (error instanceof CoreStopped) return;
        const text = errorText(error);
        this.feedback.problem = { title: 'The simulation stopped', text };
      })
      .finally(() => {
        this.#isTicking = false;
      });
  }

  /** Makes the next tick count real time from `now`. */
  resume(now: number): void {
    this.#tickedAt = now;
  }

  /**
   * Runs as far as simulated time should be by now. At the highest speed, runs until it is halted.
   */
  async #play(now: number): Promise<void> {
    const speed = this.#currentSpeed();
    const unlimited = !Number.isFinite(speed);
    const { recording, trace, time, endTime, messages } = this.shown;
    const isRecorded =
      trace !== undefined || (recording !== undefined && recording.simulatedFrom == null);
    const isLive = isRecorded && recording?.isLive === true;
    const followsLive = isLive && speed >= 1;

    // Idle time passes faster. That tick stops at the next message, so that even a slow machine
    // skips none.
    const mayHurry = this.hurry && !this.#autoPause && !followsLive && !unlimited;
    const skipsIdle = mayHurry && messages.length === 0;
    const speedup = skipsIdle ? IDLE_SPEEDUP : 1;
    const elapsedMicros = Math.min(MAX_TICK, Math.max(0, now - this.#tickedAt)) * 1000;
    this.#tickedAt = now;

    let until = unlimited ? speed : time + elapsedMicros * speed * speedup + this.#remainder;
    if (followsLive) until = Math.max(until, endTime - LIVE_DELAY);
    // A simulation pauses at its end once, and can then play beyond it.
    const reachesEnd = !isLive && (isRecorded || time < endTime) && until >= endTime;
    if (reachesEnd) until = endTime;
    if (this.#autoPause) until = Math.min(until, this.#autoPause.until);
    const tickEnd = Math.floor(until);
    this.#remainder = Number.isFinite(until) ? until - tickEnd : 0;

    const haltIfChanged = (): void => {
      if (!this.playing || (unlimited && this.speed !== speed)) this.queue.engine.halt();
    };
    const isDone = await this.#runAndShow(
      this.updateOptions(),
      haltIfChanged,
      FIRST_UPDATE_PLAYING,
      'runUntilStop',
      tickEnd,
      {
        ...this.stops,
        message: skipsIdle,
        ...(this.awaitedClient && { reply: this.awaitedClient }),
      },
    );

    const isAtEnd = reachesEnd && this.shown.time >= this.shown.endTime;
    if (isDone && !isLive && (unlimited || isAtEnd)) this.playing = false;
    if (this.playsTo !== undefined && this.shown.time >= this.playsTo) this.playing = false;
    if (!this.playing && !this.queue.hasWaiting) await this.#showAgain();
  }

  #currentSpeed(): number {
    if (this.#autoPause) return this.#autoPause.speed;
    return this.shown.time < this.slowUntil ? Math.min(this.speed, DEFAULT_SPEED) : this.speed;
  }
}

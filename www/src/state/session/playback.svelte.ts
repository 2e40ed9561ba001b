/** Moves through time: plays, steps, searches and goes to a moment. */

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
/** Like `FIRST_UPDATE_PLAYING`, on the way to a chosen moment. It is longer because each update costs time. */
const FIRST_UPDATE_RUNNING = 100;
/** The most real time that counts between two ticks, in milliseconds, so that a tab that slept does not jump ahead. */
const MAX_TICK = 100;
/** While no message is in flight, time may pass faster by this factor. */
const IDLE_SPEEDUP = 8;
/** The moment at which a run is first shown, in microseconds. Its servers have started by then. */
export const STARTED_AT = 1_000;

/** How far playback may lag a live recording, in microseconds. The lag hides that the recording grows in bursts. */
const LIVE_DELAY = 400_000;
const DEFAULT_SPEED = 1 / 50;

/** A moment that `goTo` shall show. */
interface Goal {
  time: number;
  step: number | undefined;
  done: Promise<void>;
}

export class Playback {
  playing = $state(false);
  /** The moment at which playing pauses by itself, and the speed until then. */
  #stretch: { until: number; speed: number } | undefined = $state.raw();
  readonly playsTo: number | undefined = $derived(this.playing ? this.#stretch?.until : undefined);
  /** Whether a search or a run to `target` is in progress. `cancel` ends it. */
  underway = $state(false);
  readonly moving = $derived(this.playing || this.underway);
  /** The moment that a run in progress leads to. */
  target: number | undefined = $state();
  /** The moment that a search has reached. */
  reached: number | undefined = $state();
  /** The run goes no further than this until the questions of its exercise are answered. */
  readonly heldAt = $derived.by(() => {
    const { file, start = 0 } = this.shown.exercise ?? {};
    const isOpen = file && (file.answer.predictions?.length ?? 0) < file.questions.length;
    return isOpen ? Math.max(start, STARTED_AT) : undefined;
  });
  /** Counts the commands that were refused because of `heldAt`. */
  timesHeld = $state(0);
  /** Counts the calls of `goTo`. */
  seeks = 0;
  /** Simulated time per real time; `Infinity` is as fast as possible. */
  speed = $state(DEFAULT_SPEED);
  /** Whether idle time passes faster. */
  hurry = $state(true);
  /** The events at which a tick ends early, so that the page can pause exactly there. */
  stops: Omit<Stops, 'message'> = { recovery: false };
  /** The client whose replies also end a tick early. */
  awaitedClient: number | undefined;
  /** Until this moment, time runs no faster than by default. */
  slowUntil = 0;
  /** Where the run to `target` began. */
  #startTime = $state(0);
  /** The progress toward `target`, from 0 to 1. It is undefined for a search, whose end is unknown. */
  readonly progress = $derived.by(() => {
    if (this.target === undefined || !this.underway) return undefined;
    const part = (this.shown.time - this.#startTime) / Math.max(1, this.target - this.#startTime);
    return Math.min(1, Math.max(0, part));
  });
  #tickedAt = 0;
  #drawing = false;
  /** The part of a microsecond that the last tick left over. */
  #remainder = 0;
  /** The goal of the last `goTo`. */
  #goal: Goal | undefined;

  constructor(
    private readonly shown: ShownRun,
    private readonly queue: CommandQueue,
    private readonly feedback: Feedback,
  ) {}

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
    return this.queue.runCommand("Can't show this moment", () => this.#showAgain());
  }

  halt(): void {
    this.queue.engine.halt();
    this.playing = false;
    this.underway = false;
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
   * page shows the problem, and the result is undefined.
   */
  go<M extends Method>(method: M, ...args: Args<M>): Promise<Result<M> | undefined> {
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
  async way<M extends SteppedMethod>(method: M, ...args: SteppedArgs<M>): Promise<boolean> {
    const mayGoBack = method === 'seekPrevious' || method === 'seekStep';
    if (!mayGoBack && this.isHeld()) return false;
    const copy = withoutProxies(args);
    this.halt();
    const title = "Can't show this moment";
    return (await this.queue.runCommand(title, () => this.#runUntilDone(method, ...copy))) ?? false;
  }

  async #runUntilDone<M extends SteppedMethod>(
    method: M,
    ...args: SteppedArgs<M>
  ): Promise<boolean> {
    this.underway = true;
    const options = this.shown.updateOptions(true);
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

  /** Runs `method`, and calls `onShown` after showing each moment in between. Returns false if it was halted. */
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

  /** Ends a search or a run to `target`, and shows the moment that it has reached. */
  async cancel(): Promise<void> {
    if (!this.underway) return;
    this.halt();
    await this.#refresh();
  }

  /** Whether open questions keep the run from going to `time`. If so, the page says it. */
  isHeld(time = Number.POSITIVE_INFINITY): boolean {
    if (this.heldAt === undefined || time <= this.heldAt) return false;
    this.feedback.notice = 'Answer the questions first.';
    this.timesHeld += 1;
    return true;
  }

  togglePlay(): void {
    if (!this.playing && this.isHeld()) return;
    this.queue.engine.halt();
    this.underway = false;
    this.playing = !this.playing;
    this.#stretch = undefined;
    this.shown.atStep = false;
    if (!this.playing) void this.#refresh();
  }

  /** Plays up to a later moment at a speed of its own, and pauses there. */
  playTo(until: number, speed: number): void {
    this.halt();
    this.togglePlay();
    this.#stretch = { until, speed };
  }

  stepForward(): Promise<void> {
    return this.#step('stepForward', 'Nothing is left to happen.');
  }

  stepBack(): Promise<void> {
    return this.#step('stepBack', 'This is the beginning.');
  }

  async #step(method: 'stepForward' | 'stepBack', atEnd: string): Promise<void> {
    if (method === 'stepForward' && this.isHeld(this.#comingTime() + 1)) return;
    this.halt();
    this.shown.atStep = true;
    if ((await this.go(method)) === false) this.feedback.notice = atEnd;
    // Go back if the step has passed `heldAt`. The time of its event was not known beforehand.
    if (this.heldAt !== undefined && this.shown.time > this.heldAt) await this.goTo(this.heldAt);
  }

  /** Returns the goal of the last command, if that is a `goTo` that has not begun. */
  #waitingGoal(): Goal | undefined {
    return this.#goal && this.queue.isLastWaiting(this.#goal.done) ? this.#goal : undefined;
  }

  /** Returns the moment shown, or the one that an earlier command leads to. */
  #comingTime(): number {
    return this.#waitingGoal()?.time ?? this.target ?? this.shown.time;
  }

  /** Moves by a duration. */
  jump(by: number): Promise<void> {
    return this.goTo(this.#comingTime() + by);
  }

  /** Shows any moment of the run. Of several calls in a row, only the last one counts. */
  goTo(time: number, step?: number): Promise<void> {
    const wanted = Math.max(0, Math.floor(time));
    if (this.isHeld(wanted)) return Promise.resolve();
    this.seeks += 1;
    this.halt();
    this.shown.atStep = step !== undefined;
    if (wanted > this.shown.headTime) this.target = wanted;
    const waiting = this.#waitingGoal();
    if (waiting) return Object.assign(waiting, { time: wanted, step }).done;
    const done = this.queue.runCommand("Can't show this moment", () => this.#showGoal(goal));
    const goal: Goal = { time: wanted, step, done };
    this.#goal = goal;
    return done;
  }

  async #showGoal({ time, step }: Goal): Promise<void> {
    if (!(await this.#runTo(time))) return;
    // Several steps can share one instant, so go back if running to that time has passed the wanted one.
    if (step !== undefined && this.shown.step > step)
      this.show(await this.queue.engine.go(this.updateOptions(), 'goToStep', step));
  }

  /** Runs to `time`, and returns false if it was halted. Shows progress only if the run takes a while. */
  async #runTo(time: number): Promise<boolean> {
    const showProgress = (): void => {
      if (this.underway) return;
      this.underway = true;
      this.target = time;
      this.#startTime = this.shown.time;
    };
    if (time > this.shown.headTime) showProgress();
    return this.#runAndShow(
      this.shown.updateOptions(true),
      showProgress,
      FIRST_UPDATE_RUNNING,
      'goTowards',
      time,
    ).finally(this.#endRun);
  }

  /** Advances a playing run by one animation frame. `now` is real time in milliseconds. */
  tick(now: number): void {
    if (!this.playing || this.queue.busy > 0 || this.#drawing) return;
    this.#drawing = true;
    this.queue
      .enqueue(() => this.#play(now))
      .catch((error: unknown) => {
        this.playing = false;
        if (error instanceof CoreStopped) return;
        const text = errorText(error);
        this.feedback.problem = { title: 'The simulation stopped', text };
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
    const stretch = this.#stretch;
    const chosen =
      this.shown.time < this.slowUntil ? Math.min(this.speed, DEFAULT_SPEED) : this.speed;
    const speed = stretch?.speed ?? chosen;
    const unlimited = !Number.isFinite(speed);
    const haltIfChanged = (): void => {
      if (!this.playing || (unlimited && this.speed !== speed)) this.queue.engine.halt();
    };

    // Idle time passes faster. That tick stops at the next message, so that even a slow machine skips none.
    const isRecorded =
      this.shown.trace !== undefined ||
      (this.shown.recording !== undefined && this.shown.recording.simulatedFrom == null);
    const follows = isRecorded && this.shown.recording?.isLive === true;
    const idle =
      this.hurry &&
      !stretch &&
      !(follows && speed >= 1) &&
      !unlimited &&
      this.shown.messages.length === 0;
    const speedup = idle ? IDLE_SPEEDUP : 1;

    const elapsed = Math.min(MAX_TICK, Math.max(0, now - this.#tickedAt));
    this.#tickedAt = now;
    let until = unlimited
      ? speed
      : this.shown.time + elapsed * 1000 * speed * speedup + this.#remainder;
    if (follows && speed >= 1) until = Math.max(until, this.shown.endTime - LIVE_DELAY);
    const ends =
      !follows &&
      (isRecorded || this.shown.time < this.shown.endTime) &&
      until >= this.shown.endTime;
    if (ends) until = this.shown.endTime;
    if (stretch) until = Math.min(until, stretch.until);
    const whole = Math.floor(until);
    this.#remainder = Number.isFinite(until) ? until - whole : 0;

    const done = await this.#runAndShow(
      this.updateOptions(),
      haltIfChanged,
      FIRST_UPDATE_PLAYING,
      'runUntilStop',
      whole,
      { ...this.stops, message: idle, ...(this.awaitedClient && { reply: this.awaitedClient }) },
    );

    if (done && !follows && (unlimited || (ends && this.shown.time >= this.shown.endTime)))
      this.playing = false;
    if (this.playsTo !== undefined && this.shown.time >= this.playsTo) this.playing = false;
    if (!this.playing && !this.queue.hasWaiting) await this.#showAgain();
  }
}

/** Moves through time: plays, steps, searches and goes to a moment. */

import type { Stops } from '../core/core';
import { errorText } from '../core/error-text';
import { CoreStopped } from '../engine/engine';
import type { SteppedArgs, SteppedMethod, Update, UpdateOptions } from '../engine/protocol';
import { CommandQueue, type Goal, withoutProxies } from './command-queue.svelte';

/** While playing, moments in between are shown if the next one takes longer, in milliseconds. */
const FIRST_UPDATE_PLAYING = 33;
/** The same on the way to a chosen moment: each moment shown delays it. */
const FIRST_UPDATE_RUNNING = 100;
/** Real time that counts between two ticks, in milliseconds: a tab that slept does not jump ahead. */
const MAX_TICK = 100;
/** While no message is in flight, time may pass faster by this factor. */
const IDLE_SPEEDUP = 8;
/** A run is first shown when its servers have started, in microseconds. */
export const STARTED_AT = 1_000;

/** A live recording grows in steps. So far behind its end, time passes evenly, in microseconds. */
const LIVE_DELAY = 400_000;
const DEFAULT_SPEED = 1 / 50;

export class Playback extends CommandQueue {
  /** The run goes no further than this until the questions of its exercise are answered. */
  readonly heldAt = $derived.by(() => {
    const { file, start = 0 } = this.exercise ?? {};
    const isOpen = file && (file.answer.predictions?.length ?? 0) < file.questions.length;
    return isOpen ? Math.max(start, STARTED_AT) : undefined;
  });
  /** Counts the commands that were refused for that. */
  timesHeld = $state(0);
  /** Counts the calls of `goTo`. */
  seeks = 0;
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
  /** Where the run to `target` began. */
  #startTime = $state(0);
  /** From 0 to 1; undefined for a search, which does not know where it ends. */
  readonly progress = $derived.by(() => {
    if (this.target === undefined || !this.underway) return undefined;
    const part = (this.time - this.#startTime) / Math.max(1, this.target - this.#startTime);
    return Math.min(1, Math.max(0, part));
  });
  #tickedAt = 0;
  #drawing = false;
  /** The part of a microsecond that the last tick left over. */
  #remainder = 0;

  /**
   * Calls a method until it is done, and shows moments in between. Any other command interrupts it.
   * Returns whether it was done.
   */
  async way<M extends SteppedMethod>(method: M, ...args: SteppedArgs<M>): Promise<boolean> {
    if (method !== 'seekPrevious' && this.isHeld()) return false;
    const copy = withoutProxies(args);
    this.halt();
    const title = "Can't show this moment";
    return (await this.runCommand(title, () => this.#runUntilDone(method, ...copy))) ?? false;
  }

  async #runUntilDone<M extends SteppedMethod>(
    method: M,
    ...args: SteppedArgs<M>
  ): Promise<boolean> {
    this.underway = true;
    const options = this.updateOptions(true);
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
      this.show(update);
      onShown();
    };
    const observer = { nextOptions: () => this.updateOptions(), onUpdate, firstUpdateAfter };
    const update = await this.engine.run(options, observer, method, ...args);
    if (update !== undefined) this.show(update);
    return update !== undefined;
  }

  /** Ends a search or a run to `target`, and shows the moment that it has reached. */
  async cancel(): Promise<void> {
    if (!this.underway) return;
    this.halt();
    await this.refresh();
  }

  /** Whether open questions keep the run from going to `time`. If so, the page says it. */
  protected isHeld(time = Number.POSITIVE_INFINITY): boolean {
    if (this.heldAt === undefined || time <= this.heldAt) return false;
    this.notice = 'Answer the questions first.';
    this.timesHeld += 1;
    return true;
  }

  togglePlay(): void {
    if (!this.playing && this.isHeld()) return;
    this.engine.halt();
    this.underway = false;
    this.playing = !this.playing;
    this.stretch = undefined;
    this.atStep = false;
    if (!this.playing) void this.refresh();
  }

  /** Plays up to a later moment at a speed of its own, and pauses there. */
  playTo(until: number, speed: number): void {
    this.halt();
    this.togglePlay();
    this.stretch = { until, speed };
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
    this.atStep = true;
    if ((await this.go(method)) === false) this.notice = atEnd;
    // Only now is the time of that event known.
    if (this.heldAt !== undefined && this.time > this.heldAt) await this.goTo(this.heldAt);
  }

  /** The moment shown, or the one that an earlier command leads to. */
  #comingTime(): number {
    return this.goal?.time ?? this.target ?? this.time;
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
    this.atStep = step !== undefined;
    if (wanted > this.headTime) this.target = wanted;
    if (this.goal?.done !== undefined) {
      this.goal.time = wanted;
      this.goal.step = step;
      return this.goal.done;
    }
    const goal: Goal = { time: wanted, step };
    goal.done = this.runCommand("Can't show this moment", () => this.#showGoal(goal));
    this.goal = goal;
    return goal.done;
  }

  async #showGoal(goal: Goal): Promise<void> {
    if (this.goal === goal) this.goal = undefined;
    const { time, step } = goal;
    if (!(await this.#runTo(time))) return;
    // Several steps can share one instant.
    if (step !== undefined && this.step > step)
      this.show(await this.engine.go(this.updateOptions(), 'goToStep', step));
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
      this.updateOptions(true),
      showProgress,
      FIRST_UPDATE_RUNNING,
      'goTowards',
      time,
    ).finally(this.#endRun);
  }

  /** Called for each animation frame; `now` is real time in milliseconds. */
  tick(now: number): void {
    if (!this.playing || this.busy > 0 || this.#drawing) return;
    this.#drawing = true;
    this.enqueue(() => this.#play(now))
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
    const { stretch } = this;
    const chosen = this.time < this.slowUntil ? Math.min(this.speed, DEFAULT_SPEED) : this.speed;
    const speed = stretch?.speed ?? chosen;
    const unlimited = !Number.isFinite(speed);
    const haltIfChanged = (): void => {
      if (!this.playing || (unlimited && this.speed !== speed)) this.engine.halt();
    };
    // Skipping idle time ends at the next message, however slow the machine is.
    const isRecorded = this.recording !== undefined && this.recording.simulatedFrom == null;
    const follows = isRecorded && this.recording?.isLive === true;
    const idle =
      this.hurry &&
      !stretch &&
      !(follows && speed >= 1) &&
      !unlimited &&
      this.messages.length === 0;
    const speedup = idle ? IDLE_SPEEDUP : 1;
    const elapsed = Math.min(MAX_TICK, Math.max(0, now - this.#tickedAt));
    this.#tickedAt = now;
    let until = unlimited ? speed : this.time + elapsed * 1000 * speed * speedup + this.#remainder;
    if (follows && speed >= 1) until = Math.max(until, this.endTime - LIVE_DELAY);
    const ends = !follows && (isRecorded || this.time < this.endTime) && until >= this.endTime;
    if (ends) until = this.endTime;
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
    if (done && !follows && (unlimited || (ends && this.time >= this.endTime)))
      this.playing = false;
    if (this.playsTo !== undefined && this.time >= this.playsTo) this.playing = false;
    if (!this.playing && this.queued === 0)
      this.show(await this.engine.update(this.updateOptions()));
  }
}

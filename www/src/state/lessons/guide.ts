/**
 * Leads a learner through a lesson's goals, and knows the ways back to them. This needs no page.
 *
 * Each goal has a checkpoint: the run as it was when the goal was set. "Try again" returns there,
 * and "Show me" does that before its moves. If the goal can't be met from there either, the run is
 * rebuilt from the lesson's last opening; see `rebuild.ts`.
 */
import type { Action } from '../../engine/core';
import { PLAY_BUTTON } from './conditions';
import { Demo, type DemoControls } from './demo';
import { detourIn } from './detours';
import { highlightsOf, movesOf } from './highlights';
import { type GoalContext, type Pause, type RunState, speedOf } from './lesson';
import { goalKey, type LessonState, type Progress } from './lesson-state';
import type { DoneGoal, LessonPlace, Moment } from './place';
import { distinctKeys } from './run-state';

/** How long a goal may wait for time alone, in real microseconds at its step's speed. */
const PATIENCE = 40_000_000;
/** The longest jump in time that may meet a goal, in the same unit. */
const MAX_JUMP = 500_000;
const OVERDUE = 'That should have happened by now.';

/** The run when a goal was set. */
export interface Checkpoint extends Moment {
  /** The goal's `goalKey`. */
  readonly key: string;
  readonly toml: string;
  /** The keys of the run's actions. */
  readonly actions: readonly string[];
}

/** What a guide can do with the run. */
export interface GuideControls extends DemoControls {
  /** Returns the run as a scenario file. */
  toml: () => string;
  /** Shows the run of a checkpoint. The guide gets no update until it has arrived. */
  returnTo: (checkpoint: Checkpoint) => void;
  /** Returns the guide of a rebuilt run at the current goal, or undefined if that fails. */
  rebuild: () => Promise<Guide | undefined>;
}

/** What the learner is told at the moment shown. */
export interface Advice {
  /** Why the current goal is missed. */
  readonly missed?: string | undefined;
  /** Whether that is by a detour, after which the step's text may be untrue. */
  readonly isDetour?: boolean;
  /** The moment on the way to the current goal that the run is at. */
  readonly pause?: Pause | undefined;
  /** The CSS selectors of the controls to highlight. */
  readonly highlights?: readonly string[];
  /** The actions that lead toward the goal. */
  readonly moves?: readonly Action[];
}

export class Guide {
  /** The checkpoint of the current goal, or the end of a step that is done. */
  start: Checkpoint | undefined;
  /** When each goal was set, by `goalKey`. */
  begins = new Map<string, Moment>();
  advice: Advice = {};
  isRebuilding = false;
  /** The checkpoint of the first goal that is not met. It outlasts a visit to an earlier step. */
  #furthest: Checkpoint | undefined;
  /** The checkpoint that the learner has returned to. */
  #tried: Checkpoint | undefined;
  /** A checkpoint whose goal is missed there already, or by merely playing as it asks. */
  #hopeless: Checkpoint | undefined;
  /** The checkpoint that the last rebuild has made. */
  #rebuilt: Checkpoint | undefined;
  #demo: Demo | undefined;
  /** What the learner did for each met goal. */
  #doneGoals: readonly DoneGoal[] = [];
  /** Where the learner was when the run had other actions: on the branches that were left. */
  #progressByActions = new Map<string, { progress: Progress; done: readonly DoneGoal[] }>();
  /** The keys of the run's actions at the last update. */
  #actions: readonly string[] = [];
  /** The run at the last update, and the goal that was then current. */
  #latest: { run: RunState; key: string } | undefined;

  constructor(
    readonly state: LessonState,
    private readonly controls: GuideControls,
  ) {}

  /** Whether "Show me" is running. */
  get isShowing(): boolean {
    return this.#demo !== undefined;
  }

  /** Whether "Try again" was used for this goal, so that a rebuild is the next thing to offer. */
  get offersRebuild(): boolean {
    return this.start !== undefined && this.start === this.#tried && this.start !== this.#rebuilt;
  }

  /** Where the learner is, without the lesson's other runs. */
  get place(): Omit<LessonPlace, 'runs'> | undefined {
    const { start, state } = this;
    if (start === undefined) return undefined;
    const { at, met, answers } = state.progress;
    return {
      id: state.lesson.id,
      at,
      met,
      answers,
      begins: Object.fromEntries(this.begins),
      goalStart: { time: start.time, step: start.step, toml: start.toml },
      undo: { done: this.#doneGoals, actions: start.actions },
    };
  }

  /** Continues at a place. `state` must already have its progress. */
  resume({ begins, goalStart, undo }: LessonPlace): void {
    const { done = [], actions = [] } = undo ?? {};
    const { met } = this.state.progress;
    this.begins = new Map(Object.entries(begins));
    // Links before 0.12.0 may have one key for several actions.
    this.#setStart({ ...goalStart, key: this.state.goalKey, actions: distinctKeys(actions) });
    // A link may name goals that this version of the lesson lacks.
    this.#doneGoals = done.filter(({ step, goal }) => goal < (met[step] ?? 0));
  }

  /** Opens a step. Returns the moment at which its current goal was set, if that is known. */
  openStep(at: number): Moment | undefined {
    const { state } = this;
    state.openStep(at);
    this.start = undefined;
    this.isRebuilding = false;
    this.advice = {};
    this.#demo = undefined;
    return this.begins.get(state.goalKey) ?? this.begins.get(goalKey(state.progress.at, 0));
  }

  /** Forgets the learner's actions, which belong to one run. */
  forgetActions(): void {
    this.#progressByActions.clear();
    this.#doneGoals = [];
    this.#actions = [];
  }

  /**
   * Returns the moment from which to play, if the learner has met the current goal by a long jump
   * in time, or has made it overdue. The goal's result describes its own moment, and may be untrue
   * of a later one. Call it before `update`.
   */
  skippedFrom(run: RunState): Moment | undefined {
    const { state, start } = this;
    const latest = this.#latest;
    // A run that has just played has stopped by itself, as at a failed check.
    if (start === undefined || latest?.key !== state.goalKey || latest.run.playing)
      return undefined;
    if (this.isShowing || this.isRebuilding || state.task?.allowsPast) return undefined;
    if (keysOf(run).join() !== keysOf(latest.run).join()) return undefined;

    const from = latest.run.time > start.time ? latest.run : start;
    const isFar = run.time - from.time > MAX_JUMP * speedOf(state.step);
    if (!isFar) return undefined;
    if (state.isMetBy(run)) return from;

    // A goal that holds only briefly, such as a message on its way, is not met after the jump.
    const wasOpen = this.advice.missed === undefined;
    return wasOpen && this.#adviceAt(state.contextOf(run)).missed === OVERDUE ? from : undefined;
  }

  /** Checks the goals at the moment shown, and advances the demo. Returns whether one is met. */
  update(run: RunState): boolean {
    const { state } = this;
    if (this.isRebuilding) return false;

    let isMet = false;
    for (let start = this.#startAt(run); !state.stepDone; start = this.#startAt(run)) {
      const { at, met } = state.progress;
      if (!state.update(run)) break;
      const actions = keysOf(run).filter((key) => !start.actions.includes(key));
      this.#doneGoals = [...this.#doneGoals, { step: at, goal: met[at] ?? 0, actions }];
      this.#demo = undefined;
      isMet = true;
    }
    if (isMet) this.#beginNextStep();
    this.#latest = { run, key: state.goalKey };

    const context = state.contextOf(run);
    this.advice = this.#adviceAt(context);
    const hadNoChoice = run.step === this.start?.step || state.task?.show === undefined;
    const isHopeless =
      this.advice.missed !== undefined && hadNoChoice && context.added.length === 0;
    if (isHopeless) this.#hopeless = this.start;
    this.#advanceDemo(context);
    return isMet;
  }

  /** Returns the checkpoint of the current goal, and makes it of `run` if there is none. */
  #startAt(run: RunState): Checkpoint {
    const key = this.state.goalKey;
    if (this.start?.key === key) return this.start;
    if (this.#furthest?.key === key) return this.#setStart(this.#furthest);
    const { time, step } = run;
    return this.#setStart({ key, time, step, toml: this.controls.toml(), actions: keysOf(run) });
  }

  #setStart(start: Checkpoint): Checkpoint {
    this.start = start;
    this.isRebuilding = false;
    this.state.earlierActions = start.actions;
    if (this.state.stepDone) return start;
    this.#furthest = start;
    this.begins.set(start.key, { time: start.time, step: start.step });
    return start;
  }

  /** Records that the next step begins where this one has ended, unless it opens another run. */
  #beginNextStep(): void {
    const { state, start } = this;
    const at = state.progress.at + 1;
    if (!state.stepDone || start === undefined || state.lesson.steps[at]?.open) return;
    this.#furthest = { ...start, key: goalKey(at, 0) };
    this.begins.set(this.#furthest.key, { time: start.time, step: start.step });
  }

  /** Moves the checkpoint to the moment at which the run has come to rest after a goal. */
  restAt({ time, step }: Moment): void {
    if (this.start === undefined) return;
    this.#setStart({ ...this.start, time, step });
    this.#beginNextStep();
  }

  /** Goes on after a right answer. A question takes no time, so it ends where it was asked. */
  onAnswered(): void {
    if (this.start === undefined) return;
    this.#setStart({ ...this.start, key: this.state.goalKey });
    this.#beginNextStep();
  }

  #adviceAt(context: GoalContext): Advice {
    const { task } = this.state;
    if (task === undefined) return {};
    const detour = detourIn(task, context);
    if (detour !== undefined) return { missed: detour, isDetour: true };
    if (!this.state.counts(context)) return { highlights: context.playing ? [] : [PLAY_BUTTON] };

    const pause = task.pauses?.find(({ when }) => when(context));
    const waitsForTime = (): boolean =>
      highlightsOf(task, pause, { ...context, playing: false }).includes(PLAY_BUTTON);
    const isOverdue = this.#isOutOfTime(context) && (this.isShowing || waitsForTime());
    const remark = task.missed?.find(({ when }) => when(context));
    if (remark !== undefined || isOverdue) return { missed: remark?.says ?? OVERDUE };

    return {
      // Show me acts at the pauses by itself.
      pause: this.isShowing ? undefined : pause,
      highlights: highlightsOf(task, pause, context),
      moves: movesOf(task, pause, context),
    };
  }

  #isOutOfTime({ time, added }: GoalContext): boolean {
    const lastChange = Math.max(this.start?.time ?? time, ...added.map((action) => action.time));
    return time - lastChange > PATIENCE * speedOf(this.state.step);
  }

  #advanceDemo(context: GoalContext): void {
    if (this.#demo === undefined) return;
    if (this.advice.missed === undefined) this.#demo.update(context);
    else if (this.start === this.#rebuilt) this.#demo = undefined;
    else {
      this.#demo = this.#newDemo();
      void this.#rebuild();
    }
  }

  /** Returns to where the current goal was set. If that is hopeless, rebuilds the run. */
  tryAgain(): void {
    this.#demo = undefined;
    this.#tried = this.start;
    if (this.start !== undefined && this.start === this.#hopeless) void this.#rebuild();
    else this.#returnToStart();
  }

  /** Returns to where the current goal was set, and begins its moves with the next update. */
  show(): void {
    this.#demo = this.#newDemo();
    this.#returnToStart();
  }

  /** Replaces the run by one in which the earlier goals' moves have led to the current goal. */
  rebuild(): Promise<void> {
    this.#demo = undefined;
    return this.#rebuild();
  }

  async #rebuild(): Promise<void> {
    if (this.isRebuilding) return;
    const { start } = this;
    this.isRebuilding = true;
    this.advice = {};
    const rebuilt = await this.controls.rebuild();
    // The learner may have gone to another step meanwhile.
    if (start !== this.start) return;
    this.isRebuilding = false;
    if (rebuilt?.start === undefined) this.#demo = undefined;
    else {
      this.begins = new Map([...this.begins, ...rebuilt.begins]);
      this.#rebuilt = this.#setStart({ ...rebuilt.start, key: this.state.goalKey });
    }
    this.#returnToStart();
  }

  #newDemo(): Demo {
    return new Demo(this.state.task?.show ?? [], this.controls);
  }

  #returnToStart(): void {
    if (this.start === undefined || this.isRebuilding) return;
    this.state.restartGoal();
    // The actions that this removes are not undone, so they reopen no goal.
    this.#actions = this.start.actions;
    this.controls.returnTo(this.start);
  }

  /**
   * Returns to a goal if the learner has taken back the action that met it. After a switch of
   * branches, restores the progress that the learner had on that branch. Returns whether the
   * progress has changed. Call it before `update`.
   */
  followActions(run: RunState, hasSwitched: boolean): boolean {
    if (this.isRebuilding) return false;
    const { state } = this;
    const before = this.#actions;
    const actions = keysOf(run);
    this.#actions = actions;
    if (actions.join() !== before.join())
      this.#progressByActions.set(before.join(), {
        progress: state.progress,
        done: this.#doneGoals,
      });

    const saved = hasSwitched ? this.#progressByActions.get(actions.join()) : undefined;
    // After a change in the past, actions are missing and there is a new one. That is no undo.
    const isUndo = actions.length < before.length && actions.every((key) => before.includes(key));
    const isUndone = (done: DoneGoal): boolean =>
      done.actions.some((key) => before.includes(key) && !actions.includes(key));
    const undone = isUndo ? this.#doneGoals.find(isUndone) : undefined;

    if (saved) {
      this.#doneGoals = saved.done;
      state.restore(saved.progress);
    } else if (undone) {
      this.#doneGoals = this.#doneGoals.slice(0, this.#doneGoals.indexOf(undone));
      state.reopen(undone.step, undone.goal);
    } else return false;
    this.#furthest = undefined;
    this.#demo = undefined;
    return true;
  }
}

const keysOf = ({ actions }: RunState): string[] => actions.map(({ key }) => key);

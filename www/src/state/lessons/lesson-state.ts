/**
 * Keeps track of one lesson: which step is open, and which goals are met. A met goal stays met,
 * even if the learner goes back in time, until what met it is deleted. This knows nothing of the
 * playground.
 */
import type { EventView } from '../../engine/core';
import { detourIn } from './detours';
import {
  type Goal,
  type GoalContext,
  isQuestion,
  type Lesson,
  type RunState,
  type Step,
} from './lesson';

/** The right choice of a question. */
export interface Answer {
  readonly choice: number;
  /** Whether "Show me" gave the answer, and not the learner. */
  readonly shown: boolean;
}

export const goalKey = (step: number, goal: number): string => `${step}.${goal}`;

/** How far the learner has come. Each change is a new object. */
export interface Progress {
  /** The step that is open. */
  readonly at: number;
  /** How many goals of each step are met; they are met in order. */
  readonly met: readonly number[];
  /** The answered questions, by `goalKey`. */
  readonly answers: Readonly<Record<string, Answer>>;
  /** Whether all steps are done. */
  readonly over: boolean;
}

/** The time by which all servers have started, in microseconds. */
const STARTED_AT = 1_000;
/** How many events are remembered for one goal. */
const MAX_EVENTS = 2_000;

const allMet = ({ steps }: Lesson, met: readonly number[]): boolean =>
  steps.every((step, index) => (met[index] ?? 0) >= step.goals.length);

export class LessonState {
  readonly lesson: Lesson;
  progress: Progress;
  /** The keys of the run's actions when the current goal was set. */
  earlierActions: readonly string[] = [];
  /** The run when the current goal was set. */
  #before: RunState | undefined;
  /** The run at the last update. */
  #latest: RunState | undefined;
  #wentBack = false;
  /** Events since the current goal was set. */
  #eventsSinceGoal: EventView[] = [];
  /** Events that were new at the last update. */
  #newEvents: EventView[] = [];
  /** The number of the newest known event. */
  #lastEvent = -1;

  constructor(lesson: Lesson) {
    this.lesson = lesson;
    this.progress = { at: 0, met: lesson.steps.map(() => 0), answers: {}, over: false };
  }

  /**
   * Restores the progress of a link. The lesson may have had other steps and goals when the link
   * was made.
   */
  static resumed(lesson: Lesson, { at, met, answers }: Omit<Progress, 'over'>): LessonState {
    const state = new LessonState(lesson);
    const clamped = lesson.steps.map((step, index) => Math.min(met[index] ?? 0, step.goals.length));
    state.progress = { at, met: clamped, answers, over: allMet(lesson, clamped) };
    state.openStep(at);
    return state;
  }

  get step(): Step {
    const step = this.lesson.steps[this.progress.at];
    if (step === undefined) throw new Error(`${this.lesson.id} has no step ${this.progress.at}`);
    return step;
  }

  /** The current goal; undefined if the step is done. */
  get goal(): Step['goals'][number] | undefined {
    return this.step.goals[this.progress.met[this.progress.at] ?? 0];
  }

  /** The current goal, unless it is a question. */
  get task(): Goal | undefined {
    const { goal } = this;
    return goal === undefined || isQuestion(goal) ? undefined : goal;
  }

  get goalKey(): string {
    const { at, met } = this.progress;
    return goalKey(at, met[at] ?? 0);
  }

  get stepDone(): boolean {
    return this.goal === undefined;
  }

  /** Returns the result of the step's last met goal. Questions don't count: they take no time. */
  resultAt(run: RunState): string | undefined {
    const met = this.step.goals.slice(0, this.progress.met[this.progress.at] ?? 0);
    const result = met.findLast((goal): goal is Goal => !isQuestion(goal))?.result;
    return typeof result === 'function' ? result(run) : result;
  }

  /** Opens a step, or the first one that is not done if that comes earlier. */
  openStep(at: number): void {
    const { lesson, progress } = this;
    const firstUnfinished = lesson.steps.findIndex((step, index) =>
      this.#isUnfinished(step, index),
    );
    const last = firstUnfinished < 0 ? lesson.steps.length - 1 : firstUnfinished;
    this.progress = { ...progress, at: Math.max(0, Math.min(at, last)) };
    this.#before = undefined;
  }

  #isUnfinished = (step: Step, index: number): boolean =>
    (this.progress.met[index] ?? 0) < step.goals.length;

  /** Marks this goal and all later ones as not met. */
  reopen(step: number, goal: number): void {
    const met = this.progress.met.map((count, index) => {
      if (index < step) return count;
      return index === step ? goal : 0;
    });
    this.progress = { ...this.progress, at: step, met, over: false };
    this.#before = undefined;
  }

  /** Returns to where the learner was on another branch. */
  restore(progress: Progress): void {
    this.progress = progress;
    this.#before = undefined;
  }

  /** Makes the next update the new start of the current goal. */
  restartGoal(): void {
    this.#before = undefined;
  }

  /**
   * Checks the current goal against the run. If it is met, moves on to the next one and returns
   * true.
   */
  update(run: RunState): boolean {
    const previous = this.#latest ?? run;
    if (!this.isMetBy(run)) return false;
    this.#completeGoal(previous);
    return true;
  }

  /** Tells whether the run meets the current goal, without moving on. */
  isMetBy(run: RunState): boolean {
    const context = this.contextOf(run);
    const { task } = this;
    if (task === undefined || !this.counts(context)) return false;
    return detourIn(task, context) === undefined && task.when(context);
  }

  /** Tells whether the current goal can be met or missed at this moment. */
  counts({ time, step, before }: GoalContext): boolean {
    // Servers that have not started yet look like crashed ones.
    return time >= STARTED_AT && (step >= before.step || this.#allowsPast);
  }

  get #allowsPast(): boolean {
    return this.task?.allowsPast ?? false;
  }

  /** Returns the run together with what has changed since the current goal was set. */
  contextOf(run: RunState): GoalContext {
    const before = this.#before ?? this.#setGoal(run);
    this.#dropFutureEvents(run.step);
    // One update can meet several goals, and each of them has to see its new events.
    if (run !== this.#latest) this.#addNewEvents(run);
    if (this.#latest !== undefined && run.step < this.#latest.step) this.#wentBack = true;
    this.#latest = run;
    // A learner who goes back and plays sees the events of earlier goals again.
    const events = this.#eventsSinceGoal;
    const since = this.#allowsPast ? events : events.filter(({ step }) => step > before.step);
    const added = run.actions.filter(
      ({ key, byHand }) => byHand && !this.earlierActions.includes(key),
    );
    return { ...run, since, added, before, wentBack: this.#wentBack };
  }

  #setGoal(run: RunState): RunState {
    this.#before = run;
    this.#wentBack = false;
    this.#latest = undefined;
    this.#eventsSinceGoal = [];
    this.#lastEvent = run.past.at(-1)?.id ?? -1;
    return run;
  }

  /** Forgets the events after `step`, which have not happened yet after going back in time. */
  #dropFutureEvents(step: number): void {
    if ((this.#eventsSinceGoal.at(-1)?.step ?? 0) > step) {
      this.#eventsSinceGoal = this.#eventsSinceGoal.filter((event) => event.step <= step);
    }
  }

  #addNewEvents(run: RunState): void {
    const newest = run.past.at(-1)?.id ?? -1;
    if (newest < this.#lastEvent) this.#lastEvent = newest;
    const added: EventView[] = [];
    for (let at = run.past.length - 1; at >= 0; at -= 1) {
      const event = run.past[at];
      if (event === undefined || event.id <= this.#lastEvent) break;
      added.push(event);
    }
    this.#lastEvent = newest;
    this.#newEvents = added.reverse();
    if (added.length > 0)
      this.#eventsSinceGoal = [...this.#eventsSinceGoal, ...added].slice(-MAX_EVENTS);
  }

  /** Answers the current question; returns whether the choice is right. */
  answer(choice: number, run: RunState): boolean {
    return this.#accept({ choice, shown: false }, run);
  }

  /** Shows the answer to the current question; returns whether it has one in this run. */
  reveal(run: RunState): boolean {
    const { goal } = this;
    if (goal === undefined || !isQuestion(goal)) return false;
    return goal.choices.some((_, choice) => this.#accept({ choice, shown: true }, run));
  }

  #accept(answer: Answer, run: RunState): boolean {
    const { goal } = this;
    if (goal === undefined || !isQuestion(goal)) return false;
    const { right = false } = goal.choices[answer.choice] ?? {};
    const context = this.contextOf(run);
    if (!(typeof right === 'function' ? right(context) : right)) return false;
    const answers = { ...this.progress.answers, [this.goalKey]: answer };
    this.progress = { ...this.progress, answers };
    this.#completeGoal(run);
    return true;
  }

  /**
   * Marks the goal as met. The next one counts from the previous update, because one update can
   * meet several goals.
   */
  #completeGoal(previous: RunState): void {
    const { at, met } = this.progress;
    const updated = met.map((count, index) => (index === at ? count + 1 : count));
    this.progress = { ...this.progress, met: updated, over: allMet(this.lesson, updated) };
    this.#before = previous;
    this.#wentBack = false;
    this.#eventsSinceGoal = this.#newEvents;
  }
}

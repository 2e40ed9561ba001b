/** The lesson that is open in the playground: connects its state with the run. */
import { untrack } from 'svelte';
import { on } from 'svelte/events';
import { formatTime } from '../../drawing/format';
import type { Action, EventView } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import { type KeptRun, RUN_CLOSED, type Session } from '../session/session.svelte';
import { FIRST_SCREEN } from '../share/source-scenario';
import { RUN_PARAMETERS } from '../url-parameters';
import type { StepList } from '../walkthrough/steps';
import { LESSONS, lessonEntry } from './catalogue';
import { Demo } from './demo';
import { StepEnding } from './ending.svelte';
import { highlightsOf } from './highlights';
import { storyOfLesson } from './legacy';
import {
  type Goal,
  type GoalContext,
  isQuestion,
  type Lesson,
  type LessonEntry,
  type Pause,
  type RunState,
  type Step,
} from './lesson';
import { LessonRuns, openerOf, scenarioText } from './lesson-runs';
import { goalKey, LessonState, type Progress } from './lesson-state';
import { LessonPicture } from './picture.svelte';
import type { DoneGoal, LessonPlace, Moment } from './place';
import { loadProgress, mergeProgress, type SavedProgress, saveProgress } from './saved-progress';

const DEFAULT_SPEED = 1 / 50;
/** A step that begins this far from the moment shown says so, in microseconds. */
const MIN_ANNOUNCED_JUMP = 5_000;
/** The speed before a short moment. Even a slow frame then takes less time than any message. */
const SLOW_SPEED = 1 / 250;
const FIRST_KEY = 'color';
const BEGINS_AT = 'This step begins at';

const speedOf = (step: Step): number => step.speed ?? DEFAULT_SPEED;

export class Lessons implements StepList {
  lesson: Lesson | undefined = $state.raw();
  progress: Progress | undefined = $state.raw();
  /** Whether "Show me" is running. */
  showing = $state(false);
  /** CSS selectors of elements to highlight. */
  highlights: readonly string[] = $state.raw([]);
  /** The message for a near miss of the current goal. */
  missed: string | undefined = $state();
  /** The moment on the way to the current goal that the run is at. */
  pause: Pause | undefined = $state.raw();
  /** Whether the run rests at the moment at which the step began, or its last goal was met. */
  isAtGoal = $state(false);
  /** What has happened at the last goal, while the run rests there. */
  goalResult: string | undefined = $state();
  /** Whether the run rests at the moment at which the step began. */
  #isAtBeginning = $state(false);
  /** The last answer, if it was wrong. */
  wrong: number | undefined = $state();
  savedProgress: SavedProgress = $state.raw(loadProgress());
  /** Whether the first lesson is offered. */
  offered = $state(false);
  /** Whether the lesson has opened where someone left it. */
  isResumed = false;

  readonly titles: readonly string[] = $derived(this.lesson?.steps.map(({ title }) => title) ?? []);
  readonly at: number = $derived(this.progress?.at ?? 0);
  readonly canGoBack: boolean = $derived(this.at > 0);
  readonly step = $derived(this.lesson?.steps[this.at]);
  /** The key that the caches show first. */
  readonly key: string | undefined = $derived.by(() => {
    if (this.offered) return FIRST_KEY;
    return this.progress?.over ? undefined : this.step?.key;
  });
  /** The speed that the step has set. */
  readonly speed = $derived(this.step && speedOf(this.step));
  /** How many goals of the current step are met. */
  readonly met = $derived(this.progress?.met[this.progress.at] ?? 0);
  readonly goal = $derived(this.step?.goals[this.met]);
  readonly stepDone = $derived(this.step !== undefined && this.goal === undefined);
  /** Whether the last step is open, and done. */
  readonly isOver: boolean = $derived(
    this.progress?.over === true && this.step === this.lesson?.steps.at(-1),
  );
  readonly title: string | undefined = $derived(this.lesson && lessonEntry(this.lesson.id)?.name);
  /** Whether the learner has to find the bug that is on. */
  readonly hidesBug = $derived(this.lesson?.id === 'mistake' && this.progress?.over !== true);

  readonly picture: LessonPicture;
  readonly #session: Session;
  readonly #ending: StepEnding;
  #state: LessonState | undefined;
  #runs: LessonRuns | undefined;
  #demo: Demo | undefined;
  /** The lesson that was asked for last. */
  #wanted: LessonEntry | undefined;
  /** `session.shown.opened` of the run beside which the first lesson is offered. */
  #offeredWith: number | undefined;
  /** The visitor's own speed, which returns when the lesson closes. */
  #speedBeforeLesson: number | undefined;
  /** The run when the current goal was set. */
  #goalStart: (Moment & { key: string; toml: string; actions: readonly string[] }) | undefined;
  /** When each goal was set, by `goalKey`. */
  #goalStartTimes = new Map<string, Moment>();
  /** What the learner did for each met goal. */
  #doneGoals: readonly DoneGoal[] = [];
  /** Where the learner was when the run had other actions: on the branches that were left. */
  #progressByActions = new Map<string, { progress: Progress; done: readonly DoneGoal[] }>();
  /** Whether the learner has switched branches since the last update. */
  #switched = false;
  /** Whether the current goal has slowed time down. */
  #isSlowed = false;
  /** The run's actions at the last update. */
  #actions: readonly string[] = [];

  constructor(session: Session) {
    this.#session = session;
    $effect(() => {
      const run = this.#runState();
      void session.branches.switching;
      untrack(() => this.#update(run));
    });
    $effect(() =>
      on(window, 'storage', () => {
        this.savedProgress = mergeProgress(this.savedProgress);
      }),
    );
    this.#ending = new StepEnding(session.shown, this);
    this.picture = new LessonPicture(session, this, () => this.#runState());
  }

  /** The event that has ended the step, while its moment is shown. */
  get endingEvent(): EventView | undefined {
    return this.#ending.event;
  }

  /** Whether the lesson's own words are about the moment shown, so that it needs no caption. */
  get tellsMoment(): boolean {
    if (!this.isAtGoal || this.endingEvent !== undefined) return false;
    return this.#isAtBeginning || this.goalResult !== undefined;
  }

  /** Whether the current goal waits for a moment that only single events reach. */
  get needsEvents(): boolean {
    const { goal } = this;
    if (goal === undefined || isQuestion(goal)) return false;
    return goal.show?.some(({ byEvent, backTo }) => byEvent || backTo) ?? false;
  }

  /** Starts the lesson in the address, or offers the first one unless there was a visit before. */
  async startPage(visitedBefore: boolean): Promise<void> {
    // A link has already opened a lesson.
    if (this.lesson !== undefined) return;
    const id = new URLSearchParams(location.search).get('lesson');
    if (id === null) {
      if (!visitedBefore && this.isFirstVisit) this.offerFirst();
    } else if (lessonEntry(id) === undefined) {
      const lessonIds = LESSONS.map((entry) => entry.id).join(', ');
      this.#session.feedback.problem = {
        title: 'This lesson does not exist',
        text: `The address asks for the lesson "${id}"; there are ${lessonIds}.`,
      };
    } else await this.begin(id);
  }

  get isFirstVisit(): boolean {
    const address = new URLSearchParams(location.search);
    const namesRun =
      location.hash !== '' || ['embed', ...RUN_PARAMETERS].some((name) => address.has(name));
    return !namesRun && !this.savedProgress.greeted && this.savedProgress.done.length === 0;
  }

  /**
   * Starts to download the first visit's scenario while the core loads. Returns a function that
   * opens it.
   */
  prepareFirst(): () => Promise<boolean> {
    const text = scenarioText('first-screen');
    // `open` reports a failure.
    text.catch(() => undefined);
    return () => this.#session.open(text, { time: 650_000, isNear: true, basis: FIRST_SCREEN });
  }

  offerFirst(): void {
    this.offered = true;
    this.#offeredWith = this.#session.shown.opened;
    const reducedMotion = matchMedia('(prefers-reduced-motion: reduce)').matches;
    if (!reducedMotion && !this.#session.playback.playing) this.#session.playback.togglePlay();
  }

  decline(): void {
    this.offered = false;
    this.#remember({ ...this.savedProgress, greeted: true });
  }

  async begin(id: string): Promise<void> {
    const lesson = await this.#load(id);
    if (lesson === undefined) return;
    this.isResumed = false;
    const runs = this.#start(new LessonState(lesson));
    await runs.show(0, undefined);
    if (this.#runs !== runs) return;
    // Going to the lesson's first moment has cleared this notice.
    if (this.#session.former) this.#session.feedback.notice = RUN_CLOSED;
  }

  /** Where the learner is, for a link; undefined outside a lesson and while its run is opened. */
  get place(): LessonPlace | undefined {
    const state = this.#state;
    const runs = this.#runs;
    const start = this.#goalStart;
    if (state === undefined || runs === undefined || start === undefined) return undefined;
    const { at, met, answers } = state.progress;
    return {
      id: state.lesson.id,
      at,
      met,
      answers,
      begins: Object.fromEntries(this.#goalStartTimes),
      runs: Object.fromEntries(runs.left),
      goalStart: { time: start.time, step: start.step, toml: start.toml },
      undo: { done: this.#doneGoals, actions: start.actions },
    };
  }

  /**
   * Continues a lesson with the run and at the moment where it was left. Returns whether that
   * opens.
   */
  async resume(
    place: LessonPlace,
    { toml, time = 0, step = 0, byHand, edits, groups }: KeptRun,
  ): Promise<boolean> {
    const lesson = await this.#load(place.id);
    if (lesson === undefined) return false;

    const state = LessonState.resumed(lesson, place);
    const { at, met } = state.progress;
    this.isResumed = true;
    const runs = this.#start(state);
    this.#goalStartTimes = new Map(Object.entries(place.begins));
    for (const [opener, left] of Object.entries(place.runs)) runs.left.set(Number(opener), left);
    const { done = [], actions = [] } = place.undo ?? {};
    this.#goalStart = { ...place.goalStart, key: state.goalKey, actions };
    // A link may name goals that this version of the lesson lacks.
    this.#doneGoals = done.filter(({ step, goal }) => goal < (met[step] ?? 0));

    void runs.show(at, place.goalStart, toml, { byHand, edits, groups });
    // A goal compares the run with what it was when the goal was set.
    void runs.request(async () => {
      state.contextOf(this.#untrackedRunState());
      return true;
    });
    await runs.show(at, { time, step });
    return this.#runs === runs;
  }

  /**
   * Loads a lesson. Returns undefined if that fails, or if another lesson is asked for meanwhile.
   */
  async #load(id: string): Promise<Lesson | undefined> {
    const entry = lessonEntry(id);
    if (entry === undefined) return undefined;
    this.#wanted = entry;
    this.decline();
    try {
      const { lesson } = await entry.load();
      return this.#wanted === entry ? lesson : undefined;
    } catch (error) {
      this.#session.feedback.problem = { title: "This lesson didn't load", text: errorText(error) };
      return undefined;
    }
  }

  #start(state: LessonState): LessonRuns {
    this.#speedBeforeLesson ??= this.#session.playback.speed;
    this.#runs?.close();
    this.#runs = new LessonRuns(this.#session, state.lesson, (failed) =>
      failed ? this.leave() : this.#updateNow(),
    );
    this.#state = state;
    this.lesson = state.lesson;
    this.highlights = [];
    this.missed = undefined;
    this.#goalStart = undefined;
    this.#goalStartTimes.clear();
    this.#forgetActions();
    this.#enterStep();
    return this.#runs;
  }

  leave(): void {
    this.#session.playback.speed = this.#speedBeforeLesson ?? this.#session.playback.speed;
    this.#speedBeforeLesson = undefined;

    this.#stopShowing();
    this.#runs?.close();
    this.#runs = undefined;
    this.#state = undefined;
    this.lesson = undefined;
    this.progress = undefined;
    this.highlights = [];
    this.isAtGoal = false;
    this.goalResult = undefined;
  }

  /**
   * Opens the next step for 1, the previous one for -1, in its run and at the moment at which it
   * begins: if time has run on meanwhile, what the step waits for may have passed.
   */
  async go(by: number): Promise<void> {
    const session = this.#session;
    const state = this.#state;
    const runs = this.#runs;
    if (state === undefined || runs === undefined) return;
    const from = { at: state.progress.at, time: session.shown.time };
    state.openStep(from.at + by);
    const { at } = state.progress;
    const sameRun = openerOf(state.lesson, at) === openerOf(state.lesson, from.at);
    if (!sameRun) this.#forgetActions();
    if (session.feedback.notice.startsWith(BEGINS_AT)) session.feedback.notice = '';
    this.#goalStart = undefined;
    this.#enterStep();
    const begin =
      this.#goalStartTimes.get(state.goalKey) ?? this.#goalStartTimes.get(goalKey(at, 0));
    await runs.show(at, begin);
    if (
      sameRun &&
      begin?.step === session.shown.step &&
      Math.abs(from.time - begin.time) > MIN_ANNOUNCED_JUMP
    )
      session.feedback.notice = `${BEGINS_AT} ${formatTime(begin.time)}.`;
  }

  goTo(index: number): Promise<void> {
    return this.go(index - this.at);
  }

  isLocked(index: number): boolean {
    const earlier = this.lesson?.steps.slice(0, index) ?? [];
    return earlier.some(({ goals }, at) => (this.progress?.met[at] ?? 0) < goals.length);
  }

  /** Goes to the next step if this one is done, and otherwise runs "Show me". */
  async forward(): Promise<void> {
    if (this.isOver || this.showing) return;
    await (this.stepDone ? this.go(1) : this.show());
  }

  async back(): Promise<void> {
    if (this.canGoBack) await this.go(-1);
  }

  result(index: number): 'passed' | undefined {
    return index < this.at || (index === this.at && this.stepDone) ? 'passed' : undefined;
  }

  /** Returns the request to a client that the current goal waits for. */
  requestTo(client: number): Action | undefined {
    const { goal } = this;
    if (goal === undefined || isQuestion(goal)) return undefined;
    const run = this.#untrackedRunState();
    const steps = this.pause?.request ? [this.pause.request] : goal.show;
    return steps
      ?.map((step) => step.act?.(run))
      .find((action) => action !== undefined && 'client' in action && action.client === client);
  }

  async answer(choice: number): Promise<void> {
    const state = await this.#stateOnArrival();
    if (state === undefined) return;
    if (state.answer(choice, this.#untrackedRunState())) this.#onAnswered();
    else this.wrong = choice;
  }

  /**
   * Waits until the run is the one that the current goal is about. Undefined if the goal is another
   * by then.
   */
  async #stateOnArrival(): Promise<LessonState | undefined> {
    const { goal } = this;
    await this.#runs?.arrived;
    return goal === this.goal ? this.#state : undefined;
  }

  #onAnswered(): void {
    this.#onGoalMet();
    this.#updateNow();
  }

  /**
   * Returns to the moment at which the current goal was set, and takes back what was done since.
   */
  tryAgain(): void {
    this.#stopShowing();
    const state = this.#state;
    const start = this.#goalStart;
    if (state === undefined || start === undefined) return;
    state.restartGoal();
    void this.#runs?.show(state.progress.at, start, start.toml);
  }

  /** Runs "Show me", which meets the current goal for the learner. */
  async show(): Promise<void> {
    const { goal } = this;
    if (goal === undefined) return;
    const session = this.#session;
    if (session.shown.step !== this.#goalStart?.step) this.tryAgain();

    if (isQuestion(goal)) {
      const state = await this.#stateOnArrival();
      const isRevealed = state?.reveal(this.#untrackedRunState());
      if (isRevealed) this.#onAnswered();
      return;
    }

    // The demo begins with the first update, and none comes before the run has reached its moment.
    this.#demo = new Demo(goal.show ?? [], {
      act: (action) => {
        this.#stopPlaying();
        // Show me may act in the past. The branch that this leaves is not the learner's doing.
        void session.actions.act(action).then(() => {
          if (session.feedback.left !== undefined) session.feedback.clear();
        });
      },
      select: (selection) => session.select(selection),
      goTo: ({ time, step }) => void session.playback.seek(time, step),
      stepBack: () => void session.playback.stepBack(),
      stepForward: () => void session.playback.stepForward(),
      play: () => {
        if (!session.playback.playing && session.playback.target === undefined)
          session.playback.togglePlay();
      },
    });
    this.showing = true;
    this.#updateNow();
  }

  /** Sets the goal at the moment shown, before the learner can do anything. */
  #updateNow(): void {
    this.#update(this.#untrackedRunState());
  }

  #enterStep(): void {
    this.#stopShowing();
    const state = this.#state;
    if (state === undefined) return;
    this.progress = state.progress;
    this.#isSlowed = false;
    this.goalResult = undefined;
    if (!state.stepDone) this.#session.playback.speed = speedOf(state.step);
  }

  /** Forgets the learner's actions, which belong to one run. */
  #forgetActions(): void {
    this.#progressByActions.clear();
    this.#doneGoals = [];
  }

  #stopShowing(): void {
    this.#demo = undefined;
    this.showing = false;
    this.wrong = undefined;
  }

  #untrackedRunState(): RunState {
    return untrack(() => this.#runState());
  }

  /** Returns the state of the run. An effect that reads this runs for each moment shown. */
  #runState(): RunState {
    const { time, step, nodes, clients, messages, cuts, violations } = this.#session.shown;
    const { service, details, history, selected, stage } = this.#session.shown;
    const { playing } = this.#session.playback;
    const { past } = history;
    return {
      time,
      step,
      nodes,
      clients,
      messages,
      cuts,
      violations,
      service,
      details,
      past,
      stage,
      selected,
      playing,
    };
  }

  /** Checks the goals against the moment shown, and updates the demo and the highlights. */
  #update(run: RunState): void {
    const state = this.#state;
    const runs = this.#runs;
    const acted = this.#session.actions.lastByHand !== undefined;
    if (this.offered && (acted || this.#session.shown.opened !== this.#offeredWith)) this.decline();
    if (state === undefined || runs === undefined || runs.moving) return;
    if (runs.replaced) {
      this.leave();
      return;
    }
    if (this.#session.branches.switching) {
      this.#switched = true;
      return;
    }

    const actions = (this.#session.shown.scenario?.actions ?? []).map(
      ({ time, label }) => `${time} ${label}`,
    );
    this.#followActions(state, actions);

    let met = false;
    while (!state.stepDone) {
      const { at } = state.progress;
      const goal = state.progress.met[at] ?? 0;
      if (!state.update(run)) break;
      const before = this.#goalStart?.actions ?? actions;
      const done = actions.filter((action) => !before.includes(action));
      this.#doneGoals = [...this.#doneGoals, { step: at, goal, actions: done }];
      met = true;
    }

    const { goal, goalKey: key } = state;
    const { time, step } = run;
    if (this.#goalStart?.key !== key) {
      this.#goalStart = { key, toml: this.#session.toml(), time, step, actions };
      if (goal !== undefined) this.#goalStartTimes.set(key, { time, step });
    }
    if (met) this.#onGoalMet();
    else if (!state.stepDone) this.#demo?.update(state.contextOf(run));

    this.isAtGoal = !run.playing && step === this.#goalStart.step;
    this.#isAtBeginning = step === this.#goalStartTimes.get(goalKey(state.progress.at, 0))?.step;
    // A step that is read again has met its goals, but shows its beginning.
    this.goalResult = this.isAtGoal && !this.#isAtBeginning ? state.resultAt(run) : undefined;

    const task = goal === undefined || isQuestion(goal) ? undefined : goal;
    const context = state.contextOf(run);
    this.missed = task?.missed?.when(context) ? task.missed.says : undefined;
    this.#pace(state.step, task, context);
    const highlights = highlightsOf(goal, run);
    if (highlights.join() !== this.highlights.join()) this.highlights = highlights;
  }

  /** Slows down before the moments on the way to a goal, and pauses when one of them begins. */
  #pace(step: Step, goal: Goal | undefined, context: GoalContext): void {
    const isSlowed = goal?.slowWhile?.(context) ?? false;
    if (isSlowed !== this.#isSlowed)
      this.#session.playback.speed = isSlowed ? SLOW_SPEED : speedOf(step);
    this.#isSlowed = isSlowed;

    // Show me acts at these moments by itself.
    const pause = this.showing ? undefined : goal?.pauses?.find(({ when }) => when(context));
    if (pause !== undefined && pause !== this.pause) this.#stopPlaying();
    this.pause = pause;
  }

  #stopPlaying(): void {
    if (this.#session.playback.playing) this.#session.playback.togglePlay();
  }

  /**
   * Returns to a goal if the learner has taken back the action that met it. After a switch of
   * branches, restores the progress that the learner had on that branch.
   */
  #followActions(state: LessonState, actions: readonly string[]): void {
    const before = this.#actions;
    this.#actions = actions;
    if (actions.join() !== before.join())
      this.#progressByActions.set(before.join(), {
        progress: state.progress,
        done: this.#doneGoals,
      });

    const saved = this.#switched ? this.#progressByActions.get(actions.join()) : undefined;
    this.#switched = false;
    if (saved) {
      this.#doneGoals = saved.done;
      state.restore(saved.progress);
      this.#enterStep();
      return;
    }

    // After a change in the past, actions are missing and there is a new one: then the lesson goes
    // on.
    const isUndo =
      actions.length < before.length && actions.every((action) => before.includes(action));
    if (!isUndo) return;
    const at = this.#doneGoals.findIndex((record) =>
      record.actions.some((action) => !actions.includes(action)),
    );
    const undone = this.#doneGoals[at];
    if (undone === undefined) return;
    this.#doneGoals = this.#doneGoals.slice(0, at);
    state.reopen(undone.step, undone.goal);
    this.#enterStep();
  }

  #onGoalMet(): void {
    const state = this.#state;
    if (state === undefined) return;
    this.#stopShowing();
    this.progress = state.progress;
    // Each goal is a moment that the text is about, so the picture stays while the learner reads.
    if (this.#session.playback.playing) void this.#restAtGoal(state);
    if (!state.stepDone) return;
    this.#setBeginOf(state.progress.at + 1);
    if (state.progress.over) this.complete(state.lesson.id);
  }

  /** Pauses the run. A frame that is under way still arrives, and becomes the goal's moment. */
  async #restAtGoal(state: LessonState): Promise<void> {
    const { queue, shown, playback } = this.#session;
    const start = this.#goalStart;
    const actions = this.#actions.join();
    playback.togglePlay();
    await queue.drained();

    const isUntouched = start === this.#goalStart && actions === this.#actions.join();
    if (start === undefined || !isUntouched || playback.moving || shown.step <= start.step) return;
    const moment = { time: shown.time, step: shown.step };
    this.#goalStart = { ...start, ...moment };
    if (state.stepDone) this.#setBeginOf(state.progress.at + 1);
    else this.#goalStartTimes.set(start.key, moment);
    this.#updateNow();
  }

  /**
   * Records that step `at` begins where the one before ended. A question takes no time, so it ends
   * where it was asked.
   */
  #setBeginOf(at: number): void {
    const next = this.lesson?.steps[at];
    if (next === undefined || next.open !== undefined || this.#goalStart === undefined) return;
    const { time, step } = this.#goalStart;
    this.#goalStartTimes.set(goalKey(at, 0), { time, step });
  }

  /**
   * Whether a lesson or a story is completed. A lesson counts for the story that has replaced it.
   */
  isDone(id: string): boolean {
    return this.savedProgress.done.some((done) => (storyOfLesson(done) ?? done) === id);
  }

  /** Remembers that the visitor has completed this lesson or story. */
  complete(id: string): void {
    if (!this.savedProgress.done.includes(id))
      this.#remember({ done: [...this.savedProgress.done, id], greeted: true });
  }

  #remember(progress: SavedProgress): void {
    this.savedProgress = mergeProgress(progress);
    const isSaved = saveProgress(this.savedProgress);
    if (!isSaved && progress.done.length > 0)
      this.#session.feedback.notice =
        "Your progress isn't saved: the browser's storage is full or turned off.";
  }
}

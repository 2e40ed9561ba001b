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
import type { WorkStore } from '../work-store.svelte';
import { LESSONS, lessonEntry } from './catalogue';
import { StepEnding } from './ending.svelte';
import { Guide } from './guide';
import { SECTIONS } from './highlights';
import { storyOfLesson } from './legacy';
import {
  isQuestion,
  type Lesson,
  type LessonEntry,
  openerOf,
  type Pause,
  type RunState,
  speedOf,
} from './lesson';
import { LessonRuns, scenarioText } from './lesson-runs';
import { goalKey, LessonState, type Progress } from './lesson-state';
import { pageControls, stopPlaying } from './page-controls';
import { LessonPicture } from './picture.svelte';
import { type KeptPlace, type LessonPlace, type Moment, parseKeptPlace } from './place';
import { runStateOf } from './run-state';
import { loadProgress, mergeProgress, type SavedProgress, saveProgress } from './saved-progress';

/** A step that begins this far from the moment shown says so, in microseconds. */
const MIN_ANNOUNCED_JUMP = 5_000;
/** The speed before a short moment. Even a slow frame then takes less time than any message. */
const SLOW_SPEED = 1 / 250;
const FIRST_KEY = 'color';
const BEGINS_AT = 'This step begins at';
const PLAYS_TO_GOAL = 'That jump would skip your goal, so the run plays up to it.';
const TRY_AGAIN_BUTTON = '[data-try-again]';

export class Lessons implements StepList {
  lesson: Lesson | undefined = $state.raw();
  progress: Progress | undefined = $state.raw();
  /** Whether "Show me" is running. */
  showing = $state(false);
  /** CSS selectors of elements to highlight. */
  highlights: readonly string[] = $state.raw([]);
  /** Why the current goal is missed. */
  missed: string | undefined = $state();
  /** Whether the learner has left the lesson's path, so that the step's text may be untrue. */
  isOnDetour = $state(false);
  /** Whether "Try again" also offers to rebuild the run. */
  offersRebuild = $state(false);
  isRebuilding = $state(false);
  /** The moment on the way to the current goal that the run is at. */
  pause: Pause | undefined = $state.raw();
  /** The actions that lead toward the current goal. */
  #moves: readonly Action[] = $state.raw([]);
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
  /** Whether the learner has changed the progress or the run since the lesson has opened. */
  isTouched = $state(false);
  /** Whether a link or a reload has opened the lesson, which then keeps the view. */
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
  /** The section of a server's card that has the control for the next move. */
  readonly section = $derived(this.#moves[0] && SECTIONS[this.#moves[0].do]);
  /** Whether the learner has to find the bug that is on. */
  readonly hidesBug = $derived(this.lesson?.id === 'mistake' && this.progress?.over !== true);

  readonly picture: LessonPicture;
  readonly #session: Session;
  readonly #work: WorkStore;
  readonly #ending: StepEnding;
  #guide: Guide | undefined;
  #runs: LessonRuns | undefined;
  /** The lesson that was asked for last. */
  #wanted: LessonEntry | undefined;
  /** `session.shown.opened` of the run beside which the first lesson is offered. */
  #offeredWith: number | undefined;
  /** The visitor's own speed, which returns when the lesson closes. */
  #speedBeforeLesson: number | undefined;
  /** The progress and the run with which the lesson has opened, until the learner changes them. */
  #untouched: string | undefined;
  /** Whether the learner has switched branches since the last update. */
  #switched = false;
  /** Whether the current goal has slowed time down. */
  #isSlowed = false;
  constructor(session: Session, work: WorkStore) {
    this.#session = session;
    this.#work = work;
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

  /** Opens a lesson where the learner has left it, or else at its first step. */
  async begin(id: string): Promise<void> {
    const lesson = await this.#load(id);
    if (lesson === undefined) return;
    this.isResumed = false;
    const kept = this.#work.read({ kind: 'lesson', id }, parseKeptPlace);
    let runs = await this.#open(lesson, kept);
    if (kept && runs.hasFailed && this.lesson === undefined) {
      this.#work.forget({ kind: 'lesson', id });
      runs = await this.#open(lesson, undefined);
    }

    // Going to the lesson's first moment has cleared this notice.
    if (this.#runs === runs && this.#session.former) this.#session.feedback.notice = RUN_CLOSED;
  }

  /** Forgets the learner's place in the open lesson, and begins it again. */
  async startOver(): Promise<void> {
    const { lesson } = this;
    if (lesson === undefined) return;
    this.#work.forget({ kind: 'lesson', id: lesson.id });
    await this.#open(lesson, undefined);
  }

  /** Where the learner is, for a link; undefined outside a lesson and while its run is opened. */
  get place(): LessonPlace | undefined {
    const place = this.#guide?.place;
    return place && { ...place, runs: Object.fromEntries(this.#runs?.left ?? []) };
  }

  /**
   * Continues a lesson with the run and at the moment where it was left. Returns whether that
   * opens.
   */
  async resume(place: LessonPlace, run: KeptRun): Promise<boolean> {
    const lesson = await this.#load(place.id);
    if (lesson === undefined) return false;
    this.isResumed = true;
    const runs = await this.#open(lesson, { place, run });
    return this.#runs === runs;
  }

  /** Opens a lesson at a place, or at its beginning. Resolves when the run has arrived there. */
  async #open(
    lesson: Lesson,
    from: { place: LessonPlace; run: KeptRun } | undefined,
  ): Promise<LessonRuns> {
    const state = from ? LessonState.resumed(lesson, from.place) : new LessonState(lesson);
    const runs = this.#start(state);
    if (from === undefined) {
      await runs.show(0, undefined);
      return runs;
    }

    const { place } = from;
    const { toml, time = 0, step = 0, byHand, edits, groups } = from.run;
    const { at } = state.progress;
    this.#guide?.resume(place);
    for (const [opener, left] of Object.entries(place.runs)) runs.left.set(Number(opener), left);

    void runs.show(at, place.goalStart, toml, { byHand, edits, groups });
    // A goal compares the run with what it was when the goal was set.
    void runs.request(async () => {
      state.contextOf(this.#untrackedRunState());
      return true;
    });
    await runs.show(at, { time, step });
    return runs;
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
    const runs: LessonRuns = new LessonRuns(this.#session, state.lesson, () =>
      runs.hasFailed ? this.leave() : this.#updateNow(),
    );
    this.#runs = runs;
    this.#guide = new Guide(state, pageControls(this.#session, state, runs));
    this.lesson = state.lesson;
    this.#session.edits.returnsToActions = true;
    this.#untouched = undefined;
    this.isTouched = false;
    this.#enterStep();
    return runs;
  }

  leave(): void {
    this.#session.playback.speed = this.#speedBeforeLesson ?? this.#session.playback.speed;
    this.#speedBeforeLesson = undefined;

    this.#runs?.close();
    this.#runs = undefined;
    this.#guide = undefined;
    this.lesson = undefined;
    this.#session.edits.returnsToActions = false;
    this.#showGuide();
    this.isAtGoal = false;
    this.goalResult = undefined;
  }

  /**
   * Opens the next step for 1, the previous one for -1, in its run and at the moment at which it
   * begins: if time has run on meanwhile, what the step waits for may have passed.
   */
  async go(by: number): Promise<void> {
    const session = this.#session;
    const guide = this.#guide;
    const runs = this.#runs;
    if (guide === undefined || runs === undefined) return;
    const { state } = guide;
    const from = { at: state.progress.at, time: session.shown.time };
    const begin = guide.openStep(from.at + by);
    const { at } = state.progress;
    const sameRun = openerOf(state.lesson, at) === openerOf(state.lesson, from.at);
    if (!sameRun) guide.forgetActions();
    const { notice } = session.feedback;
    if (notice.startsWith(BEGINS_AT) || notice === RUN_CLOSED) session.feedback.notice = '';
    this.#enterStep();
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

  /** Returns the action of a client that the current goal waits for. */
  requestTo(client: number): Action | undefined {
    return this.#moves.find((action) => 'client' in action && action.client === client);
  }

  /** Tells whether a control is the one to press. Outside a lesson, that is `otherwise`. */
  leadsTo(selector: string, otherwise: boolean): boolean {
    return this.lesson ? this.highlights.includes(selector) : otherwise;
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
    return goal === this.goal ? this.#guide?.state : undefined;
  }

  #onAnswered(): void {
    this.#guide?.onAnswered();
    this.#onGoalMet();
    this.#updateNow();
  }

  /**
   * Returns to the moment at which the current goal was set, and takes back what was done since.
   */
  tryAgain(): void {
    this.wrong = undefined;
    this.#guide?.tryAgain();
    this.#showGuide();
  }

  /** Replaces the run by one in which "Show me" has met the earlier goals. */
  rebuild(): void {
    void this.#guide?.rebuild();
    this.#showGuide();
  }

  /** Runs "Show me", which meets the current goal for the learner. */
  async show(): Promise<void> {
    const { goal } = this;
    if (goal === undefined) return;
    if (isQuestion(goal)) {
      this.tryAgain();
      const state = await this.#stateOnArrival();
      if (state?.reveal(this.#untrackedRunState())) this.#onAnswered();
      return;
    }

    // The demo begins with the first update, and none comes before the run has reached its moment.
    this.#guide?.show();
    this.#showGuide();
  }

  /** Sets the goal at the moment shown, before the learner can do anything. */
  #updateNow(): void {
    this.#update(this.#untrackedRunState());
  }

  #enterStep(): void {
    const state = this.#guide?.state;
    if (state === undefined) return;
    this.#showGuide();
    this.#isSlowed = false;
    this.wrong = undefined;
    this.goalResult = undefined;
    if (!state.stepDone) this.#session.playback.speed = speedOf(state.step);
  }

  #untrackedRunState(): RunState {
    return untrack(() => this.#runState());
  }

  /** Returns the state of the run. An effect that reads this runs for each moment shown. */
  #runState(): RunState {
    return runStateOf(this.#session.shown, this.#session.playback.playing);
  }

  /** Lets the guide check the moment shown, and shows what it finds. */
  #update(run: RunState): void {
    const guide = this.#guide;
    const runs = this.#runs;
    const acted = this.#session.actions.lastByHand !== undefined;
    if (this.offered && (acted || this.#session.shown.opened !== this.#offeredWith)) this.decline();
    if (guide === undefined || runs === undefined || runs.moving) return;
    if (runs.replaced) {
      this.leave();
      return;
    }
    if (this.#session.branches.switching) {
      this.#switched = true;
      return;
    }

    if (guide.followActions(run, this.#switched)) this.#enterStep();
    this.#switched = false;
    const isSeek = !run.playing && !this.#session.shown.atStep;
    const skippedFrom = isSeek ? guide.skippedFrom(run) : undefined;
    if (skippedFrom !== undefined) {
      void runs.request(() => this.#playFrom(skippedFrom));
      return;
    }

    const isMet = guide.update(run);
    if (isMet) this.#onGoalMet();

    const { state } = guide;
    const { step } = run;
    this.isAtGoal = !run.playing && step === guide.start?.step;
    this.#isAtBeginning = step === guide.begins.get(goalKey(state.progress.at, 0))?.step;
    // A step that is read again has met its goals, but shows its beginning.
    this.goalResult = this.isAtGoal && !this.#isAtBeginning ? state.resultAt(run) : undefined;

    this.#pace(guide, run);
    this.#showGuide();
    if (isMet || !run.playing) this.#keepPlace();
  }

  /** Plays the part of the run that a jump has skipped. The goal then pauses it. */
  async #playFrom({ time, step }: Moment): Promise<boolean> {
    const { playback, feedback } = this.#session;
    await playback.seek(time, step);
    if (!playback.playing) playback.togglePlay();
    feedback.notice = PLAYS_TO_GOAL;
    return true;
  }

  /** Copies the guide's state into the reactive fields. */
  #showGuide(): void {
    const guide = this.#guide;
    this.progress = guide?.state.progress;
    this.showing = guide?.isShowing ?? false;
    this.isRebuilding = guide?.isRebuilding ?? false;
    this.offersRebuild = guide?.offersRebuild ?? false;

    const { missed, isDetour = false, pause, highlights = [], moves = [] } = guide?.advice ?? {};
    this.missed = missed;
    this.isOnDetour = isDetour;
    this.pause = pause;
    const rings = missed === undefined ? highlights : [TRY_AGAIN_BUTTON];
    if (rings.join() !== this.highlights.join()) this.highlights = rings;
    if (JSON.stringify(moves) !== JSON.stringify(this.#moves)) this.#moves = moves;
  }

  /**
   * Slows down before the moments on the way to a goal. Pauses when one of them begins, and when
   * the goal is missed.
   */
  #pace({ state, advice }: Guide, run: RunState): void {
    const isSlowed = state.task?.slowWhile?.(state.contextOf(run)) ?? false;
    if (isSlowed !== this.#isSlowed)
      this.#session.playback.speed = isSlowed ? SLOW_SPEED : speedOf(state.step);
    this.#isSlowed = isSlowed;

    const isNewPause = advice.pause !== undefined && advice.pause !== this.pause;
    const isNewMiss = advice.missed !== undefined && this.missed === undefined;
    if (isNewPause || isNewMiss) stopPlaying(this.#session);
  }

  #onGoalMet(): void {
    const guide = this.#guide;
    if (guide === undefined) return;
    const { feedback } = this.#session;
    this.wrong = undefined;
    if ([PLAYS_TO_GOAL, RUN_CLOSED].includes(feedback.notice)) feedback.notice = '';
    // Each goal is a moment that the text is about, so the picture stays while the learner reads.
    if (this.#session.playback.playing) void this.#restAtGoal(guide);
    if (guide.state.progress.over) this.complete(guide.state.lesson.id);
  }

  /** Pauses the run. A frame that is under way still arrives, and becomes the goal's moment. */
  async #restAtGoal(guide: Guide): Promise<void> {
    const { queue, shown, playback } = this.#session;
    const { start } = guide;
    playback.togglePlay();
    await queue.drained();

    const isUntouched = start === guide.start && start?.toml === this.#session.toml();
    if (start === undefined || !isUntouched || playback.moving || shown.step <= start.step) return;
    guide.restAt(shown);
    this.#updateNow();
  }

  /**
   * Stores the place for a later visit, until the lesson is over. Merely opening a lesson, as by
   * another learner's link, replaces no stored place.
   */
  #keepPlace(): void {
    const { place, lesson, title } = this;
    if (place === undefined || lesson === undefined || title === undefined) return;
    const { toml, time = 0, step = 0, byHand = [] } = this.#session.kept;
    const now = `${place.at} ${place.met} ${toml}`;
    this.#untouched ??= now;
    this.isTouched ||= now !== this.#untouched;
    if (!this.isTouched) return;

    const key = { kind: 'lesson', id: lesson.id } as const;
    const value: KeptPlace = { place, run: { toml, time, step, byHand } };
    const detail = `Step ${place.at + 1} of ${lesson.steps.length}`;
    if (this.progress?.over) this.#work.forget(key);
    else this.#work.keep({ ...key, title, detail, value });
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

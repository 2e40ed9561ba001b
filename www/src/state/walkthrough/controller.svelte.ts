/**
 * Owns the visitor's current task and the open walkthrough. Every change goes through
 * `transition`. This store feeds it, fetches the steps from the core, and keeps their panel open
 * for exactly as long as the walkthrough.
 */
import { untrack } from 'svelte';
import type {
  Action,
  ActionView,
  NextExperiment,
  SequelView,
  TourSubject,
} from '../../engine/core';
import { focusedField } from '../../ui/keyboard';
import { phone } from '../../ui/phone';
import type { Lessons } from '../lessons/lessons.svelte';
import type { Panel } from '../panel-state.svelte';
import type { ActionListener } from '../session/actions.svelte';
import type { StepBookmark } from '../session/edit-history';
import type { StepKeeper } from '../session/edits.svelte';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import { readSetting, writeSetting } from '../stored-setting';
import type { Story } from '../stories/story.svelte';
import { questionOf } from '../tour/subjects';
import type { Views } from '../views.svelte';
import {
  type Acted,
  type ActionWalkthrough,
  type Input,
  isGuided,
  STORY,
  type Task,
  transition,
  type Walkthrough,
  type WalkthroughState,
} from './transition';

/** How many simulation steps one call looks ahead. The core answers other queries between calls. */
const STEPS_PER_CALL = 1_000;
/** The number of calls that looking ahead takes at most, unless the run has heavy traffic. */
const USUAL_CALLS = 5;
/**
 * The stored choice whether steps open by themselves: `on`, `off`, or absent until the visitor's
 * first action.
 */
const SETTING = 'flotilla.steps';

export class WalkthroughController implements ActionListener, StepKeeper {
  #state: WalkthroughState = $state.raw({ task: 'free', walkthrough: undefined, offered: [] });
  #setting: string | null = $state(readSetting(SETTING));
  /** What the core has found for the last walkthrough of actions. */
  view: SequelView | undefined = $state.raw();
  /** Counts the changes of the walkthrough. Only the steps of the last one are shown. */
  #generation = 0;
  /** Whether the run is paused only while a message's card is open. */
  playsOnLater = false;

  readonly task: Task = $derived(this.#state.task);
  readonly current: Walkthrough | undefined = $derived(this.#state.walkthrough);
  readonly actionWalkthrough: ActionWalkthrough | undefined = $derived(
    this.current?.of === 'actions' ? this.current : undefined,
  );
  readonly isGuided: boolean = $derived(isGuided(this.#state));
  /** Whether the open steps are those of the tour, which lead to the answer to its question. */
  readonly isOnTour: boolean = $derived(
    this.actionWalkthrough?.question !== undefined && this.view?.tour.answeredFor != null,
  );
  /** Whether an action in a paused run opens its steps. */
  readonly opensItself: boolean = $derived(this.#setting !== 'off');
  readonly needsRescue: boolean = $derived(this.view?.needsRescue === true);
  /** Whether looking ahead has stopped at its bound, while something was still open. */
  readonly canContinue: boolean = $derived(this.view?.canContinue === true);
  /** What to try after the last step. A lesson or an exercise has its own next task. */
  readonly experiments: readonly NextExperiment[] = $derived(
    this.task === 'free' ? (this.view?.experiments ?? []) : [],
  );
  /** The last action by hand, if its steps have not been opened. */
  readonly offered: ActionView | undefined = $derived.by(() =>
    this.session.shown.scenario?.actions.findLast(({ id }) => this.#state.offered.includes(id)),
  );

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly views: Views,
    private readonly story: Story,
    private readonly lessons: Lessons,
  ) {
    const { shown, playback, actions, branches } = session;
    actions.listener = this;
    session.edits.stepKeeper = this;
    session.onOpened = (time) => this.#onOpened(time);
    panel.onStepsClosed = () => void this.#dispatch({ is: 'closed' });

    $effect(() => {
      const task = this.#taskNow();
      untrack(() => void this.#dispatch({ is: 'taskChanged', task }));
    });
    $effect(() => {
      void shown.run;
      untrack(() => this.onOutdated());
    });
    $effect(() => {
      void shown.scenario;
      // The visitor's own changes come through `onActed`, `onRearranged` and `onRestored`.
      if (actions.pending.length === 0 && !branches.isRewriting)
        untrack(() => void this.#onActionsChanged());
    });
    // The last step describes its own moment, so it goes when the run plays past it.
    $effect(() => {
      const last = story.generated?.steps.at(-1)?.time;
      if (last != null && shown.time > last && playback.playing)
        untrack(() => void this.#dispatch({ is: 'playedPast' }));
    });
  }

  #taskNow(): Task {
    if (this.session.shown.exercise) return 'exercise';
    return this.lessons.lesson ? 'lesson' : 'free';
  }

  /** Applies an input. Resolves when the steps are shown, and returns whether any are. */
  async #dispatch(input: Input): Promise<boolean> {
    const before = this.#state.walkthrough;
    const { pauses, ...state } = transition(this.#state, input);
    this.#state = state;
    if (pauses && this.session.playback.playing) this.session.playback.togglePlay();

    const { walkthrough } = state;
    if (walkthrough === before && input.is !== 'requested') return walkthrough !== undefined;
    this.#generation += 1;
    if (walkthrough?.of === 'actions') {
      const { from, ids, areOwn } = walkthrough;
      const begin = () =>
        this.session.queue.ask('followActions', from, Uint32Array.from(ids), areOwn);
      if (!(await this.#lookAhead(begin))) return false;
    } else this.story.tell(walkthrough?.of === 'incident' ? walkthrough : undefined);

    // Steps that only follow a change stay below a panel that covers them.
    if (walkthrough === undefined) this.panel.drop('story');
    else if (input.is === 'reachedRecovery' && focusedField()) this.panel.openBelow('story');
    else if (pauses || input.is === 'requested' || !this.panel.has('story')) this.#raisePanel();
    return walkthrough !== undefined;
  }

  /**
   * Lets the core look ahead, and shows the steps. Returns false if there are none, or others are
   * wanted by then.
   */
  async #lookAhead(begin: () => Promise<unknown>): Promise<boolean> {
    const { queue } = this.session;
    const generation = this.#generation;
    const question = this.actionWalkthrough?.question;
    const endsWithin = async (calls: number): Promise<boolean> => {
      for (let call = 0; call < calls; call += 1) {
        if (generation !== this.#generation) return true;
        if (await queue.ask('lookAhead', STEPS_PER_CALL)) return true;
      }
      return false;
    };

    const view = await queue.whileBusy(async () => {
      await begin();
      if (!(await endsWithin(USUAL_CALLS)))
        await queue.whileSlow(() => endsWithin(Number.POSITIVE_INFINITY));
      return queue.ask('sequel', question);
    });
    if (generation !== this.#generation) return false;
    if (view === REPLACED || view === undefined) {
      this.onOutdated();
      return false;
    }

    this.view = view;
    const server = view.tour.answeredFor;
    const title = question && server != null ? questionOf(question, server) : view.title;
    this.story.tell({ of: 'actions', ...view, title, returnToGuide: this.#wayBack() });
    return true;
  }

  /** Returns the way back from a recovery to the story or the lesson that has linked to it. */
  #wayBack(): (() => Promise<void>) | undefined {
    const { ids, before, storyStep } = this.actionWalkthrough ?? {};
    if (ids?.length !== 0) return undefined;
    if (this.task === 'lesson') return async () => this.close();
    if (before?.of !== 'story') return undefined;

    return async () => {
      const { story } = this;
      await this.open(STORY);
      if (story.view?.run === 'changed') await story.returnToStory();
      await story.goTo(storyStep ?? story.at);
    };
  }

  /** Tells the open steps as the answer to a question of the tour, if they are one. */
  async answer(question: TourSubject): Promise<void> {
    if (this.actionWalkthrough === undefined) return;
    this.#state = { ...this.#state, walkthrough: { ...this.actionWalkthrough, question } };
    await this.#lookAhead(() => Promise.resolve());
    if (this.isOnTour) await this.story.show(0);
  }

  /** Puts the panel of the steps on top. */
  #raisePanel(): void {
    const { panel, actionWalkthrough } = this;
    if (actionWalkthrough) {
      // Close the card, or the next fault would hit its server while the steps hide it. Only the
      // sender's card stays, for its next command.
      const { selected } = this.session.shown;
      const actor = this.session.shown.action(actionWalkthrough.ids.at(-1))?.place;
      const isSender = selected && 'client' in selected && actor === `c${selected.client}`;
      if (!isSender || phone.current) panel.drop('card');
      panel.drop('about');
    }
    panel.open('story');
  }

  /** `time` is the moment at which the run opens, if it has one of its own. */
  #onOpened(time: number | undefined): void {
    const { panel, session } = this;
    // A panel that has opened a run at some moment, such as the failure search, is still needed
    // there.
    const hasStory = session.shown.hasStory && (time === undefined || panel.shown === undefined);
    const earlier = panel.stack.filter((id) => id !== 'story');
    void this.#dispatch({ is: 'opened', task: this.#taskNow(), hasStory });

    // A reader who moves on before the story is ready keeps the panel that was open.
    this.story.onOpened(this.current !== undefined, time, (hasMoved) => {
      if (!hasMoved) for (const id of earlier) panel.drop(id);
      else if (earlier.length > 0 && this.current?.of === 'story') this.close();
    });
  }

  async onActed(
    ids: readonly number[],
    actions: readonly Action[],
    isPromised: boolean,
  ): Promise<void> {
    const { playback } = this.session;
    const opens = this.#whenToOpen(actions);
    const isPlaying = (playback.playing && playback.playsTo === undefined) || this.playsOnLater;
    const isUnfinished = !this.story.isOver || this.view?.hasOpenRequest === true;
    if (opens === 'always' && this.task === 'free') this.setOpensItself(true);
    await this.#dispatch({ is: 'acted', ids, opens, isPromised, isPlaying, isUnfinished });
  }

  #whenToOpen(actions: readonly Action[]): Acted['opens'] {
    // The steps would replace the form that the visitor is typing in, so they are only offered.
    if (focusedField()?.matches('[data-panel] :not([data-command-line])')) return 'never';

    // A command that is answered at once, such as MULTI, neither opens steps nor closes them.
    const prompts = this.session.shown.connections?.prompts ?? [];
    const isAnswered = (action: Action): boolean =>
      action.do === 'send' &&
      !prompts.some((prompt) => prompt.client === action.client && prompt.open);
    if (actions.every(isAnswered)) return 'continued';
    if (this.#setting === null) return 'always';
    return this.opensItself ? 'paused' : 'continued';
  }

  onOutdated(): void {
    void this.#dispatch({ is: 'outdated' });
  }

  async #onActionsChanged(): Promise<void> {
    const ids = this.session.shown.scenario?.actions.map(({ id }) => id) ?? [];
    await this.#dispatch({ is: 'actionsChanged', ids });
  }

  get bookmark(): StepBookmark | undefined {
    const { current: walkthrough, story } = this;
    if (walkthrough === undefined || walkthrough.of === 'incident') return undefined;
    const time = story.drawn?.time ?? this.session.shown.time;
    const step = { time, position: story.drawn?.position ?? 0, stoppedAt: story.stoppedAt };
    if (walkthrough.of === 'story') return step;
    const { ids, areOwn, from, question } = walkthrough;
    return { ...step, followed: { ids, areOwn, from, question } };
  }

  finishMotion(): Promise<void> | undefined {
    return this.story.finishMotion();
  }

  async onRestored(step: StepBookmark | undefined): Promise<void> {
    if (step === undefined) return this.onOutdated();
    const { followed, position, stoppedAt } = step;
    this.story.choose(position);
    await this.open(followed ? { of: 'actions', ...followed } : STORY);
    if (stoppedAt !== undefined) await this.story.stopAt(stoppedAt);
  }

  /** Finds the steps again. A step is true only of its own moment, which may now be another. */
  async onRearranged(keepsStep: boolean): Promise<void> {
    const { story } = this;
    const { shown, playback } = this.session;
    const followed = this.actionWalkthrough?.ids;
    if (!keepsStep || followed === undefined || playback.playing) return this.#onActionsChanged();

    const { at, current, isOver } = story;
    // The core finds steps only in a run that has come as far as their first action.
    const first = shown.scenario?.actions.find(({ id }) => followed.includes(id));
    if (first && first.time > shown.time) await playback.seek(first.time);
    await this.#onActionsChanged();
    if (first === undefined || this.actionWalkthrough === undefined) return;

    const last = story.steps.length - 1;
    const same = story.steps.findIndex(({ step }) => step.title === current?.step.title);
    if (isOver) await story.show(last);
    else await story.show(same >= 0 ? same : Math.min(at, last));
  }

  /** Whether a story's written steps are open, so that an action asks "what if" of that story. */
  get replacesScript(): boolean {
    return this.task === 'free' && this.current?.of === 'story';
  }

  /** Removing an action returns to the step at which it was done. */
  momentWithout(action: ActionView): number | undefined {
    const { ids = [], from, before } = this.actionWalkthrough ?? {};
    const isFirst = ids[0] === action.id && from === undefined && before === undefined;
    if (!ids.includes(action.id) || isFirst) return undefined;
    return Math.min(action.time, this.session.shown.time);
  }

  /** Tells the store that the run has come to a recovery at which it stops. */
  async onRecovery(time: number): Promise<void> {
    await this.#dispatch({ is: 'reachedRecovery', time });
  }

  setOpensItself(on: boolean): void {
    this.#setting = on ? 'on' : 'off';
    writeSetting(SETTING, this.#setting);
  }

  /** Opens a walkthrough, and stays at the moment shown. Returns false if it has no steps. */
  open(walkthrough: Walkthrough): Promise<boolean> {
    return this.#dispatch({ is: 'requested', walkthrough });
  }

  close(): void {
    void this.#dispatch({ is: 'closed' });
  }

  /** Goes to an action of the run, and opens its steps. */
  async show(action: ActionView): Promise<void> {
    const { playback } = this.session;
    if (playback.isHeld()) return;
    const { offered } = this.#state;
    const ids = offered.includes(action.id) ? offered : [action.id];
    this.views.showServers();
    await playback.seek(action.time);
    if (await this.open({ of: 'actions', ids, areOwn: action.byHand })) await this.story.show(0);
  }

  /** Looks beyond the bound at which the steps have stopped. */
  async lookFurther(): Promise<void> {
    const { at } = this.story;
    const begin = () => this.session.queue.ask('continueSequel');
    if (await this.#lookAhead(begin)) await this.story.show(at);
  }

  playOn(): void {
    const { playback } = this.session;
    if (this.actionWalkthrough) this.close();
    playback.halt();
    playback.togglePlay();
  }
}

/**
 * Goes through the steps of the open walkthrough, which `WalkthroughController` chooses: the
 * scenario's story, or generated ones. The moment shown decides which step is current.
 */

import { untrack } from 'svelte';
import { prefersReducedMotion } from 'svelte/motion';
import { SvelteMap } from 'svelte/reactivity';
import type { KeyName, StoryStepView, StoryView } from '../../engine/core';
import type { Panel } from '../panel-state.svelte';
import { STARTED_AT } from '../session/playback.svelte';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import type { StepList } from '../walkthrough/steps';

/**
 * The way to the next step is played at this speed, unless that takes more real microseconds than
 * `MAX_TRANSITION_TIME`.
 */
const TRANSITION_SPEED = 1 / 150;
const MAX_TRANSITION_TIME = 3_000_000;

/** Steps that the core has made, for an incident or for what follows an action. */
interface Generated {
  of: 'incident' | 'actions';
  title: string;
  steps: StoryStepView[];
  /** The keys that the caches show throughout. */
  rows?: KeyName[];
  /** Goes back to the story or the lesson that has linked to these steps, if one has. */
  returnToGuide?: (() => Promise<void>) | undefined;
}

export class Story implements StepList {
  /** The story in the scenario's file. */
  written: StoryView | undefined = $state.raw();
  /** The steps that are told in place of the written story. */
  generated: Generated | undefined = $state.raw();
  readonly view: StoryView | undefined = $derived(
    this.generated ? { run: 'told', steps: this.generated.steps, whatIf: undefined } : this.written,
  );
  /** The step of the run that a button has gone to last, without a panel. */
  single: StoryStepView | undefined = $state.raw();
  /** What the reader has chosen, by question. */
  readonly answers = new SvelteMap<string, string>();
  /**
   * The step before which the story has stopped at this time: it has a question, or never comes.
   */
  #stopped: { at: number; time: number } | undefined = $state.raw();
  /** The step that was gone to last. It tells apart several steps of one moment. */
  #chosen: Pick<StoryStepView, 'time' | 'position'> | undefined = $state.raw();
  /** The last reading of `written`, and the scenario that it is for. */
  #reading: { scenario: unknown; done: Promise<void> } | undefined;
  /** Whether the steps stay hidden until the one that the address names is reached. */
  #awaitsNamed = $state(false);
  /** Whether the steps stay hidden while an experiment passes through other moments. */
  isPreparing = $state(false);
  /** Resolves when a story that has opened is at its first step. */
  #ready: Promise<void> | undefined;
  /** The step whose motion is being skipped. It stays current until its moment is shown. */
  #skipped: number | undefined = $state();

  readonly steps: readonly StoryStepView[] = $derived(this.view?.steps ?? []);
  /** The titles of the whole story, whose last step is its "What if". */
  readonly titles: readonly string[] = $derived.by(() => {
    if (this.#awaitsNamed || this.isPreparing) return [];
    const { earlier = [], run, whatIf } = this.view ?? {};
    const later = whatIf && run === 'told' ? [whatIf] : [];
    return [...earlier, ...this.steps.map(({ step }) => step.title), ...later];
  });
  /** The index of the next step with a question, or -1. */
  readonly #nextQuestion: number = $derived.by(() =>
    this.steps.findIndex(({ step }, at) => at > this.#passed && step.ask),
  );
  /** Whether a written story is on the screen, and one of its questions is still to come. */
  readonly hasOpenQuestion: boolean = $derived.by(
    () => this.isTold && !this.generated && this.#nextQuestion >= 0,
  );
  /** How many titles give no answer away: those up to the next question. */
  readonly revealed: number = $derived.by(() => {
    const open = this.#nextQuestion;
    if (open < 0) return this.titles.length;
    // A generated step's title states its outcome.
    return this.generated ? open : open + 1;
  });
  /** The commands that the steps quote. */
  readonly quotations: readonly string[] = $derived(
    this.steps.flatMap(({ subject }) => subject?.commands ?? []),
  );
  readonly isShown: boolean = $derived.by(() => this.panel.shown === 'story');
  /** Whether a walkthrough is open, even below another panel. The stage then keeps its layout. */
  readonly isOpen: boolean = $derived.by(() => this.panel.has('story'));
  readonly openSteps: readonly StoryStepView[] = $derived(this.isOpen ? this.steps : []);
  /** Whether the open steps, shown or not, tell a story or follow an action. */
  readonly explainsRun: boolean = $derived.by(
    () =>
      this.isOpen &&
      this.generated?.of !== 'incident' &&
      !this.session.shown.trace &&
      this.view?.run !== 'changed',
  );
  /** Whether such steps are on the screen. The playground then hides what they don't explain. */
  readonly isTold: boolean = $derived.by(
    () => this.explainsRun && ['story', 'why', 'source'].includes(this.panel.shown ?? ''),
  );
  /** The last step that has happened; -1 before the first. */
  readonly reached: number = $derived.by(() => this.#lastStepUntil(this.session.shown.time));
  /** The index of the step before which the story has stopped at the moment shown, if any. */
  readonly stoppedAt: number | undefined = $derived.by(() =>
    this.#stopped?.time === this.session.shown.time ? this.#stopped.at : undefined,
  );
  /** Which of `steps` the panel shows. */
  readonly #stepIndex: number = $derived.by(() => {
    const time = this.session.playback.playsTo ?? this.session.shown.time;
    return this.#skipped ?? this.stoppedAt ?? Math.max(0, this.#lastStepUntil(time));
  });
  /** The index of the shown step among `titles`. */
  readonly at: number = $derived((this.view?.earlier?.length ?? 0) + this.#stepIndex);
  readonly current: StoryStepView | undefined = $derived(this.steps[this.#stepIndex]);
  readonly isReached: boolean = $derived(this.#stepIndex <= this.reached);
  readonly neverComes: boolean = $derived(this.current !== undefined && this.current.time == null);
  /** Like `reached`, but a step that never comes counts once the reader has seen it. */
  readonly #passed: number = $derived.by(() => {
    if (this.neverComes) return this.#stepIndex;
    return this.stoppedAt === undefined ? this.reached : this.stoppedAt - 1;
  });
  /** Whether the run is on its way to the current step. */
  readonly #isApproached: boolean = $derived.by(
    () =>
      this.#skipped !== undefined || (this.isOpen && this.session.playback.playsTo !== undefined),
  );
  /**
   * Whether the current step's text is shown, which it is from the start of the motion toward it.
   */
  readonly showsText: boolean = $derived(this.isReached || this.#isApproached || this.neverComes);
  /** Whether the story waits for the answer to the current step's question. */
  readonly asks: boolean = $derived(Boolean(this.current?.step.ask) && !this.showsText);
  /** The next step, if its question is open. Generated steps ask beside the step before. */
  readonly predicted: StoryStepView | undefined = $derived.by(() => {
    const next = this.generated && this.showsText ? this.steps[this.#stepIndex + 1] : undefined;
    return next?.step.ask ? next : undefined;
  });
  readonly canGoBack: boolean = $derived(this.at > 0 || Boolean(this.generated?.returnToGuide));
  readonly isOver: boolean = $derived(this.#passed === this.steps.length - 1);
  /** Whether the written story is open, in a run that the reader has not changed. */
  readonly #isAsWritten: boolean = $derived(
    this.isOpen && !this.generated && this.titles.length > 0 && this.view?.run !== 'changed',
  );
  /** Whether the written story is read to its last step, which may be its "What if". */
  readonly isFinished: boolean = $derived(
    this.#isAsWritten && this.isOver && this.at === this.titles.length - 1,
  );
  /** The index of the written story's current step, if the reader is in the middle of it. */
  readonly unfinishedAt: number | undefined = $derived(
    this.#isAsWritten && this.view?.run === 'told' && this.at > 0 && !this.isFinished
      ? this.at
      : undefined,
  );
  /** The step whose very moment is shown. */
  readonly present: StoryStepView | undefined = $derived.by(() => {
    if (this.isPreparing) return undefined;
    const steps = [this.openSteps[this.reached], this.single];
    return steps.find((step) => step?.time === this.session.shown.time);
  });
  /** The caption of the step that says how an action has ended, which has no event. */
  readonly ending: string | undefined = $derived(
    this.generated?.of === 'actions' && this.present && !this.present.event
      ? `${this.present.step.title}.`
      : undefined,
  );
  /**
   * The step whose subject the drawing shows: the one that is approached, or else the present one.
   */
  readonly drawn: StoryStepView | undefined = $derived(
    this.#isApproached ? this.current : this.present,
  );

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
  ) {
    $effect(() => {
      this.single = undefined;
      if (session.shown.scenario) untrack(() => void this.#read());
    });
  }

  #lastStepUntil(moment: number): number {
    const chosen = this.#chosen?.time === moment ? (this.#chosen.position ?? 0) : 0;
    // The steps of a trace have no positions.
    return this.steps.findLastIndex(
      ({ time, position = 0 }) =>
        time != null && (time < moment || (time === moment && position <= chosen)),
    );
  }

  /** Reads the written story, unless it is that of the open scenario already. */
  #read(): Promise<void> {
    const { shown, queue } = this.session;
    const { scenario } = shown;
    const read = async (): Promise<void> => {
      const view = shown.hasStory ? await queue.whileBusy(() => queue.ask('story')) : undefined;
      if (view === REPLACED) return;
      this.written = view;
      this.#stopped = undefined;
    };
    if (this.#reading?.scenario !== scenario) this.#reading = { scenario, done: read() };
    return this.#reading?.done ?? Promise.resolve();
  }

  /**
   * Forgets the last run. If the new one `isTold`, goes to its first step, unless it opens at
   * another `time`. Before that, it tells `onReady` whether the reader has moved meanwhile.
   */
  onOpened(isTold: boolean, time: number | undefined, onReady: (hasMoved: boolean) => void): void {
    const { shown, playback, queue } = this.session;
    if (this.#reading?.scenario !== shown.scenario) this.written = undefined;
    this.answers.clear();
    const { opened } = shown;
    const isAtStart = (time === 0 || time === STARTED_AT) && shown.trace === undefined;
    const hasOwnMoment = time !== undefined && !isAtStart;
    this.#ready = queue.whileBusy(async () => {
      await this.#read();
      if (!isTold || opened !== shown.opened) return;
      const hasMoved = shown.time > STARTED_AT || playback.target !== undefined;
      onReady(hasMoved);
      if (!hasOwnMoment && !hasMoved && !this.#awaitsNamed) await this.#begin();
    });
  }

  async #begin(): Promise<void> {
    if (!this.steps[0]?.step.ask) await this.show(0);
  }

  /**
   * Goes to the step that an address names, if any: a number, or `what-if`. Its scenario may still
   * be `opening`.
   */
  async showNamed(query: URLSearchParams, opening?: Promise<void>): Promise<void> {
    const name = query.get('step');
    this.#awaitsNamed = name !== null;
    try {
      await opening;
      await this.#ready;
      if (name !== null) await this.#goToNamed(name);
    } finally {
      this.#awaitsNamed = false;
    }
  }

  async #goToNamed(name: string): Promise<void> {
    if (this.view === undefined) return;
    const count = this.steps.length + (this.view.whatIf ? 1 : 0);
    const at = name === 'what-if' ? this.steps.length : Number(name) - 1;
    if (this.steps[at]) return this.show(at);
    if (at === this.steps.length && at < count) return this.openWhatIf();
    await this.#begin();
    this.session.feedback.notice = `The address names no step of this story. It has steps 1 to ${count}.`;
  }

  /** Goes through these steps from now on, or else through the written story. */
  tell(generated: Generated | undefined): void {
    this.generated = generated;
    this.#stopped = undefined;
  }

  /** Hides the steps during `work`, so that only the one at which it ends is seen. */
  async whilePreparing<T>(work: () => Promise<T>): Promise<T> {
    this.isPreparing = true;
    try {
      return await work();
    } finally {
      this.isPreparing = false;
    }
  }

  /** Makes the step at this position current, among those of the moment shown. */
  choose(position: number): void {
    this.#chosen = { time: this.session.shown.time, position };
  }

  /** Stops before the step with this index, as Next did. Returns false if it isn't the next one. */
  async stopAt(at: number): Promise<boolean> {
    await this.#ready;
    await this.#read();
    if (this.steps[at] === undefined || this.#lastThatComesBefore(at) !== this.reached)
      return false;
    this.#stopped = { at, time: this.session.shown.time };
    return true;
  }

  /** Returns the index of the last step before `at` that has a moment, or -1. */
  #lastThatComesBefore(at: number): number {
    return this.steps.findLastIndex(({ time }, index) => index < at && time != null);
  }

  /** Goes to a step. One that never comes is shown at the moment of the step before it. */
  async show(at: number): Promise<void> {
    const { playback, shown } = this.session;
    const step = this.steps[at];
    const neverComes = step !== undefined && step.time == null;
    this.#chosen = neverComes ? this.steps[this.#lastThatComesBefore(at)] : step;
    const time = this.#chosen?.time ?? (neverComes ? Math.min(shown.time, STARTED_AT) : undefined);
    this.#stopped = neverComes && time !== undefined ? { at, time } : undefined;
    if (time !== undefined) await playback.seek(time);
  }

  async goTo(index: number): Promise<void> {
    if (this.view?.run === 'whatIf') {
      if (index === this.at) return this.show(0);
      await this.#switchRun('returnToStory');
    }
    await (index < this.steps.length ? this.show(index) : this.openWhatIf());
  }

  /**
   * Plays to the next step, or stops before its question. It first skips any motion in progress.
   */
  forward(): Promise<void> {
    return this.session.queue.whileBusy(() => this.#forward());
  }

  /** Skips the rest of the motion toward a step. Returns undefined if there is none. */
  finishMotion(): Promise<void> | undefined {
    if (!this.isOpen || this.session.playback.playsTo === undefined) return undefined;
    this.#skipped = this.#stepIndex;
    return this.show(this.#skipped).finally(() => {
      this.#skipped = undefined;
    });
  }

  async #forward(): Promise<void> {
    const { session } = this;
    // Wait until the first step is reached. The panel already shows it, so the reader means the
    // second.
    if (this.reached < 0) await this.#ready;
    await this.finishMotion();

    const at = this.#passed + 1;
    const next = this.steps[at];
    if (next === undefined) return this.view?.run === 'whatIf' ? undefined : this.openWhatIf();
    if (next.time == null || (next.step.ask && !this.generated && this.#stepIndex < at)) {
      if (session.playback.playing) await session.playback.seek(session.shown.time);
      this.#stopped = { at, time: session.shown.time };
    } else if (prefersReducedMotion.current || next.time === session.shown.time) {
      await this.show(at);
    } else {
      this.#chosen = next;
      this.#stopped = undefined;
      session.playback.playTo(
        next.time,
        Math.max(TRANSITION_SPEED, (next.time - session.shown.time) / MAX_TRANSITION_TIME),
      );
    }
  }

  back(): Promise<void> {
    if (this.at === 0 && this.generated?.returnToGuide) return this.generated.returnToGuide();
    return this.view?.run === 'whatIf' ? this.returnToStory() : this.show(Math.max(0, this.at - 1));
  }

  answer(question: string, choice: string): Promise<void> {
    this.answers.set(question, choice);
    return this.forward();
  }

  async openWhatIf(): Promise<void> {
    if (!this.view?.whatIf) return;
    await this.#switchRun('openWhatIf');
    this.#ready = this.#begin();
    await this.#ready;
  }

  async returnToStory(): Promise<void> {
    const at = this.view?.run === 'whatIf' ? undefined : Math.max(0, this.reached);
    await this.#switchRun('returnToStory');
    await this.show(at ?? this.steps.length - 1);
  }

  #switchRun(method: 'openWhatIf' | 'returnToStory'): Promise<void> {
    return this.session.queue.whileBusy(async () => {
      await this.session.switchRun(method);
      await this.#read();
    });
  }
}

/** The story of the open scenario: steps that each explain one moment. The moment shown decides which is current. */

import { untrack } from 'svelte';
import { prefersReducedMotion } from 'svelte/motion';
import { SvelteMap } from 'svelte/reactivity';
import type { EventView, StoryStepView, StoryView } from '../../engine/core';
import type { Panel } from '../panel-state.svelte';
import { STARTED_AT } from '../session/playback.svelte';
import { REPLACED } from '../session/replaced';
import type { Session } from '../session/session.svelte';
import type { StepList } from '../steps';

/** The way to the next step is played at this speed, unless that takes more real microseconds than `LONGEST_WAY`. */
const SPEED = 1 / 150;
const LONGEST_WAY = 3_000_000;

/** Steps that the core has made, for an incident or for what follows an action. */
interface Generated {
  of: 'incident' | 'action';
  title: string;
  steps: StoryStepView[];
  /** The key that the caches show first. */
  key?: string | undefined;
}

export class Story implements StepList {
  /** The story in the scenario's file. */
  written: StoryView | undefined = $state.raw();
  /** The steps that are told in place of the written story, until the panel closes. */
  generated: Generated | undefined = $state.raw();
  readonly view: StoryView | undefined = $derived(
    this.generated ? { run: 'told', steps: this.generated.steps, whatIf: undefined } : this.written,
  );
  /** The step of the run that a button has gone to last, without a panel. */
  single: StoryStepView | undefined = $state.raw();
  /** What the reader has chosen, by question. */
  readonly answers = new SvelteMap<string, string>();
  /** The step before which the story has stopped at this time: it has a question, or never comes. */
  #stopped: { at: number; time: number } | undefined = $state.raw();
  /** The step that was gone to last. It tells apart several steps of one moment. */
  #chosen: StoryStepView | undefined = $state.raw();
  /** `session.shown.opened` of the run whose story was read last. */
  #opened = 0;
  /** Whether the panel waits to open until the step that the address names is reached. */
  #awaitsNamed = false;
  /** Resolves when a story that has opened is at its first step. */
  #begun: Promise<void> | undefined;

  readonly steps: readonly StoryStepView[] = $derived(this.view?.steps ?? []);
  /** The titles of the whole story, whose last step is its "What if". */
  readonly titles: readonly string[] = $derived.by(() => {
    const { earlier = [], run, whatIf } = this.view ?? {};
    const later = whatIf && run === 'told' ? [whatIf] : [];
    return [...earlier, ...this.steps.map(({ step }) => step.title), ...later];
  });
  readonly isShown: boolean = $derived.by(() => this.panel.shown === 'story');
  /** Whether the steps on the screen tell a story or follow an action. The page then hides what they don't explain. */
  readonly isTold: boolean = $derived.by(
    () =>
      this.panel.has('story') &&
      ['story', 'why', 'source'].includes(this.panel.shown ?? '') &&
      this.generated?.of !== 'incident' &&
      !this.session.shown.trace &&
      this.view?.run !== 'changed',
  );
  /** The last step that has happened; -1 before the first. */
  readonly reached: number = $derived.by(() => this.#lastUntil(this.session.shown.time));
  /** Which of `steps` the panel shows. Until it is reached, its text is hidden. */
  readonly #place: number = $derived.by(() => {
    const { time } = this.session.shown;
    const { playsTo } = this.session.playback;
    return this.#stopped?.time === time
      ? this.#stopped.at
      : Math.max(0, this.#lastUntil(playsTo ?? time));
  });
  /** The index of the shown step among `titles`. */
  readonly at: number = $derived((this.view?.earlier?.length ?? 0) + this.#place);
  readonly current: StoryStepView | undefined = $derived(this.steps[this.#place]);
  readonly isReached: boolean = $derived(this.#place <= this.reached);
  readonly neverComes: boolean = $derived(this.current !== undefined && this.current.time == null);
  /** Whether the story waits for the answer to the current step's question. */
  readonly asks: boolean = $derived.by(
    () =>
      Boolean(this.current?.step.ask) &&
      !this.isReached &&
      this.session.playback.playsTo === undefined,
  );
  readonly canGoBack: boolean = $derived(this.at > 0);
  readonly isOver: boolean = $derived(this.reached === this.steps.length - 1);
  /** The step whose very moment is shown. */
  readonly #present: StoryStepView | undefined = $derived.by(() => {
    const steps = [this.panel.has('story') ? this.steps[this.reached] : undefined, this.single];
    return steps.find((step) => step?.time === this.session.shown.time);
  });
  /** The caption of the step that says how an action has ended, which has no event. */
  readonly ending: string | undefined = $derived(
    this.generated?.of === 'action' && this.#present && !this.#present.event
      ? `${this.#present.step.title}.`
      : undefined,
  );
  /** The position of the present step among those of its moment. */
  readonly position: number | undefined = $derived(this.#present?.position);
  readonly event: EventView | undefined = $derived(this.#present?.event ?? undefined);
  /** What the present step marks, as the file names them: `n1`, `c1`, `entry 4`. */
  readonly marks: readonly string[] = $derived(this.#present?.step.mark ?? []);
  /** The indexes of the log entries among `marks`. */
  readonly markedEntries: readonly number[] = $derived(
    this.marks.flatMap((mark) => (mark.startsWith('entry ') ? Number(mark.split(' ')[1]) : [])),
  );

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
  ) {
    $effect(() => {
      this.single = undefined;
      if (session.shown.scenario) untrack(() => void this.#read());
    });
    $effect(() => {
      if (!panel.has('story')) this.generated = undefined;
    });
  }

  #lastUntil(moment: number): number {
    const chosen = this.#chosen?.time === moment ? this.#chosen.position : 0;
    return this.steps.findLastIndex(
      ({ time, position }) =>
        time != null && (time < moment || (time === moment && position <= chosen)),
    );
  }

  async #read(): Promise<void> {
    const { session } = this;
    const view = await session.queue.ask('story');
    if (view === REPLACED) return;
    if (this.generated?.of === 'incident') this.closeGenerated();
    this.written = view;
    this.#stopped = undefined;

    if (this.#opened === session.shown.opened) return;
    this.#opened = session.shown.opened;
    this.answers.clear();
    const hasMoved = session.shown.time > STARTED_AT || session.playback.target !== undefined;
    // Don't open the story if the reader has already moved in time and opened another panel.
    if (view === undefined || (hasMoved && this.panel.shown !== undefined)) return;
    this.panel.close();
    if (this.#awaitsNamed) return;
    this.panel.open('story');
    // Stay at a link's moment. For a trace, `hasMoved` misses that, because going there sets no `target`.
    if (session.shown.trace && session.hasOwnMoment) return;
    if (!hasMoved) await this.#begin();
  }

  async #begin(): Promise<void> {
    this.#begun = this.steps[0]?.step.ask ? undefined : this.show(0);
    await this.#begun;
  }

  /** Goes to the step that an address names, if any: a number, or `what-if`. Its scenario may still be `opening`. */
  async showNamed(query: URLSearchParams, opening?: Promise<void>): Promise<void> {
    const name = query.get('step');
    if (name === null) return opening;
    this.#awaitsNamed = true;
    try {
      await opening;
      await this.#goToNamed(name);
    } finally {
      this.#awaitsNamed = false;
    }
    if (this.view && this.panel.shown === undefined) this.panel.open('story');
  }

  async #goToNamed(name: string): Promise<void> {
    await this.#read();
    if (this.view === undefined) return;
    const at = name === 'what-if' ? this.steps.length : Number(name) - 1;
    if (this.steps[at]) return this.show(at);
    if (this.titles[at]) return this.openWhatIf();
    await this.#begin();
    this.session.feedback.notice = `The address names no step of this story. It has steps 1 to ${this.titles.length}.`;
  }

  async tell(incident: string, steps: StoryStepView[]): Promise<void> {
    this.panel.close();
    this.showGenerated({ of: 'incident', title: incident, steps });
    await this.show(0);
  }

  /** Puts these steps into the panel. A panel that covers it stays on top. */
  showGenerated(generated: Generated): void {
    this.generated = generated;
    this.#stopped = undefined;
    if (!this.panel.has('story')) this.panel.open('story');
  }

  closeGenerated(): void {
    this.generated = undefined;
    this.panel.drop('story');
  }

  /** Opens the scenario's own story, also in the place of other steps. */
  openWritten(): void {
    this.generated = undefined;
    this.panel.open('story');
  }

  /** Tells whether the scenario has no story. It returns false if another run has opened meanwhile. */
  async isMissing(): Promise<boolean> {
    return (await this.session.queue.ask('story')) === undefined;
  }

  async show(at: number): Promise<void> {
    const time = this.steps[at]?.time;
    this.#chosen = this.steps[at];
    this.#stopped = undefined;
    if (time != null) await this.session.playback.goTo(time);
  }

  async goTo(place: number): Promise<void> {
    if (this.view?.run === 'whatIf') {
      if (place === this.at) return this.show(0);
      await this.#switchRun('returnToStory');
    }
    await (place < this.steps.length ? this.show(place) : this.openWhatIf());
  }

  /** Plays to the next step, or stops before its question. If already on the way, it skips the rest of that way. */
  async forward(): Promise<void> {
    const { session } = this;
    // Wait until the first step is reached. The panel already shows it, so the reader means the second.
    if (this.reached < 0) await this.#begun;
    if (session.playback.playsTo !== undefined) return this.show(this.#place);
    const at = this.reached + 1;
    const next = this.steps[at];
    if (next === undefined) return this.view?.run === 'whatIf' ? undefined : this.openWhatIf();
    if (next.time == null || (next.step.ask && this.#place < at)) {
      if (session.playback.playing) await session.playback.goTo(session.shown.time);
      this.#stopped = { at, time: session.shown.time };
    } else if (prefersReducedMotion.current || next.time === session.shown.time) {
      await this.show(at);
    } else {
      this.#chosen = next;
      this.#stopped = undefined;
      session.playback.playTo(
        next.time,
        Math.max(SPEED, (next.time - session.shown.time) / LONGEST_WAY),
      );
    }
  }

  back(): Promise<void> {
    return this.view?.run === 'whatIf' ? this.returnToStory() : this.show(Math.max(0, this.at - 1));
  }

  answer(question: string, choice: string): Promise<void> {
    this.answers.set(question, choice);
    return this.forward();
  }

  async openWhatIf(): Promise<void> {
    if (!this.view?.whatIf) return;
    await this.#switchRun('openWhatIf');
    await this.#begin();
  }

  async returnToStory(): Promise<void> {
    this.generated = undefined;
    const at = this.view?.run === 'whatIf' ? undefined : Math.max(0, this.reached);
    await this.#switchRun('returnToStory');
    await this.show(at ?? this.steps.length - 1);
  }

  async #switchRun(method: 'openWhatIf' | 'returnToStory'): Promise<void> {
    await this.session.switchRun(method);
    await this.#read();
  }
}

/** Moves from step to step: in the open story, lesson or recovery, or else in the run itself. */

import type { Page } from './context';
import { REPLACED } from './session/replaced';
import { seekNext, seekPrevious } from './session/seek';

/**
 * A list of steps that the reader goes through. Each kind of list has its own rule for the current step. In a
 * story, the moment shown decides. In a lesson, the goals that are met do. In a recovery, several steps explain one
 * moment.
 */
export interface StepList {
  readonly titles: readonly string[];
  /** The index of the current step, from 0. */
  readonly at: number;
  readonly canGoBack: boolean;
  /** Returns the mark that is shown in place of a step's number, if any. */
  result?(place: number): 'passed' | 'failed' | undefined;
  /** Whether earlier steps must be done first, as in a lesson. */
  isLocked?(place: number): boolean;
  goTo(place: number): Promise<void>;
  forward(): Promise<void>;
  back(): Promise<void>;
}

/** The forms of `Steps.place`. */
const PLACE = /^(recovery\.\d+\.\d+|(own|actions)(\.\d+)+)$/;

export class Steps {
  /** The queue of moves. Without it, a key that is pressed during a search would end the search and be lost. */
  #turns: Promise<void> = Promise.resolve();

  constructor(private readonly page: Page) {
    page.scenarios.steps = this;
  }

  get #open(): StepList | undefined {
    const { panel, recovery, story, lessons } = this.page;
    if (panel.shown === 'recovery' && !(recovery.isOver && lessons.lesson)) return recovery;
    if (panel.has('story')) return story;
    return lessons.lesson && lessons;
  }

  /** Whether the buttons go by single events: lessons speak of those, and a trace has no steps. */
  get goesByEvents(): boolean {
    return this.page.lessons.lesson !== undefined || this.page.session.shown.trace !== undefined;
  }

  /** Goes to the next step for the key Enter, unless that gives away a solution or another panel covers the story. */
  next(): void {
    const [open, { lessons, story }] = [this.#open, this.page];
    if (open === lessons ? lessons.stepDone : open !== story || story.isShown) void open?.forward();
  }

  /** Does what Page Down and Page Up do while presenting. They also turn the steps of a lesson. */
  turn(forward: boolean): Promise<void> {
    return this.#inTurn(() => {
      const { panel, sequel } = this.page;
      const open = this.#open;
      if (open && panel.shown !== 'recovery') panel.clear();
      if (open === undefined || sequel.isOpen) return this.#go(forward, false);
      return forward ? open.forward() : open.back();
    });
  }

  /** Does what the buttons beside Play do. Where nothing else happens, they follow one write. */
  move(forward: boolean): Promise<void> {
    const { recovery } = this.page;
    if (this.goesByEvents) return forward ? recovery.forward() : recovery.back();
    return this.#inTurn(() => this.#go(forward, true));
  }

  /** Handles the key N, which goes to the same steps as `move`, but skips ordinary writes. */
  skip(forward: boolean): Promise<void> {
    return this.#inTurn(() => this.#go(forward, false));
  }

  #inTurn(go: () => Promise<void>): Promise<void> {
    const earlier = this.#turns;
    this.#turns = this.page.session.queue.whileBusy(() => earlier.then(go).catch(reportError));
    return this.#turns;
  }

  /** Goes through the list that is open, and beyond its ends through the steps of the run. */
  async #go(forward: boolean, withWrites: boolean): Promise<void> {
    const { session, recovery, story, sequel } = this.page;
    if (session.shown.trace) return (forward ? seekNext : seekPrevious)(session, 'keyEvent');

    const open = [recovery, story].find((list) => list === this.#open);
    if (forward && open?.isOver === false) return open.forward();
    if (!forward && open?.canGoBack) return open.back();
    const { position } = story;
    if (sequel.isOpen) sequel.close();
    await this.#seek(forward, withWrites, position);
  }

  async #seek(forward: boolean, withWrites: boolean, position?: number): Promise<void> {
    const { session, story } = this.page;
    const { playback, queue, feedback, shown } = session;
    if (forward && playback.isHeld()) return;

    playback.halt();
    await playback.go('beginStepSearch', {
      forward,
      withWrites,
      ...(position !== undefined && { position }),
    });
    if (!(await playback.way('seekStep'))) return;
    const found = await queue.ask('foundStep');
    if (found === REPLACED) return;

    if (found) {
      shown.atStep = true;
      story.single = found;
    } else if (forward) {
      const usual = withWrites ? 'heartbeats and reads' : 'heartbeats and ordinary requests';
      const searched = shown.time < shown.endTime ? 'until the end of the run' : 'for now';
      feedback.notice = `Nothing follows but ${usual} ${searched}.`;
    } else feedback.notice = 'No step comes before this moment.';
  }

  /**
   * Names the open steps, for a link or a reload: `recovery.3.1` is n3's second step, and `own.4.5`
   * or `actions.4.5` follow the scenario's actions with these numbers. The moment tells the rest.
   */
  get place(): string | undefined {
    const { session, panel, recovery, sequel } = this.page;
    if (panel.has('recovery')) return `recovery.${recovery.server}.${recovery.at}`;
    const { followed } = sequel;
    if (followed === undefined) return undefined;

    const actions = session.shown.scenario?.actions ?? [];
    const numbers = actions.flatMap(({ id }, at) => (followed.ids.includes(id) ? at + 1 : []));
    return [followed.areOwn ? 'own' : 'actions', ...numbers].join('.');
  }

  /** Opens what `place` has named, in a run that was just opened. Returns whether that exists. */
  async resume(place: string): Promise<boolean> {
    if (!PLACE.test(place)) return false;
    const { recovery, sequel, story, panel } = this.page;
    const [kind, ...rest] = place.split('.');
    const numbers = rest.map(Number);

    // Wait until the scenario's own story has opened, or it would take the panel from these steps.
    await story.isMissing();
    if (kind !== 'recovery') return sequel.open({ ids: numbers, areOwn: kind === 'own' });
    recovery.openAt(numbers[0] ?? 0, numbers[1] ?? 0);
    return panel.has('recovery');
  }
}

/** Moves from step to step: in the open walkthrough or lesson, or else in the run itself. */

import type { Lessons } from '../lessons/lessons.svelte';
import type { Panel } from '../panel-state.svelte';
import { REPLACED } from '../session/replaced';
import { seekKeyEvent } from '../session/seek';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from './controller.svelte';

/**
 * A list of steps that the reader goes through. In a walkthrough, the moment shown decides which is
 * current. In a lesson, the goals that are met do.
 */
export interface StepList {
  readonly titles: readonly string[];
  /** How many titles may be shown before their steps. The default is all. */
  readonly revealed?: number;
  /** The users' commands that the titles may contain. */
  readonly quotations?: readonly string[];
  /** The index of the current step, from 0. */
  readonly at: number;
  readonly canGoBack: boolean;
  /** Returns the mark that is shown in place of a step's number, if any. */
  result?(index: number): 'passed' | undefined;
  /** Whether earlier steps must be done first, as in a lesson. */
  isLocked?(index: number): boolean;
  goTo(index: number): Promise<void>;
  forward(): Promise<void>;
  back(): Promise<void>;
}

export class Steps {
  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
    private readonly lessons: Lessons,
  ) {}

  get #activeList(): StepList | undefined {
    const { story, lessons } = this;
    const yieldsToLesson = story.isOver && lessons.lesson !== undefined;
    if (this.walkthroughs.current && !yieldsToLesson) return story;
    return lessons.lesson && lessons;
  }

  /**
   * Whether the buttons go by single events: a run that is only shown has no steps, and some goals
   * wait for a short moment.
   */
  get goesByEvents(): boolean {
    const { trace, isObserved } = this.session.shown;
    return this.lessons.needsEvents || trace !== undefined || isObserved;
  }

  /**
   * Goes to the next step for the key Enter, unless that gives away a solution or another panel
   * covers the story.
   */
  next(): void {
    const list = this.#activeList;
    const mayAdvance = list === this.lessons ? this.lessons.stepDone : this.story.isShown;
    if (mayAdvance) void list?.forward();
  }

  /** Does what Page Down and Page Up do while presenting. They also turn the steps of a lesson. */
  turn(forward: boolean): Promise<void> {
    return this.#fromCurrentStep(() => {
      const list = this.#activeList;
      if (list) this.panel.clear();
      if (list === undefined || (list === this.story && this.walkthroughs.actionWalkthrough))
        return this.#navigate(forward, false);
      return forward ? list.forward() : list.back();
    });
  }

  /** Does what the buttons beside Play do. Where nothing else happens, they follow one write. */
  move(forward: boolean): Promise<void> {
    if (this.goesByEvents) return this.moveByEvent(forward);
    return this.#fromCurrentStep(() => this.#navigate(forward, true));
  }

  /** Handles an arrow key. The stages of a recovery count as events, although they share one. */
  moveByEvent(forward: boolean): Promise<void> {
    return this.#fromCurrentStep(() => this.#moveByEvent(forward));
  }

  #moveByEvent(forward: boolean): Promise<void> {
    const { story, session } = this;
    const neighbor = story.steps[story.at + (forward ? 1 : -1)];
    const isStage = story.present?.subject?.recovery && neighbor?.subject?.recovery;
    if (isStage && neighbor.time === session.shown.time)
      return forward ? story.forward() : story.back();
    return forward ? session.playback.stepForward() : session.playback.stepBack();
  }

  /** Handles the key N, which goes to the same steps as `move`, but skips ordinary writes. */
  skip(forward: boolean): Promise<void> {
    return this.#fromCurrentStep(() => this.#navigate(forward, false));
  }

  /** Makes a move, starting from the step that the run is on its way to, if any. */
  #fromCurrentStep(go: () => Promise<void>): Promise<void> {
    return this.session.queue.whileBusy(async () => {
      await this.story.finishMotion();
      await go();
    });
  }

  /** Goes through the list that is open, and beyond its ends through the steps of the run. */
  async #navigate(forward: boolean, withWrites: boolean): Promise<void> {
    const { session, story, walkthroughs } = this;
    if (session.shown.trace || session.shown.isObserved) return seekKeyEvent(session, forward);

    if (walkthroughs.current && forward && !story.isOver) return story.forward();
    if (walkthroughs.current && !forward && story.canGoBack) return story.back();
    if (story.generated?.returnToGuide && walkthroughs.task === 'free')
      return story.generated.returnToGuide();
    const position = story.present?.position;
    if (walkthroughs.actionWalkthrough) walkthroughs.close();
    await this.#seek(forward, withWrites, position);
  }

  async #seek(forward: boolean, withWrites: boolean, position?: number): Promise<void> {
    const { session, story } = this;
    const { playback, queue, feedback, shown } = session;
    if (forward && playback.isHeld()) return;

    playback.halt();
    await playback.execute('beginStepSearch', {
      forward,
      withWrites,
      ...(position !== undefined && { position }),
    });
    if (!(await playback.search('seekStep'))) return;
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
}

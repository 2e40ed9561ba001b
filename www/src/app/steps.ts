/** Goes through the steps of the recovery, story or lesson that is open. */
import type { Lessons } from '../lessons/lessons.svelte';
import type { RecoverySteps } from '../session/recovery.svelte';
import { seekNext, seekPrevious } from '../session/seek';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import type { Panel } from './panel-state.svelte';

/**
 * Each kind of list has its own rule for the current step. In a story, the moment shown decides. In a lesson, the
 * goals that are met do. In a recovery, several steps explain one moment.
 */
export interface StepList {
  readonly titles: readonly string[];
  /** From 0. */
  readonly at: number;
  readonly canGoBack: boolean;
  /** It takes the place of a step's number. */
  result?(place: number): 'passed' | 'failed' | undefined;
  forward(): Promise<void>;
  back(): Promise<void>;
}

export class Steps {
  /** A key that comes during a search would end it, and so be lost. */
  #turns: Promise<void> = Promise.resolve();

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly recovery: RecoverySteps,
    private readonly story: Story,
    private readonly lessons: Lessons,
  ) {}

  get #open(): StepList | undefined {
    const { panel, recovery, story, lessons } = this;
    if (panel.shown === 'recovery' && !(recovery.isOver && lessons.lesson)) return recovery;
    if (panel.has('story')) return story;
    return lessons.lesson && lessons;
  }

  /** For the key Enter. It gives away no solution, and goes through nothing that another panel covers. */
  next(): void {
    const [open, { lessons, story }] = [this.#open, this];
    if (open === lessons ? lessons.stepDone : open !== story || story.isShown) void open?.forward();
  }

  /** For Page Down and Page Up. Without steps, goes to the next or previous key event. */
  turn(forward: boolean): void {
    this.#turns = this.#turns.then(async () => {
      const open = this.#open;
      if (open === undefined) return (forward ? seekNext : seekPrevious)(this.session, 'keyEvent');
      if (this.panel.shown !== 'recovery') this.panel.clear();
      return forward ? open.forward() : open.back();
    });
  }
}

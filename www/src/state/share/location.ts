/**
 * Says where the visitor is, and goes there again. Links, Back and the saved runs each keep parts
 * of this record.
 */
import { lessonEntry } from '../lessons/catalogue';
import type { Lessons } from '../lessons/lessons.svelte';
import type { LessonPlace } from '../lessons/place';
import type { KeptRun, Session } from '../session/session.svelte';
import { type Views, viewInAddress } from '../views.svelte';
import type { WalkthroughPlace } from '../walkthrough/place';

export interface Location extends KeptRun {
  /** The open walkthrough and its step, as `WalkthroughPlace` names them. */
  steps?: string | undefined;
  lesson?: LessonPlace | undefined;
  view?: string | undefined;
}

const NO_SUCH_STEPS = {
  title: "Can't open the steps of this link",
  text: 'What follows &p= names no steps of this run. Copy the link again, up to its end.',
};

export class Locator {
  constructor(
    private readonly session: Session,
    private readonly lessons: Lessons,
    private readonly walkthrough: WalkthroughPlace,
    private readonly views: Views,
  ) {}

  /** Whether a lesson still opens its run, so that the parts of `here` don't belong together. */
  isBetweenRuns(here: Location): boolean {
    return this.lessons.lesson !== undefined && here.lesson === undefined;
  }

  /** The id of the open lesson, unless it is over. */
  get unfinishedLesson(): string | undefined {
    return this.lessons.isOver ? undefined : this.lessons.lesson?.id;
  }

  /** The index of the open story's step, if the reader is in the middle of it. */
  get storyStep(): number | undefined {
    return this.walkthrough.storyStep;
  }

  get here(): Location {
    return { ...this.withoutMoment, ...this.moment };
  }

  /** The moment shown. On the way to a step, it is that step's, whose text is already shown. */
  get moment(): Pick<Location, 'time' | 'step'> {
    const { time, step } = this.session.shown;
    const ofStep = this.walkthrough.time ?? time;
    return { time: ofStep, step: ofStep === time ? step : undefined };
  }

  /** `here` without its time and step. An effect that reads it doesn't run in every frame. */
  get withoutMoment(): Location {
    return {
      ...this.session.keptWithoutMoment,
      steps: this.walkthrough.name,
      lesson: this.lessons.place,
      view: this.views.choice,
    };
  }

  /**
   * Goes to a location, and says what it can't restore. Returns whether its run could be opened.
   */
  async open(location: Location): Promise<boolean> {
    const { session, lessons } = this;
    const { lesson, steps } = location;
    // Read the view first, because a recording opens with its summary.
    const view = location.view && (viewInAddress() ?? location.view);
    const isOpen =
      lesson && lessonEntry(lesson.id)
        ? await lessons.resume(lesson, location)
        : await session.restore(location);
    if (!isOpen) return false;

    if (view) this.views.restore(view);
    if (location.hasBranches) session.feedback.notice = "The run's other branches were not kept.";
    const lacksSteps = steps !== undefined && !(await this.walkthrough.open(steps));
    // The run of another release may have had steps that it no longer has.
    if (lacksSteps && !session.isOfOtherRelease) session.feedback.problem = NO_SUCH_STEPS;
    return true;
  }
}

/**
 * The runs of one lesson. A step belongs to the run that it opens, else to that of the step before.
 * This opens them, one request after the other, and keeps each as it was left.
 */

import type { KeptRun, Session } from '../session/session.svelte';
import { type Lesson, openerOf, openingOf } from './lesson';
import type { Moment } from './place';

/** The lessons' scenario files. Each is loaded when a lesson needs it. */
const SCENARIOS = import.meta.glob<string>('./scenarios/*.toml', {
  query: '?raw',
  import: 'default',
});

/**
 * How often the way to a new run's first moment is resumed after a key press has interrupted it.
 */
const MAX_INTERRUPTIONS = 20;

export async function scenarioText(name: string): Promise<string> {
  const load = SCENARIOS[`./scenarios/${name}.toml`];
  if (load === undefined) throw new Error(`There is no scenario ${name}.`);
  return load();
}

export class LessonRuns {
  /** The scenario files of the runs that were left, by the step that opens them. */
  readonly left = new Map<number, string>();
  /** Resolves when all requests so far are done. */
  arrived: Promise<void> = Promise.resolve();
  /** Whether a scenario has failed to open. */
  hasFailed = false;
  #pendingRequests = 0;
  /** The lesson's run that the session has opened last. */
  #shown: { opener: number; opened: number } | undefined;
  #closed = false;

  constructor(
    private readonly session: Session,
    private readonly lesson: Lesson,
    /** Called after the last request, or after one whose scenario doesn't open. */
    private readonly onDone: () => void,
  ) {}

  /** Whether the session has yet to show what the lesson has asked for. */
  get moving(): boolean {
    return this.#pendingRequests > 0;
  }

  /**
   * Whether the session has opened a run that is not the lesson's. Unknown while the lesson opens
   * one.
   */
  get replaced(): boolean {
    return this.#shown !== undefined && this.#shown.opened !== this.session.shown.opened;
  }

  /** Cancels all queued and future requests. */
  close(): void {
    this.#closed = true;
  }

  /**
   * Shows the run of step `at`, at `moment`. Without a moment, a newly opened run starts where its
   * `Opening` says. With `toml`, the run is that file, and `own` names the learner's actions in
   * it.
   */
  show(
    at: number,
    moment: Moment | undefined,
    toml?: string,
    own?: Pick<KeptRun, 'byHand' | 'edits' | 'groups'>,
  ): Promise<void> {
    return this.request(async () => {
      const { session, lesson } = this;
      const opener = openerOf(lesson, at);
      const shownOpener = this.#shown?.opener;
      if (opener === shownOpener && (toml === undefined || toml === session.toml())) {
        if (moment && session.isOfOtherRelease) await session.playback.seek(moment.time);
        else if (moment && moment.step !== session.shown.step)
          await session.playback.seek(moment.time, moment.step);
        return true;
      }

      if (shownOpener !== undefined) this.left.set(shownOpener, session.toml());
      const opening = openingOf(lesson, at);
      // Pass the text as a promise, so that this run is queued now, before any that the learner
      // opens while it loads.
      const text = toml ?? this.left.get(opener) ?? scenarioText(opening.scenario);
      this.left.delete(opener);
      if (!(await session.open(text, own, undefined, "This lesson can't continue"))) return false;

      this.#shown = { opener, opened: session.shown.opened };
      if (shownOpener !== undefined) session.feedback.notice = '';
      const step = session.isOfOtherRelease ? undefined : moment?.step;
      await this.#runTo(moment?.time ?? opening.at ?? 0, step);
      return true;
    });
  }

  /**
   * Queues an action, which returns whether it worked. It is skipped if the lesson no longer has
   * the session by then.
   */
  request(action: () => Promise<boolean>): Promise<void> {
    this.#pendingRequests += 1;
    this.arrived = this.arrived.then(async () => {
      const worked = !this.#hasSession() || (await action());
      this.#pendingRequests -= 1;
      this.hasFailed ||= !worked;
      const isFinished = !worked || !this.moving;
      if (!this.#closed && isFinished) this.onDone();
    });
    return this.arrived;
  }

  #hasSession(): boolean {
    return !this.#closed && !this.replaced;
  }

  async #runTo(time: number, step: number | undefined): Promise<void> {
    const { session } = this;
    const isBehind = (): boolean => this.#hasSession() && session.shown.time < time;
    for (let tries = 0; tries <= MAX_INTERRUPTIONS && isBehind(); tries += 1)
      await session.playback.seek(time, step);
  }
}

/**
 * The tour: the highlighted experiments that lead from a write to the stale-snapshot bug. The core
 * says which subjects the cluster's state allows. This store tracks which ones are complete, and
 * highlights the first that isn't. It also leads back to the tour after the visitor has left it.
 */
import { untrack } from 'svelte';
import type { ActionView, NextExperiment, TourOffer, TourSubject } from '../../engine/core';
import type { Lessons } from '../lessons/lessons.svelte';
import { SWITCHING_BUG, type TourProgress } from '../session/edit-history';
import type { Session } from '../session/session.svelte';
import type { SavedRun } from '../share/saved-run';
import type { Scenarios } from '../share/scenarios.svelte';
import { FIRST_SCREEN } from '../share/source-scenario';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from '../walkthrough/controller.svelte';
import type { Recovery } from '../walkthrough/recovery.svelte';
import type { Plan, Plans } from './plans';
import { PARTS, questionBefore, SUBJECTS } from './subjects';

const TRUSTS_SNAPSHOTS = 'recovery-ignores-identity';
const REPAIRS: readonly NextExperiment['is'][] = [
  'heal',
  'restart',
  'resume',
  'resumeDisk',
  'repair',
];
const MAX_BUTTONS = 3;
/** The tour's name in the visitor's progress. */
const TOUR = 'tour';

/**
 * Tells whether a run belongs to the tour: a completed subject has `since`, or the run began on the
 * first screen. Runs that were saved up to 0.11.0 may have completed subjects outside the tour.
 */
const isOfTour = (progress: readonly TourProgress[] = [], source?: string): boolean =>
  progress.some(({ since }) => since !== undefined || source === FIRST_SCREEN);

export class Tour {
  /** Whether the visitor has ever finished the tour, in whichever run. */
  readonly wasFinished: boolean = $derived.by(() => this.lessons.isDone(TOUR));
  /** Whether the visitor has started the tour in the open run, or followed a link into it. */
  readonly #isTourRun: boolean = $derived.by(
    () => this.walkthroughs.isOnTour || isOfTour(this.session.tour, this.scenarios.sourceScenario),
  );
  /** The experiment for the first incomplete subject that the cluster's state allows. */
  readonly offer: TourOffer | undefined = $derived.by(() =>
    this.walkthroughs.view?.tour.offers.find(
      ({ subject }) => this.#isTourRun && !this.has(subject),
    ),
  );
  readonly isComplete: boolean = $derived(SUBJECTS.every((subject) => this.has(subject)));
  /** Whether the open run is on the tour, and `resume` has something to show. */
  readonly canResume: boolean = $derived.by(() => {
    const isAtBug = this.#hasBug && this.#laterAction === undefined;
    return this.#isTourRun && (!this.isComplete || isAtBug);
  });
  /** Whether the open walkthrough is the one that has completed the tour. */
  readonly isAtEnd: boolean = $derived.by(
    () => this.isComplete && this.#actionTimes.includes(this.session.tour?.at(-1)?.time ?? -1),
  );

  readonly #repair: NextExperiment | undefined = $derived.by(() =>
    this.walkthroughs.experiments.find(({ is }) => REPAIRS.includes(is)),
  );
  /** The tour's next experiment, or else whatever makes the cluster healthy again. */
  readonly highlighted: Plan | undefined = $derived.by(() => {
    if (this.offer) return this.#planOf(this.offer);
    if (this.#repair) return this.plans.of(this.#repair);
    return this.#hasBug ? this.plans.turnBugOff : undefined;
  });
  /**
   * Whether further experiments are offered. The tour has one path, so its own steps offer none.
   * Outside the tour, they only follow up a fault.
   */
  readonly #offersOthers: boolean = $derived.by(() => {
    if (!this.#isTourRun) return this.#repair !== undefined;
    return !(this.walkthroughs.isOnTour && this.highlighted);
  });
  readonly others: readonly Plan[] = $derived.by(() =>
    (this.#offersOthers ? this.walkthroughs.experiments : [])
      .filter(({ is }) => is !== 'crashLeader' || this.offer?.subject !== 'leaderCrash')
      .map((experiment) => this.plans.of(experiment))
      .filter(({ name }) => name !== this.highlighted?.name)
      .slice(0, this.highlighted ? MAX_BUTTONS - 1 : MAX_BUTTONS),
  );
  /** Whether the last of the open steps has any experiment to offer, or the tour's ending. */
  readonly hasButtons: boolean = $derived.by(
    () => this.walkthroughs.experiments.length > 0 && (this.#isTourRun || !!this.highlighted),
  );
  /** The line that introduces the buttons. It is undefined where the tour has nothing to offer. */
  readonly introduction: string | undefined = $derived.by(() => {
    if (this.offer) return questionBefore(this.offer);
    if (!this.#isTourRun) return undefined;
    if (this.isComplete || !this.highlighted || !this.session.tour?.length) return undefined;
    return 'Repair the cluster to continue the tour.';
  });

  /** The times of the open walkthrough's actions. */
  readonly #actionTimes: readonly number[] = $derived.by(() => {
    const ids = this.walkthroughs.actionWalkthrough?.ids ?? [];
    const actions = this.session.shown.scenario?.actions ?? [];
    return actions.filter(({ id }) => ids.includes(id)).map(({ time }) => time);
  });

  readonly #hasBug: boolean = $derived.by(
    () => this.session.shown.scenario?.mutants.includes(TRUSTS_SNAPSHOTS) === true,
  );
  /** The visitor's last action, if it came after the last completed subject. */
  readonly #laterAction: ActionView | undefined = $derived.by(() => {
    const completedAt = this.session.tour?.at(-1)?.time ?? 0;
    const actions = this.session.shown.scenario?.actions ?? [];
    return actions.findLast(({ byHand, time }) => byHand && time > completedAt);
  });

  constructor(
    private readonly session: Session,
    private readonly scenarios: Scenarios,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
    private readonly plans: Plans,
    private readonly lessons: Lessons,
    private readonly recovery: Recovery,
  ) {
    session.actions.onRemoved = (removed) => {
      if (session.shown.scenario?.actions.some(({ time }) => time === removed.time)) return;
      session.tour = session.tour?.filter(({ time }) => time !== removed.time);
    };

    // On the tour, a subject also counts if the visitor has brought it about by hand.
    $effect(() => {
      const { view, task } = walkthroughs;
      if (this.#isTourRun && story.isOver && task === 'free' && session.queue.busy === 0)
        untrack(() => this.#complete(view?.tour.shown ?? []));
    });

    // Each part counts for the story that it covers, once its last step is read. A subject is
    // complete from its first step on, so the steps that are over must be its own.
    $effect(() => {
      if (!this.#isTourRun || !story.isOver || story.steps.length === 0 || story.isPreparing)
        return;
      const read = session.tour?.filter(({ time }) => this.#actionTimes.includes(time)) ?? [];
      const parts = PARTS.filter(
        ({ subjects }) =>
          subjects.every((subject) => this.has(subject)) &&
          subjects.some((subject) => read.some((completed) => completed.subject === subject)),
      );
      const ids = [...parts.map((part) => part.story), ...(this.isAtEnd ? [TOUR] : [])];
      untrack(() => {
        for (const id of ids) lessons.complete(id);
      });
    });

    // A visitor who closes the ending has left the tour too.
    let endedIn: number | undefined;
    $effect(() => {
      const { opened } = session.shown;
      if (story.isOpen) endedIn = this.isAtEnd && story.isOver ? opened : undefined;
      else if (endedIn === opened) {
        endedIn = undefined;
        untrack(() => void this.removeBug());
      }
    });
  }

  /** Continues the run at the moment shown, on a branch without the tour's injected bug. */
  async removeBug(): Promise<void> {
    const { session } = this;
    if (!this.#hasBug) return;
    await session.queue.whileBusy(() =>
      session.actions.group(() => this.recovery.setTrust(false, session.shown.time), SWITCHING_BUG),
    );
    session.feedback.notice = 'The injected bug is off again.';
  }

  has(subject: TourSubject): boolean {
    return this.session.tour?.some((completed) => completed.subject === subject) ?? false;
  }

  /** Carries out the tour's first experiment in the open run. */
  begin(): Promise<void> {
    return this.start(this.#planOf({ subject: 'replication', experiment: { is: 'write' } }));
  }

  /** Carries out an experiment, so that one undo reverts all of it. */
  async start({ name, prepare, run }: Plan): Promise<void> {
    const { session, story } = this;
    await session.queue.whileBusy(async () => {
      if (prepare) await story.whilePreparing(prepare);
      await session.actions.group(() => story.whilePreparing(run), name);
    });
  }

  /**
   * Opens the steps at which the visitor has left the tour. After a detour, it goes to the last step
   * of that, which offers the next experiment.
   */
  async resume(): Promise<void> {
    const { session, story, walkthroughs } = this;
    const last = session.tour?.at(-1);
    if (last === undefined) return;

    const detour = this.#laterAction;
    const { since = last.time, time } = last;
    const actions = session.shown.scenario?.actions ?? [];
    const ofSubject = actions.filter((action) => since <= action.time && action.time <= time);
    const ids = (detour ? [detour] : ofSubject).map(({ id }) => id);
    const question = detour ? undefined : SUBJECTS.find((subject) => subject === last.subject);

    const open = async (): Promise<void> => {
      session.playback.halt();
      const firstTime = detour?.time ?? since;
      // The core finds steps only in a run that has come as far as their first action.
      if (session.shown.time < firstTime) await session.playback.seek(firstTime);
      if (await walkthroughs.open({ of: 'actions', ids, areOwn: true, question }))
        await story.show(detour ? story.steps.length - 1 : story.at);
    };
    await session.queue.whileBusy(() => story.whilePreparing(open));
  }

  /** Finds the newest saved tour other than the open run, unless a tour was finished since. */
  async findSaved(): Promise<SavedRun | undefined> {
    const runs = await this.scenarios.autosave.recent();
    const newest = runs.find(({ tour, basis }) => isOfTour(tour, basis));
    return this.isComplete || newest?.tour?.length === SUBJECTS.length ? undefined : newest;
  }

  /** Makes a plan that completes its subject whatever comes of it, so that the tour can't loop. */
  #planOf({ subject, experiment }: TourOffer): Plan {
    const plan = this.plans.of(experiment);
    const onlyPrepares = subject === 'skippedWrite' && experiment.is === 'foreignSnapshot';
    const run = async (): Promise<boolean> => {
      const hasRun = await plan.run();
      if (!hasRun || onlyPrepares) return hasRun;
      this.#complete([subject], this.#actionTimes[0]);
      await this.walkthroughs.answer(subject);
      return true;
    };
    return { ...plan, run };
  }

  #complete(subjects: readonly TourSubject[], since?: number): void {
    const { session } = this;
    const time = this.#actionTimes.at(-1);
    if (time === undefined) return;
    for (const subject of subjects)
      if (!this.has(subject)) session.tour = [...(session.tour ?? []), { subject, time, since }];
  }
}

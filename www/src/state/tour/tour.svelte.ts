/**
 * The tour: the highlighted experiments that lead from a write to the stale-snapshot bug. The core
 * says which subjects the cluster's state allows. This store tracks which ones are complete, and
 * highlights the first that isn't.
 */
import { untrack } from 'svelte';
import type { NextExperiment, TourOffer, TourSubject } from '../../engine/core';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from '../walkthrough/controller.svelte';
import type { Plan, Plans } from './plans';
import { PARTS, questionOf } from './subjects';

const TRUSTS_SNAPSHOTS = 'recovery-ignores-identity';
const REPAIRS: readonly NextExperiment['is'][] = [
  'heal',
  'restart',
  'resume',
  'resumeDisk',
  'repair',
];
const MAX_BUTTONS = 3;

export class Tour {
  /** The experiment for the first incomplete subject that the cluster's state allows. */
  readonly offer: TourOffer | undefined = $derived.by(() =>
    this.walkthroughs.view?.tour.offers.find(({ subject }) => !this.has(subject)),
  );
  readonly isComplete: boolean = $derived(
    PARTS.every(({ subjects }) => subjects.every((subject) => this.has(subject))),
  );
  /** Whether the open walkthrough is the one that has completed the tour. */
  readonly isAtEnd: boolean = $derived.by(
    () => this.isComplete && this.#actionTimes.includes(this.session.tour?.at(-1)?.time ?? -1),
  );

  /** The tour's next experiment, or else whatever makes the cluster healthy again. */
  readonly highlighted: Plan | undefined = $derived.by(() => {
    if (this.offer) return this.#planOf(this.offer);
    const repair = this.walkthroughs.experiments.find(({ is }) => REPAIRS.includes(is));
    if (repair) return this.plans.of(repair);
    const hasBug = this.session.shown.scenario?.mutants.includes(TRUSTS_SNAPSHOTS);
    return hasBug ? this.plans.turnBugOff : undefined;
  });
  readonly others: readonly Plan[] = $derived.by(() =>
    this.walkthroughs.experiments
      .map((experiment) => this.plans.of(experiment))
      .filter(({ name }) => name !== this.highlighted?.name)
      .slice(0, this.highlighted ? MAX_BUTTONS - 1 : MAX_BUTTONS),
  );
  /** The line that introduces the buttons. It is undefined where the tour has nothing to offer. */
  readonly introduction: string | undefined = $derived.by(() => {
    if (this.offer) return questionOf(this.offer.subject, this.offer.experiment);
    if (this.isAtEnd) return 'You have finished the tour.';
    if (this.isComplete || !this.highlighted || !this.session.tour?.length) return undefined;
    return 'Repair the cluster to continue the tour.';
  });

  /** The times of the open walkthrough's actions. */
  readonly #actionTimes: readonly number[] = $derived.by(() => {
    const ids = this.walkthroughs.actionWalkthrough?.ids ?? [];
    const actions = this.session.shown.scenario?.actions ?? [];
    return actions.filter(({ id }) => ids.includes(id)).map(({ time }) => time);
  });

  constructor(
    private readonly session: Session,
    story: Story,
    private readonly walkthroughs: WalkthroughController,
    private readonly plans: Plans,
  ) {
    session.actions.onUndone = (removed) => {
      const vacated = new Set(removed.map(({ time }) => time));
      for (const { time } of session.shown.scenario?.actions ?? []) vacated.delete(time);
      session.tour = session.tour?.filter(({ time }) => !vacated.has(time));
    };

    // A subject also counts if the visitor has brought it about by hand, and read its steps.
    $effect(() => {
      const { view, task } = walkthroughs;
      if (story.isOver && task === 'free' && session.queue.busy === 0)
        untrack(() => this.#complete(view?.tour.shown ?? []));
    });
  }

  has(subject: TourSubject): boolean {
    return this.session.tour?.some((completed) => completed.subject === subject) ?? false;
  }

  /** Carries out an experiment, so that one undo reverts all of it. */
  async start(plan: Plan): Promise<void> {
    const { queue, actions } = this.session;
    await queue.whileBusy(async () => {
      await plan.prepare?.();
      await actions.group(plan.run);
    });
  }

  /** Makes a plan that completes its subject whatever comes of it, so that the tour can't loop. */
  #planOf({ subject, experiment }: TourOffer): Plan {
    const plan = this.plans.of(experiment);
    const onlyPrepares = subject === 'skippedWrite' && experiment.is === 'foreignSnapshot';
    const run = async (): Promise<boolean> => {
      const hasRun = await plan.run();
      if (hasRun && !onlyPrepares) this.#complete([subject]);
      return hasRun;
    };
    return { ...plan, run };
  }

  #complete(subjects: readonly TourSubject[]): void {
    const { session } = this;
    const time = this.#actionTimes.at(-1);
    if (time === undefined) return;
    for (const subject of subjects)
      if (!this.has(subject)) session.tour = [...(session.tour ?? []), { subject, time }];
  }
}

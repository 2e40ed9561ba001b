/**
 * Shows a server's recovery from its disk. Its stages (read, compare, decide) are steps of a
 * walkthrough that share one moment, and the present step says which of them is drawn.
 */
import { untrack } from 'svelte';
import { lastOf } from '../../drawing/log-axis';
import type { KeyRecovery, LogRow, NodeView, RecoveryView } from '../../engine/core';
import { SWITCHING_BUG } from '../session/edit-history';
import type { Session } from '../session/session.svelte';
import type { Story } from '../stories/story.svelte';
import type { WalkthroughController } from './controller.svelte';
import { type ActionWalkthrough, stepsFrom } from './transition';

const READ = 0;
const COMPARE = 1;
const DECIDE = 2;

export class Recovery {
  readonly #present = $derived.by(() => this.story.present?.subject?.recovery ?? undefined);
  readonly #stage: number = $derived(this.#present?.stage ?? READ);
  /** The recovery of which the present step is a stage. */
  readonly view: RecoveryView | undefined = $derived(this.of(this.#present?.server));
  readonly phase = $derived(this.view?.phases[this.#stage]);
  /** The case of recovery, in the stages that are about it. */
  readonly decision = $derived(this.#stage === READ ? undefined : this.view?.decision);
  /** The index at which something differs, while the disk is shown. */
  readonly focus = $derived.by(() => {
    const rows = this.view?.phases[COMPARE]?.rows ?? [];
    const marked = rows.flatMap((row) => [
      ...row.entries.filter(({ differs }) => differs).map(({ first }) => first),
      ...row.bars.filter((bar) => bar.differs && bar.look !== 'foreign').map(({ last }) => last),
    ]);
    const lastIndexes = rows.filter((row) => row.entries.length > 0).map(lastOf);
    return [...marked, ...lastIndexes].find((index) => index > 0);
  });

  constructor(
    private readonly session: Session,
    private readonly story: Story,
    private readonly walkthroughs: WalkthroughController,
  ) {}

  /** Returns the latest recovery of a server, unless its start was an ordinary one. */
  of(server: number | undefined): RecoveryView | undefined {
    return this.session.shown.logs?.servers.find(({ id }) => id === server)?.recovery ?? undefined;
  }

  /** Whether the server is shown before its decision. */
  checks(node: NodeView): boolean {
    return this.view !== undefined && node.id === this.#present?.server && this.#stage < DECIDE;
  }

  /**
   * Returns the log rows that the present stage shows for a server, or undefined to draw its actual
   * log.
   */
  rowsOf(node: NodeView): LogRow[] | undefined {
    return node.id === this.#present?.server ? this.phase?.rows : undefined;
  }

  /**
   * Starts to watch the run. While `stops` returns true, the run stops at each notable recovery,
   * unless another guide leads.
   */
  follow(stops: () => boolean): void {
    const { shown, playback } = this.session;
    $effect(() => {
      playback.stops = { recovery: stops() && !this.walkthroughs.isGuided };
    });

    let before = shown.step;
    $effect(() => {
      const { step, logs } = shown;
      untrack(() => {
        const isNotable = logs?.servers.some(
          ({ recovery }) => recovery?.step === step && recovery.isKeyEvent,
        );
        if (isNotable && step > before && playback.stops.recovery) {
          this.#hideOutcome();
          void this.walkthroughs.onRecovery(shown.time);
        }
        before = step;
      });
    });
  }

  /**
   * Clears the notice of a check that fails at this moment, which would give away how the recovery
   * ends.
   */
  #hideOutcome(): void {
    this.session.feedback.notice = '';
  }

  /** The step of the story from which a link leads to a recovery now. */
  get #storyStep(): number | undefined {
    const { current, actionWalkthrough } = this.walkthroughs;
    return current?.of === 'story' ? this.story.at : actionWalkthrough?.storyStep;
  }

  /** Goes to a server's start and opens its steps. */
  async show(server: number, time: number, storyStep = this.#storyStep): Promise<void> {
    await this.session.playback.seek(time);
    this.#hideOutcome();
    await this.openAt(server, READ, { ...stepsFrom(time), storyStep });
  }

  /**
   * Opens the steps of a server's latest recovery at a stage, and stays at the moment shown.
   * Returns false if there is no such stage. The one after the decision stands for all later steps.
   * The steps begin with the recovery, unless it is shown `within` another walkthrough.
   */
  async openAt(server: number, stage: number, within?: ActionWalkthrough): Promise<boolean> {
    const found = this.of(server);
    if (found?.phases[stage] === undefined) return false;
    if (!(await this.walkthroughs.open(within ?? stepsFrom(found.time)))) return false;
    this.#choose(server, Math.min(stage, DECIDE));
    return true;
  }

  #choose(server: number, stage: number): void {
    const step = this.story.steps.find(({ time, subject }) => {
      const recovery = subject?.recovery;
      return (
        time === this.session.shown.time && recovery?.server === server && recovery.stage === stage
      );
    });
    if (step) this.story.choose(step.position);
  }

  /** Goes to the first recovery of the run that is a key event. */
  async showFirst(): Promise<void> {
    const { shown, playback } = this.session;
    const first = (): KeyRecovery | undefined => shown.logs?.keyRecoveries[0];
    const stops = { message: false, recovery: true };
    const storyStep = this.#storyStep;
    if (!first()) await playback.search('runUntilStop', shown.endTime, stops);
    const found = first();
    if (found) await this.show(found.server, found.time, storyStep);
  }

  /**
   * Goes to `time` on a branch with or without the injected bug that trusts any snapshot. Returns
   * the name of the former branch, or undefined if the core refuses.
   */
  async setTrust(trusts: boolean, time: number): Promise<string | undefined> {
    const { playback, branches } = this.session;
    // Both commands are queued at once, so that no query reaches the run before it has come this
    // far again.
    const [left] = await Promise.all([
      playback.execute('trustSnapshots', trusts),
      playback.seek(time),
    ]);
    await branches.refresh();
    return left;
  }

  /** Shows the decision on a branch with the injected bug, or without it. */
  async switchTrust(): Promise<void> {
    const { actions, feedback } = this.session;
    const { view } = this;
    const server = this.#present?.server;
    if (view === undefined || server === undefined) return;

    await actions.group(async () => {
      const walkthrough = this.walkthroughs.actionWalkthrough;
      const left = await this.setTrust(!view.trusted, view.time);
      if (left === undefined) return;
      const isThere =
        this.of(server)?.time === view.time && (await this.openAt(server, DECIDE, walkthrough));
      feedback.left = left;
      feedback.notice = isThere
        ? `The injected bug is ${view.trusted ? 'off' : 'on'} in this branch.`
        : 'With this change, the run differs before that recovery.';
    }, SWITCHING_BUG);
  }
}

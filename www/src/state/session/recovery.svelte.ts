/**
 * Steps through a server's recovery from its disk: read, compare, decide, catch up. The first three steps explain
 * one moment of the run, so time stands still during them. In the last one it runs until the server has caught up.
 */
import { untrack } from 'svelte';
import { prefersReducedMotion } from 'svelte/motion';
import { lastOf } from '../../drawing/log-axis';
import type { KeyRecovery, LogRow, NodeView, RecoveryView } from '../../engine/core';
import type { Panel } from '../panel-state.svelte';
import type { StepList } from '../steps';
import type { Session } from './session.svelte';

const [READ, COMPARE, DECIDE, CATCH_UP] = [0, 1, 2, 3];
/** After Play, each of the first steps is shown this long, in milliseconds. */
const PHASE_TIME = 3_000;
/** The speed of the last step. It is slow because a server catches up within tens of milliseconds. */
const CATCH_UP_SPEED = 1 / 50;
/** How long a server that doesn't catch up is waited for, in microseconds. */
const MAX_WAIT = 10_000_000;

export class RecoverySteps implements StepList {
  readonly #session: Session;
  readonly #panel: Panel;
  /** The server whose start is explained, and its time. On another branch, the same time may have another step. */
  #start: { server: number; time: number } | undefined = $state.raw();
  #phase = $state(READ);
  /** Whether the run is on its way to that start. */
  #arriving = $state(false);
  #shownAt = 0;
  /** The playback speed before it was lowered for the last step. */
  #speed: number | undefined;

  readonly server = $derived(this.#start?.server);
  /** The open recovery. It is undefined unless its panel is shown. */
  readonly view: RecoveryView | undefined = $derived.by(() => {
    const found = this.#panel.shown === 'recovery' ? this.of(this.server) : undefined;
    return found?.time === this.#start?.time ? found : undefined;
  });
  /** The index of the current step, from 0. */
  readonly at = $derived.by(() =>
    this.view && this.#session.shown.step > this.view.step
      ? this.view.phases.length - 1
      : this.#phase,
  );
  readonly titles: readonly string[] = $derived(this.view?.phases.map(({ title }) => title) ?? []);
  readonly canGoBack: boolean = $derived(this.view !== undefined && this.at > READ);
  readonly phase = $derived(this.view?.phases[this.at]);
  /** The case of recovery, in the steps that are about it. */
  readonly decision = $derived(
    this.at === COMPARE || this.at === DECIDE ? this.view?.decision : undefined,
  );
  readonly isLast = $derived(this.at + 1 === this.view?.phases.length);
  /** Whether nothing is left to show. */
  readonly isOver = $derived(this.isLast && this.view?.isOver === true);
  /** The index at which something differs, while the disk is shown. */
  readonly focus = $derived.by(() => {
    const rows = this.at < CATCH_UP ? (this.view?.phases[COMPARE]?.rows ?? []) : [];
    const marked = rows.flatMap((row) => [
      ...row.entries.filter(({ differs }) => differs).map(({ first }) => first),
      ...row.bars.filter((bar) => bar.differs && bar.look !== 'foreign').map(({ last }) => last),
    ]);
    const own = rows.filter((row) => row.entries.length > 0).map(lastOf);
    return [...marked, ...own].find((index) => index > 0);
  });

  constructor(session: Session, panel: Panel) {
    this.#session = session;
    this.#panel = panel;
  }

  /** Returns the latest recovery of a server, unless its start was an ordinary one. */
  of(server: number | undefined): RecoveryView | undefined {
    return this.#session.shown.logs?.servers.find(({ id }) => id === server)?.recovery ?? undefined;
  }

  /** Returns the mark of a finished step. With the known bug, every step after the first one fails. */
  result(place: number): 'passed' | 'failed' | undefined {
    if (place >= this.at && !this.isOver) return undefined;
    return this.view?.trusted && place > READ ? 'failed' : 'passed';
  }

  /** Whether the server is shown before its decision. */
  checks(node: NodeView): boolean {
    return this.view !== undefined && node.id === this.server && this.at < DECIDE;
  }

  /** Returns the log rows that the current step shows for a server, or undefined to draw its actual log. */
  rowsOf(node: NodeView): LogRow[] | undefined {
    return node.id === this.server && this.at < CATCH_UP ? this.phase?.rows : undefined;
  }

  /** Starts to watch the run. While `pauses` returns true, the run stops at a recovery and opens its steps. */
  follow(pauses: () => boolean): void {
    const session = this.#session;
    $effect(() => {
      const catchesUp = this.at === CATCH_UP && this.view?.isOver === false;
      const recovery = pauses() && this.view?.isOver !== false;
      session.playback.stops = {
        recovery,
        ...(catchesUp && this.server && { caughtUp: this.server }),
      };
      if (!catchesUp) untrack(() => this.#restoreSpeed());
    });

    let [before, wasOver] = [session.shown.step, false];
    $effect(() => {
      const { step, logs } = session.shown;
      const { view, isOver } = this;
      untrack(() => {
        const here = logs?.servers.find(({ recovery }) => recovery?.step === step);
        const isNew = step > before && here?.recovery?.isKeyEvent && view?.isOver !== false;
        if (isNew && !this.#arriving && pauses()) this.#open(here.id, session.shown.time);
        else if (isOver && !wasOver && session.playback.playing) session.playback.togglePlay();
        // Close the finished steps when the run moves on, so that the caption tells of the new events.
        else if (isOver && wasOver && step > before && step > (view?.step ?? 0)) this.#panel.back();
        [before, wasOver] = [step, isOver];
      });
    });
    // Close the panel when the run has left the recovery.
    $effect(() => {
      const waits = this.#arriving || session.branches.switching || session.playback.underway;
      if (this.#panel.shown === 'recovery' && !this.view && !waits) untrack(this.#panel.back);
    });
  }

  #open(server: number, time: number): void {
    if (this.#session.playback.playing) this.#session.playback.togglePlay();
    this.#start = { server, time };
    // Clear the notice of a check that fails in this step, which would give away how the recovery ends.
    this.#session.feedback.notice = '';
    this.#go(READ);
    this.#panel.clear();
    this.#panel.open('recovery');
  }

  #go(phase: number): void {
    this.#phase = phase;
    this.#shownAt = performance.now();
  }

  /** Goes to a server's start and opens its steps. */
  async show(server: number, time: number): Promise<void> {
    await this.#arrive(() => this.#session.playback.goTo(time));
    if (this.of(server)?.time === time) this.#open(server, time);
  }

  /** Opens a server's latest recovery at one of its steps, and stays at the moment shown. */
  openAt(server: number, place: number): void {
    const found = this.of(server);
    if (found?.phases[place] === undefined) return;
    this.#open(server, found.time);
    this.#go(place);
  }

  async goTo(place: number): Promise<void> {
    const { view } = this;
    if (view === undefined) return;
    this.#go(Math.min(place, DECIDE));
    await this.#session.playback.goTo(view.time, view.step);
    if (place === CATCH_UP) await this.forward();
  }

  /** Goes to the first recovery of the run that is a key event. */
  async showFirst(): Promise<void> {
    const session = this.#session;
    const first = (): KeyRecovery | undefined => session.shown.logs?.keyRecoveries[0];
    const stops = { message: false, recovery: true };
    if (!first())
      await this.#arrive(() => session.playback.way('runUntilStop', session.shown.endTime, stops));
    const found = first();
    if (found) await this.show(found.server, found.time);
  }

  async #arrive(work: () => Promise<unknown>): Promise<void> {
    this.#arriving = true;
    await work().finally(() => {
      this.#arriving = false;
    });
  }

  /** Goes to the next step, or to the next event if there is none. */
  async forward(): Promise<void> {
    const [session, { view, server }] = [this.#session, this];
    if (view === undefined || server === undefined || this.isOver)
      return session.playback.stepForward();
    const skips = this.isLast || prefersReducedMotion.current;
    this.#go(Math.min(CATCH_UP, this.at + 1));
    if (this.at < CATCH_UP || view.isOver) return;
    if (skips) {
      const stops = { message: false, recovery: false, caughtUp: server };
      await session.playback.way('runUntilStop', session.shown.time + MAX_WAIT, stops);
      return;
    }
    this.#speed = session.playback.speed;
    session.playback.speed = Math.min(session.playback.speed, CATCH_UP_SPEED);
    if (!session.playback.playing) session.playback.togglePlay();
  }

  /** Goes to the previous step, or to the previous event if there is none. */
  async back(): Promise<void> {
    await (this.canGoBack ? this.goTo(this.at - 1) : this.#session.playback.stepBack());
  }

  #restoreSpeed(): void {
    if (this.#session.playback.speed === CATCH_UP_SPEED)
      this.#session.playback.speed = this.#speed ?? CATCH_UP_SPEED;
    this.#speed = undefined;
  }

  /** Advances the steps on a timer while playing. Called on each frame; returns whether simulated time must wait. */
  holdsTime(now: number): boolean {
    if (this.view === undefined || this.isLast) return false;
    if (now - this.#shownAt > PHASE_TIME) void this.forward();
    return true;
  }

  resume(now: number): void {
    this.#shownAt = now;
  }

  /** Shows the decision on a branch with the known bug, or without it. */
  async switchTrust(): Promise<void> {
    const [session, start, trust] = [this.#session, this.#start, !this.view?.trusted];
    if (start === undefined) return;
    let left: string | undefined;
    await this.#arrive(async () => {
      // Both commands are queued at once, so that no query reaches the run before it has come this far again.
      [left] = await Promise.all([
        session.playback.go('trustSnapshots', trust),
        session.playback.goTo(start.time),
      ]);
      this.#go(DECIDE);
    });
    if (left === undefined) return;
    await session.branches.refresh();
    session.feedback.left = left;
    session.feedback.notice = this.view
      ? `The known bug is ${trust ? 'on' : 'off'} in this branch.`
      : 'With this change, the run differs before that recovery.';
  }
}

/** Changes the run by hand: adds actions, moves them and takes them back. */

import type { Action, ActionView } from '../core/core';
import type { Args } from '../engine/protocol';
import { Branches } from './branches.svelte';
import { withoutProxies } from './command-queue.svelte';
import { Playback } from './playback.svelte';

/** An action by hand waits for what happens in the same instant: so long at most, in microseconds. */
export const ACTION_WAITS = 10;

export class Actions extends Playback {
  /** Of a live recording: carries out an action on the real cluster, or says why it can't. */
  actOnCluster: ((action: Action) => Promise<boolean>) | undefined = $state.raw();
  readonly branches = new Branches(this);
  /** Actions that the scenario file lacks, because the core has not answered them yet. */
  pending: readonly Action[] = [];

  /** Several actions are one change by hand. Stops at the first one that fails. */
  async act(...actions: Action[]): Promise<boolean> {
    if (this.isHeld()) return false;
    this.notice = '';
    this.left = undefined;
    for (const action of actions) if (!(await this.#actOnce(action))) return false;
    return true;
  }

  async #actOnce(action: Action): Promise<boolean> {
    if (this.isReplay && action.do !== 'simulate') {
      if (this.actOnCluster) return this.actOnCluster(action);
      this.notice = 'This is a recording. Continue as a simulation to change something.';
      return false;
    }
    const copy = withoutProxies(action);
    this.pending = [...this.pending, copy];
    this.atStep = !this.playing;
    const done = await this.runCommand("That isn't possible", async () => {
      this.currentAction = copy;
      const update = await this.engine.go(this.updateOptions(), 'act', copy).finally(() => {
        this.currentAction = undefined;
      });
      this.problem = undefined;
      const left = update.result;
      const before = this.#byHand;
      this.show(update);
      if (left !== undefined) {
        this.left = left;
        const dropped = before.filter(({ id }) => this.#byHand.every((one) => one.id !== id));
        this.notice = branchNotice(left, dropped);
      }
      if (left !== undefined) void this.branches.refresh();
      return true;
    }).finally(() => {
      this.pending = this.pending.filter((one) => one !== copy);
    });
    return done ?? false;
  }

  /** The run continues without the action; the old one stays as a branch. */
  removeAction(id: number): Promise<void> {
    const removed = this.scenario?.actions.find((action) => action.id === id);
    return this.#changeActions(`Taken back: "${removed?.label}".`, 'removeAction', id);
  }

  moveAction(id: number, time: number): Promise<void> {
    return this.#changeActions('', 'moveAction', id, time);
  }

  readonly #byHand = $derived(this.scenario?.actions.filter((action) => action.byHand) ?? []);
  /** What was done last by hand. */
  readonly lastByHand = $derived(this.#byHand.toSorted((a, b) => a.id - b.id).at(-1));
  /** What was done by hand after the moment shown: it happens again, unless something is changed. */
  readonly comesAgain = $derived(
    this.#byHand.find(({ time }) => time > this.time && time <= this.headTime),
  );

  async undo(): Promise<void> {
    const last = this.lastByHand;
    if (last === undefined) this.notice = 'There is nothing to take back.';
    else await this.removeAction(last.id);
  }

  async #changeActions<M extends 'removeAction' | 'moveAction'>(
    says: string,
    method: M,
    ...args: Args<M>
  ): Promise<void> {
    const wanted = this.target ?? this.time;
    const { playing, opened } = this;
    const changed = this.go(method, ...args);
    // Both at once, so that nothing is asked of the run before it has come this far again.
    const shown = this.goTo(wanted);
    const left = await changed;
    await shown;
    if (opened !== this.opened) return;
    this.left = left;
    // The visitor may have done something else meanwhile.
    if (this.notice === '') this.notice = says || branchNotice(left);
    if (left !== undefined) void this.branches.refresh();
    if (playing && !this.playing) this.togglePlay();
  }
}

/** A change in the past drops what was done by hand after it. */
function branchNotice(left: string | undefined, dropped: readonly ActionView[] = []): string {
  if (left === undefined) return '';
  const [first, ...others] = dropped;
  if (first === undefined) return `The old run is now branch "${left}".`;
  const what = `"${first.label}"${others.length > 0 ? ` and ${others.length} more` : ''}`;
  return `${what} now happen${others.length > 0 ? '' : 's'} only in branch "${left}".`;
}

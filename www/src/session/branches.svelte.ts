/** The branches of the run, and how two of them differ. The core keeps them. */

import type { BranchComparison, BranchView } from '../core/core';
import { errorText } from '../core/error-text';
import type { Playback } from './playback.svelte';
import { REPLACED } from './replaced';

export class Branches {
  list: readonly BranchView[] = $state.raw([]);
  /** The current branch and another one, at the moment at which they were compared. */
  comparison: BranchComparison | undefined = $state.raw();
  /** Whether either of them has Redis commands, whose replies no check judges. */
  comparesRedisCommands = $state(false);
  /** The branch that was just left, by an action in the past. */
  readonly left = $derived.by(() => this.list.find((branch) => branch.name === this.session.left));

  /** Another branch is being opened: the moments shown on the way are not the visitor's. */
  switching = $state(false);

  constructor(private readonly session: Playback) {}

  /** For another run. */
  reset(): void {
    this.list = [];
    this.comparison = undefined;
  }

  async refresh(): Promise<void> {
    const list = await this.session.ask('branches');
    if (list !== REPLACED) this.list = list;
  }

  /** Shows another branch, at the moment at which it was left. */
  async show(id: number): Promise<void> {
    this.switching = true;
    await this.#switchTo(id).finally(() => {
      this.switching = false;
    });
  }

  async #switchTo(id: number): Promise<void> {
    const { session } = this;
    const { seeks } = session;
    session.playing = false;
    const branch = await session.go('switchBranch', id);
    if (branch === undefined) return;
    this.comparison = undefined;
    await this.refresh();
    // The reader may choose another moment at any point of this.
    if (session.seeks !== seeks) return;
    await session.goTo(branch.head);
    if (session.seeks !== seeks + 1 || session.time !== branch.head) return;
    await session.goTo(branch.left, branch.leftStep);
    session.notice = `This is "${branch.name}", where it was left.`;
  }

  /** Returns why the name is refused. */
  async rename(id: number, name: string): Promise<string | undefined> {
    try {
      await this.session.ask('renameBranch', id, name);
    } catch (error) {
      return errorText(error);
    }
    await this.refresh();
    return undefined;
  }

  async delete(id: number): Promise<void> {
    await this.session.ask('deleteBranch', id);
    await this.refresh();
  }

  async compare(id: number): Promise<void> {
    this.comparison = undefined;
    if (!(await this.session.way('compare', id))) return;
    this.comparesRedisCommands = (await this.session.ask('comparesRedisCommands')) === true;
    const comparison = await this.session.ask('branchComparison');
    if (comparison !== REPLACED) this.comparison = comparison;
  }
}

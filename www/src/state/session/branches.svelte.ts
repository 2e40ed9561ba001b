/**
 * The branches of the run, and how two of them differ. The core makes a branch when the visitor
 * changes the past.
 */

import type { BranchComparison, BranchView, SettingChange } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import type { Update } from '../../engine/protocol';
import type { CommandQueue } from './command-queue.svelte';
import type { Feedback } from './feedback.svelte';
import type { Playback } from './playback.svelte';
import { REPLACED } from './replaced';
import type { ShownRun } from './shown-run.svelte';

export class Branches {
  list: readonly BranchView[] = $state.raw([]);
  /** The current branch and another one, at the moment at which they were compared. */
  comparison: BranchComparison | undefined = $state.raw();
  /** The other branch of that comparison, and how its settings differ. */
  compared: { id: number; settings: SettingChange[] } | undefined = $state.raw();
  /** The branch that was just left, by an action in the past. */
  readonly left = $derived.by(() => this.list.find((branch) => branch.name === this.feedback.left));

  /**
   * Whether another branch is being opened. The visitor has not chosen the moments that are shown
   * on the way.
   */
  switching = $state(false);

  constructor(
    private readonly shown: ShownRun,
    private readonly queue: CommandQueue,
    private readonly playback: Playback,
    private readonly feedback: Feedback,
    /** Shows a run from the core's first update of it. */
    private readonly showNewRun: (first: Update) => Promise<void>,
  ) {}

  reset(): void {
    this.list = [];
    this.comparison = undefined;
  }

  async refresh(): Promise<void> {
    const list = await this.queue.ask('branches');
    if (list !== REPLACED) this.list = list;
  }

  /** Shows another branch, at the moment at which it was left. */
  async show(id: number): Promise<void> {
    this.switching = true;
    await this.queue
      .whileBusy(() => this.#switchTo(id))
      .finally(() => {
        this.switching = false;
      });
  }

  async #switchTo(id: number): Promise<void> {
    const { playback } = this;
    const { seeks } = playback;
    playback.playing = false;
    const branch = await this.queue.runCommand("That isn't possible", async () => {
      const { engine } = this.queue;
      const beginsAgain = await engine.ask('beginsAgainFor', id);
      const update = await engine.go(playback.updateOptions(), 'switchBranch', id);
      if (beginsAgain) await this.showNewRun(update);
      else playback.show(update);
      return update.result;
    });
    if (branch === undefined) return;

    this.comparison = undefined;
    await this.refresh();

    // Run to the branch's newest moment, and then back to where it was left. `seeks` counts the
    // calls of `seek`, so any extra call means that the reader has chosen another moment, which
    // then stays.
    if (playback.seeks !== seeks) return;
    await playback.seek(branch.head);
    if (playback.seeks !== seeks + 1 || this.shown.time !== branch.head) return;
    await playback.seek(branch.left, branch.leftStep);
    this.feedback.notice = `This is "${branch.name}", where it was left.`;
  }

  /** Renames a branch. Returns the reason if the core refuses the name. */
  async rename(id: number, name: string): Promise<string | undefined> {
    try {
      await this.queue.ask('renameBranch', id, name);
    } catch (error) {
      return errorText(error);
    }
    await this.refresh();
    return undefined;
  }

  async delete(id: number): Promise<void> {
    await this.queue.ask('deleteBranch', id);
    await this.refresh();
  }

  async compare(id: number): Promise<void> {
    this.comparison = undefined;
    if (!(await this.playback.search('compare', id))) return;
    const comparison = await this.queue.ask('branchComparison');
    const settings = await this.queue.ask('settingsOfBranch', id);
    if (comparison === REPLACED || settings === REPLACED) return;
    this.comparison = comparison;
    this.compared = { id, settings };
  }
}

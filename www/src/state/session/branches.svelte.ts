/**
 * The branches of the run, and how two of them differ. The core makes a branch when the visitor
 * changes the past.
 */

import type { BranchComparison, BranchView, SettingChange } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import type { Update } from '../../engine/protocol';
import type { CommandQueue } from './command-queue.svelte';
import type { Version } from './edit-history';
import type { Edits } from './edits.svelte';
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
  /** Whether `rewrite` is in progress. The steps are brought up to date only after it. */
  isRewriting = false;

  constructor(
    private readonly shown: ShownRun,
    private readonly queue: CommandQueue,
    private readonly playback: Playback,
    private readonly feedback: Feedback,
    /** Shows a run from the core's first update of it. */
    private readonly showNewRun: (first: Update) => Promise<void>,
    private readonly record: Edits['record'],
  ) {}

  reset(): void {
    this.list = [];
    this.comparison = undefined;
  }

  async refresh(): Promise<void> {
    const list = await this.queue.ask('branches');
    if (list !== REPLACED) this.list = list;
  }

  /**
   * Makes a request that may leave the current branch, and returns its update with the name of that
   * branch. Call this inside a queued command.
   */
  async leave<T>(request: () => Promise<Update<T>>): Promise<[Update<T>, string | undefined]> {
    // Both requests leave at once, so that a save can't get between them and miss the change.
    const [list, update] = await Promise.all([this.queue.engine.ask('branches'), request()]);
    return [update, list.find(({ shown }) => shown)?.name];
  }

  /**
   * Reads the list again, and offers to return to the branch `name` unless it is still shown. Call
   * this inside a queued command.
   */
  async offerWayBack(name: string | undefined): Promise<void> {
    this.list = await this.queue.engine.ask('branches');
    if (this.list.some((branch) => branch.name === name && !branch.shown))
      this.feedback.left = name;
  }

  /**
   * Queues a command that changes the past, and then shows `moment`, or else the present one.
   * Returns its result, or undefined if another run has opened meanwhile.
   */
  async rewrite<T>(moment: number | undefined, command: () => Promise<T>): Promise<T | undefined> {
    const { playback, shown } = this;
    const wanted = moment ?? playback.target ?? shown.time;
    const { playing } = playback;
    const { opened } = shown;

    this.isRewriting = true;
    // Both commands are queued at once, so that no query reaches the run before it has come this
    // far again.
    const [result] = await Promise.all([command(), playback.seek(wanted)]);
    this.isRewriting = false;

    if (opened !== shown.opened) return undefined;
    if (playing && !playback.playing) playback.togglePlay();
    return result;
  }

  /**
   * Continues with a version of the run. If no branch has it, a new one gets `name`. Calls
   * `onAccepted` before anything is shown, and returns true if all has worked.
   */
  restore(version: Version, name: string, onAccepted: () => void): Promise<true | undefined> {
    const { id, toml, byHand } = version;
    return this.queue.runCommand("That isn't possible", async () => {
      const { engine } = this.queue;
      const options = this.playback.updateOptions();
      const [update, former] = await this.leave(() =>
        id === undefined
          ? engine.go(options, 'restoreFile', toml, Uint32Array.from(byHand), name)
          : engine.go(options, 'restoreVersion', id, name),
      );

      onAccepted();
      if (update.result) await this.showNewRun(update);
      else this.playback.show(update);
      this.comparison = undefined;
      await this.offerWayBack(former);
      return true as const;
    });
  }

  /** Shows another branch, at the moment at which it was left. */
  async show(id: number): Promise<void> {
    const name = this.list.find((branch) => branch.id === id)?.name;
    this.switching = true;
    await this.record(`switching to "${name}"`, () => this.#switchTo(id)).finally(() => {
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

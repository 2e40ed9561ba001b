/**
 * Records every edit of the run in one history, and undoes and redoes them. An edit is all that one
 * gesture changes in the scenario file: actions, the branch, the seed, settings, rules or bugs.
 */
import type { Branches } from './branches.svelte';
import type { CommandQueue } from './command-queue.svelte';
import {
  afterTravel,
  type Direction,
  type Edit,
  type EditHistory,
  NO_EDITS,
  renumbered,
  type StepBookmark,
  type TourProgress,
  type Version,
  versionIds,
  withEdit,
} from './edit-history';
import type { Feedback } from './feedback.svelte';
import type { Playback } from './playback.svelte';
import { REPLACED } from './replaced';
import { type SavedHistory, toSaved } from './saved-history';
import type { ShownRun } from './shown-run.svelte';

/** The owner of the open walkthrough, whose step is part of each version. */
export interface StepKeeper {
  /** The step that is shown or approached, if a walkthrough is open. */
  readonly bookmark: StepBookmark | undefined;
  /** Called after an undo or a redo, with the step that was shown in that version. */
  onRestored(step: StepBookmark | undefined): Promise<void>;
}

/** An edit that is still being made. */
interface Gesture extends Omit<Edit, 'name'> {
  name: string | undefined;
  /** The label of the action that it has added last. */
  lastAction?: string;
  /** A notice for its end, because each seek until then would clear it. */
  notice?: { text: string; oldBranch: string };
}

export class Edits {
  stepKeeper: StepKeeper | undefined;
  /**
   * Whether undoing an action also returns to its moment. A lesson needs that, because it may be
   * too late for the action's goal by now.
   */
  returnsToActions = false;

  #history: EditHistory = $state.raw(NO_EDITS);
  #gesture: Gesture | undefined;
  /** Whether `group` is collecting changes. */
  #isGrouping = false;
  /** Settles when the last gesture, undo or redo is done, if one is in progress. */
  #lastChange: Promise<unknown> | undefined;
  #lastVersionId = 0;

  readonly toUndo: Edit | undefined = $derived(this.#history.undo.at(-1));
  readonly toRedo: Edit | undefined = $derived(this.#history.redo.at(-1));
  /** The history that is saved with the run. It includes a gesture from its first change on. */
  readonly saved: SavedHistory = $derived.by(() => {
    void this.shown.scenario;
    return toSaved(this.#withGesture());
  });

  constructor(
    /** The owner of the tour's progress, which is undone and redone with the run. */
    private readonly progress: { tour: readonly TourProgress[] | undefined },
    private readonly shown: ShownRun,
    private readonly queue: CommandQueue,
    private readonly playback: Playback,
    private readonly branches: Branches,
    private readonly feedback: Feedback,
  ) {}

  /** Replaces the history with that of a run that is being opened. */
  reset(history: EditHistory): void {
    this.#history = history;
    this.#gesture = undefined;
  }

  /**
   * Makes one edit of whatever `change` does to the run. An edit without a name is called after its
   * last action. Returns undefined if another run has opened before its turn.
   */
  record<T>(name: string | undefined, change: () => Promise<T>): Promise<T | undefined> {
    if (this.#isGrouping) return change();
    return this.#exclusively(async () => {
      const gesture: Gesture = { name, added: 0, version: this.#keepVersion() };
      this.#gesture = gesture;
      try {
        return await change();
      } finally {
        if (this.#gesture === gesture) await this.#finish(gesture);
      }
    });
  }

  /** Like `record`, but the edits that `change` records become part of this one. */
  group<T>(name: string | undefined, change: () => Promise<T>): Promise<T | undefined> {
    if (this.#isGrouping) return change();
    return this.record(name, async () => {
      this.#isGrouping = true;
      try {
        return await change();
      } finally {
        this.#isGrouping = false;
      }
    });
  }

  /** Counts an action that the current gesture has added. */
  onActionAdded(label: string): void {
    if (this.#gesture === undefined) return;
    this.#gesture.added += 1;
    this.#gesture.lastAction = label;
  }

  /** Shows a notice when the current gesture ends, and offers to return to `oldBranch`. */
  announce(text: string, oldBranch: string): void {
    if (this.#gesture) this.#gesture.notice = { text, oldBranch };
  }

  /** Keeps changes from interleaving, since scripts and forms don't wait in the input queue. */
  #exclusively<T>(change: () => Promise<T>): Promise<T | undefined> {
    const { opened } = this.shown;
    const inTurn = async (): Promise<T | undefined> =>
      opened === this.shown.opened && !this.queue.isOpening ? change() : undefined;
    const done = this.queue
      .whileBusy(() => this.#lastChange?.then(inTurn, inTurn) ?? inTurn())
      .finally(() => {
        if (this.#lastChange === done) this.#lastChange = undefined;
      });
    this.#lastChange = done;
    return done;
  }

  /** Describes the run as it is now, and has the core keep it. */
  #keepVersion(): Version {
    const { shown } = this;
    const id = ++this.#lastVersionId;
    // This fails only for a trace or a core that has stopped, and neither can be edited.
    this.queue.engine.ask('keepVersion', id, versionIds(this.#history)).catch(() => undefined);
    return {
      id,
      toml: shown.toml,
      byHand: shown.numbersByHand,
      time: this.playback.target ?? shown.time,
      step: renumbered(this.stepKeeper?.bookmark, (ids) => shown.actionNumbers(ids)),
      tour: this.progress.tour,
    };
  }

  /** Returns the history with the current gesture, if that has changed anything. */
  #withGesture(): EditHistory {
    const history = this.#history;
    if (this.#gesture === undefined) return history;
    const { name, lastAction = '', added, version } = this.#gesture;
    if (version.toml === this.shown.toml) return history;
    return withEdit(history, { name: name ?? lastAction, added, version });
  }

  async #finish({ notice, version }: Gesture): Promise<void> {
    this.#history = this.#withGesture();
    this.#gesture = undefined;
    if (notice) {
      this.feedback.add(notice.text);
      this.feedback.left = notice.oldBranch;
    }
    if (version.toml !== this.shown.toml) await this.#reportDisplacedBranches();
  }

  async #reportDisplacedBranches(): Promise<void> {
    const names = await this.queue.ask('takeDisplacedBranches');
    if (names === REPLACED) return;
    for (const name of names)
      this.feedback.add(`The list of branches is full, so "${name}" was deleted.`);
  }

  /** Reverts the last edit, and returns to the step at which it was made. */
  undo(): Promise<void> {
    return this.#exclusively(() => this.#travel('undo'));
  }

  /** Makes the last undone edit again, and returns to the step at which it was undone. */
  redo(): Promise<void> {
    return this.#exclusively(() => this.#travel('redo'));
  }

  async #travel(to: Direction): Promise<void> {
    const { shown, playback, branches, feedback } = this;
    const edit = this.#history[to].at(-1);
    if (edit === undefined) {
      feedback.notice = `There is nothing to ${to}.`;
      return;
    }

    // Actions without steps come and go at the moment shown, so that their effect can be seen.
    const { name, added, version } = edit;
    const staysAtMoment = added > 0 && !this.returnsToActions;
    const moment = version.step?.time ?? (staysAtMoment ? playback.playsTo : version.time);
    const left = this.#keepVersion();
    if (moment !== undefined) playback.halt();

    const verb = to === 'undo' ? 'Undone' : 'Redone';
    const isDone = await branches.rewrite(moment, () =>
      branches.restore(version, `${verb}: ${name}`, () => {
        this.#history = afterTravel(this.#history, to, left);
        this.progress.tour = version.tour;
      }),
    );
    if (!isDone) return;

    await this.stepKeeper?.onRestored(renumbered(version.step, (all) => shown.actionIds(all)));
    const what = added > 0 ? `"${name}"` : name;
    feedback.notice = `${verb}: ${what}${added > 1 ? ' and what came with it' : ''}.`;
    await this.#reportDisplacedBranches();
  }
}

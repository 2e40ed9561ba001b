/**
 * Changes the run by hand: adds the visitor's actions, such as a crash or a request, moves them and
 * undoes them.
 */

import type { Action, ActionView } from '../../engine/core';
import { type Args, NOT_OF_TRACES } from '../../engine/protocol';
import { verbList } from '../exercises/verbs';
import type { Branches } from './branches.svelte';
import { type CommandQueue, withoutProxies } from './command-queue.svelte';
import type { Feedback } from './feedback.svelte';
import type { Playback } from './playback.svelte';
import type { ShownRun } from './shown-run.svelte';
import { type StepBookmark, type UndoGroup, UndoHistory } from './undo-history.svelte';

/**
 * The longest that a visitor's action is delayed by other events of the same instant, in
 * microseconds.
 */
export const ACTION_WAITS = 10;

/** An action, a pause between two actions in microseconds, or other work between them. */
export type Move = Action | { pause: number } | (() => Promise<unknown>);

/** An observer of the visitor's actions, which opens the steps that explain their consequences. */
export interface ActionListener {
  onActed(ids: readonly number[], actions: readonly Action[], isPromised: boolean): Promise<void>;
  /** The step that is shown or approached, if a walkthrough is open. */
  readonly bookmark: StepBookmark | undefined;
  /** Skips the rest of the motion toward a step. Returns undefined if there is none. */
  finishMotion(): Promise<void> | undefined;
  /** Called after an undo, with the step that was shown before the undone gesture. */
  onUndone(formerStep: StepBookmark | undefined): Promise<void>;
  /** Leaves a story's "What if". It is undefined in any other run. */
  readonly leaveWhatIf: (() => Promise<void>) | undefined;
  /** Returns the moment to show once an action is removed, if not the present one. */
  momentWithout(action: ActionView): number | undefined;
  /** Called before a change that no steps follow. */
  onOutdated(): void;
}

export class Actions {
  listener: ActionListener | undefined;
  /** Returns further actions that must come first. */
  actionsBefore: ((actions: readonly Action[]) => Move[]) | undefined;
  /** Called with the actions that were undone or removed. */
  onUndone: ((removed: readonly ActionView[]) => void) | undefined;
  /**
   * Carries out an action on the real cluster, or says why it can't. Only a live recording sets
   * this.
   */
  actOnCluster: ((action: Action) => Promise<boolean>) | undefined = $state.raw();
  /** Actions that the scenario file lacks, because the core has not answered them yet. */
  pending: readonly Action[] = [];
  /** The pending action that the core is working on. */
  current: Action | undefined;
  readonly history: UndoHistory;
  /** Whether an undo is in progress. The listener hears of it at its end. */
  isUndoing = false;
  /** Whether `group` is collecting actions. */
  #isGrouping = false;
  /** Settles when the last gesture or undo is done. It is undefined if none is in progress. */
  #lastChange: Promise<unknown> | undefined;

  constructor(
    private readonly shown: ShownRun,
    private readonly queue: CommandQueue,
    private readonly playback: Playback,
    private readonly branches: Branches,
    private readonly feedback: Feedback,
  ) {
    this.history = new UndoHistory(shown);
  }

  /**
   * Makes one undo of all actions and switches of injected bugs that `change` makes. Outside a
   * group, each call of `act`, `actAndExplain` or `carryOut` is one undo.
   */
  group<T>(change: () => Promise<T>): Promise<T> {
    if (this.#isGrouping) return change();
    return this.#record(async () => {
      this.#isGrouping = true;
      try {
        await this.listener?.finishMotion();
        return await change();
      } finally {
        this.#isGrouping = false;
      }
    });
  }

  #record<T>(change: () => Promise<T>): Promise<T> {
    const isOnRealCluster = this.shown.isReplay && this.actOnCluster !== undefined;
    if (this.#isGrouping || isOnRealCluster) return change();
    return this.#exclusively(() => {
      const end = this.history.begin(this.listener?.bookmark);
      return change().finally(end);
    });
  }

  /** Like `#record`, but returns false if another run has opened before the actions' turn. */
  #recordActions(act: () => Promise<boolean>): Promise<boolean> {
    const { opened } = this.shown;
    return this.#record(async () => opened === this.shown.opened && act());
  }

  /** Keeps changes from interleaving, since scripts and forms don't wait in the input queue. */
  #exclusively<T>(change: () => Promise<T>): Promise<T> {
    const done = this.queue
      .whileBusy(() => this.#lastChange?.then(change, change) ?? change())
      .finally(() => {
        if (this.#lastChange === done) this.#lastChange = undefined;
      });
    this.#lastChange = done;
    return done;
  }

  /**
   * Carries out the visitor's actions, and then opens or offers the steps that explain them.
   * Returns whether all worked.
   */
  act(...actions: Action[]): Promise<boolean> {
    return this.#recordActions(() => this.#actAndTell(actions, false));
  }

  /** Like `act`, but pauses the run and always opens the steps, for a button that promises them. */
  actAndExplain(...moves: Move[]): Promise<boolean> {
    return this.#recordActions(() => this.#actAndTell(moves, true));
  }

  async #actAndTell(moves: readonly Move[], isPromised: boolean): Promise<boolean> {
    const actions = moves.filter((move) => 'do' in move);
    // Act at the step whose text is shown, except on a message, which may have arrived by then.
    const isOnMessage = actions.some((action) => 'message' in action);
    const motion = isOnMessage ? undefined : this.listener?.finishMotion();
    if (motion) await motion;
    if (isPromised && this.playback.playing) this.playback.togglePlay();

    const prerequisites = this.actionsBefore?.(actions) ?? [];
    const { isReplay } = this.shown;
    if (!(await this.#actAll([...prerequisites, ...moves]))) return false;

    const ids = this.history.idsByHand;
    if (!isReplay && actions.length > 0)
      await this.listener?.onActed(ids.slice(-actions.length), actions, isPromised);
    return true;
  }

  /**
   * Like `act`, but opens no steps. It closes any open ones, because they would no longer be true.
   */
  carryOut(...actions: Action[]): Promise<boolean> {
    return this.#recordActions(() => {
      this.listener?.onOutdated();
      return this.#actAll(actions);
    });
  }

  /** Carries out several actions as one change. Stops at the first one that fails. */
  async #actAll(moves: readonly Move[]): Promise<boolean> {
    if (this.playback.isHeld()) return false;
    this.feedback.clear();
    for (const move of moves.flatMap((move) => this.#withWaking(move))) {
      if (typeof move === 'function') await move();
      else if (!('do' in move)) await this.playback.jump(move.pause);
      else if (!(await this.#actOnce(move))) return false;
    }
    return true;
  }

  /** Wakes a resting client before its workload, which it would otherwise never begin. */
  #withWaking(move: Move): Move[] {
    if (!('do' in move) || move.do !== 'workload') return [move];
    const client = this.shown.stage?.clients.find(({ id }) => id === move.client);
    return client?.isResting ? [{ do: 'wake_client', client: client.id }, move] : [move];
  }

  async #actOnce(action: Action): Promise<boolean> {
    if (this.shown.isReplay && action.do !== 'simulate') {
      if (this.actOnCluster) return this.actOnCluster(action);
      const ofRecording = this.shown.isObserved
        ? 'This recording only shows what its servers did.'
        : 'This is a recording. Continue as a simulation to change something.';
      this.feedback.notice = this.shown.trace ? NOT_OF_TRACES : ofRecording;
      return false;
    }

    const copy = withoutProxies(action);
    this.pending = [...this.pending, copy];
    this.shown.atStep = !this.playback.playing;
    const done = await this.queue
      .runCommand("That isn't possible", async () => {
        const { exercise } = this.shown;
        if (exercise && (await this.queue.engine.ask('forbids', copy))) {
          this.feedback.notice = forbiddenNotice(exercise.file.exercise.allow ?? []);
          return false;
        }

        this.current = copy;
        const update = await this.queue.engine
          .go(this.playback.updateOptions(), 'act', copy)
          .finally(() => {
            this.current = undefined;
          });

        this.feedback.problem = undefined;
        const oldBranch = update.result;
        const before = this.#byHand;
        this.playback.show(update);
        if (oldBranch !== undefined) {
          this.feedback.left = oldBranch;
          const dropped = before.filter(({ id }) =>
            this.#byHand.every((action) => action.id !== id),
          );
          this.feedback.notice = branchNotice(oldBranch, dropped);
          void this.branches.refresh();
        }
        return true;
      })
      .finally(() => {
        this.pending = this.pending.filter((other) => other !== copy);
      });
    return done ?? false;
  }

  /** Removes one action. The run continues without it, and the old run stays as a branch. */
  async removeAction(id: number): Promise<void> {
    const removed = this.shown.scenario?.actions.find((action) => action.id === id);
    const moment = removed && this.listener?.momentWithout(removed);
    const notice = `Removed: "${removed?.label}".`;
    const isDone = await this.#changeActions(notice, moment, 'removeAction', id);
    if (isDone && removed) this.onUndone?.([removed]);
  }

  /** Tells whether an action is among those that undo reverts next. */
  isInLastGroup(id: number): boolean {
    return this.history.last?.ids.includes(id) === true;
  }

  undoOrRemove(id: number): Promise<void> {
    return this.isInLastGroup(id) ? this.undo() : this.removeAction(id);
  }

  async moveAction(id: number, time: number): Promise<void> {
    await this.#changeActions('', undefined, 'moveAction', id, time);
  }

  readonly #byHand = $derived.by(
    () => this.shown.scenario?.actions.filter((action) => action.byHand) ?? [],
  );
  /** The action that the visitor added last. */
  readonly lastByHand = $derived(this.#byHand.toSorted((a, b) => a.id - b.id).at(-1));
  /**
   * The visitor's next action after the moment shown. It happens again on Play, unless the run is
   * changed.
   */
  readonly comesAgain = $derived.by(() =>
    this.#byHand.find(({ time }) => time > this.shown.time && time <= this.shown.headTime),
  );

  get canUndo(): boolean {
    return this.history.last !== undefined || this.listener?.leaveWhatIf !== undefined;
  }

  /** Reverts the visitor's last gesture, and returns to the step at which it was made. */
  undo(): Promise<void> {
    return this.#exclusively(async () => {
      const { last } = this.history;
      if (last) await this.#revert(last);
      else if (this.listener?.leaveWhatIf) await this.listener.leaveWhatIf();
      else this.feedback.notice = 'There is nothing to undo.';
    });
  }

  async #revert(group: UndoGroup): Promise<void> {
    const { ids, formerBugs, formerStep } = group;
    const undone = this.#byHand.filter(({ id }) => ids.includes(id));
    const bugs = formerBugs && [...formerBugs];
    const moment = formerStep?.time ?? this.playback.playsTo;
    if (moment !== undefined) this.playback.halt();

    this.isUndoing = true;
    const notice = undoNotice(undone);
    const isDone = await this.#changeActions(notice, moment, 'undo', Uint32Array.from(ids), bugs);
    this.isUndoing = false;
    if (!isDone) return;

    this.history.onUndone(group);
    this.onUndone?.(undone);
    await this.listener?.onUndone(formerStep);
  }

  /** Changes the past, and shows `moment` or else the present one. Returns whether that worked. */
  async #changeActions<M extends 'removeAction' | 'moveAction' | 'undo'>(
    notice: string,
    moment: number | undefined,
    method: M,
    ...args: Args<M>
  ): Promise<boolean> {
    const wanted = moment ?? this.playback.target ?? this.shown.time;
    const { playing } = this.playback;
    const { opened } = this.shown;
    const changed = this.playback.execute(method, ...args);
    // Both commands are queued at once, so that no query reaches the run before it has come this
    // far again.
    const seeking = this.playback.seek(wanted);
    const oldBranch = await changed;
    await seeking;
    if (opened !== this.shown.opened) return false;
    if (playing && !this.playback.playing) this.playback.togglePlay();
    if (oldBranch === undefined) return false;

    this.feedback.left = oldBranch;
    // Keep a notice that a later action of the visitor has set meanwhile.
    if (this.feedback.notice === '') this.feedback.notice = notice || branchNotice(oldBranch);
    void this.branches.refresh();
    return true;
  }
}

/** Returns the notice after an undo of these actions. Without any, only a bug was switched. */
function undoNotice(undone: readonly ActionView[]): string {
  const last = undone.at(-1);
  if (last === undefined) return 'Undone: switching the injected bug.';
  return `Undone: "${last.label}"${undone.length > 1 ? ' and what came with it' : ''}.`;
}

function forbiddenNotice(allowed: readonly string[]): string {
  if (allowed.length === 0) return 'This exercise allows no actions. Watch the run, and answer.';
  return `This exercise doesn't allow that. You may only: ${verbList(allowed)}.`;
}

/**
 * Returns the notice that the old run is now `oldBranch`, which alone keeps the `dropped`
 * later actions.
 */
function branchNotice(oldBranch: string | undefined, dropped: readonly ActionView[] = []): string {
  if (oldBranch === undefined) return '';
  const [first, ...others] = dropped;
  if (first === undefined) return `The old run is now branch "${oldBranch}".`;
  const what = `"${first.label}"${others.length > 0 ? ` and ${others.length} more` : ''}`;
  return `${what} now happen${others.length > 0 ? '' : 's'} only in branch "${oldBranch}".`;
}

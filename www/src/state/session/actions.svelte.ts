/**
 * Changes the run by hand: adds the visitor's actions, such as a crash or a request, moves them and
 * removes them.
 */

import type { Action, ActionView } from '../../engine/core';
import { type Args, NOT_OF_TRACES } from '../../engine/protocol';
import { verbList } from '../exercises/verbs';
import type { Branches } from './branches.svelte';
import { type CommandQueue, withoutProxies } from './command-queue.svelte';
import type { Edits } from './edits.svelte';
import type { Feedback } from './feedback.svelte';
import type { Playback } from './playback.svelte';
import type { ShownRun } from './shown-run.svelte';

/**
 * The longest that a visitor's action is delayed by other events of the same instant, in
 * microseconds.
 */
export const ACTION_WAITS = 10;

const SCRIPT_DROPPED = "This is your run now: the story's later actions won't happen.";

/** An action, a pause between two actions in microseconds, or other work between them. */
export type Move = Action | { pause: number } | (() => Promise<unknown>);

/** An observer of the visitor's actions, which opens the steps that explain their consequences. */
export interface ActionListener {
  onActed(ids: readonly number[], actions: readonly Action[], isPromised: boolean): Promise<void>;
  /** Whether the visitor's action takes the place of the scenario's later ones, as in a story. */
  readonly replacesScript: boolean;
  /** Skips the rest of the motion toward a step. Returns undefined if there is none. */
  finishMotion(): Promise<void> | undefined;
  /** Called after an action was moved or removed. With `keepsStep`, the current step stays so. */
  onRearranged(keepsStep: boolean): Promise<void>;
  /** Returns the moment to show once an action is removed, if not the present one. */
  momentWithout(action: ActionView): number | undefined;
  /** Called before a change that no steps follow. */
  onOutdated(): void;
}

export class Actions {
  listener: ActionListener | undefined;
  /** Returns further actions that must come first. */
  actionsBefore: ((actions: readonly Action[]) => Move[]) | undefined;
  /** Called with an action that was removed. */
  onRemoved: ((removed: ActionView) => void) | undefined;
  /**
   * Carries out an action on the real cluster, or says why it can't. Only a live recording sets
   * this.
   */
  actOnCluster: ((action: Action) => Promise<boolean>) | undefined = $state.raw();
  /** Actions that the scenario file lacks, because the core has not answered them yet. */
  pending: readonly Action[] = [];
  /** The pending action that the core is working on. */
  current: Action | undefined;

  constructor(
    private readonly shown: ShownRun,
    private readonly queue: CommandQueue,
    private readonly playback: Playback,
    private readonly branches: Branches,
    private readonly edits: Edits,
    private readonly feedback: Feedback,
  ) {}

  /**
   * Makes one edit of all that `change` does. Outside a group, each call of `act`, `actAndExplain`
   * or `carryOut` is one edit. Without a `name`, it is called after its last action.
   */
  group<T>(change: () => Promise<T>, name?: string): Promise<T | undefined> {
    return this.edits.group(name, async () => {
      await this.listener?.finishMotion();
      return change();
    });
  }

  /** Records `moves` as an edit, unless real servers carry them out. Returns `act`'s result. */
  async #record(moves: readonly Move[], act: () => Promise<boolean>): Promise<boolean> {
    const simulates = moves.some((move) => 'do' in move && move.do === 'simulate');
    if (this.shown.isReplay && this.actOnCluster && !simulates) return act();
    return (await this.edits.record(undefined, act)) ?? false;
  }

  /**
   * Carries out the visitor's actions, and then opens or offers the steps that explain them.
   * Returns whether all worked.
   */
  act(...actions: Action[]): Promise<boolean> {
    return this.#record(actions, () => this.#actAndTell(actions, false));
  }

  /** Like `act`, but pauses the run and always opens the steps, for a button that promises them. */
  actAndExplain(...moves: Move[]): Promise<boolean> {
    return this.#record(moves, () => this.#actAndTell(moves, true));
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

    const ids = this.shown.idsByHand;
    if (!isReplay && actions.length > 0)
      await this.listener?.onActed(ids.slice(-actions.length), actions, isPromised);
    return true;
  }

  /**
   * Like `act`, but opens no steps. It closes any open ones, because they would no longer be true.
   */
  carryOut(...actions: Action[]): Promise<boolean> {
    return this.#record(actions, () => {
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
        const method = this.listener?.replacesScript ? 'actInsteadOfScript' : 'act';
        const update = await this.queue.engine
          .go(this.playback.updateOptions(), method, copy)
          .finally(() => {
            this.current = undefined;
          });

        this.feedback.problem = undefined;
        const before = this.shown.scenario?.actions ?? [];
        this.playback.show(update);
        this.edits.onActionAdded(this.lastByHand?.label ?? '');
        if (update.result !== undefined) this.#reportBranch(update.result, before);
        return true;
      })
      .finally(() => {
        this.pending = this.pending.filter((other) => other !== copy);
      });
    return done ?? false;
  }

  /** Says that the old run is now `oldBranch`, and which of the actions `before` only it has. */
  #reportBranch(oldBranch: string, before: readonly ActionView[]): void {
    const present = new Set(this.shown.scenario?.actions.map(({ id }) => id));
    const dropped = before.filter(({ id }) => !present.has(id));
    if (dropped.some(({ byHand }) => !byHand)) this.edits.announce(SCRIPT_DROPPED, oldBranch);
    else {
      this.feedback.left = oldBranch;
      this.feedback.notice = branchNotice(oldBranch, dropped);
    }
    void this.branches.refresh();
  }

  /** Removes one action. The run continues without it, and the old run stays as a branch. */
  async removeAction(id: number): Promise<void> {
    const removed = this.shown.action(id);
    await this.edits.record(`removing "${removed?.label}"`, async () => {
      const moment = removed && this.listener?.momentWithout(removed);
      const notice = `Removed: "${removed?.label}".`;
      const isDone = await this.#rearrange(notice, moment, 'removeAction', id);
      if (isDone && removed) this.onRemoved?.(removed);
    });
  }

  /** Tells whether an action was added by the edit that Undo reverts next. */
  isOfLastEdit(id: number): boolean {
    const added = this.edits.toUndo?.added ?? 0;
    return added > 0 && this.shown.idsByHand.slice(-added).includes(id);
  }

  undoOrRemove(id: number): Promise<void> {
    return this.isOfLastEdit(id) ? this.edits.undo() : this.removeAction(id);
  }

  async moveAction(id: number, time: number): Promise<void> {
    const moved = this.shown.action(id);
    await this.edits.record(`moving "${moved?.label}"`, () =>
      this.#rearrange('', undefined, 'moveAction', id, time),
    );
  }

  /** The action that the visitor added last. */
  readonly lastByHand = $derived.by(() => this.shown.action(this.shown.idsByHand.at(-1)));
  /**
   * The visitor's next action after the moment shown. It happens again on Play, unless the run is
   * changed.
   */
  readonly comesAgain = $derived.by(() => {
    const { actionsByHand, time: now, headTime } = this.shown;
    return actionsByHand.find(({ time }) => time > now && time <= headTime);
  });

  /**
   * Moves or removes an action. Then it shows `moment`, or else the current step or the present
   * moment. Returns whether that worked.
   */
  async #rearrange<M extends 'removeAction' | 'moveAction'>(
    notice: string,
    moment: number | undefined,
    method: M,
    ...args: Args<M>
  ): Promise<boolean> {
    const change = () => this.playback.execute(method, ...args);
    const oldBranch = await this.branches.rewrite(moment, change);
    if (oldBranch === undefined) return false;
    await this.listener?.onRearranged(moment === undefined);

    this.feedback.left = oldBranch;
    // Keep a notice that a later action of the visitor has set meanwhile.
    if (this.feedback.notice === '') this.feedback.notice = notice || branchNotice(oldBranch);
    void this.branches.refresh();
    return true;
  }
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

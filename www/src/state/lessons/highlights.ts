/** Chooses the controls that get a ring while a lesson's goal is open. */
import type { Action } from '../../engine/core';
import type { Section } from '../panel-state.svelte';
import { clientElement, isIsolated, PLAY } from './conditions';
import type { FindControl, Goal, GoalContext, Pause } from './lesson';

/** The sections of a server's card that have the controls for these actions. */
export const SECTIONS: Partial<Record<Action['do'], Section>> = {
  change_membership: 'members',
  drift_clock: 'clock',
  recreate_cluster: 'disk',
};

/** Returns the CSS selectors of the controls to highlight. */
export function highlightsOf(goal: Goal, pause: Pause | undefined, run: GoalContext): string[] {
  const moves = movesOf(goal, pause, run);
  const target = pause?.move && moves[0] && targetOf(moves[0]);
  const controls = target ? [target] : (goal.highlight ?? []);
  return controls.flatMap((find) => inCard(find(run), moves, run) ?? []);
}

/** Returns the actions that lead toward the goal from here. */
export function movesOf(goal: Goal, pause: Pause | undefined, run: GoalContext): Action[] {
  const steps = pause?.move ? [pause.move] : (goal.show ?? []);
  return steps.flatMap((step) => step.act?.(run) ?? []);
}

/** Returns the client or the server whose card has the control for an action. */
function targetOf(action: Action): FindControl | undefined {
  if ('client' in action && action.client) return clientElement(action.client);
  return 'node' in action ? () => `[data-node="${action.node}"]` : undefined;
}

/**
 * Moves the highlight from a server to the button that meets the goal, if its card is open. Once
 * the server is isolated, the highlight moves to Play, because the same button would undo that.
 */
function inCard(
  selector: string | undefined,
  moves: readonly Action[],
  run: GoalContext,
): string | undefined {
  const node = run.nodes.find(({ id }) => selector === `[data-node="${id}"]`);
  if (node === undefined) return selector;
  const { id } = node;
  const verb = moves.find((action) => 'node' in action && action.node === id)?.do;
  if (verb === 'isolate' && isIsolated(run, id)) return PLAY(run);
  const { selected } = run;
  if (selected === undefined || !('node' in selected) || selected.node !== id) return selector;
  // The same button crashes and restarts.
  const fault = verb === 'restart' ? 'crash' : verb;
  return fault === 'crash' || fault === 'isolate' ? `[data-fault="${fault}"]` : selector;
}

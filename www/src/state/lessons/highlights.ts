/** Chooses the controls that get a ring while a lesson's goal is open. */
import type { Action } from '../../engine/core';
import { clientElement, isIsolated, PLAY } from './conditions';
import type { Goal, GoalContext, Pause } from './lesson';

/** Returns the CSS selectors of the controls to highlight. */
export function highlightsOf(goal: Goal, pause: Pause | undefined, run: GoalContext): string[] {
  const moves = movesOf(goal, pause, run);
  const [move] = moves;
  const selectors =
    pause?.move && move ? [targetOf(move, run)] : (goal.highlight ?? []).map((find) => find(run));
  return selectors.flatMap((selector) => inCard(selector, moves, run) ?? []);
}

/** Returns the actions that lead toward the goal from here. */
export function movesOf(goal: Goal, pause: Pause | undefined, run: GoalContext): Action[] {
  const steps = pause?.move ? [pause.move] : (goal.show ?? []);
  return steps.flatMap((step) => step.act?.(run) ?? []);
}

/** Returns the client or the server whose card has the control for an action. */
function targetOf(action: Action, run: GoalContext): string | undefined {
  if ('client' in action && action.client) return clientElement(action.client)(run);
  return 'node' in action ? `[data-node="${action.node}"]` : undefined;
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

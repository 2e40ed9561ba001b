/** Chooses the elements that get a ring while a lesson's goal is open. */
import { isIsolated, PLAY } from './conditions';
import { type Goal, isQuestion, type Question, type RunState } from './lesson';

/** Returns the CSS selectors of the elements to highlight. */
export function highlightsOf(goal: Goal | Question | undefined, run: RunState): string[] {
  if (goal === undefined || isQuestion(goal)) return [];
  return (goal.highlight ?? []).flatMap((find) => inCard(find(run), goal, run) ?? []);
}

/**
 * Moves the highlight from a server to the button that meets the goal, if its card is open. Once
 * the server is isolated, the highlight moves to Play, because the same button would undo that.
 */
function inCard(selector: string | undefined, goal: Goal, run: RunState): string | undefined {
  const node = run.nodes.find(({ id }) => selector === `[data-node="${id}"]`);
  if (node === undefined) return selector;
  const { id } = node;
  const actions = goal.show?.flatMap((step) => step.act?.(run) ?? []);
  const verb = actions?.find((action) => 'node' in action && action.node === id)?.do;
  if (verb === 'isolate' && isIsolated(run, id)) return PLAY(run);
  const { selected } = run;
  if (selected === undefined || !('node' in selected) || selected.node !== id) return selector;
  // The same button crashes and restarts.
  const fault = verb === 'restart' ? 'crash' : verb;
  return fault === 'crash' || fault === 'isolate' ? `[data-fault="${fault}"]` : selector;
}

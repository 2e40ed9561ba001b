/** What the page points at while a goal waits. */
import { isIsolated, PLAY } from './conditions';
import { type Goal, isQuestion, type Question, type RunState } from './lesson';

/** CSS selectors. */
export function highlightsOf(goal: Goal | Question | undefined, run: RunState): string[] {
  if (goal === undefined || isQuestion(goal)) return [];
  return (goal.highlight ?? []).flatMap((find) => inCard(find(run), goal, run) ?? []);
}

/**
 * While the card of a highlighted server is open: the button in it that does what the goal waits for. The same
 * button would undo it, so after that it is Play.
 */
function inCard(selector: string | undefined, goal: Goal, run: RunState): string | undefined {
  const node = run.nodes.find(({ id }) => selector === `[data-node="${id}"]`);
  if (node === undefined) return selector;
  const { id } = node;
  const actions = goal.show?.flatMap((step) => step.act?.(run) ?? []);
  const does = actions?.find((action) => 'node' in action && action.node === id)?.do;
  if (does === 'isolate' && isIsolated(run, id)) return PLAY(run);
  const { selected } = run;
  if (selected === undefined || !('node' in selected) || selected.node !== id) return selector;
  // The same button crashes and restarts.
  const fault = does === 'restart' ? 'crash' : does;
  return fault === 'crash' || fault === 'isolate' ? `[data-fault="${fault}"]` : selector;
}

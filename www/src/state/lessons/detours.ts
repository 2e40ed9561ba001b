/**
 * Finds out whether the learner has left a lesson's path. The texts are written for a run with only
 * the moves that the goals allow, and reads. After any other action, no goal is met, and the lesson
 * offers its way back instead of its text.
 */
import type { Action } from '../../engine/core';
import type { Goal, GoalContext, Move, RunAction, RunState } from './lesson';

const NOT_ASKED = "This task doesn't ask for that";

/** Returns what to say about the learner's detour, or undefined if there is none. */
export function detourIn(goal: Goal, { added, before, setup }: GoalContext): string | undefined {
  const { allows = [], allowsPast = false } = goal;
  if (setup !== before.setup)
    return 'This lesson is written for its own seed, settings and injected bugs.';
  if (!allowsPast && added.some(({ time }) => time < before.time))
    return 'You have changed the run before this task began, so it no longer fits the lesson.';
  if (allows === 'anything') return undefined;

  const tally = new Tally(allows, before);
  for (const action of added) {
    const objection = tally.add(action);
    if (objection !== undefined) return `${objection}: ${action.sentence.replace(/\.$/, '')}.`;
  }
  return undefined;
}

/** Counts the learner's actions against the moves of one goal. */
class Tally {
  /** The moves so far, each with the server or client that it was done to. */
  readonly #made: { move: Move; target: number | undefined }[] = [];

  constructor(
    private readonly moves: readonly Move[],
    /** The run in which targets have their roles. */
    private readonly before: RunState,
  ) {}

  /** Counts an action, or returns why it is not allowed. */
  add({ action: written, words = [], isRead }: RunAction): string | undefined {
    if (written == null) return NOT_ASKED;
    if (isRead) return undefined;

    const action = plainFormOf(written);
    const [name, ...args] = words;
    const verb = name?.toUpperCase() ?? action.do;
    const move = this.moves.find(({ verbs }) => verbs.some((allowed) => allowed === verb));
    if (move === undefined || move.value?.(action, this.before) === false) return NOT_ASKED;
    if (move.command && move.command !== [verb, ...args].join(' ')) return NOT_ASKED;
    const target = targetOf(action);
    if (move.target && (target === undefined || !move.target.has(target, this.before)))
      return `That was not ${move.target.name}`;

    const isRepeated = this.#made.some((made) => made.move === move && made.target === target);
    if (move.count !== 'any' && (isRepeated || !this.#isDue(move)))
      return 'That was once too often';
    const earlierMoves = this.moves.slice(0, this.moves.indexOf(move));
    if (earlierMoves.some((earlier) => this.#isDue(earlier))) return 'That came too early';

    this.#made.push({ move, target });
    return undefined;
  }

  /** Tells whether a move was made less often than it must be. */
  #isDue(move: Move): boolean {
    const { count = 1 } = move;
    return count !== 'any' && this.#made.filter((made) => made.move === move).length < count;
  }
}

/** Returns a partition with a side of one server as a move names it: as an isolation. */
function plainFormOf(action: Action): Action {
  if (action.do !== 'partition' || action.groups.length !== 2) return action;
  const [node] = action.groups.find((group) => group.length === 1) ?? [];
  return node === undefined ? action : { do: 'isolate', node };
}

function targetOf(action: Action): number | undefined {
  if ('client' in action) return action.client ?? undefined;
  return 'node' in action ? action.node : undefined;
}

/**
 * The exercise that a teacher is writing. It outlasts its panel, so that the run can change
 * meanwhile.
 */
import type { SvelteMap } from 'svelte/reactivity';
import type { Question } from '../../engine/core';

export interface DraftQuestion {
  ask: string;
  /** The choices, one in each line. */
  choices: string;
  /** The text of the right choice, or an empty string if the question is not graded. */
  right: string;
  /** Why each wrong choice is wrong, by its text. */
  reasons: SvelteMap<string, string>;
}

/** What the teacher has switched on or off; the rest has its default. */
type Switched = Record<string, boolean>;

export class Draft {
  name = $state('');
  task = $state('');
  questions: DraftQuestion[] = $state([]);
  /** Which actions belong to the solution, by their ids. The ids are valid for one run. */
  solution: Switched = $state({});
  goals: Switched = $state({});
  /** Which groups of actions students may use, by their names in `verbs.ts`. */
  groups: Switched = $state({});
  maxActions: number | null = $state(null);
  hidesBug = $state(false);
  /** The name of the rule that students must write, or an empty string for none. */
  rule = $state('');
  showsAnswers = $state(false);
  #run: number | undefined;

  /** Forgets the solution and the goals if they were chosen for another run. The texts stay. */
  useRun(run: number): void {
    if (this.#run !== run) {
      this.solution = {};
      this.goals = {};
    }
    this.#run = run;
  }
}

export const choicesOf = ({ choices }: DraftQuestion): string[] => [
  ...new Set(
    choices
      .split('\n')
      .map((line) => line.trim())
      .filter(Boolean),
  ),
];

export function toQuestion(question: DraftQuestion): Question {
  const { ask, right } = question;
  const choices = choicesOf(question);
  if (!choices.includes(right)) return { ask: ask.trim(), choices };
  const reasons = choices.map((choice) => question.reasons.get(choice)?.trim() ?? '');
  return { ask: ask.trim(), choices, right, ...(reasons.some(Boolean) && { reasons }) };
}

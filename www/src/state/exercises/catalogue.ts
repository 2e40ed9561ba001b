/**
 * The exercises that come with the playground, the easiest first. Each file is loaded when it is
 * opened.
 */
export interface ExerciseEntry {
  /** The name of its file, and its name in links. */
  id: string;
  title: string;
  about: string;
  /** The moments at which the run shows the answer to each question, in microseconds. */
  moments?: readonly number[];
  /** Hints for the rule that it asks for. Each gives away more than the one before. */
  hints?: readonly string[];
}

export const EXERCISES: readonly ExerciseEntry[] = [
  {
    id: 'predict-a-partition',
    title: 'Predict a partition',
    about: 'Answer three questions, then watch.',
    moments: [1_100_000, 3_000_000, 3_000_000],
  },
  {
    id: 'stale-read',
    title: 'Cause a stale read',
    about: 'Make a read miss a committed write.',
  },
  {
    id: 'reorder-writes',
    title: 'Reorder two writes',
    about: 'Make the earlier write the one that stays.',
  },
  {
    id: 'name-the-bug',
    title: 'Name the bug',
    about: 'Make a check fail, and say why it did.',
  },
  {
    id: 'repair-the-vote',
    title: 'Repair the vote rule',
    about: 'Write the rule that keeps committed entries.',
    hints: [
      "Suppose that one log has five entries, the last from term 1. Another has three, the last from term 2. The leader of term 2 was elected without the longer log's last entries, so they were never committed. Which log is newer?",
      'Compare `candidate_last_term` with `my_last_term` first. The last indexes decide only if those are equal. Join the two cases with `or`, in parentheses.',
    ],
  },
];

export const isExercise = (id: string | undefined): boolean =>
  EXERCISES.some((exercise) => exercise.id === id);

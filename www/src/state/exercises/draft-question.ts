/** A question as a teacher types it, and its form in an exercise's file. */
import type { Question } from '../../engine/core';

/** A line of the field Choices. Its reason and its mark stay with it while its text is edited. */
export interface ChoiceLine {
  text: string;
  isRight: boolean;
  /** Why the choice is wrong. */
  reason: string;
}

export interface DraftQuestion {
  ask: string;
  lines: ChoiceLine[];
}

/**
 * Returns the lines of the field after an edit. A line continues the earlier one with its text, if
 * possible in the same place. The other lines were edited, and continue the rest in order.
 */
export function editLines(earlier: readonly ChoiceLine[], typed: string): ChoiceLine[] {
  const unused = new Set(earlier);
  const take = (matches: (line: ChoiceLine) => boolean): ChoiceLine | undefined => {
    const found = [...unused].find(matches);
    if (found) unused.delete(found);
    return found;
  };

  const texts = typed.split('\n');
  const inPlace = texts.map((text, at) =>
    take((line) => line === earlier[at] && line.text === text),
  );
  const moved = texts.map((text, at) => inPlace[at] ?? take((line) => line.text === text));
  return texts.map((text, at) => {
    const { isRight = false, reason = '' } = moved[at] ?? take(() => true) ?? {};
    return { text, isRight, reason };
  });
}

/** Lists the lines that are choices: those that are neither empty nor repeated. */
export const choicesOf = ({ lines }: DraftQuestion): ChoiceLine[] =>
  lines.filter((line) => {
    const text = line.text.trim();
    return text !== '' && line === lines.find((other) => other.text.trim() === text);
  });

/** Returns the text of the right choice, or an empty string if the question is not graded. */
export const rightOf = ({ lines }: DraftQuestion): string =>
  lines.find(({ isRight }) => isRight)?.text.trim() ?? '';

export function toQuestion(question: DraftQuestion): Question {
  const ask = question.ask.trim();
  const lines = choicesOf(question);
  const choices = lines.map(({ text }) => text.trim());
  const right = rightOf(question);
  if (right === '') return { ask, choices };
  const reasons = lines.map(({ text, reason }) => (text.trim() === right ? '' : reason.trim()));
  return { ask, choices, right, ...(reasons.some(Boolean) && { reasons }) };
}

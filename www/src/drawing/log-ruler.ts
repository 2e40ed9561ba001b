/** The labels above the rows of the log strip, which name the terms and the cluster. */
import type { LogRow } from '../engine/core';
import { type LogAxis, textWidth } from './log-axis';

export interface RulerLabel {
  x: number;
  text: string;
}

/** Returns a label such as `term 2, n3 leads`. */
export function termLabel(
  term: number,
  leaderName: string | undefined,
  isCurrent: boolean,
): string {
  if (leaderName === undefined) return `term ${term}`;
  return `term ${term}, ${leaderName} ${isCurrent ? 'leads' : 'led'}`;
}

/**
 * Labels the terms of `log`, each where it begins. A snapshot may hide that place in `log`, so the
 * `others` are searched too. Where they begin to have other terms, a label says so.
 */
export function termLabels(
  log: LogRow | undefined,
  others: readonly LogRow[],
  axis: LogAxis,
  labelOf: (term: number) => string,
): RulerLabel[] {
  const shownIn = (row: LogRow | undefined): LogRow['entries'] =>
    (row?.entries ?? []).filter(
      ({ first, last, term }) => term > 0 && last > axis.lastFolded && first <= axis.lastCell,
    );
  const own = shownIn(log);
  const groups = [...own, ...others.flatMap(shownIn)];

  const starts = [...new Set(own.map(({ term }) => term))].map((term) => {
    const firsts = groups.flatMap((group) => (group.term === term ? group.first : []));
    return { term, index: Math.max(Math.min(...firsts), axis.lastFolded + 1) };
  });

  return starts.flatMap(({ term, index }, at) => {
    const end = starts[at + 1]?.index ?? Infinity;
    const conflicts = groups.filter(
      (group) => group.term !== term && group.first < end && group.last >= index,
    );
    const label = { x: axis.end(index - 1), text: labelOf(term) };
    if (conflicts.length === 0) return label;

    const from = Math.max(index, Math.min(...conflicts.map(({ first }) => first)));
    const conflict = { x: axis.end(from - 1), text: 'terms differ' };
    return from > index ? [label, conflict] : conflict;
  });
}

/** Puts the cluster's name at `left`. It shares the label of a term that would be in its way. */
export function withCluster(
  labels: readonly RulerLabel[],
  name: string,
  left: number,
): RulerLabel[] {
  const text = `this cluster: ${name}`;
  const [first, ...later] = labels;
  if (first && first.x < left + textWidth(text) + 8)
    return [{ x: left, text: `${text}, ${first.text}` }, ...later];
  return [{ x: left, text }, ...labels];
}

/** Drops each label that would run into the next one, or beyond `width`. */
export const withoutOverlaps = (labels: readonly RulerLabel[], width: number): RulerLabel[] =>
  labels.filter(({ x, text }, at) => x + textWidth(text) < (labels[at + 1]?.x ?? width));

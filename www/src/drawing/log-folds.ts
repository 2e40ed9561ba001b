/**
 * The axis of the view Logs, which decides which entries get a cell and which are folded:
 *
 *     [ 1 to 11 ] [12] [13] [ 14 to 40 ] [41] [42] [43]
 *                  first difference       newest entries
 *
 * A short log doesn't fold. A long one never folds a step's subject or the first difference. All
 * sizes are in pixels.
 */
import type { LogRow } from '../engine/core';
import { type LogAxis, lastOf } from './log-axis';

/** The least widths of columns in a long log, on a wide and on a narrow stage. */
const WIDTHS = {
  wide: { command: 124, term: 36, fold: 66, foldWithBar: 136 },
  narrow: { command: 100, term: 24, fold: 40, foldWithBar: 60 },
};
/** The width of a cell that needs no room for a command, as a share of a fold's. */
const SMALL_CELL = 0.7;
const MAX_PITCH = 160;
/** A log is short if each entry gets this width, and at most `SHORT_LOG` of them have commands. */
const MIN_PITCH = 17;
const SHORT_LOG = 12;
/** The room for all that another cluster's data has beyond the logs. */
const TAIL_WIDTH = 28;

interface Wishes {
  /** The indexes that must have a cell. */
  subject: readonly number[];
  /** Whether cells are wide enough for commands, and not only for terms. */
  hasCommands: boolean;
  narrow: boolean;
  fontSize: number;
}

/** A cell, or a fold if `isCell` is false. */
interface Column {
  first: number;
  last: number;
  isCell: boolean;
  width: number;
}

export const isForeign = (row: LogRow): boolean => row.bars.some(({ look }) => look === 'foreign');

/** Returns the first index at which two rows have different terms, and the first that one lacks. */
function firstDifferences(rows: readonly LogRow[]): { conflict: number; lacking: number } {
  const groups = rows.flatMap(({ entries }) => entries.filter(({ term }) => term > 0));
  // A conflict begins where one of its two ranges does.
  const conflicts = groups.filter(({ first, term }) =>
    groups.some((other) => other.term !== term && other.first <= first && first <= other.last),
  );
  const ends = rows.filter(({ kind }) => kind === 'own' || kind === 'log').map(lastOf);
  return {
    conflict: Math.min(...conflicts.map(({ first }) => first)),
    lacking: Math.min(...ends) + 1,
  };
}

/** Lists the columns of a long log. Spare room goes to the subject's neighbors, then the newest. */
function foldedColumns(
  rows: readonly LogRow[],
  head: number,
  width: number,
  { subject, hasCommands, narrow }: Wishes,
): Column[] {
  const widths = WIDTHS[narrow ? 'narrow' : 'wide'];
  const own = rows.filter((row) => !isForeign(row));
  const barEnds = rows.flatMap(({ bars }) => bars.map(({ last }) => last));
  const { conflict, lacking } = firstDifferences(own);
  // A fold ends wherever a row's look changes, so that no row ends in the middle of one.
  const stops = [...barEnds, ...own.flatMap((row) => [lastOf(row), row.commit ?? 0]), lacking];

  const columnsOf = (cells: readonly number[]): Column[] => {
    const ends = [...new Set([...stops, ...cells, ...cells.map((index) => index - 1)])]
      .filter((index) => index > 0 && index <= head)
      .sort((a, b) => a - b);
    return ends.map((last, at) => {
      const first = (ends[at - 1] ?? 0) + 1;
      if (cells.includes(last))
        return { first, last, isCell: true, width: hasCommands ? widths.command : widths.term };
      // A single entry between two stops gets a small cell.
      if (first === last) return { first, last, isCell: true, width: widths.fold * SMALL_CELL };
      const hasBar = at === 0 && barEnds.length > 0;
      return { first, last, isCell: false, width: hasBar ? widths.foldWithBar : widths.fold };
    });
  };

  const isHeld = (index: number): boolean =>
    own.some(({ entries }) => entries.some(({ first, last }) => first <= index && index <= last));
  const cells = [...(subject.length > 0 ? subject : [head]), conflict];
  const neighbors = subject.flatMap((index) => [index - 1, index + 1]);
  const newest = Array.from({ length: Math.ceil(width / widths.term) }, (_, at) => head - at);
  for (const index of [...neighbors, ...newest].filter(isHeld))
    if (totalWidth(columnsOf([...cells, index])) <= width) cells.push(index);
  return columnsOf(cells);
}

const totalWidth = (columns: readonly Column[]): number =>
  columns.reduce((sum, { width }) => sum + width, 0);

export function largeAxis(
  left: number,
  width: number,
  rows: readonly LogRow[],
  wishes: Wishes,
): LogAxis {
  const { hasCommands, narrow, fontSize } = wishes;
  const head = Math.max(0, ...rows.filter((row) => !isForeign(row)).map(lastOf));
  const room = width - (rows.some((row) => lastOf(row) > head) ? TAIL_WIDTH : 0);
  const kind = hasCommands ? 'command' : 'term';

  const isShort = head * MIN_PITCH <= room && (!hasCommands || head <= SHORT_LOG);
  // Cells for terms change their width only with every second entry, so that they move less often.
  const pitch = Math.min(MAX_PITCH, room / (hasCommands ? head : head + (head % 2)));
  const columns = isShort
    ? Array.from({ length: head }, (_, at) => ({
        first: at + 1,
        last: at + 1,
        isCell: true,
        width: pitch,
      }))
    : foldedColumns(rows, head, room, wishes);
  const maxStretch = MAX_PITCH / WIDTHS[narrow ? 'narrow' : 'wide'][kind];
  const stretch = isShort ? 1 : Math.min(maxStretch, room / totalWidth(columns));

  const end = (index: number): number => {
    if (index > head) return left + width;
    let x = left;
    for (const { first, last, width: wanted } of columns) {
      if (index < first) break;
      // An index inside a fold ends in its middle.
      x += wanted * stretch * (index < last ? 0.5 : 1);
    }
    return x;
  };
  const gaps = columns.flatMap(({ first, last, isCell }) =>
    isCell ? [] : [[first, last] as const],
  );
  return {
    left,
    hasCommands,
    showsTerms: true,
    fontSize,
    lastFolded: 0,
    lastCell: head,
    gaps,
    end,
    breakAt: undefined,
  };
}

/**
 * Maps log indexes to x coordinates, on an axis that all rows of the log strip share:
 *
 *     [ 1 to 40 ] [41] [42] [43] [44] // [ 45 to 1119 ]
 *        fold       a cell per entry  break    tail
 *
 * A fold is one cell for a range of entries. A bar is a snapshot or a file. The pitch is the
 * distance from one cell to the next. All sizes are in pixels.
 *
 * `logAxis`, `wholeAxis` and `commandAxis` make an axis whose cells show indexes, terms and
 * commands, respectively. `placeCells` and `placeBars` then lay out one row on it.
 */
import type { BarView, EntriesView, LogRow } from '../engine/core';

/** The gap between two cells, in pixels. */
export const GAP = 5;
/** The height that the strip adds during a walkthrough, for the rows that some steps add. */
export const WALKTHROUGH_SPARE_HEIGHT = 24;

/** The number of columns of `logAxis`. From `roomy` on, its fold and its tail get more of them. */
const COLUMNS = { min: 8, roomy: 13, preferred: 15 };
const TAIL_COLUMNS = { roomy: 3, tight: 2 };
/** The pitch of cells that show their indexes. */
const INDEX_PITCH = { min: 35, minForFourDigits: 39, max: 64 };
/** Where the break is drawn, as a fraction of the tail's first column. */
const BREAK_OFFSET = 0.3;
/** The columns for the folded older entries, which are enough for `snapshot to 1119`. */
const FOLD_COLUMNS = 3;
/** The columns for a snapshot's bar and the folded entries after it, side by side. */
const FOLD_COLUMNS_WITH_BAR = 5;
/** A log that ends this near to the others needs no break. */
const MAX_LEAD_WITHOUT_BREAK = 4;
/** The size of the strip's labels, and the average width of one of their letters, in pixels. */
const FONT_SIZE = 12;
const LETTER_WIDTH = 6.2;
/** The width that a label needs in addition to its text. */
const LABEL_PADDING = { min: 4, normal: 12, file: 20 };

/**
 * The part of a fold over which its indexes are spread, in fractions of its width. The rest stays
 * free for labels.
 */
interface Spread {
  start: number;
  length: number;
}
const INDEX_FOLD_SPREAD: Spread = { start: 0.42, length: 0.28 };
const COMMAND_FOLD_SPREAD: Spread = { start: 0.42, length: 0.16 };
const TAIL_SPREAD: Spread = { start: 0.6, length: 0.4 };

/** Returns where the `nth` of a fold's `count` entries ends, as a fraction of its width. */
const fractionOfFold = ({ start, length }: Spread, nth: number, count: number): number =>
  start + (length * nth) / count;

export interface LogAxis {
  left: number;
  hasCommands: boolean;
  /** Whether a number alone means a term, so that no fold or bar may show an index that way. */
  showsTerms?: boolean;
  /** The size of the labels in cells and bars, if it isn't the strip's. */
  fontSize?: number;
  /** The entries after `lastFolded`, up to `lastCell`, have cells. */
  lastFolded: number;
  lastCell: number;
  /** The ranges between those entries that are folded too, each as its first and last index. */
  gaps?: readonly (readonly [number, number])[];
  /** Where the axis breaks, if it does. */
  breakAt: number | undefined;
  /** Returns the x at which an index ends, including the gap after it. */
  end(index: number): number;
}

/** The indexes that the axis has to hold. */
export interface Extent {
  /** The newest entry of the running servers. */
  head: number;
  /** The highest index of all. */
  maxIndex: number;
  /** An index that must have a cell. */
  focus: number | undefined;
  /**
   * The index at which the shortest bar ends, which needs room for its label. A bar shows a
   * snapshot or a file.
   */
  shortestBar: number | undefined;
}

export const lastOf = ({ bars, entries }: LogRow): number =>
  Math.max(0, ...bars.map(({ last }) => last), entries.at(-1)?.last ?? 0);

/** Makes the usual axis, whose cells show their indexes. */
export function logAxis(left: number, width: number, extent: Extent): LogAxis {
  const { maxIndex, focus, shortestBar } = extent;
  const minPitch = extent.head > 999 ? INDEX_PITCH.minForFourDigits : INDEX_PITCH.min;
  const pitch = Math.max(
    minPitch,
    Math.min(INDEX_PITCH.max, Math.floor(width / COLUMNS.preferred)),
  );
  const columns = Math.max(COLUMNS.min, Math.floor(width / pitch));
  const isRoomy = columns >= COLUMNS.roomy;
  const head = maxIndex - extent.head <= MAX_LEAD_WITHOUT_BREAK ? maxIndex : extent.head;

  // Reserve columns for the fold at the left.
  const hasBars = shortestBar !== undefined;
  const hasFold = hasBars || maxIndex > columns;
  const barEndsInFold = hasBars && shortestBar < head - columns + FOLD_COLUMNS;
  const foldColumns = isRoomy && barEndsInFold ? FOLD_COLUMNS_WITH_BAR : FOLD_COLUMNS;
  const freeColumns = hasFold ? columns - foldColumns : columns;

  // Reserve columns for the tail, if the cells can't reach the highest index.
  const hidesFocus = (cells: number): boolean => focus !== undefined && focus <= head - cells;
  const hasTail = maxIndex > Math.max(head, freeColumns) || hidesFocus(freeColumns);
  const tailColumns = isRoomy ? TAIL_COLUMNS.roomy : TAIL_COLUMNS.tight;
  const cells = hasTail ? freeColumns - tailColumns : freeColumns;

  // The cells show the latest entries, or else those around the focus.
  let last = hasTail ? head : maxIndex;
  if (focus !== undefined && hidesFocus(cells)) last = focus + Math.floor(cells / 2);
  const lastFolded = Math.max(0, last - cells);
  const lastCell = lastFolded + cells;

  const foldWidth = lastFolded > 0 || hasBars ? foldColumns * pitch : 0;
  const tailWidth = tailColumns * pitch;
  const cellsEnd = left + foldWidth + cells * pitch;
  const end = (index: number): number => {
    if (index > lastCell)
      return (
        cellsEnd + tailWidth * fractionOfFold(TAIL_SPREAD, index - lastCell, maxIndex - lastCell)
      );
    if (index >= lastFolded) return left + foldWidth + (index - lastFolded) * pitch;
    if (index <= 0) return left;
    return left + foldWidth * fractionOfFold(INDEX_FOLD_SPREAD, index, lastFolded);
  };
  return {
    left,
    hasCommands: false,
    lastFolded,
    lastCell,
    end,
    breakAt: hasTail ? cellsEnd + pitch * BREAK_OFFSET : undefined,
  };
}

/** The distance from cell to cell if they show their terms, in pixels. */
const TERM_PITCH = { min: 22, max: 56 };

/** Makes an axis with a cell for each entry, as in the paper. Returns nothing if they don't fit. */
export function wholeAxis(left: number, width: number, extent: Extent): LogAxis | undefined {
  const pitch = Math.min(TERM_PITCH.max, Math.floor(width / extent.maxIndex));
  if (pitch < TERM_PITCH.min || extent.shortestBar !== undefined) return undefined;
  const end = (index: number): number => left + index * pitch;
  return {
    left,
    hasCommands: false,
    lastFolded: 0,
    lastCell: extent.maxIndex,
    end,
    breakAt: undefined,
  };
}

/** The distance from cell to cell if they show their commands, in pixels. */
const COMMAND_PITCH = { min: 128, besideNarrow: 122, max: 190 };
const FOLD_WIDTH = { entries: 56, withBar: 124 };
/** The extra width for a bar that goes far beyond all entries. */
const BAR_OVERHANG = 16;
/** The width of the one cell for all entries after those with commands. */
const TAIL_WIDTH = 48;

/** The distance from cell to cell, for an entry that shows only its index. */
const NARROW_PITCH = 28;

/**
 * Makes an axis of a few wide cells, and `narrow` ones between them. They end at the head, or
 * as much earlier as the `marked` entries need. If those are too far apart, only they have cells.
 */
export function commandAxis(
  left: number,
  width: number,
  extent: Extent,
  marked: readonly number[] = [],
  narrow: readonly number[] = [],
): LogAxis {
  const upTo = (last: number): LogAxis => commandAxisUpTo(last, left, width, extent, narrow);
  const showsMarked = ({ lastFolded }: LogAxis): boolean => lastFolded < Math.min(...marked);
  if (showsMarked(upTo(extent.head))) return upTo(extent.head);

  let last = Math.min(extent.head, Math.max(...marked));
  if (!showsMarked(upTo(last))) return markedAxis(left, width, extent, marked);
  while (last < extent.head && showsMarked(upTo(last + 1))) last += 1;
  return upTo(last);
}

/** Makes an axis with a cell for each marked entry, and a folded one for each range around them. */
function markedAxis(
  left: number,
  width: number,
  { head, maxIndex }: Extent,
  marked: readonly number[],
): LogAxis {
  const indexes = [...new Set(marked)].filter((index) => index <= head).sort((a, b) => a - b);
  const lastFolded = Math.min(...indexes) - 1;
  const lastCell = Math.max(...indexes);
  const folds = [...indexes, Math.max(head, maxIndex) + 1]
    .map((next, at) => [(indexes[at - 1] ?? 0) + 1, next - 1] as const)
    .filter(([first, last]) => first <= last);

  // A marked entry gets twice the width of a fold.
  const foldWidth = Math.min(COMMAND_PITCH.max / 2, width / (folds.length + 2 * indexes.length));
  const end = (index: number): number => {
    const cells = indexes.filter((markedIndex) => markedIndex <= index).length;
    // An index inside a fold ends in its middle.
    const begun = folds.filter(([first]) => first <= index).length;
    const ended = folds.filter(([, last]) => last <= index).length;
    return left + foldWidth * (2 * cells + (begun + ended) / 2);
  };
  const gaps = folds.filter(([first, last]) => first > lastFolded && last < lastCell);
  return { left, hasCommands: true, lastFolded, lastCell, gaps, end, breakAt: undefined };
}

function commandTailWidth(last: number, { head, maxIndex }: Extent): number {
  if (last < head) return TAIL_WIDTH;
  return maxIndex > head ? BAR_OVERHANG : 0;
}

/** Makes an axis of cells with commands, with as many entries up to `last` as fit. */
function commandAxisUpTo(
  last: number,
  left: number,
  width: number,
  extent: Extent,
  narrow: readonly number[],
): LogAxis {
  const { head, maxIndex, shortestBar } = extent;
  const countNarrow = (after: number, upTo: number): number =>
    narrow.filter((index) => index > after && index <= upTo).length;
  const rangeWidth = (after: number, upTo: number, pitch: number): number =>
    (upTo - after) * pitch - countNarrow(after, upTo) * (pitch - NARROW_PITCH);

  // The fold and the tail leave room for two commands, even on a phone.
  const preferredPitch = narrow.length > 0 ? COMMAND_PITCH.besideNarrow : COMMAND_PITCH.min;
  const tailWidth = commandTailWidth(last, extent);
  const hasLongLabels = shortestBar !== undefined || last > 99;
  const isRoomy = width - FOLD_WIDTH.withBar - tailWidth >= 2 * preferredPitch;
  const foldRoom = hasLongLabels && isRoomy ? FOLD_WIDTH.withBar : FOLD_WIDTH.entries;
  const cellRoom = Math.max(2 * NARROW_PITCH, width - foldRoom - tailWidth);
  const minPitch = Math.min(preferredPitch, Math.floor(cellRoom / 2));

  // Add cells backward from `last` while they fit. Any room that is left goes to later entries.
  let lastFolded = last;
  while (lastFolded > 0 && rangeWidth(lastFolded - 1, last, minPitch) <= cellRoom) lastFolded -= 1;
  const lastCell =
    last + Math.floor((cellRoom - rangeWidth(lastFolded, last, minPitch)) / minPitch);

  // The wide cells share what the narrow ones leave.
  const narrowCells = countNarrow(lastFolded, lastCell);
  const wideCells = Math.max(1, lastCell - lastFolded - narrowCells);
  const wideRoom = cellRoom - narrowCells * NARROW_PITCH;
  const pitch = Math.min(COMMAND_PITCH.max, Math.floor(wideRoom / wideCells));

  // Don't fold the first entries if their own cells take no more room than the fold.
  if (shortestBar === undefined && rangeWidth(0, lastFolded, pitch) <= foldRoom) lastFolded = 0;
  const foldWidth = lastFolded > 0 ? foldRoom : 0;

  const end = (index: number): number => {
    if (index > lastCell) return left + width - (index < head ? BAR_OVERHANG : 0);
    if (index <= 0) return left;
    if (index < lastFolded)
      return left + foldWidth * fractionOfFold(COMMAND_FOLD_SPREAD, index, lastFolded);
    return left + foldWidth + rangeWidth(lastFolded, index, pitch);
  };
  const breakAt =
    maxIndex > Math.max(head, lastCell) ? left + width - INDEX_WIDTH - BAR_OVERHANG : undefined;
  return { left, hasCommands: true, lastFolded, lastCell, end, breakAt };
}

export const isNarrow = ({ width }: Cell): boolean => width < NARROW_PITCH;

export const textWidth = (text: string): number => text.length * LETTER_WIDTH;
/** Returns the first text that fits into `width`, or an empty one. */
export const fitting = (width: number, ...texts: string[]): string =>
  texts.find((text) => textWidth(text) + LABEL_PADDING.min <= width) ?? '';

/** Returns how many times larger than in the strip the labels on an axis are. */
export const textScale = ({ fontSize = FONT_SIZE }: LogAxis): number => fontSize / FONT_SIZE;

/**
 * Returns the width from `x` to the end of `index`. It has a minimum, or a few folded entries would
 * vanish.
 */
const widthTo = (index: number, x: number, axis: LogAxis): number =>
  Math.max(GAP, axis.end(index) - GAP - x);

/** An entry, or many that are folded into one cell. */
export interface Cell extends EntriesView {
  x: number;
  width: number;
  text: string;
  folded: boolean;
}

/** What decides the cells of a row, or of the entries in a message. */
type Content = Pick<LogRow, 'bars' | 'entries' | 'commit'>;

/** Returns the last index that a row's bars cover, or 0 without bars. */
const lastInBars = ({ bars }: Content): number => Math.max(0, ...bars.map(({ last }) => last));

/** Lays out a row's entries from left to right. Folds leave out what a bar already covers. */
export function placeCells(row: Content, axis: LogAxis): Cell[] {
  const barsEnd = lastInBars(row);

  // Split the fold at the commit index, whose line would otherwise cross its text.
  const lastCommitted = Math.min(row.commit ?? 0, axis.lastFolded);
  const split = axis.hasCommands ? Math.max(barsEnd, lastCommitted) : barsEnd;
  const cells = [
    ...placeFold(row, axis, barsEnd + 1, split),
    ...placeFold(row, axis, split + 1, axis.lastFolded),
  ];

  let next = axis.lastFolded + 1;
  for (const [first, last] of axis.gaps ?? []) {
    cells.push(...placeEntries(row, axis, next, first - 1));
    cells.push(...placeFold(row, axis, Math.max(first, barsEnd + 1), last));
    next = last + 1;
  }
  cells.push(...placeEntries(row, axis, next, axis.lastCell));

  const tailStart = Math.max(barsEnd, axis.lastCell) + 1;
  return [...cells, ...placeFold(row, axis, tailStart, Number.POSITIVE_INFINITY)];
}

function placeCell(entries: EntriesView, axis: LogAxis): Cell {
  const x = axis.end(entries.first - 1);
  const text = entries.look === 'unreadable' ? '?' : String(entries.last);
  return { ...entries, x, width: widthTo(entries.last, x, axis), text, folded: false };
}

/** Returns a cell for each of the row's entries in a range, which includes both ends. */
function placeEntries(row: Content, axis: LogAxis, from: number, to: number): Cell[] {
  return row.entries.flatMap((group) => {
    const first = Math.max(group.first, from);
    const length = Math.max(0, Math.min(group.last, to) - first + 1);
    return Array.from({ length }, (_, offset) =>
      placeCell({ ...group, first: first + offset, last: first + offset }, axis),
    );
  });
}

/** Returns the shortest label for a fold or a bar that ends at `last`. */
const hintAt = (last: number, { showsTerms }: LogAxis): string => (showsTerms ? '…' : `${last}`);

/** Returns one cell for all of the row's entries in a range, or no cell if it has none there. */
function placeFold(row: Content, axis: LogAxis, from: number, to: number): Cell[] {
  const groups = row.entries.filter(({ first, last }) => last >= from && first <= to);
  const firstGroup = groups[0];
  const lastGroup = groups.at(-1);
  if (firstGroup === undefined || lastGroup === undefined || from > to) return [];

  const first = Math.max(from, firstGroup.first);
  const last = Math.min(to, lastGroup.last);
  const look = groups.every((group) => group.look === firstGroup.look) ? firstGroup.look : 'stored';
  const differs = groups.some((group) => group.differs);
  const term = groups.every((group) => group.term === firstGroup.term) ? firstGroup.term : 0;
  const cell = placeCell({ first, last, term, look, differs }, axis);

  // A few entries after a long snapshot take the room for their label from its bar.
  const barsEnd = lastInBars(row);
  if (barsEnd > 0 && first === barsEnd + 1 && last <= axis.lastFolded) {
    const end = axis.end(last) - GAP;
    const wanted = Math.min(textWidth(`to ${last}`) + LABEL_PADDING.normal, (end - axis.left) / 2);
    cell.width = Math.max(cell.width, wanted);
    cell.x = end - cell.width;
  }

  const single = axis.showsTerms ? `entry ${last}` : `${last}`;
  const range = first === last ? single : `${first} to ${last}`;
  const fullText = look === 'skipped' ? `${range} skipped` : range;
  const texts = [fullText, range, `to ${last}`, range.replace(' to ', '–'), hintAt(last, axis)];
  return [{ ...cell, text: fitting(cell.width / textScale(axis), ...texts), folded: true }];
}

export interface Bar extends BarView {
  x: number;
  width: number;
  /** As much of its label as has room. */
  text: string;
  /** The x at which the first cell covers the bar, or else the bar's end. */
  free: number;
}

/** The room for the index at the end of a hatched bar. */
export const INDEX_WIDTH = 44;

export function placeBars(
  row: LogRow,
  cells: readonly Cell[],
  axis: LogAxis,
  /** Returns descriptions of a bar's content for its label, the preferred one first. */
  describeContent?: (bar: BarView) => readonly string[],
): Bar[] {
  const scale = textScale(axis);
  return row.bars.map((bar) => {
    const { first, last, label, short, look } = bar;
    const x = first <= 1 ? axis.left : axis.end(first - 1);
    const nextCellX = cells.find((cell) => cell.first > last)?.x ?? Number.POSITIVE_INFINITY;
    const rangeWidth = Math.min(widthTo(last, x, axis), Math.max(GAP, nextCellX - GAP - x));
    const width = look === 'file' ? textWidth(label) * scale + LABEL_PADDING.file : rangeWidth;

    const contents = describeContent?.(bar) ?? [];
    const texts = [...contents.map((content) => `${label}: ${content}`), label, short];
    const free = Math.min(x + width, cells[0]?.x ?? Number.POSITIVE_INFINITY);
    const text =
      look === 'foreign'
        ? fitting(width / scale - INDEX_WIDTH - LABEL_PADDING.normal, ...texts)
        : fitting((free - x) / scale, ...texts, `to ${last}`, hintAt(last, axis));
    return { ...bar, x, width, text, free };
  });
}

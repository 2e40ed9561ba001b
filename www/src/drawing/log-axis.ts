/**
 * The axis of indexes that all rows of the log strip share. From the left: older entries folded into one cell,
 * a cell for each entry, and after a break whatever lies far beyond them.
 */
import type { BarView, EntriesView, LogRow } from '../engine/core';

/** The gap between two cells, in pixels. */
export const GAP = 5;
/** The height that the strip adds during a walkthrough, for the rows that some steps add. */
export const WALKTHROUGH_SPARE_HEIGHT = 32;
const COLUMNS = 15;
/** The columns for the folded older entries, which are enough for `snapshot to 1119`. */
const OLDER_COLUMNS = 3;
/** The columns for a snapshot's bar and the folded entries after it, side by side. */
const OLDER_COLUMNS_WITH_BAR = 5;
/** A log that ends this near to the others needs no break. */
const NEAR = 4;
/** The average width of a letter of a label, in pixels. */
const LETTER = 6.2;

export interface LogAxis {
  left: number;
  hasCommands: boolean;
  /** The entries after `older`, up to `newest`, have cells. */
  older: number;
  newest: number;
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
  far: number;
  /** An index that must have a cell. */
  focus: number | undefined;
  /** The index at which the shortest bar ends, which needs room for its label. A bar shows a snapshot or a file. */
  shortestBar: number | undefined;
}

export const lastOf = ({ bars, entries }: LogRow): number =>
  Math.max(0, ...bars.map(({ last }) => last), entries.at(-1)?.last ?? 0);

/** Makes the usual axis, whose cells show their indexes. */
export function logAxis(left: number, width: number, extent: Extent): LogAxis {
  const { far, focus, shortestBar } = extent;
  const hasBars = shortestBar !== undefined;
  const pitch = Math.max(extent.head > 999 ? 39 : 35, Math.min(64, Math.floor(width / COLUMNS)));
  const columns = Math.max(8, Math.floor(width / pitch));
  const head = far - extent.head <= NEAR ? far : extent.head;
  const folds = hasBars || far > columns;
  const foldsBar = hasBars && columns > 12 && shortestBar < head - columns + OLDER_COLUMNS;
  const olderColumns = foldsBar ? OLDER_COLUMNS_WITH_BAR : OLDER_COLUMNS;
  const room = folds ? columns - olderColumns : columns;
  const farColumns = columns > 12 ? 3 : 2;

  const isHidden = (cells: number): boolean => focus !== undefined && focus <= head - cells;
  const breaks = far > Math.max(head, room) || isHidden(room);
  const cells = breaks ? room - farColumns : room;
  const last = isHidden(cells) ? (focus ?? 0) + Math.floor(cells / 2) : breaks ? head : far;
  const older = Math.max(0, last - cells);
  const newest = older + cells;

  const olderWidth = older > 0 || hasBars ? olderColumns * pitch : 0;
  const cellsEnd = left + olderWidth + cells * pitch;
  // An index within a folded part is kept away from its edges, to leave room for the labels beside it.
  const end = (index: number): number => {
    if (index < older)
      return left + (index <= 0 ? 0 : olderWidth * (0.42 + (0.28 * index) / older));
    if (index <= newest) return left + olderWidth + (index - older) * pitch;
    return cellsEnd + farColumns * pitch * (0.6 + (0.4 * (index - newest)) / (far - newest));
  };
  return {
    left,
    hasCommands: false,
    older,
    newest,
    end,
    breakAt: breaks ? cellsEnd + pitch * 0.3 : undefined,
  };
}

/** The distance from cell to cell if they show their terms, in pixels. */
const TERM_PITCH = { least: 22, most: 56 };

/** Makes an axis with a cell for each entry, as in the paper. Returns nothing if they don't fit. */
export function wholeAxis(left: number, width: number, extent: Extent): LogAxis | undefined {
  const pitch = Math.min(TERM_PITCH.most, Math.floor(width / extent.far));
  if (pitch < TERM_PITCH.least || extent.shortestBar !== undefined) return undefined;
  const end = (index: number): number => left + index * pitch;
  return { left, hasCommands: false, older: 0, newest: extent.far, end, breakAt: undefined };
}

/** The distance from cell to cell if they show their commands, in pixels. */
const COMMAND_PITCH = { least: 128, besideNarrow: 122, most: 190 };
const OLDER_WIDTH = { entries: 56, withBar: 124 };
/** The extra width for a bar that goes far beyond all entries. */
const FAR_WIDTH = 16;
/** The width of the one cell for all entries after those with commands. */
const NEWER_WIDTH = 48;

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
  const upTo = (last: number): LogAxis => cellsUpTo(last, left, width, extent, narrow);
  const showsMarked = ({ older }: LogAxis): boolean => older < Math.min(...marked);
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
  { head, far }: Extent,
  marked: readonly number[],
): LogAxis {
  const indexes = [...new Set(marked)].filter((index) => index <= head).sort((a, b) => a - b);
  const older = Math.min(...indexes) - 1;
  const newest = Math.max(...indexes);
  const folds = [...indexes, Math.max(head, far) + 1]
    .map((next, at) => [(indexes[at - 1] ?? 0) + 1, next - 1] as const)
    .filter(([first, last]) => first <= last);

  // A marked entry gets twice the width of a fold.
  const foldWidth = Math.min(COMMAND_PITCH.most / 2, width / (folds.length + 2 * indexes.length));
  const end = (index: number): number => {
    const cells = indexes.filter((markedIndex) => markedIndex <= index).length;
    const begun = folds.filter(([first]) => first <= index).length;
    const ended = folds.filter(([, last]) => last <= index).length;
    return left + foldWidth * (2 * cells + (begun + ended) / 2);
  };
  const gaps = folds.filter(([first, last]) => first > older && last < newest);
  return { left, hasCommands: true, older, newest, gaps, end, breakAt: undefined };
}

/** Makes an axis of cells with commands, with as many entries up to `last` as fit. */
function cellsUpTo(
  last: number,
  left: number,
  width: number,
  { head, far, shortestBar }: Extent,
  narrow: readonly number[],
): LogAxis {
  // The folded parts at both ends leave room for two commands, even on a phone.
  const usual = narrow.length > 0 ? COMMAND_PITCH.besideNarrow : COMMAND_PITCH.least;
  const tail = last < head ? NEWER_WIDTH : far > head ? FAR_WIDTH : 0;
  const hasLongLabels = shortestBar !== undefined || last > 99;
  const isRoomy = width - OLDER_WIDTH.withBar - tail >= 2 * usual;
  const reserved = hasLongLabels && isRoomy ? OLDER_WIDTH.withBar : OLDER_WIDTH.entries;
  const room = Math.max(2 * NARROW_PITCH, width - reserved - tail);
  const least = Math.min(usual, Math.floor(room / 2));

  const narrowIn = (after: number, upTo: number): number =>
    narrow.filter((index) => index > after && index <= upTo).length;
  const span = (after: number, upTo: number, pitch: number): number =>
    (upTo - after) * pitch - narrowIn(after, upTo) * (pitch - NARROW_PITCH);
  let older = last;
  while (older > 0 && span(older - 1, last, least) <= room) older -= 1;
  const newest = last + Math.floor((room - span(older, last, least)) / least);
  const cells = Math.max(1, newest - older - narrowIn(older, newest));
  const pitch = Math.min(COMMAND_PITCH.most, Math.floor((room - span(older, newest, 0)) / cells));
  // Don't fold the older entries if their own cells take no more room than the folded one.
  if (shortestBar === undefined && span(0, older, pitch) <= reserved) older = 0;

  const folded = older > 0 ? reserved : 0;
  const end = (index: number): number => {
    if (index > newest) return left + width - (index < head ? FAR_WIDTH : 0);
    if (index <= 0) return left;
    // An index within the folded part is kept near its middle, to leave room for the labels on both sides.
    if (index < older) return left + folded * (0.42 + (0.16 * index) / older);
    return left + folded + span(older, index, pitch);
  };
  const breakAt = far > Math.max(head, newest) ? left + width - INDEX_WIDTH - FAR_WIDTH : undefined;
  return { left, hasCommands: true, older, newest, end, breakAt };
}

export const isNarrow = ({ width }: Cell): boolean => width < NARROW_PITCH;

export const textWidth = (text: string): number => text.length * LETTER;
/** Returns the first text that fits into `width`, or an empty one. */
export const fitting = (width: number, ...texts: string[]): string =>
  texts.find((text) => textWidth(text) + 4 <= width) ?? '';

/** Returns the width from `x` to the end of `index`. It has a minimum, or a few folded entries would vanish. */
const widthTo = (index: number, x: number, axis: LogAxis): number =>
  Math.max(GAP, axis.end(index) - GAP - x);

/** An entry, or many that are folded into one cell. */
export interface Cell extends EntriesView {
  x: number;
  width: number;
  text: string;
  folded: boolean;
}

export function placeCells(row: LogRow, axis: LogAxis): Cell[] {
  const covered = Math.max(0, ...row.bars.map(({ last }) => last));
  const place = (group: EntriesView): Cell => {
    const x = axis.end(group.first - 1);
    const text = group.look === 'unreadable' ? '?' : String(group.last);
    return { ...group, x, width: widthTo(group.last, x, axis), text, folded: false };
  };

  const fold = (from: number, to: number): Cell[] => {
    const those = row.entries.filter(({ first, last }) => last >= from && first <= to);
    const oldest = those[0];
    const newest = those.at(-1);
    if (oldest === undefined || newest === undefined || from > to) return [];
    const first = Math.max(from, oldest.first);
    const last = Math.min(to, newest.last);
    const look = those.every((group) => group.look === oldest.look) ? oldest.look : 'stored';
    const differs = those.some((group) => group.differs);
    const cell = place({ first, last, term: 0, look, differs });
    // A few entries after a long snapshot take the room for their label from its bar.
    if (covered > 0 && first === covered + 1 && last <= axis.older) {
      const end = axis.end(last) - GAP;
      const wanted = Math.min(textWidth(`to ${last}`) + 12, (end - axis.left) / 2);
      cell.width = Math.max(cell.width, wanted);
      cell.x = end - cell.width;
    }
    const range = first === last ? `${last}` : `${first} to ${last}`;
    const long = look === 'skipped' ? `${range} skipped` : range;
    const texts = [long, range, `to ${last}`, range.replace(' to ', '–'), `${last}`];
    return [{ ...cell, text: fitting(cell.width, ...texts), folded: true }];
  };

  const singles = (from: number, to: number): Cell[] =>
    row.entries.flatMap((group) => {
      const first = Math.max(group.first, from);
      const length = Math.max(0, Math.min(group.last, to) - first + 1);
      return Array.from({ length }, (_, at) =>
        place({ ...group, first: first + at, last: first + at }),
      );
    });

  const middle: Cell[] = [];
  let next = axis.older + 1;
  for (const [first, last] of axis.gaps ?? []) {
    middle.push(...singles(next, first - 1), ...fold(Math.max(first, covered + 1), last));
    next = last + 1;
  }
  middle.push(...singles(next, axis.newest));

  const after = Math.max(covered, axis.newest) + 1;
  // Split the folded entries at the commit index, whose line would otherwise cross their text.
  const split = axis.hasCommands
    ? Math.max(covered, Math.min(row.commit ?? 0, axis.older))
    : covered;
  return [
    ...fold(covered + 1, split),
    ...fold(split + 1, axis.older),
    ...middle,
    ...fold(after, Number.POSITIVE_INFINITY),
  ];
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
  holds?: (bar: BarView) => readonly string[],
): Bar[] {
  return row.bars.map((bar) => {
    const { first, last, label, short, look } = bar;
    const held = holds?.(bar) ?? [];
    const texts = [...held.map((text) => `${label}: ${text}`), label, short];
    const x = first <= 1 ? axis.left : axis.end(first - 1);
    const next = cells.find((cell) => cell.first > last)?.x ?? Number.POSITIVE_INFINITY;
    const covered = Math.min(widthTo(last, x, axis), Math.max(GAP, next - GAP - x));
    const width = look === 'file' ? textWidth(label) + 20 : covered;
    const free = Math.min(x + width, cells[0]?.x ?? Number.POSITIVE_INFINITY);
    const text =
      look === 'foreign'
        ? fitting(width - INDEX_WIDTH - 12, ...texts)
        : fitting(free - x, ...texts, `to ${last}`, `${last}`);
    return { ...bar, x, width, text, free };
  });
}

/** Stacks the rows of logs: closely in the strip, and over the whole height in the view Logs. */
import { USUAL_SERVERS } from './geometry';
import { WALKTHROUGH_SPARE_HEIGHT } from './log-axis';

/** The heights in pixels of the ruler above the rows, and of a line of text below a row. */
const RULER = 18;
const TEXT_LINE = 15;
/** The least distance from row to row, and the one below which rows use small type. */
const MIN_PITCH = 16;
const COMPACT_PITCH = 21;

/** What the layout needs to know of a row. */
interface Row {
  row: { applied?: number | undefined };
  /** The line under the row. It may be empty. */
  below: string;
  /** Whether the view Logs has marks under the row, such as the next index. */
  hasMarks: boolean;
}

/** A row with its place. `textY` is the baseline of the line below it, relative to `y`. */
export type Placed<R> = R & { y: number; height: number; textY: number };

interface Room {
  narrow: boolean;
  /** Whether the strip keeps one height, as it does throughout a walkthrough. */
  isFixed: boolean;
  /** The height at the strip's bottom that a sheet covers. */
  covered: number;
  /** Whether the ruler stays even if a sheet leaves too little room. */
  needsRuler: boolean;
  /** Whether some step adds a row with a label below it, as the tour's last one does. */
  needsLine: boolean;
}

export interface LogsLayout<R> {
  servers: { rows: Placed<R>[]; top: number; height: number }[];
  /** The height of a server's first row, and the gap that follows any row. */
  cellHeight: number;
  gap: number;
  /** Whether the rows use small type. */
  compact: boolean;
  hasRuler: boolean;
  /** Whether each server's height ends with room for a line about its cache. */
  hasLine?: boolean;
  /** The height that the rows need. Beyond `fixedHeight`, they scroll. */
  height: number;
  fixedHeight: number | undefined;
}

function usualPitch(servers: number, narrow: boolean): number {
  if (servers > 5) return MIN_PITCH;
  if (servers > 4) return narrow ? 19 : 22;
  return 24;
}

const textHeight = ({ row, below }: Row): number =>
  below !== '' || row.applied != null ? TEXT_LINE : 0;
const leastHeight = (rows: readonly Row[]): number =>
  rows.reduce((sum, row) => sum + MIN_PITCH + textHeight(row), RULER);

/**
 * Places the rows of each server. Where they don't fit, they first lose the lines below them, then
 * the ruler, and then move closer together.
 */
export function layoutLogs<R extends Row>(
  given: readonly (readonly R[])[],
  { narrow, isFixed, covered, needsRuler, needsLine }: Room,
): LogsLayout<R> {
  const count = given.length;
  const usual = usualPitch(count, narrow);
  // Even the closest rows leave room for two more.
  const leastRoom = Math.max(count * usual + WALKTHROUGH_SPARE_HEIGHT, (count + 2) * MIN_PITCH);
  const rowsHeight = leastRoom + (needsLine && !narrow ? TEXT_LINE : 0);
  const fixedHeight = isFixed ? RULER + rowsHeight : undefined;
  const room = (fixedHeight ?? Infinity) - covered;

  const hasLines = leastHeight(given.flat()) <= room;
  const kept = given.map((rows) => rows.map((row) => (hasLines ? row : { ...row, below: '' })));
  const all = kept.flat();
  const hasRuler = needsRuler || covered === 0 || leastHeight(all) <= room;
  let y = hasRuler ? RULER : 0;
  const free = all.reduce((left, row) => left - textHeight(row), room - y);
  const pitch = Math.max(MIN_PITCH, Math.min(usual, Math.floor(free / Math.max(1, all.length))));
  const compact = pitch < COMPACT_PITCH;
  const gap = compact ? 2 : 4;
  const cellHeight = pitch - gap;

  const servers = kept.map((rows) => {
    const top = y;
    const placed = rows.map((row) => {
      const rowY = y;
      y += pitch + textHeight(row);
      return { ...row, y: rowY, height: cellHeight, textY: cellHeight + 13 };
    });
    return { rows: placed, top, height: y - top };
  });
  const height = count === 0 ? RULER + USUAL_SERVERS * pitch : y;
  return { servers, cellHeight, gap, compact, hasRuler, height, fixedHeight };
}

/** The heights in the view Logs. A lane is the room under a row, for marks or a line of text. */
const LARGE = {
  ruler: 26,
  minCell: 16,
  maxCell: 76,
  gap: 6,
  lane: 20,
  tightLane: 16,
  maxSpare: 36,
};
/** The height of a server's further rows, as a share of its first one. */
const FURTHER_ROW = 0.66;
/** The lowest cell height that leaves room for wide lanes and a line about each cache. */
const ROOMY_CELL = 40;

/**
 * Spreads the rows of each server over `room`. With `wantsLine`, each server ends with a line about
 * its cache, if there is room for that.
 */
export function fillWithLogs<R extends Row>(
  given: readonly (readonly R[])[],
  room: number,
  wantsLine: boolean,
): LogsLayout<R> {
  const shareOf = (place: number): number => (place === 0 ? 1 : FURTHER_ROW);
  const under = ({ below, hasMarks }: Row, place: number, lane: number): number => {
    if (below !== '') return lane + (hasMarks ? TEXT_LINE : LARGE.gap);
    // A first row always has a lane, so that nothing moves when a leader is elected.
    return hasMarks || place === 0 ? lane : LARGE.gap;
  };
  const shares = given.flatMap((rows) => rows.map((_, place) => shareOf(place)));
  const sum = (numbers: number[]): number => numbers.reduce((total, part) => total + part, 0);
  const cellWith = (lane: number, line: number): number => {
    const lanes = given.flatMap((rows) => rows.map((row, place) => under(row, place, lane)));
    return (room - LARGE.ruler - sum(lanes) - given.length * line) / Math.max(1, sum(shares));
  };

  const hasLine = wantsLine && cellWith(LARGE.lane, LARGE.lane) >= ROOMY_CELL;
  const line = hasLine ? LARGE.lane : 0;
  const lane = cellWith(LARGE.lane, line) >= ROOMY_CELL ? LARGE.lane : LARGE.tightLane;
  const fitting = cellWith(lane, line);
  const cellHeight = Math.max(LARGE.minCell, Math.min(LARGE.maxCell, Math.floor(fitting)));
  const left = Math.max(0, (fitting - cellHeight) * sum(shares));
  const spare = Math.min(LARGE.maxSpare, Math.floor(left / Math.max(1, given.length)));

  let y = LARGE.ruler;
  const servers = given.map((rows) => {
    const top = y;
    const placed = rows.map((row, place) => {
      const height = Math.max(LARGE.minCell, Math.floor(cellHeight * shareOf(place)));
      const textY = height + (row.hasMarks ? 28 : 15);
      const rowY = y;
      y += height + under(row, place, lane);
      return { ...row, y: rowY, height, textY };
    });
    const height = y + line - top;
    y += line + spare;
    return { rows: placed, top, height };
  });
  return {
    servers,
    cellHeight,
    gap: LARGE.gap,
    compact: false,
    hasRuler: true,
    hasLine,
    height: y - spare,
    fixedHeight: room,
  };
}

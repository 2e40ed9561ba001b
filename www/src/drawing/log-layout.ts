/** Stacks the rows of the log strip, in the height that they may take. */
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
  /** The line under the row, which replaces the column of notes. It may be empty. */
  below: string;
}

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
  servers: { rows: (R & { y: number })[]; top: number; height: number }[];
  /** The distance from row to row. */
  pitch: number;
  cellHeight: number;
  /** Whether the rows use small type. */
  compact: boolean;
  hasRuler: boolean;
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

  const servers = kept.map((rows) => {
    const top = y;
    const placed = rows.map((row) => {
      const rowY = y;
      y += pitch + textHeight(row);
      return { ...row, y: rowY };
    });
    return { rows: placed, top, height: y - top };
  });
  const height = count === 0 ? RULER + USUAL_SERVERS * pitch : y;
  const cellHeight = pitch - (compact ? 2 : 4);
  return { servers, pitch, cellHeight, compact, hasRuler, height, fixedHeight };
}

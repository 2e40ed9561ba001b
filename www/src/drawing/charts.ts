/**
 * Lays out the lines and names in the view Charts. The core chooses the charts and calculates their
 * values.
 */
import type { ChartView } from '../engine/core';
import { formatBytes, withThousands } from './format';
import type { Span } from './time-axis';

/** Formats a value with its unit, such as `174`, `61 kB`, `90%` or `16 ms`. */
export function measureText(value: number | null | undefined, unit: string): string {
  if (value === null || value === undefined) return '–';
  if (unit === 'bytes') return formatBytes(Math.round(value)).replace(/(\d{2,})\.\d /, '$1 ');
  const number = withThousands(value < 9.95 ? Number(value.toFixed(1)) : Math.round(value));
  if (unit === '%') return `${number}%`;
  return unit === '' ? number : `${number}\u00a0${unit}`;
}

/** Returns the index of the span that contains `time`, given the ends of a series' spans. */
export function spanAt(until: readonly number[], time: number): number {
  const index = until.findIndex((end) => end >= time);
  return index === -1 ? until.length - 1 : index;
}

export interface ChartLine {
  server: number;
  path: string;
  /** Where the name of the server stands, right of the line's end. */
  name: { x: number; y: number } | undefined;
}

/** The top of a chart, as a multiple of its highest value. */
const HEADROOM = 1.06;
const NAME_HEIGHT = 13;
const NAME_WIDTH = 20;
/** Where a name's baseline begins: relative to its line's end, or above a line in its way. */
const NAME_OFFSET = { x: 7, y: 4, aboveLine: 6 };

/**
 * Returns a line for each server, the highest visible value, and the function that maps a value to
 * its y.
 */
export function layoutChart(
  { servers: values }: ChartView,
  until: readonly number[],
  servers: readonly number[],
  { from, to }: Span,
  { width, height }: { width: number; height: number },
): { lines: ChartLine[]; most: number; heightOf: (value: number) => number } {
  const isVisible = (index: number): boolean =>
    (until[index] ?? 0) >= from && (until[index - 1] ?? 0) <= to;
  const visible = values.flatMap((row) => row.filter((_, index) => isVisible(index)));
  const most = Math.max(0, ...visible.map((value) => value ?? 0));
  // Leave 6% of room above the highest value. If all values are 0, divide by 1.
  const heightOf = (value: number): number => height - (height * value) / (most * HEADROOM || 1);
  const x = (index: number): number => (((until[index] ?? 0) - from) / (to - from || 1)) * width;

  const lines = values.map((row, serverIndex): ChartLine => {
    let path = '';
    // The index of the last value drawn, or -1 before the first. A missing value breaks the line.
    let end = -1;
    row.forEach((value, index) => {
      if (value === undefined || value === null || !isVisible(index)) return;
      const continuesLine = end === index - 1 && end >= 0;
      path += `${continuesLine ? 'L' : 'M'}${x(index).toFixed(1)} ${heightOf(value).toFixed(1)}`;
      end = index;
    });

    const last = row[end];
    const name =
      last === undefined
        ? undefined
        : { x: Math.min(x(end), width) + NAME_OFFSET.x, y: heightOf(last) + NAME_OFFSET.y };
    // The name of a line that ended earlier stands above the lines that go on there.
    if (name && end < until.length - 1 && row[end + 1] == null) {
      const others = values.flatMap((other) =>
        other.flatMap((value, index) =>
          value != null && index >= end && x(index) < name.x + NAME_WIDTH ? [heightOf(value)] : [],
        ),
      );
      for (const line of others.sort((a, b) => b - a))
        if (line > name.y - NAME_HEIGHT && line < name.y + NAME_OFFSET.y)
          name.y = line - NAME_OFFSET.aboveLine;
    }
    return { server: servers[serverIndex] ?? 0, path, name };
  });

  separateNames(lines, height);
  return { lines, most, heightOf };
}

/** Moves overlapping names apart vertically, but not below the chart. */
function separateNames(lines: readonly ChartLine[], height: number): void {
  const names = lines.flatMap(({ name }) => (name ? [name] : [])).sort((a, b) => a.y - b.y);
  const isNear = (a: { x: number }, b: { x: number }): boolean => Math.abs(a.x - b.x) < NAME_WIDTH;
  names.forEach((name, index) => {
    const above = names.slice(0, index).findLast((other) => isNear(name, other));
    if (above) name.y = Math.max(name.y, above.y + NAME_HEIGHT);
  });
  names.reverse().forEach((name, index) => {
    const below = names.slice(0, index).findLast((other) => isNear(name, other));
    name.y = Math.min(name.y, below ? below.y - NAME_HEIGHT : height + NAME_OFFSET.y);
  });
}

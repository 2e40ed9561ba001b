/**
 * Lays out the lines and names in the view Charts. The core chooses the charts and calculates their
 * values.
 */
import type { ChartView } from '../engine/core';
import type { Span } from './time-axis';
import { formatBytes, withThousands } from './words';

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
  const place = until.findIndex((end) => end >= time);
  return place === -1 ? until.length - 1 : place;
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
  const isVisible = (place: number): boolean =>
    (until[place] ?? 0) >= from && (until[place - 1] ?? 0) <= to;
  const visible = values.flatMap((row) => row.filter((_, place) => isVisible(place)));
  const most = Math.max(0, ...visible.map((value) => value ?? 0));
  // Leave 6% of room above the highest value. If all values are 0, divide by 1.
  const heightOf = (value: number): number => height - (height * value) / (most * HEADROOM || 1);
  const x = (place: number): number => (((until[place] ?? 0) - from) / (to - from || 1)) * width;

  const lines = values.map((row, at): ChartLine => {
    let path = '';
    // The index of the last value drawn, or -1 before the first. A missing value breaks the line.
    let end = -1;
    row.forEach((value, place) => {
      if (value === undefined || value === null || !isVisible(place)) return;
      const follows = end === place - 1 && end >= 0;
      path += `${follows ? 'L' : 'M'}${x(place).toFixed(1)} ${heightOf(value).toFixed(1)}`;
      end = place;
    });

    const last = row[end];
    const name =
      last === undefined ? undefined : { x: Math.min(x(end), width) + 7, y: heightOf(last) + 4 };
    // The name of a line that ended earlier stands above the lines that go on there.
    if (name && end < until.length - 1 && row[end + 1] == null) {
      const others = values.flatMap((other) =>
        other.flatMap((value, place) =>
          value != null && place >= end && x(place) < name.x + NAME_WIDTH ? [heightOf(value)] : [],
        ),
      );
      for (const line of others.sort((a, b) => b - a))
        if (line > name.y - NAME_HEIGHT && line < name.y + 4) name.y = line - 6;
    }
    return { server: servers[at] ?? 0, path, name };
  });

  separateNames(lines, height);
  return { lines, most, heightOf };
}

/** Moves overlapping names apart vertically, but not below the chart. */
function separateNames(lines: readonly ChartLine[], height: number): void {
  const names = lines.flatMap(({ name }) => (name ? [name] : [])).sort((a, b) => a.y - b.y);
  const isNear = (a: { x: number }, b: { x: number }): boolean => Math.abs(a.x - b.x) < NAME_WIDTH;
  names.forEach((name, place) => {
    const above = names.slice(0, place).findLast((other) => isNear(name, other));
    if (above) name.y = Math.max(name.y, above.y + NAME_HEIGHT);
  });
  names.reverse().forEach((name, place) => {
    const below = names.slice(0, place).findLast((other) => isNear(name, other));
    name.y = Math.min(name.y, below ? below.y - NAME_HEIGHT : height + 4);
  });
}

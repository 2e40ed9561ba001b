/** The hit rate as a curve, with a point for each span of time that had reads. */
import type { HitsView } from '../engine/core';

export interface HitRateCurve {
  path: string;
  /** The hit rate of the latest spans in percent, or undefined without reads. */
  latest: number | undefined;
  /** The hit rate of all reads, in percent. */
  overall: number;
  reads: number;
}

const RECENT_SPANS = 5;
/**
 * The least number of spans on the axis, so that a short curve is not stretched to the whole width.
 */
const MIN_SPANS = 20;

export function hitRateCurve(series: HitsView, width: number, height: number): HitRateCurve {
  const spans = Math.max(MIN_SPANS, series.hits.length);
  const points: string[] = [];
  series.hits.forEach((hits, index) => {
    const reads = hits + (series.misses[index] ?? 0);
    if (reads === 0) return;
    const x = ((index + 0.5) / spans) * width;
    const y = height - (hits / reads) * height;
    points.push(`${points.length === 0 ? 'M' : 'L'}${x.toFixed(1)} ${y.toFixed(1)}`);
  });

  const recent = hitRate(series.hits.slice(-RECENT_SPANS), series.misses.slice(-RECENT_SPANS));
  const overall = hitRate(series.hits, series.misses);
  return {
    // A single point becomes a line of length 0, whose round ends show as a dot.
    path: points.length === 1 ? `${points[0]}h0` : points.join(''),
    latest: recent.reads === 0 ? undefined : recent.percent,
    overall: overall.percent,
    reads: overall.reads,
  };
}

export function hitRate(hits: readonly number[], misses: readonly number[]) {
  const sum = (counts: readonly number[]): number =>
    counts.reduce((total, count) => total + count, 0);
  const found = sum(hits);
  const missed = sum(misses);
  const reads = found + missed;
  return { reads, percent: reads === 0 ? 0 : Math.round((found / reads) * 100) };
}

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

export function hitRateCurve(found: HitsView, width: number, height: number): HitRateCurve {
  const spans = Math.max(MIN_SPANS, found.hits.length);
  const points: string[] = [];
  found.hits.forEach((hits, at) => {
    const all = hits + (found.misses[at] ?? 0);
    if (all === 0) return;
    const x = ((at + 0.5) / spans) * width;
    const y = height - (hits / all) * height;
    points.push(`${points.length === 0 ? 'M' : 'L'}${x.toFixed(1)} ${y.toFixed(1)}`);
  });

  const recent = hitRate(found.hits.slice(-RECENT_SPANS), found.misses.slice(-RECENT_SPANS));
  const overall = hitRate(found.hits, found.misses);
  return {
    // A single point becomes a line of length 0, whose round ends show as a dot.
    path: points.length === 1 ? `${points[0]}h0` : points.join(''),
    latest: recent.reads === 0 ? undefined : recent.percent,
    overall: overall.percent,
    reads: overall.reads,
  };
}

export function hitRate(hits: readonly number[], misses: readonly number[]) {
  const sum = (of: readonly number[]): number => of.reduce((total, count) => total + count, 0);
  const found = sum(hits);
  const missed = sum(misses);
  const reads = found + missed;
  return { reads, percent: reads === 0 ? 0 : Math.round((found / reads) * 100) };
}

<script lang="ts">
import { formatDuration } from '../../drawing/format';
/**
 * A story's chart on the stage, with two lines: what the cluster has committed, and what one server
 * has stored.
 */
import type { LagPoint, LagView } from '../../engine/core';

interface Props {
  lag: LagView;
  now: number;
  width: number;
  height: number;
}
let { lag, now, width, height }: Props = $props();

type Line = 'committed' | 'stored';
/** The margins in pixels. The right one holds the names of the lines. */
const MARGIN = { left: 12, right: 108, top: 12, bottom: 19 };
const LINE_HEIGHT = 14;

const past = $derived(lag.points.filter(({ time }) => time <= now));
const last = $derived(past.at(-1));
const end = $derived(Math.max(1, lag.points.at(-1)?.time ?? 0));
const maxIndex = $derived(
  Math.max(1, ...lag.points.flatMap((point) => [point.committed, point.stored])),
);
const floor = $derived(height - MARGIN.bottom);
const x = (time: number): number =>
  MARGIN.left + ((width - MARGIN.left - MARGIN.right) * time) / end;
const y = (index: number): number => floor - ((floor - MARGIN.top) * index) / maxIndex;
const polyline = (points: readonly LagPoint[], line: Line): string =>
  points.map((point) => `${x(point.time)},${y(point[line])}`).join(' ');
</script>

{#if last}
  {const upper = $derived(Math.min(y(last.committed) + 4, floor - LINE_HEIGHT - 3))}
  {const lower = $derived(Math.min(floor - 3, Math.max(y(last.stored) + 4, upper + LINE_HEIGHT)))}
  <svg
    {width}
    {height}
    role="img"
    aria-label="Entries over time: {last.committed} committed, {last.stored} on n{lag.server}"
    data-lag
  >
    <text x={MARGIN.left} y="18">Entries over time</text>
    <path d="M{x(0)} {floor}H{x(end)}" />
    <text x={x(0)} y={height - 5}>0</text>
    <text x={x(last.time)} y={height - 5} text-anchor="middle">{formatDuration(last.time)}</text>
    <polygon points="{polyline(past, 'committed')} {polyline(past.toReversed(), 'stored')}" />
    <g>
      <polyline points={polyline(past, 'committed')} />
      <text x={x(last.time) + 6} y={upper}>{last.committed} committed</text>
    </g>
    <g class="behind">
      <polyline points={polyline(past, 'stored')} />
      <text x={x(last.time) + 6} y={lower}>{last.stored} on n{lag.server}</text>
    </g>
  </svg>
{/if}

<style>
text {
  font-size: 12px;
  fill: var(--soft);
}
path {
  stroke: var(--wire);
}
polygon {
  fill: color-mix(in srgb, var(--warn) 12%, transparent);
}
polyline {
  fill: none;
  stroke: currentColor;
  stroke-width: 2;
  stroke-linejoin: round;
}
g text {
  font-weight: 600;
  fill: currentColor;
}
.behind {
  color: var(--warn);
}
</style>

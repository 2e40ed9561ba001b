<script lang="ts">
import type { LogRow } from '../core/core';
import type { Point, StageLayout } from '../drawing/geometry';
import { lastOf } from '../drawing/log-axis';
import Hatch from '../ui/Hatch.svelte';

/** Beside a server that checks its disk: the thing on that disk which matters most. */
interface Props {
  at: Point;
  stage: StageLayout;
  rows: readonly LogRow[];
}
let { at, stage, rows }: Props = $props();
const hatch = $props.id();

const [WIDTH, HEIGHT, DISTANCE] = [140, 68, 22];
/** The room that clients take at the left, in pixels. */
const CLIENTS = 80;

const bars = $derived(rows.flatMap((row) => row.bars).filter(({ last }) => last > 0));
const hasLog = $derived(rows.some(({ entries }) => entries.length > 0));
const bar = $derived(bars.find(({ look }) => look !== 'intact') ?? (hasLog ? undefined : bars[0]));
const last = $derived(bar?.last ?? Math.max(0, ...rows.map(lastOf)));
const text = $derived(
  last === 0 ? 'no entries' : `${bar?.isSnapshot ? 'snapshot' : 'log'} to ${last}`,
);
/** On the outer side if there is room, else on the inner one; undefined if it would cover something. */
const x = $derived.by(() => {
  const [before, after] = [at.x - stage.radius - DISTANCE - WIDTH, at.x + stage.radius + DISTANCE];
  const isFree = (from: number): boolean => {
    const covers = (other: Point, reach: number): boolean =>
      Math.abs(other.x - from - WIDTH / 2) < WIDTH / 2 + reach &&
      Math.abs(other.y - at.y) < HEIGHT / 2 + reach;
    return (
      from > stage.left + 8 &&
      from + WIDTH < stage.right - 8 &&
      !stage.nodes.some((other) => covers(other, stage.radius + 4)) &&
      !stage.clients.some((client) => covers(client, CLIENTS / 2))
    );
  };
  return (at.x < stage.middle ? [before, after] : [after, before]).find(isFree);
});
</script>

{#if x !== undefined}
  <g transform="translate({x} {at.y - HEIGHT / 2})" aria-hidden="true" data-recovery-disk>
    <Hatch id={hatch} />
    <path class="wire" d="M{x < at.x ? WIDTH + 3 : 6 - DISTANCE} {HEIGHT / 2}h{DISTANCE - 9}" />
    <rect class="card" width={WIDTH} height={HEIGHT} rx="10" />
    <text class="soft" x="12" y="21">its disk</text>
    <rect
      class="content {bar?.look ?? (last > 0 ? 'log' : 'unusable')}"
      style:fill={bar?.look === 'foreign' ? `url(#${hatch})` : undefined}
      x="12"
      y="29"
      width={WIDTH - 24}
      height="14"
      rx="3"
    />
    <text x="12" y="58">{text}</text>
  </g>
{/if}

<style>
g {
  pointer-events: none;
}
text {
  fill: var(--ink);
  font-size: 12px;
  font-weight: 500;
  text-anchor: start;
}
text.soft {
  fill: var(--soft);
  font-weight: 400;
}
.card,
.wire {
  fill: var(--card);
  stroke: var(--warn);
  stroke-width: 1.2;
}
.wire {
  stroke-dasharray: 2 4;
}
.content {
  fill: var(--snapshot);
}
.log {
  fill: var(--wire);
}
.foreign,
.unusable {
  fill: none;
  stroke: var(--soft);
}
.unusable {
  stroke-dasharray: 4 3;
}
</style>

<script lang="ts">
import type { Box, Point } from '../../drawing/geometry';
import { lastOf } from '../../drawing/log-axis';
/**
 * A small card beside a recovering server on the stage, with the snapshot or log on its disk that
 * matters most.
 */
import type { LogRow } from '../../engine/core';
import Hatch from '../../ui/Hatch.svelte';

interface Props {
  at: Point;
  /** The box of the server's cache, which is free until it has recovered. */
  room: Box;
  rows: readonly LogRow[];
}
let { at, room, rows }: Props = $props();
const hatch = $props.id();

const WIDTH = 140;
const HEIGHT = 68;

const bars = $derived(rows.flatMap((row) => row.bars).filter(({ last }) => last > 0));
const hasLog = $derived(rows.some(({ entries }) => entries.length > 0));
const bar = $derived(bars.find(({ look }) => look !== 'intact') ?? (hasLog ? undefined : bars[0]));
const last = $derived(bar?.last ?? Math.max(0, ...rows.map(lastOf)));
const text = $derived(
  last === 0 ? 'no entries' : `${bar?.isSnapshot ? 'snapshot' : 'log'} to ${last}`,
);
const x = $derived(room.right < at.x ? room.right - WIDTH : room.left);
const y = $derived(room.top > at.y ? room.top : (room.top + room.bottom - HEIGHT) / 2);
</script>

<g transform="translate({x} {y})" aria-hidden="true" data-recovery-disk>
  <Hatch id={hatch} />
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
.card {
  fill: var(--card);
  stroke: var(--warn);
  stroke-width: 1.2;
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

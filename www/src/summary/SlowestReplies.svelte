<script lang="ts">
import type { SummaryView } from '../core/core';
import { ticks } from '../drawing/time-axis';
import { formatDuration, formatTime } from '../drawing/words';
import { pointIn } from '../ui/scale.svelte';

/** A bar for each part of the run. Those of an incident have its number. */
let { summary, ontime }: { summary: SummaryView; ontime: (time: number) => void } = $props();

const LEFT = 56;
const TOP = 22;
const BASE = 132;
/** Of a number above the bars, in pixels. */
const NUMBER_ROOM = 16;
let width = $state(0);

const pitch = $derived(Math.max(1, width - LEFT) / summary.bars.length);
const slowest = $derived(Math.max(...summary.bars.map((bar) => bar.slowest)));
/** A quiet run has low bars. */
const most = $derived(Math.max(50_000, slowest));
const lines = $derived.by(() => {
  const power = 10 ** Math.floor(Math.log10(most / 2));
  const every = ([5, 4, 3, 2].find((by) => 2 * by * power <= most) ?? 1) * power;
  return [0, every, 2 * every, 3 * every].filter((value) => value <= most);
});
const y = (value: number): number => BASE - ((BASE - TOP) * value) / most;
const bars = $derived(
  summary.bars
    .map((bar, at) => ({
      ...bar,
      x: LEFT + at * pitch,
      top: Math.min(BASE - 2, y(bar.slowest)),
      time: (at * summary.end) / summary.bars.length,
    }))
    .filter((bar) => bar.slowest > 0),
);
const numbers = $derived.by(() => {
  const placed: typeof bars = [];
  for (const bar of bars.filter(({ incident }) => incident != null).sort((a, b) => a.top - b.top))
    if (
      placed.every(
        ({ incident, x }) => incident !== bar.incident && Math.abs(x - bar.x) > NUMBER_ROOM,
      )
    )
      placed.push(bar);
  return placed;
});
const times = $derived(
  ticks(
    { span: { from: 0, to: summary.end }, begin: LEFT, end: width, vertical: false },
    width < 500 ? 44 : 110,
  ).filter(({ at }) => at < width - 30),
);
</script>

<figure bind:clientWidth={width}>
  <figcaption class="soft small">Slowest reply</figcaption>
  <div
    role="presentation"
    onpointerup={(event) =>
      ontime(((pointIn(event.currentTarget, event).x - LEFT) / (width - LEFT)) * summary.end)}
  >
    <svg
      role="img"
      aria-label="The slowest reply took {formatDuration(slowest)}"
      height={BASE + 24}
      data-picture
    >
      {#each lines as value (value)}
        <path d="M{LEFT} {y(value)}H{width}" />
        <text x={LEFT - 10} y={y(value) + 4} text-anchor="end">{formatDuration(value)}</text>
      {/each}
      {#each bars as { x, top, time, slowest, incident } (x)}
        <g data-tip="{formatTime(time)}: {formatDuration(slowest)}">
          <rect class="room" {x} y={TOP} width={pitch} height={BASE - TOP} />
          <rect
            class:incident={incident != null}
            x={x + pitch * 0.15}
            y={top}
            width={pitch * 0.7}
            height={BASE - top}
            rx="1"
          />
        </g>
      {/each}
      {#each numbers as { x, top, incident } (x)}
        <text class="number" x={x + pitch / 2} y={top - 7} text-anchor="middle">
          {(incident ?? 0) + 1}
        </text>
      {/each}
      {#each width > 0 ? times : [] as { at, text } (at)}
        <text x={at} y={BASE + 20} text-anchor="middle">{text}</text>
      {/each}
    </svg>
  </div>
</figure>

<style>
svg {
  display: block;
  width: 100%;
}
path {
  stroke: var(--line);
}
text {
  fill: var(--soft);
  font-size: 12px;
}
.number {
  fill: var(--ink);
  font-size: 13px;
  font-weight: 700;
}
g {
  cursor: pointer;
}
rect {
  fill: var(--soft);
}
.incident {
  fill: var(--warn);
}
.room {
  fill: transparent;
}
g:hover .room {
  fill: var(--hover);
}
</style>

<script lang="ts">
import { formatDuration, formatTime, withThousands } from '../../drawing/format';
import { ticks } from '../../drawing/time-axis';
/**
 * The chart in the view Summary. Each period of the run has a bar for its slowest reply, and one
 * below for its failed commands. The highest bar of an incident has that incident's number.
 */
import type { SummaryView } from '../../engine/core';
import { pointIn } from '../../ui/scale.svelte';

let { summary, ontime }: { summary: SummaryView; ontime: (time: number) => void } = $props();

const LEFT = 56;
const TOP = 22;
/**
 * The height of the bars of failed commands, and that of their whole row with its title and
 * numbers.
 */
const FAILED_HEIGHT = 30;
const FAILED_ROOM = 82;
/** The width of a number above the bars, in pixels. */
const NUMBER_ROOM = 16;
let width = $state(0);

interface Bar {
  x: number;
  top: number;
  incident: number | undefined;
  tip: string;
}

const mostFailed = $derived(Math.max(...summary.bars.map((bar) => bar.failed)));
/** The baseline of the upper bars. `bottom` is that of the lowest row. */
const base = $derived(mostFailed > 0 ? 96 : 132);
const bottom = $derived(mostFailed > 0 ? base + FAILED_ROOM : base);

const pitch = $derived(Math.max(1, width - LEFT) / summary.bars.length);
const slowest = $derived(Math.max(...summary.bars.map((bar) => bar.slowest)));
/** The top of the scale. It is at least 50 ms, so that a quiet run has low bars. */
const scaleMax = $derived(Math.max(50_000, slowest));
/** The values of the horizontal grid lines: 0 and two or three multiples of a round duration. */
const lines = $derived.by(() => {
  const power = 10 ** Math.floor(Math.log10(scaleMax / 2));
  const interval = ([5, 4, 3, 2].find((by) => 2 * by * power <= scaleMax) ?? 1) * power;
  return [0, interval, 2 * interval, 3 * interval].filter((value) => value <= scaleMax);
});
const y = (value: number): number => base - ((base - TOP) * value) / scaleMax;

const barAt = (index: number, top: number, incident: number | undefined, text: string): Bar => ({
  x: LEFT + index * pitch,
  top,
  incident: incident ?? undefined,
  tip: `${formatTime((index * summary.end) / summary.bars.length)}: ${text}`,
});
const waits = $derived(
  summary.bars.flatMap(({ slowest, incident }, index) =>
    slowest > 0
      ? barAt(index, Math.min(base - 2, y(slowest)), incident, formatDuration(slowest))
      : [],
  ),
);
const failures = $derived(
  summary.bars.flatMap(({ failed, failedBy }, index) => {
    const top = bottom - Math.max(3, (FAILED_HEIGHT * failed) / mostFailed);
    return failed > 0 ? barAt(index, top, failedBy, withThousands(failed)) : [];
  }),
);

/** Returns the bars that get a number: the highest of each incident, where there is room. */
function numbered(bars: Bar[]): Bar[] {
  const placed: Bar[] = [];
  for (const bar of bars.filter(({ incident }) => incident != null).sort((a, b) => a.top - b.top))
    if (
      placed.every(
        ({ incident, x }) => incident !== bar.incident && Math.abs(x - bar.x) > NUMBER_ROOM,
      )
    )
      placed.push(bar);
  return placed;
}
const times = $derived(
  ticks(
    { span: { from: 0, to: summary.end }, begin: LEFT, end: width, vertical: false },
    width < 500 ? 44 : 110,
  ).filter(({ at }) => at < width - 30),
);
</script>

{#snippet row(bars: Bar[], from: number, to: number, kind: 'waited' | 'failed')}
  {#each bars as { x, top, tip, incident } (x)}
    <g data-tip={tip}>
      <rect class="room" {x} y={from} width={pitch} height={to - from} />
      <rect
        class={incident != null || kind === 'failed' ? kind : undefined}
        x={x + pitch * 0.15}
        y={top}
        width={pitch * 0.7}
        height={to - top}
        rx="1"
      />
    </g>
  {/each}
  {#each numbered(bars) as { x, top, incident } (x)}
    <text class="number" x={x + pitch / 2} y={top - 7} text-anchor="middle">
      {(incident ?? 0) + 1}
    </text>
  {/each}
{/snippet}

<figure bind:clientWidth={width}>
  <figcaption class="soft small">Slowest reply</figcaption>
  <div
    role="presentation"
    onpointerup={(event) =>
      ontime(((pointIn(event.currentTarget, event).x - LEFT) / (width - LEFT)) * summary.end)}
  >
    <svg
      role="img"
      aria-label="The slowest reply took {formatDuration(slowest)}{mostFailed > 0
        ? ', and commands failed'
        : ''}"
      height={bottom + 24}
    >
      {#each lines as value (value)}
        <path d="M{LEFT} {y(value)}H{width}" />
        <text x={LEFT - 10} y={y(value) + 4} text-anchor="end">{formatDuration(value)}</text>
      {/each}
      {@render row(waits, TOP, base, 'waited')}
      {#if mostFailed > 0}
        <text class="name" y={base + 30}>Errors and lost replies</text>
        <path d="M{LEFT} {bottom}H{width}M{LEFT} {bottom - FAILED_HEIGHT}H{width}" />
        <text x={LEFT - 10} y={bottom - FAILED_HEIGHT + 4} text-anchor="end">
          {withThousands(mostFailed)}
        </text>
        <text x={LEFT - 10} y={bottom + 4} text-anchor="end">0</text>
        {@render row(failures, bottom - FAILED_HEIGHT, bottom, 'failed')}
      {/if}
      {#each width > 0 ? times : [] as { at, text } (at)}
        <text x={at} y={bottom + 20} text-anchor="middle">{text}</text>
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
.name {
  font-size: 13px;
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
.waited {
  fill: var(--warn);
}
.failed {
  fill: var(--bad);
}
.room {
  fill: transparent;
}
g:hover .room {
  fill: var(--hover);
}
</style>

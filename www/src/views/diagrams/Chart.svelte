<script lang="ts">
import { layoutChart, measureText, spanAt } from '../../drawing/charts';
import { formatTime } from '../../drawing/format';
import { pixelAt, type Span, ticks } from '../../drawing/time-axis';
import { timeOfDay } from '../../drawing/time-of-day';
/**
 * One chart in the view Charts: a metric over time, with a line for each server and a mark for each
 * fault.
 */
import type { ChartView, EventView } from '../../engine/core';
import { pointIn } from '../../ui/scale.svelte';

interface Props {
  chart: ChartView;
  /** The end of each period that has a value in the chart, in microseconds. */
  until: readonly number[];
  /** The servers' ids, in the order of the rows of values in `chart.servers`. */
  servers: readonly number[];
  /** The server whose line is black; the others are gray. */
  chosen: number;
  /** The part of the run that the timeline shows. */
  span: Span;
  /** The moment shown. */
  time: number;
  /** The faults within `span`. */
  faults: readonly EventView[];
  /** Whether the chosen server is down at the moment shown. */
  isDown: boolean;
  /**
   * The value of all servers, from the start to the moment shown. It takes the place of the large
   * number.
   */
  overall: number | undefined;
  ontime: (time: number) => void;
  ontable: () => void;
}
let { chart, until, servers, chosen, span, time, faults, isDown, overall, ontime, ontable }: Props =
  $props();

/** Room for the names at the ends of the lines, in pixels. */
const NAMES_WIDTH = 24;
/** The least distance between two ticks, in pixels. */
const TICK_ROOM = 44;
const SHORT_TICK_ROOM = 36;
let boxWidth = $state(0);
let height = $state(0);
const width = $derived(Math.max(1, boxWidth - NAMES_WIDTH));
const drawn = $derived(layoutChart(chart, until, servers, span, { width, height }));
const value = $derived(chart.servers[servers.indexOf(chosen)]?.[spanAt(until, time)]);
const headlineValue = $derived(overall ?? value);
/**
 * Says which period the large number covers, so that a current value is not taken for that of the
 * whole run.
 */
const periodText = $derived.by(() => {
  if (chart.subject === 'followers' && value != null) return `n${chosen}, now`;
  if (overall === undefined) return value == null ? '' : 'now';
  return value == null ? 'overall' : `overall, ${measureText(value, chart.unit)} now`;
});
const axis = $derived({ span, begin: 0, end: width, vertical: false });
const now = $derived(pixelAt(axis, time));
/** The ticks of the axis. Times with many digits need more room. */
const times = $derived(
  // `timeOfDay` returns a text only in a recording, whose labels are times of day. Only one of
  // those would fit in full, so take the shortened labels of a vertical axis. Otherwise allow 8
  // pixels for each character.
  timeOfDay(0, 0)
    ? ticks({ ...axis, vertical: true }, SHORT_TICK_ROOM)
    : ticks(axis, Math.max(TICK_ROOM, 8 * (ticks(axis, TICK_ROOM).at(-1)?.text.length ?? 0))),
);
const isEmpty = $derived(drawn.lines.every(({ path }) => path === ''));
/** The chosen server's line lies on top. */
const lines = $derived(
  drawn.lines.toSorted((a, b) => Number(a.server === chosen) - Number(b.server === chosen)),
);

function ondrag(event: PointerEvent & { currentTarget: HTMLElement }): void {
  if (event.type === 'pointerdown') event.currentTarget.setPointerCapture(event.pointerId);
  else if (!event.currentTarget.hasPointerCapture(event.pointerId)) return;
  const at = pointIn(event.currentTarget, event).x;
  ontime(span.from + (at / width) * (span.to - span.from));
}
</script>

<figure data-chart={chart.id}>
  <button class="link" data-tip="{chart.help}. Click for a table." onclick={ontable}>
    <span class="soft">{chart.name}</span>
    <span class="value">
      <b class={['num', { none: headlineValue == null }]} data-number={chart.id}>
        {isDown && headlineValue == null
          ? `n${chosen} is down`
          : measureText(headlineValue, chart.unit)}
      </b>
      <small>{periodText}</small>
    </span>
  </button>
  <div
    class="plot"
    role="presentation"
    bind:clientWidth={boxWidth}
    bind:clientHeight={height}
    onpointerdown={ondrag}
    onpointermove={ondrag}
  >
    <svg aria-hidden="true">
      <path class="base" d="M0 {height}H{width}" />
      {#each times as { at, text } (text)}
        <path class="tick" d="M{at} {height}v4" />
        <text x={at} y={height + 16} text-anchor={at < 8 ? 'start' : 'middle'} data-tick>
          {text}
        </text>
      {/each}
      {#each faults as fault (fault.id)}
        <g
          class="fault"
          transform="translate({pixelAt(axis, fault.time)})"
          data-fault
          data-tip="{formatTime(fault.time)}: {fault.caption}"
        >
          <rect x="-6" width="12" {height} />
          <path d="M0 0V{height}" />
          <polygon points="-4,{height + 5} 4,{height + 5} 0,{height - 2}" />
        </g>
      {/each}
      {#if drawn.most > 0}
        <path class="base" d="M0 {drawn.heightOf(drawn.most)}H{width}" />
      {/if}
      {#each lines as line (line.server)}
        <path class={['line', { chosen: line.server === chosen }]} d={line.path} />
      {/each}
      {#if !isEmpty && now >= 0 && now <= width + 1}
        <rect
          class="future"
          x={now}
          y="-4"
          width={Math.max(0, width - now + 1)}
          height={height + 3}
        />
        <path class="now" d="M{now} -6V{height}" />
        {#if typeof value === 'number'}
          <circle cx={now} cy={drawn.heightOf(value)} r="4" />
        {/if}
      {/if}
      {#if drawn.most > 0}
        <text y={drawn.heightOf(drawn.most) - 4}>{measureText(drawn.most, chart.unit)}</text>
      {/if}
      {#if isEmpty}
        <text x={width / 2} y={height / 2} text-anchor="middle" data-empty>Nothing to measure</text>
      {/if}
      {#each lines as line (line.server)}
        {#if line.name && chart.subject !== 'clients'}
          <text class={{ chosen: line.server === chosen }} x={line.name.x} y={line.name.y}>
            n{line.server}
          </text>
        {/if}
      {/each}
    </svg>
  </div>
</figure>

<style>
figure {
  display: grid;
  grid-template-rows: auto minmax(0, 1fr);
  gap: 14px;
  min-width: 0;
  min-height: 0;
}
button {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  justify-content: start;
  justify-items: start;
  gap: 0;
  text-decoration: none;
}
.soft {
  font-size: 13px;
  line-height: 18px;
}
button:hover .soft {
  text-decoration: underline;
  text-underline-offset: 3px;
}
b {
  font-size: 22px;
  font-weight: 600;
  line-height: 28px;
}
.value {
  max-width: 100%;
  overflow: hidden;
  text-overflow: ellipsis;
}
small {
  font-size: 12px;
  font-weight: 400;
  color: var(--soft);
}
b.none {
  font-size: 13px;
  font-weight: 400;
  color: var(--soft);
}
.plot {
  margin-bottom: 18px;
  cursor: ew-resize;
  touch-action: pan-y;
}
svg {
  display: block;
  width: 100%;
  height: 100%;
  overflow: visible;
}
path {
  fill: none;
  stroke-linejoin: round;
}
.base {
  stroke: var(--line);
}
.tick {
  stroke: var(--wire);
}
.fault path {
  stroke: var(--bad);
  stroke-dasharray: 2 3;
}
.fault polygon {
  fill: var(--bad);
}
.fault rect {
  fill: transparent;
}
.line {
  stroke: var(--faint);
  stroke-width: 1.4;
  opacity: 0.75;
}
.line.chosen {
  stroke: var(--ink);
  stroke-width: 2.2;
  opacity: 1;
}
.future {
  fill: var(--stage);
  opacity: 0.6;
}
.now {
  stroke: var(--ink);
  stroke-width: 1.5;
}
circle {
  fill: var(--ink);
}
text {
  font-size: 12px;
  fill: var(--soft);
  paint-order: stroke;
  stroke: var(--stage);
  stroke-width: 4px;
}
text.chosen {
  font-weight: 700;
  fill: var(--ink);
}
@media (max-width: 699px) {
  figure {
    gap: 10px;
  }
  b {
    font-size: 17px;
    line-height: 22px;
  }
}
@media (max-height: 499px) {
  button {
    display: flex;
    gap: 8px;
    align-items: baseline;
    max-width: 100%;
  }
  .soft {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  b {
    font-size: 14px;
    line-height: 18px;
  }
}
</style>

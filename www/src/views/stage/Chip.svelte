<script lang="ts">
/** A message with its content, and an arrow toward its receiver. Entries look as in the logs. */
import { untrack } from 'svelte';
import { cubicOut } from 'svelte/easing';
import { prefersReducedMotion, Tween } from 'svelte/motion';
import { CHIP, type ChipShape } from '../../drawing/chips';
import {
  directionOnRoute,
  type Point,
  pointOnRoute,
  type Route,
  termClass,
} from '../../drawing/geometry';
import { KIND_NAMES } from '../../drawing/words';
import { getPage } from '../../state/context';
import type { Chip } from '../../state/stories/subject.svelte';
import { press } from '../../ui/press';

let { chip, route, shape }: { chip: Chip; route: Route; shape: ChipShape } = $props();
const page = getPage();
const { shown, playback } = page.session;

/** How long a chip takes to the middle of its link while time stands still, in milliseconds. */
const DEPARTURE_TIME = 600;
/** The distance from the chip's edge to its arrow, in pixels. */
const ARROW_GAP = 8;
/** The precision of the arrow's place, as a share of the link. */
const ARROW_STEP = 0.01;
const TIPS: Record<Chip['state'], string> = {
  unsent: 'It has not left yet. Click to drop or delay it',
  inFlight: 'Click to drop or delay it',
  blocked: "It can't get through",
  lost: 'It is lost',
  arrived: 'It has arrived',
};

const departs = untrack(() => chip.startsAtRest && chip.progress === chip.restsAt);
const departure = new Tween(departs && !prefersReducedMotion.current ? 0 : 1, {
  duration: DEPARTURE_TIME,
  easing: cubicOut,
});
if (departure.current === 0) departure.target = 1;

const { view } = $derived(chip);
const { lines, width, height, shift } = $derived(shape);
const progress = $derived(chip.progress * departure.current);
const at = $derived(pointOnRoute(route, progress));
const lost = $derived(chip.state === 'lost');
/** The transform of the arrow, which stands where the link leaves the chip. */
const arrow = $derived.by((): string => {
  const uncut: Route = { ...route, cut: 1 };
  const isClear = ({ x, y }: Point): boolean =>
    Math.abs(x - at.x - shift) > width / 2 + ARROW_GAP ||
    Math.abs(y - at.y) > height / 2 + ARROW_GAP;
  let ahead = progress;
  while (ahead < 1 && !isClear(pointOnRoute(uncut, ahead))) ahead += ARROW_STEP;

  const place = pointOnRoute(uncut, ahead);
  const { x, y } = directionOnRoute(uncut, ahead);
  return `translate(${place.x - at.x} ${place.y - at.y}) rotate(${(Math.atan2(y, x) * 180) / Math.PI})`;
});

/** Opens the message's card. One that is still unsent has a card from the moment it leaves. */
async function open(): Promise<void> {
  const message = view;
  if (chip.state === 'lost') return;
  if (chip.state === 'unsent') await playback.seek(message.sentAt);
  if (!page.tool.clickMessage(message)) page.openMessage(message.id);
}
</script>

<g
  class="message {chip.state} {termClass(view.term ?? 0)}"
  class:snapshot={chip.snapshot}
  class:lost
  class:passive={page.tool.fault && page.tool.fault.on !== 'message'}
  class:selected={shown.message?.view.id === view.id}
  transform="translate({at.x} {at.y})"
  font-size={CHIP.fontSize}
  role="button"
  tabindex="-1"
  aria-label="{KIND_NAMES[view.kind]} from {view.from} to {view.to}"
  data-message={view.id}
  data-kind={view.kind}
  data-chip={chip.state}
  data-tip={TIPS[chip.state]}
  onclick={open}
  onkeydown={press(open)}
>
  <path class="arrow" d={lost ? 'M-5-5L5 5M5-5L-5 5' : 'M-5-6L6 0L-5 6Z'} transform={arrow} />
  <g transform="translate({shift - width / 2} {-height / 2})">
    <rect class="ground" {width} {height} rx="6" />
    {#each lines as { lead, text, value, term }, row (row)}
      <g class={term ? `entry ${termClass(term)}` : ''} transform="translate(0 {row * CHIP.line})">
        {#if term}
          <rect {width} height={CHIP.line} rx="6" />
        {/if}
        <text
          x={lines.length === 1 ? width / 2 : CHIP.padding}
          y="15.5"
          text-anchor={lines.length === 1 ? 'middle' : 'start'}
        >
          <tspan>{lead}</tspan>
          {text}
        </text>
        {#if value !== undefined}
          <text class="value" x={width - CHIP.padding} y="15.5">{value}</text>
        {/if}
      </g>
    {/each}
    <rect class="reach" {width} {height} rx="6" />
  </g>
</g>

<style>
.message {
  cursor: pointer;
  outline: none;
}
/* A chip may overlap a server that the visitor wants to choose for a fault. */
.passive {
  pointer-events: none;
}
.arrow {
  fill: var(--edge);
  pointer-events: none;
}
.ground {
  fill: var(--card);
}
.reach {
  fill: transparent;
  stroke: var(--ink);
  stroke-width: 1.6;
}
text {
  fill: var(--ink);
}
tspan,
.value {
  font-weight: 650;
}
.value {
  text-anchor: end;
}
.entry rect {
  fill: var(--term);
}
.entry text {
  fill: var(--on-term);
}
.snapshot .ground {
  fill: var(--snapshot);
}
.snapshot text {
  fill: var(--on-snapshot);
}
/* A message that has not left yet is dashed, like an entry that is not stored yet. */
.unsent .reach {
  stroke-dasharray: 4 3;
}
.selected .reach,
.message:hover .reach {
  stroke-width: 3;
}
.lost :is(.reach, .arrow) {
  stroke: var(--bad);
  stroke-width: 2.2;
}
.lost text {
  text-decoration: line-through;
}
</style>

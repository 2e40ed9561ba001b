<script lang="ts">
/** A message with its content, and an arrow toward its receiver. Entries look as in the logs. */
import { untrack } from 'svelte';
import { cubicOut } from 'svelte/easing';
import { prefersReducedMotion, Tween } from 'svelte/motion';
import { arrowProgress, type ChipPlace } from '../../drawing/chip-places';
import { CHIP } from '../../drawing/chips';
import { KIND_NAMES } from '../../drawing/format';
import { directionOnRoute, pointOnRoute, type Route, termClass } from '../../drawing/geometry';
import { getPage } from '../../state/context';
import type { Chip } from '../../state/stories/subject.svelte';
import { press } from '../../ui/press';

interface Props {
  chip: Chip;
  route: Route;
  place: ChipPlace;
  /** Whether it is an acknowledgment that has arrived. */
  confirms: boolean;
}
let { chip, route, place, confirms }: Props = $props();
const page = getPage();
const { shown, playback } = page.session;

/** How long a chip takes to its place while time stands still, in milliseconds. */
const DEPARTURE_TIME = 600;
const ARROW = 'M-5-6L6 0L-5 6Z';
const CROSS = 'M-5-5L5 5M5-5L-5 5';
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
const { lines, width, height, along, offset } = $derived(place);
/** The position on the route, scaled so that the chip rests at its place. A blocked one stays. */
const progress = $derived.by((): number => {
  const { restsAt, state } = chip;
  const unscaled = chip.progress * departure.current;
  if (unscaled <= restsAt) return (along * unscaled) / restsAt;
  return state === 'blocked' ? along : along + ((1 - along) * (unscaled - restsAt)) / (1 - restsAt);
});
const at = $derived(pointOnRoute(route, progress));
const arrowAt = $derived(arrowProgress(route, place, progress));

/** Returns the transform of a mark on the route, which points toward the receiver. */
function markAt(share: number): string {
  const point = pointOnRoute(route, share);
  const { x, y } = directionOnRoute(route, share);
  return `translate(${point.x - at.x} ${point.y - at.y}) rotate(${(Math.atan2(y, x) * 180) / Math.PI})`;
}

/** Opens the message's card. One that is still unsent has a card from the moment it leaves. */
async function open(): Promise<void> {
  const message = view;
  if (chip.state === 'lost' || chip.state === 'arrived') return;
  if (shown.time < message.sentAt) await playback.seek(message.sentAt);
  if (!page.tool.clickMessage(message)) page.openMessage(message.id);
}
</script>

<g
  class={[
    'message',
    chip.state,
    termClass(view.term ?? 0),
    {
      snapshot: chip.snapshot,
      confirms,
      passive: page.tool.fault && page.tool.fault.on !== 'message',
      selected: shown.message?.view.id === view.id,
    },
  ]}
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
  <!-- A chip that has no room on its route is tied to it by a line. -->
  <path class="tie" d="M0 0L{offset.x} {offset.y}" />
  {#if chip.state !== 'unsent' && (route.cut === undefined || arrowAt < route.cut)}
    <path class="arrow" d={chip.state === 'lost' ? CROSS : ARROW} transform={markAt(arrowAt)} />
  {/if}
  {#if route.cut !== undefined}
    {const cut = $derived(pointOnRoute(route, route.cut))}
    <path class="cross" d={CROSS} transform="translate({cut.x - at.x} {cut.y - at.y})" />
  {/if}
  <g transform="translate({offset.x - width / 2} {offset.y - height / 2})">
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
.lost,
.arrived {
  cursor: default;
}
.confirms {
  --tone: var(--good);
}
.blocked {
  --tone: var(--bad);
}
path {
  pointer-events: none;
}
.tie {
  stroke: var(--soft);
}
.arrow {
  fill: var(--tone, var(--edge));
}
.ground {
  fill: var(--card);
}
.reach {
  fill: transparent;
  stroke: var(--tone, var(--ink));
  stroke-width: 1.6;
}
text {
  fill: var(--tone, var(--ink));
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
.message:not(.lost, .arrived):hover .reach {
  stroke-width: 3;
}
.cross,
.lost :is(.reach, .arrow) {
  stroke: var(--bad);
  stroke-width: 2.2;
}
.lost text {
  text-decoration: line-through;
}
</style>

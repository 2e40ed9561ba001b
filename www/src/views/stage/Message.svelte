<script lang="ts">
import { flightProgress } from '../../drawing/drag';
import { KIND_NAMES } from '../../drawing/format';
import {
  directionOnRoute,
  hasStopped,
  pointOnRoute,
  type Route,
  type StageLayout,
  termClass,
} from '../../drawing/geometry';
import { type Label, LINE_HEIGHT, placeLabel } from '../../drawing/labels';
import { HIT_RADIUS, isHeartbeat, MESSAGE_SHAPES, TAIL_LENGTH } from '../../drawing/message-shapes';
/** A message in flight on the stage. Its shape shows its kind, and its color shows its term. */
import type { MessageView } from '../../engine/core';

interface Props {
  message: MessageView;
  nameOf: (address: string) => string;
  route: Route;
  time: number;
  selected: boolean;
  /** Whether a step is shown that is not about this message. */
  muted: boolean;
  /**
   * Its label, if that covers nothing. Otherwise it has one only while it is selected or under the
   * pointer.
   */
  readable: Label | undefined;
  stage: StageLayout;
}
let { message, nameOf, route, time, selected, muted, readable, stage }: Props = $props();

const look = $derived(MESSAGE_SHAPES[message.kind]);
const progress = $derived(flightProgress(time, message.sentAt, message.arrivesAt));
const blocked = $derived(hasStopped(route, progress));
const at = $derived(pointOnRoute(route, progress));
const direction = $derived(directionOnRoute(route, progress));
const angle = $derived((Math.atan2(direction.y, direction.x) * 180) / Math.PI);
const tail = $derived(
  Math.min(TAIL_LENGTH, Math.hypot(at.x - route.from.x, at.y - route.from.y)) /
    (isHeartbeat(message.kind) ? 2 : 1),
);
const label = $derived(readable ?? placeLabel(message, at, direction, stage));
const color = $derived(termClass(message.term ?? 0));
</script>

<g
  class={['message', color, { labeled: readable, selected, blocked, muted }]}
  transform="translate({at.x} {at.y})"
  role="button"
  aria-label="{KIND_NAMES[message.kind]} from {nameOf(message.from)} to {nameOf(message.to)}"
  data-message={message.id}
  data-kind={message.kind}
>
  <circle class="reach" r={HIT_RADIUS} />
  <rect
    x={-tail}
    y={isHeartbeat(message.kind) ? -1.5 : -3}
    width={tail}
    height={isHeartbeat(message.kind) ? 3 : 6}
    rx={isHeartbeat(message.kind) ? 1.5 : 3}
    fill="url(#tail-{color})"
    transform="rotate({angle})"
  />
  <path class={['shape', { answer: look.answer, plain: message.term == null }]} d={look.path} />
  {#if blocked}
    <path class="barrier" d="M11-9V9" transform="rotate({angle})" />
  {/if}
  {#if label.text !== ''}
    {#each label.text.split('\n').toReversed() as line, row (row)}
      <text class="over" x={label.x} y={label.y - row * LINE_HEIGHT} text-anchor={label.anchor}>
        {line}
      </text>
    {/each}
  {/if}
</g>

<style>
.message {
  cursor: grab;
}
.muted:where(:not(:hover, .selected)) :is(rect, .shape) {
  opacity: 0.35;
}
.blocked :is(rect, .shape) {
  opacity: 0.5;
}
.barrier {
  stroke: var(--bad);
  stroke-width: 2.5;
  stroke-linecap: round;
}
.reach {
  fill: transparent;
}
.selected .reach {
  stroke: var(--ink);
  stroke-width: 2.5;
}
text {
  display: none;
  font-size: 14px;
  font-weight: 500;
  fill: var(--ink);
  pointer-events: none;
}
.labeled text,
.selected text,
.message:hover text {
  display: inline;
}
</style>

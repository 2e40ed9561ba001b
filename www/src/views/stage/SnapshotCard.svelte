<script lang="ts">
/** A server's snapshot with its keys. It looks like a snapshot's chip, unless it is foreign. */
import { CHIP } from '../../drawing/chips';
import type { PlacedCard } from '../../drawing/snapshot-card';
import type { StepSnapshot } from '../../engine/core';

let { snapshot, card }: { snapshot: StepSnapshot; card: PlacedCard } = $props();
const { box, lines, arrow } = $derived(card);
const width = $derived(box.right - box.left);
</script>

<g
  class={[snapshot.role, { foreign: snapshot.isForeign }]}
  font-size={CHIP.fontSize}
  data-snapshot-card={snapshot.role}
>
  {#if arrow}
    {const [from, to] = $derived(arrow)}
    {const degrees = $derived((Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI)}
    <path d="M{from.x} {from.y}L{to.x} {to.y}" />
    <path d="M-6-5L0 0L-6 5" transform="translate({to.x} {to.y}) rotate({degrees})" />
  {/if}
  <rect class="frame" x={box.left} y={box.top} {width} height={box.bottom - box.top} rx="6" />
  {#each lines as { lead, text, value }, row (row)}
    <g transform="translate({box.left} {box.top + row * CHIP.line + 15.5})">
      <text class={{ lead }} x={CHIP.padding}>{lead ?? text}</text>
      {#if value !== undefined}
        <text class="value" x={width - CHIP.padding}>{value}</text>
      {/if}
    </g>
  {/each}
</g>

<style>
g {
  pointer-events: none;
}
path {
  fill: none;
  stroke: var(--ink);
  stroke-width: 1.8;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.trusted path {
  stroke: var(--bad);
}
.frame {
  fill: var(--snapshot);
}
text {
  fill: var(--on-snapshot);
}
.lead,
.value {
  font-weight: 650;
}
.value {
  text-anchor: end;
}
.foreign .frame,
.setAside .frame {
  fill: var(--card);
  stroke: var(--warn);
  stroke-width: 1.6;
  stroke-dasharray: 5 3;
}
:is(.foreign, .setAside) text {
  fill: var(--warn);
}
.foreign .value {
  fill: var(--ink);
}
.setAside .value {
  text-decoration: line-through;
}
</style>

<script lang="ts">
/**
 * The preview of a gesture on the stage: the stroke that is being drawn, or where the dragged
 * message will be.
 */
import { flightProgress } from '../../drawing/drag';
import { pointOnRoute, routePath } from '../../drawing/geometry';
import { MESSAGE_SHAPES } from '../../drawing/message-shapes';
import type { Gesture } from '../../state/session/gesture.svelte';

let { gesture, time }: { gesture: Gesture; time: number } = $props();

const drag = $derived(gesture.drag);
const strokePath = $derived(
  gesture.stroke?.path.map((point, at) => `${at === 0 ? 'M' : 'L'}${point.x} ${point.y}`).join(''),
);
const target = $derived.by(() => {
  if (!drag) return undefined;
  const { message, route, effect, to } = drag;
  if (effect.do === 'drop' || effect.do === 'duplicate') return to;
  if (effect.do === 'deliver') return route.to;
  const arrives = effect.do === 'delay' ? effect.at : message.arrivesAt;
  return pointOnRoute(route, flightProgress(time, message.sentAt, arrives));
});
</script>

{#if strokePath}
  <path class={['stroke', { heals: gesture.stroke?.effect.heals }]} d={strokePath} />
{/if}
{#if drag && target}
  <path class="route" d={routePath(drag.route)} />
  <g class="target" data-ghost={drag.effect.do} transform="translate({target.x} {target.y})">
    {#if drag.effect.do === 'drop'}
      <path class="dropped" d="M-7-7 7 7M7-7-7 7" />
    {:else}
      <path d={MESSAGE_SHAPES[drag.message.kind].path} />
    {/if}
  </g>
{/if}

<style>
.stroke {
  fill: none;
  stroke: var(--bad);
  stroke-width: 3;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.stroke.heals {
  stroke: var(--good);
}
.route {
  fill: none;
  stroke: var(--faint);
  stroke-width: 1.5;
  stroke-dasharray: 1 5;
  stroke-linecap: round;
}
.target path {
  fill: var(--stage);
  stroke: var(--ink);
  stroke-width: 2;
  stroke-dasharray: 3 3;
}
.target .dropped {
  stroke: var(--bad);
  stroke-width: 3;
  stroke-dasharray: none;
}
</style>

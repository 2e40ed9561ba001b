<script lang="ts">
/**
 * The majorities that a lesson draws on the stage, as translucent areas in the colors of their
 * terms.
 */
import { areaPath, termClass } from '../../drawing/geometry';
import type { PlacedMajority } from '../../drawing/notes';

interface Props {
  majorities: readonly PlacedMajority[];
  radius: number;
  /** The layer to draw. Names lie above links and messages, and areas below them. */
  part: 'areas' | 'names';
}
let { majorities, radius, part }: Props = $props();
</script>

{#each majorities as { servers, term, lines, places, box, inside }, at (at)}
  {#if part === 'areas'}
    <path class={termClass(term)} d={areaPath(places)} stroke-width={radius * (2.75 - 0.3 * at)} />
  {:else}
    <text
      class={[termClass(term), { inside }]}
      y={box.top + 13}
      font-size={radius > 40 ? 14 : 12}
      data-majority={servers.join(' ')}
    >
      {#each lines as line, row (row)}
        <tspan x={(box.left + box.right) / 2} dy={row * 16}>{line}{' '}</tspan>
      {/each}
    </text>
  {/if}
{/each}

<style>
path {
  fill: var(--term);
  stroke: var(--term);
  stroke-linejoin: round;
  stroke-linecap: round;
  opacity: 0.26;
}
text {
  text-anchor: middle;
  font-weight: 600;
  fill: var(--ink);
  paint-order: stroke;
  stroke-width: 7px;
  stroke-linejoin: round;
}
.inside {
  stroke: color-mix(in srgb, var(--term) 26%, var(--stage));
}
path,
text {
  pointer-events: none;
}
</style>

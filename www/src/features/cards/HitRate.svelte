<script lang="ts">
import { hitRateCurve } from '../../drawing/hit-rate';
/** A small chart of the cache's hit rate over time, as in a client's tab Workload. */
import type { HitsView } from '../../engine/core';

let { found }: { found: HitsView } = $props();
const WIDTH = 300;
const HEIGHT = 60;
const curve = $derived(hitRateCurve(found, WIDTH, HEIGHT));
</script>

{#if curve.latest !== undefined}
  <figure>
    <svg
      viewBox="0 -2 {WIDTH} {HEIGHT + 4}"
      role="img"
      aria-label="Hit rate over time: {curve.latest}% now, {curve.overall}% overall"
    >
      <line x2={WIDTH} y1={HEIGHT} y2={HEIGHT} />
      <path d={curve.path} />
    </svg>
    <figcaption class="small" data-hits>
      Hit rate: <b>{curve.latest}%</b> now, {curve.overall}% of {curve.reads} reads
    </figcaption>
  </figure>
{/if}

<style>
svg {
  display: block;
  width: 100%;
}
line {
  stroke: var(--line);
}
path {
  fill: none;
  stroke: var(--ink);
  stroke-width: 2;
  stroke-linejoin: round;
}
</style>

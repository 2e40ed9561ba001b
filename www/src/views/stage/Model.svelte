<script lang="ts">
import { wrapTo } from '../../drawing/fit-text';
import type { Point } from '../../drawing/geometry';
import { hitRateCurve } from '../../drawing/hit-rate';
/**
 * The model on the stage, which is the service that advises the leader on evictions, with the hit
 * rate below it.
 */
import type { HitsView, ServiceView } from '../../engine/core';
import { press } from '../../ui/press';

interface Props {
  service: ServiceView;
  found: HitsView | undefined;
  narrow: boolean;
  at: Point;
  selected: boolean;
  tabindex: 0 | -1;
  onclick: () => void;
}
let { service, found, narrow, at, selected, tabindex, onclick }: Props = $props();
const works = $derived(service.mode === 'works');
/** The length of the shape's upper edge. On phones, a wider model would touch the leader. */
const edge = $derived(narrow ? 44 : 68);
const LINE_HEIGHT = 13;
const mode = $derived(service.mode.replaceAll('-', ' '));
const lines = $derived(wrapTo(mode, edge + 14, 12));
/** How far the texts move up, so that they stay in the middle of the shape. */
const lift = $derived(((lines.length - 1) * LINE_HEIGHT) / 2);
/**
 * The size of the hit rate's curve, which shows how good the advice is. Phones have room for the
 * number alone.
 */
const CURVE = { width: 80, height: 28 };
const hits = $derived(found && hitRateCurve(found, CURVE.width, CURVE.height));
</script>

<g
  class={['model', { selected, broken: !works }]}
  transform="translate({at.x} {at.y})"
  role="button"
  {tabindex}
  aria-label="Model, {mode}"
  aria-pressed={selected}
  data-model={service.mode}
  {onclick}
  onkeydown={press(onclick)}
>
  <path class="focus" d="M{-edge / 2 - 4}-36h{edge + 8}l14 14v44l-14 14h{-edge - 8}l-14-14v-44z" />
  <path class="box" d="M{-edge / 2}-28h{edge}l10 10v36l-10 10h{-edge}l-10-10v-36z" />
  <text class="name" y={-0.5 - lift}>model</text>
  {#each lines as line, at (at)}
    <text class="mode" y={14.5 - lift + at * LINE_HEIGHT}>{line}</text>
  {/each}
</g>
{#if hits?.latest !== undefined}
  <g class="hits" transform="translate({at.x} {at.y + 55})">
    <text class="mode num over">hit rate {hits.latest}%</text>
    {#if !narrow}
      <g transform="translate({-CURVE.width / 2} 6)">
        <path class="axes" d="M0 0V{CURVE.height}H{CURVE.width}" />
        <path class="curve" d={hits.path} />
      </g>
    {/if}
  </g>
{/if}

<style>
.model {
  cursor: pointer;
}
.model:focus {
  outline: none;
}
.focus {
  fill: transparent;
}
.selected .focus,
.model:focus-visible .focus {
  stroke: var(--ink);
  stroke-width: 2.5;
}
.box {
  fill: var(--card);
  stroke: var(--soft);
  stroke-width: 1.6;
}
text {
  text-anchor: middle;
  fill: var(--soft);
}
.name {
  font-size: 16px;
  font-weight: 600;
  fill: var(--ink);
}
.mode {
  font-size: 12px;
}
.hits {
  pointer-events: none;
}
.axes,
.curve {
  fill: none;
  stroke: var(--wire);
}
.curve {
  stroke: var(--ink);
  stroke-width: 1.5;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.broken .mode {
  font-weight: 600;
  fill: var(--bad);
}
</style>

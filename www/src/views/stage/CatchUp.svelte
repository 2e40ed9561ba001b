<script lang="ts">
import { widthOf } from '../../drawing/fit-text';
import type { Point, StageLayout } from '../../drawing/geometry';
/**
 * The progress bar of a server that is catching up. It stands above that server on the stage,
 * unless its cache does.
 */
import type { CatchUpView } from '../../engine/core';

interface Props {
  catchUp: CatchUpView;
  server: number;
  at: Point;
  stage: StageLayout;
}
let { catchUp, server, at, stage }: Props = $props();

const { what, text, percent } = $derived(catchUp);
const fullText = $derived(what ? `${what}: ${text}` : text);
/** The text takes two lines at small servers, which stand close together. */
const lines = $derived(what && stage.radius <= 40 ? [what, text] : [fullText]);
const halfWidth = $derived(Math.max(...lines.map((line) => widthOf(line, 12))) / 2 + 2);
const x = $derived(Math.max(stage.left + halfWidth, Math.min(stage.right - halfWidth, at.x)));
const isCacheAbove = $derived((stage.caches[server - 1]?.bottom ?? at.y) < at.y - stage.radius);
const y = $derived(
  isCacheAbove ? at.y + stage.radius + 19 + 13 * lines.length : at.y - stage.radius - 13,
);
const width = $derived(2 * stage.radius);
</script>

<g data-catch-up={server}>
  {#each lines.toReversed() as line, row (row)}
    <text
      class={['over', { done: percent == null }]}
      {x}
      y={y - 13 * row + (percent == null ? 3 : -5)}
    >
      {line}
    </text>
  {/each}
  {#if percent != null}
    <rect class="track" x={at.x - width / 2} {y} {width} height="6" rx="3" />
    <rect x={at.x - width / 2} {y} width={(width * percent) / 100} height="6" rx="3" />
  {/if}
</g>

<style>
g {
  pointer-events: none;
}
g text.over {
  stroke-width: 4px;
  text-anchor: middle;
  font-size: 12px;
  font-weight: 600;
  font-variant-numeric: tabular-nums;
  fill: var(--ink);
}
g text.done {
  fill: var(--good);
}
rect {
  fill: var(--snapshot);
}
.track {
  fill: var(--wire);
}
</style>

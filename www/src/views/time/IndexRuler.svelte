<script lang="ts">
/**
 * The ruler of the log strip in a run from custom logs: the indexes above the cells, and the legend
 * for safe entries.
 */
import { GAP, type LogAxis } from '../../drawing/log-axis';

let { axis, hasSafe }: { axis: LogAxis; hasSafe: boolean } = $props();

const indexes = $derived(
  Array.from({ length: axis.lastCell - axis.lastFolded }, (_, at) => axis.lastFolded + at + 1),
);
const hasNames = $derived(axis.left > 80);
</script>

{#if hasNames}
  <text y="10">index</text>
{/if}
{#each indexes as index (index)}
  {const x = $derived((axis.end(index - 1) + axis.end(index) - GAP) / 2)}
  <text text-anchor="middle" {x} y="10">{index}</text>
{/each}
{#if hasSafe}
  <text
    class="safe"
    text-anchor="end"
    x={axis.left - 4}
    y="10"
    data-tip="Every future leader has the underlined entries"
  >
    safe
  </text>
{/if}

<style>
text {
  fill: var(--soft);
  font-size: 12px;
}
.safe {
  fill: var(--good);
  text-decoration: underline;
}
</style>

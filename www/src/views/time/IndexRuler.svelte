<script lang="ts">
/**
 * The ruler above cells that show no indexes: their indexes, and the legend for safe entries.
 */
import { widthOf } from '../../drawing/fit-text';
import { GAP, type LogAxis } from '../../drawing/log-axis';

interface Props {
  axis: LogAxis;
  hasSafe: boolean;
  /** The indexes that a step is about, which are bold. */
  marked: readonly number[];
}
let { axis, hasSafe, marked }: Props = $props();

const range = (first: number, last: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, offset) => first + offset);

/** The indexes that have a cell: those before each gap, and those after the last. */
const indexes = $derived.by(() => {
  const withCell: number[] = [];
  let next = axis.lastFolded + 1;
  for (const [first, last] of axis.gaps ?? []) {
    withCell.push(...range(next, first - 1));
    next = last + 1;
  }
  return [...withCell, ...range(next, axis.lastCell)];
});
const hasNames = $derived(axis.left > (hasSafe ? 120 : 80));
const size = $derived(axis.fontSize ?? 12);
const y = $derived(axis.fontSize ? 16 : 10);
/** Above cells that are too narrow for their indexes, every second one is left out. */
const hasRoom = (index: number): boolean =>
  index % 2 === 0 || widthOf(`${index}`, size) + 3 <= axis.end(index) - axis.end(index - 1);
</script>

{#if hasNames}
  <text {y} x={axis.fontSize ? axis.left * 0.375 : 0}>index</text>
{/if}
{#each indexes.filter(hasRoom) as index (index)}
  {const x = $derived((axis.end(index - 1) + axis.end(index) - GAP) / 2)}
  <text
    class={{ bold: marked.includes(index) }}
    text-anchor="middle"
    style:font-size="{size}px"
    {x}
    {y}
  >
    {index}
  </text>
{/each}
{#if hasSafe}
  <text
    class="safe"
    text-anchor="end"
    x={axis.left - (axis.fontSize ? 12 : 4)}
    {y}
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
.bold {
  fill: var(--ink);
  font-weight: 700;
}
.safe {
  fill: var(--good);
  text-decoration: underline;
}
</style>

<script lang="ts">
import type { GroupLabel } from '../../drawing/partition';
/**
 * The labels on the stage that say what each side of a partition can do. They lie underneath all
 * messages.
 */
import type { StageSide } from '../../engine/core';

interface Props {
  groups: readonly StageSide[];
  labels: readonly (GroupLabel | undefined)[];
  narrow: boolean;
}
let { groups, labels, narrow }: Props = $props();
</script>

{#each groups as group, at (group.servers.join())}
  {const label = $derived(labels[at])}
  {#if label}
    {const { left, right, top, bottom } = $derived(label.box)}
    <g class={['group', { majority: group.majority, narrow }]} data-part={group.servers.join(' ')}>
      <rect x={left} y={top} width={right - left} height={bottom - top} rx="8" />
      {#each label.lines as line, row (row)}
        <text x={(left + right) / 2} y={top + 15 + 20 * row}>{line}{' '}</text>
      {/each}
    </g>
  {/if}
{/each}

<style>
g {
  pointer-events: none;
}
rect {
  fill: var(--area);
}
text {
  text-anchor: middle;
  font-size: 15px;
  font-weight: 600;
  fill: var(--soft);
}
.narrow text {
  font-size: 13px;
}
.majority text {
  fill: var(--good);
}
</style>

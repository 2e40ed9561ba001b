<script lang="ts">
import { areaPath, type StageLayout } from '../../drawing/geometry';
import { AREA_MARGIN, type dividingLine } from '../../drawing/partition';
/**
 * The sides of a partition on the stage: a pale area behind each, and the dividing line. Small
 * areas lie on large ones.
 */
import type { StageSide } from '../../engine/core';

interface Props {
  groups: readonly StageSide[];
  stage: StageLayout;
  line: ReturnType<typeof dividingLine>;
}
let { groups, stage, line }: Props = $props();

const GAP = 6;
const width = $derived(2 * (stage.radius + AREA_MARGIN));
const largestFirst = $derived(
  groups.toSorted((one, other) => other.servers.length - one.servers.length),
);
const shapeOf = ({ servers }: StageSide): string =>
  areaPath(servers.flatMap((id) => stage.nodes[id - 1] ?? []));
</script>

{#each largestFirst as group (group.servers.join())}
  <path class="gap" d={shapeOf(group)} stroke-width={width + 2 * GAP} />
  <path
    class={['area group', { majority: group.majority }]}
    d={shapeOf(group)}
    stroke-width={width}
  />
{/each}
{#if line}
  <path class="line" d="M{line[0].x} {line[0].y}L{line[1].x} {line[1].y}" />
{/if}

<style>
path {
  stroke-linejoin: round;
  stroke-linecap: round;
}
.gap {
  fill: var(--stage);
  stroke: var(--stage);
}
.area {
  fill: var(--area);
  stroke: var(--area);
}
.line {
  stroke: var(--bad);
  stroke-width: 2;
  stroke-dasharray: 1 8;
}
</style>

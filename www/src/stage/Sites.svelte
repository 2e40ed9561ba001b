<script lang="ts">
import { cutTo, widthOf } from '../drawing/fit';
import type { Box } from '../drawing/geometry';
import type { PartitionGroup } from '../drawing/partition';
import type { Group } from '../drawing/sites';

/** The area of each site. If a partition runs between the sites, each says what its side can do. */
interface Props {
  groups: readonly Group[];
  areas: readonly Box[];
  partition: readonly PartitionGroup[];
  narrow: boolean;
}
let { groups, areas, partition, narrow }: Props = $props();

const [size, inset] = $derived(narrow ? [12, 9] : [15, 18]);

function title(name: string, side: PartitionGroup | undefined, room: number): string {
  const titles =
    side && !side.isDown ? [`${name}: ${side.share}, ${side.can}`, `${name}: ${side.can}`] : [];
  return titles.find((one) => widthOf(one, size) <= room) ?? cutTo(name, room, size);
}
</script>

{#each groups as { name, servers }, at (name)}
  {@const area = areas[at]}
  {@const side = partition.find((one) => servers.every((id) => one.servers.includes(id)))}
  {#if area && name !== undefined}
    {@const width = Math.max(0, area.right - area.left)}
    <g
      class="group"
      class:majority={side?.majority}
      transform="translate({area.left} {area.top})"
      data-site={name}
    >
      <rect {width} height={Math.max(0, area.bottom - area.top)} rx={narrow ? 14 : 24} />
      <text x={inset} y={narrow ? 17 : 26} font-size={size}>
        {title(name, side, width - inset - 2)}
      </text>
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
  font-weight: 600;
  fill: var(--soft);
}
.majority text {
  fill: var(--good);
}
</style>

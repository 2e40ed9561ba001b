<script lang="ts">
import type { StageNetwork } from '../core/core';
import { cutTo, widthOf } from '../drawing/fit';
import type { Box, Point } from '../drawing/geometry';
import type { Group } from '../drawing/sites';

/** The area of each site, with what it can do in a partition, and the lines between the sites. */
interface Props {
  groups: readonly Group[];
  areas: readonly Box[];
  lines: readonly (readonly Point[])[];
  network: StageNetwork | undefined;
  narrow: boolean;
}
let { groups, areas, lines, network, narrow }: Props = $props();

const [size, inset] = $derived(narrow ? [12, 9] : [14, 18]);

function title(name: string, labels: readonly string[], room: number): string {
  const titles = labels.map((label) => `${name}: ${label}`);
  return titles.find((one) => widthOf(one, size) <= room) ?? cutTo(name, room, size);
}
</script>

{#each groups as { name, servers }, at (name)}
  {@const area = areas[at]}
  {@const side = network?.sides.find((one) => servers.every((id) => one.servers.includes(id)))}
  {#if area && name !== undefined}
    {@const width = Math.max(0, area.right - area.left)}
    {@const labels = network?.sites.find((site) => site.name === name)?.labels ?? []}
    <g
      class="group"
      class:majority={side?.majority && labels.length > 0}
      transform="translate({area.left} {area.top})"
      data-site={name}
    >
      <rect {width} height={Math.max(0, area.bottom - area.top)} rx={narrow ? 14 : 24} />
      <text x={inset} y={narrow ? 16 : 19} font-size={size}>
        {title(name, labels, width - inset - 2)}
      </text>
    </g>
  {/if}
{/each}
{#each lines as line, at (at)}
  <polyline points={line.map(({ x, y }) => `${x},${y}`).join(' ')} />
{/each}

<style>
g {
  pointer-events: none;
}
/* Several lie on each other, so it has no transparency. */
polyline {
  fill: none;
  stroke: var(--wire);
  stroke-width: 2;
  stroke-linejoin: round;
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

<script lang="ts">
import { cutTo, widthOf, wrapTo } from '../../drawing/fit-text';
import { crownScale, type Point, type StageLayout } from '../../drawing/geometry';
import type { Group } from '../../drawing/sites';
/**
 * The sites (data centers) on the stage: an area for each, with what it can do in a partition, and
 * their lines.
 */
import type { StageNetwork } from '../../engine/core';

interface Props {
  groups: readonly Group[];
  stage: StageLayout;
  lines: readonly (readonly Point[])[];
  network: StageNetwork | undefined;
  narrow: boolean;
}
let { groups, stage, lines, network, narrow }: Props = $props();

const [size, inset] = $derived(narrow ? [12, 9] : [14, 18]);
const lineHeight = $derived(size + (narrow ? 4 : 5));

/**
 * Returns a site's title in one line if it fits. Otherwise the shortest label goes below the name,
 * if there is room.
 */
function title(name: string, labels: readonly string[], width: number, height: number): string[] {
  const titles = labels.map((label) => `${name}: ${label}`);
  const whole = titles.find((title) => widthOf(title, size) <= width);
  if (whole) return [whole];
  const below = labels.slice(-1).flatMap((label) => wrapTo(label, width, size));
  return [cutTo(name, width, size), ...((below.length + 1) * lineHeight < height ? below : [])];
}

/** Returns the upper edge of a server with its crown and its cache. */
function topOf(id: number): number {
  const crown = (stage.nodes[id - 1]?.y ?? 0) - stage.radius - 25 * crownScale(stage.radius);
  return Math.min(crown, stage.caches[id - 1]?.top ?? crown);
}
</script>

{#each groups as { name, servers }, at (name)}
  {const area = $derived(stage.sites[at])}
  {const side = $derived(
    network?.sides.find((candidate) => servers.every((id) => candidate.servers.includes(id))),
  )}
  {#if area && name !== undefined}
    {const width = $derived(Math.max(0, area.right - area.left))}
    {const labels = $derived(network?.sites.find((site) => site.name === name)?.labels ?? [])}
    {const above = $derived(Math.min(...servers.map(topOf)) - area.top)}
    <g
      class={['group', { majority: side?.majority && labels.length > 0 }]}
      transform="translate({area.left} {area.top})"
      data-site={name}
    >
      <rect {width} height={Math.max(0, area.bottom - area.top)} rx={narrow ? 14 : 24} />
      {#each title(name, labels, width - inset - 2, above) as words, row (row)}
        <text x={inset} y={(row + 1) * lineHeight} font-size={size}>{words}</text>
      {/each}
    </g>
  {/if}
{/each}
{#each lines as line, at (at)}
  <polyline points={line.map(({ x, y }) => `${x},${y}`).join(' ')} />
{/each}

<style>
/* The lines are opaque, because several lie on each other. */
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

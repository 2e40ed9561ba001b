<script lang="ts">
/** The messages that a step is about, each as a chip on its highlighted link. */
import { CACHE, clientBox, serverBoxes } from '../../drawing/arrangement';
import { placeChips } from '../../drawing/chip-places';
import { type ChipForm, chipForms } from '../../drawing/chips';
import {
  type Box,
  type Route,
  routePath,
  type StageLayout,
  termClass,
} from '../../drawing/geometry';
import type { Line } from '../../drawing/partition';
import type { MessageView } from '../../engine/core';
import { getPage } from '../../state/context';
import Chip from './Chip.svelte';

interface Props {
  stage: StageLayout;
  routeOf: (message: MessageView) => Route | undefined;
  /** What the chips should not cover, besides servers, caches and clients. */
  taken: readonly Box[];
  /** The line between the sides of a partition. */
  divider: Line | undefined;
  /** Whether each chip has only one line. */
  narrow: boolean;
}
let { stage, routeOf, taken, divider, narrow }: Props = $props();
const { subject, session } = getPage();

/** How far a server's ring reaches beyond its radius, in pixels. */
const RING_OVERHANG = 4;

const withCheckMark = (lines: ChipForm): ChipForm => lines.map((line) => ({ ...line, lead: '✓' }));

const routed = $derived(
  subject.chips.flatMap((chip) => {
    const route = routeOf(chip.view);
    if (route === undefined) return [];
    const confirms = chip.state === 'arrived' && chip.view.kind === 'appendResponse';
    const forms = chipForms(chip, session.shown.stage)
      .filter((lines) => !narrow || lines.length === 1)
      .map((lines) => (confirms ? withCheckMark(lines) : lines));
    return { chip, route, restsAt: chip.restsAt, forms, confirms };
  }),
);
const boxes: Box[] = $derived([
  ...taken,
  ...stage.caches.map((box) => ({ ...box, bottom: box.bottom + CACHE.overhang })),
  ...stage.nodes.flatMap((at) => serverBoxes(at, stage.radius)),
  ...stage.clients.map((at) => clientBox(at, stage)),
]);
const places = $derived(
  placeChips(routed, {
    servers: stage.nodes,
    radius: stage.radius + RING_OVERHANG,
    boxes,
    lines: divider ? [divider] : [],
    room: stage,
  }),
);
</script>

{#each routed as { chip, route } (chip.view.id)}
  <path class="{chip.state} {termClass(chip.view.term ?? 0)}" d={routePath(route)} />
{/each}
{#each routed as { chip, route, confirms }, at (chip.view.id)}
  {@const place = places[at]}
  {#if place}
    <Chip {chip} {route} {place} {confirms} />
  {/if}
{/each}

<style>
path {
  fill: none;
  stroke: var(--edge);
  stroke-width: 2.5;
  stroke-linecap: round;
  pointer-events: none;
}
.blocked {
  stroke: var(--bad);
  stroke-width: 1.5;
  stroke-dasharray: 1 6;
}
</style>

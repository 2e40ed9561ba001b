<script lang="ts">
/**
 * The data that a step is about: each message as a chip on its highlighted link, and a snapshot as
 * a card beside its server.
 */
import { CACHE, clientBox, serverBoxes } from '../../drawing/arrangement';
import { placeChips, type Surroundings } from '../../drawing/chip-places';
import { type ChipForm, chipForms } from '../../drawing/chips';
import {
  type Box,
  type Route,
  routePath,
  type StageLayout,
  termClass,
} from '../../drawing/geometry';
import type { Line } from '../../drawing/partition';
import { placeCard } from '../../drawing/snapshot-card';
import type { MessageView, StepSnapshot } from '../../engine/core';
import { getPage } from '../../state/context';
import Chip from './Chip.svelte';
import SnapshotCard from './SnapshotCard.svelte';

interface Props {
  stage: StageLayout;
  routeOf: (message: MessageView) => Route | undefined;
  /** What the chips should not cover, besides servers, caches and clients. */
  taken: readonly Box[];
  /** The line between the sides of a partition. */
  divider: Line | undefined;
  /** Whether each chip has only one line. */
  narrow: boolean;
  snapshot: StepSnapshot | undefined;
}
let { stage, routeOf, taken, divider, narrow, snapshot }: Props = $props();
const { subject, session, recovery } = getPage();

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
/** Whether the snapshot's server shows a cache. If not, the snapshot takes that place. */
const hasCache = $derived.by(() => {
  const node = session.shown.nodes[(snapshot?.server ?? 0) - 1];
  return node?.status === 'up' && !recovery.checks(node);
});
const cacheBoxes: Box[] = $derived(
  stage.caches
    .filter((_, at) => hasCache || at + 1 !== snapshot?.server)
    .map((box) => ({ ...box, bottom: box.bottom + CACHE.overhang })),
);
const surroundings: Surroundings = $derived({
  servers: stage.nodes,
  radius: stage.radius + RING_OVERHANG,
  boxes: [
    ...taken,
    ...cacheBoxes,
    ...stage.nodes.flatMap((at) => serverBoxes(at, stage.radius)),
    ...stage.clients.map((at) => clientBox(at, stage)),
  ],
  lines: divider ? [divider] : [],
  room: stage,
});
const card = $derived(
  snapshot && placeCard(snapshot, session.shown.stage?.keys ?? [], stage, hasCache, surroundings),
);
const places = $derived(
  placeChips(routed, {
    ...surroundings,
    boxes: [...surroundings.boxes, ...(card ? [card.box] : [])],
  }),
);
</script>

{#each routed as { chip, route } (chip.view.id)}
  <path class="{chip.state} {termClass(chip.view.term ?? 0)}" d={routePath(route)} />
{/each}
{#if snapshot && card}
  <SnapshotCard {snapshot} {card} />
{/if}
{#each routed as { chip, route, confirms }, at (chip.view.id)}
  {const place = $derived(places[at])}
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

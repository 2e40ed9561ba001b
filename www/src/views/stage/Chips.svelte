<script lang="ts">
/** The messages that a step is about, each as a chip on its highlighted link. */
import { chipForms, shapeChips } from '../../drawing/chips';
import {
  around,
  type Box,
  CARD,
  pointOnRoute,
  type Route,
  routePath,
  type StageLayout,
  termClass,
} from '../../drawing/geometry';
import type { MessageView } from '../../engine/core';
import { getPage } from '../../state/context';
import Chip from './Chip.svelte';

interface Props {
  stage: StageLayout;
  routeOf: (message: MessageView) => Route | undefined;
  /** What the chips should not cover, besides servers, caches and clients. */
  taken: readonly Box[];
  /** Whether each chip has only one line. */
  narrow: boolean;
}
let { stage, routeOf, taken, narrow }: Props = $props();
const { subject, session } = getPage();

/** The share of a server's radius that its name and role need. A chip may cover the rim. */
const SERVER_TEXT = 0.8;

const routed = $derived(
  subject.chips.flatMap((chip) => {
    const route = routeOf(chip.view);
    return route ? { chip, route } : [];
  }),
);
const obstacles = $derived.by((): Box[] => {
  const reach = stage.radius * SERVER_TEXT;
  const { width, height } = stage.clientSize === 'card' ? CARD : { width: 44, height: 28 };
  return [
    ...taken,
    ...stage.caches,
    ...stage.nodes.map((at) => around(at, reach, reach, reach)),
    ...stage.clients.map((at) => around(at, width / 2, height / 2, height / 2)),
  ];
});
const shapes = $derived.by(() => {
  const chips = routed.map(({ chip, route }) => ({
    id: chip.view.id,
    at: pointOnRoute(route, chip.restsAt),
    forms: chipForms(chip, session.shown.stage).filter((lines) => !narrow || lines.length === 1),
  }));
  return shapeChips(chips, obstacles, stage);
});
</script>

{#each routed as { chip, route } (chip.view.id)}
  {#if route.cut === undefined}
    <path class={termClass(chip.view.term ?? 0)} d={routePath(route)} />
  {/if}
{/each}
{#each routed as { chip, route } (chip.view.id)}
  {@const shape = shapes.get(chip.view.id)}
  {#if shape}
    <Chip {chip} {route} {shape} />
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
</style>

<script lang="ts">
import { getPage } from '../app/page.svelte';
import { arrangeWith } from '../drawing/figure';
import type { StageLayout } from '../drawing/geometry';
import { groupsOf } from '../drawing/sites';
import Stage from '../stage/Stage.svelte';
import LogStrip from '../time/LogStrip.svelte';

/** The cluster and its logs. They take neither keys nor the pointer, which stay the article's. */
const page = getPage();
const { shown, queue } = page.session;
/** With something at the bottom, the stage leaves no room for a caption. */
const inset = { left: 0, right: 0, top: 0, bottom: 1 };
const SCALES = [1, 0.92, 0.85, 0.78, 0.7];
/** In pixels: the stage of a phone. On a narrower one, caches take the place of the messages' labels. */
const MIN_WIDTH = 372;

let width = $state(0);
let height = $state(0);
const servers = $derived(shown.nodes.length);
const clients = $derived(shown.clients.length);
/** As a text, so that only a change makes a new layout. */
const groups = $derived(JSON.stringify(groupsOf(shown.stage?.network, servers)));
/** A story speaks of the caches and of its figure, so the cluster is drawn smaller until they have room. */
const scale = $derived.by(() => {
  const { additions } = page.figure;
  const layoutAt = (by: number): StageLayout | undefined => {
    const area = { width: width / by, height: height / by, narrow: true, ...inset };
    if (area.width < MIN_WIDTH) return undefined;
    const { layout, place } = arrangeWith(additions, area, servers, clients, JSON.parse(groups));
    return place || !additions.figure ? layout : undefined;
  };
  return SCALES.find((by) => layoutAt(by)?.caches.length) ?? SCALES.find(layoutAt) ?? 1;
});
</script>

<main aria-label="Cluster" aria-busy={queue.busy > 0}>
  <div class="cluster" inert bind:clientWidth={width} bind:clientHeight={height}>
    <div style:--by={scale}><Stage {page} {inset} narrow /></div>
  </div>
  <div class="logs" inert><LogStrip /></div>
</main>

<style>
main {
  display: grid;
  grid-template: minmax(150px, 1fr) auto / minmax(0, 1fr);
}
.cluster {
  position: relative;
  margin: 0 calc((var(--margin) - 10px) / 2);
  overflow: hidden;
}
.cluster > div {
  position: absolute;
  width: calc(100% / var(--by));
  height: calc(100% / var(--by));
  transform-origin: 0 0;
  scale: var(--by);
}
.logs {
  padding: 2px var(--margin) 6px;
}
</style>

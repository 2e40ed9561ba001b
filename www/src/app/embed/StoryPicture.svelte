<script lang="ts">
/**
 * The cluster and its logs in an embedded story. They are inert, so that keys and the pointer work
 * on the article.
 */
import { getPage } from '../../state/context';
import EntryFlights from '../../views/EntryFlights.svelte';
import LogsView from '../../views/logs/LogsView.svelte';
import FittedStage from '../../views/stage/FittedStage.svelte';
import LogStrip from '../../views/time/LogStrip.svelte';

const page = getPage();
/**
 * Any `bottom` above 0 selects the stage's layout without room for a caption, which an embedded
 * story lacks.
 */
const inset = { left: 0, right: 0, top: 0, bottom: 1 };
</script>

<main aria-label="Cluster" aria-busy={page.inputs.isBusy}>
  {#if page.views.shown === 'logs'}
    <div class="cluster" inert><LogsView /></div>
  {:else}
    <div class="cluster" inert><FittedStage {page} {inset} narrow fits="caches" /></div>
    <div class="logs" inert><LogStrip /></div>
  {/if}
  <EntryFlights />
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
.logs {
  padding: 2px var(--margin) 6px;
}
</style>

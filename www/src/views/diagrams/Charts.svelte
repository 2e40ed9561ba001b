<script lang="ts">
/** The view Charts: the metrics of all servers, over time or side by side at the moment shown. */
import { getPage } from '../../state/context';
import Now from './Now.svelte';
import OverTime from './OverTime.svelte';
import ViewHeader from './ViewHeader.svelte';

const { session, views } = getPage();

/** The server whose numbers are large. It is n1 if no server is selected or running. */
const chosen: number = $derived.by(() => {
  const { selectedNode, leader, nodes } = session.shown;
  const server = selectedNode ?? leader ?? nodes.find(({ status }) => status === 'up');
  return server?.id ?? 1;
});
const explains = $derived(
  views.now
    ? 'Small numbers say how much a server differs from the leader.'
    : 'The upright line is the moment shown. Drag it to move in time.',
);
</script>

<section aria-label="Charts">
  <ViewHeader {explains}>
    <div class="choice" role="group" aria-label="Charts">
      <button aria-pressed={!views.now} onclick={() => (views.now = false)}>Over time</button>
      <button aria-pressed={views.now} onclick={() => (views.now = true)}>Now</button>
    </div>
  </ViewHeader>
  <div class="content">
    {#if views.now}
      <Now />
    {:else}
      <OverTime {chosen} />
    {/if}
  </div>
</section>

<style>
section {
  display: grid;
  grid-template: 72px minmax(0, 1fr) / minmax(0, 1fr);
  flex: 1;
  min-height: 0;
}
.content {
  container-type: size;
}
@media (max-width: 699px) {
  section {
    grid-template-rows: 52px minmax(0, 1fr);
  }
}
@media (max-height: 499px) {
  section {
    grid-template-rows: 52px minmax(0, 1fr);
  }
}
</style>

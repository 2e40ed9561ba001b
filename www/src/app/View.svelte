<script lang="ts">
/**
 * Shows the chosen view on the stage, in place of the cluster. Each view loads when it is first
 * shown.
 */
import { getPage } from '../state/context';

const { views, session, incidents } = getPage();
</script>

{#snippet missing()}
  <p class="missing" role="alert">This view didn't load. Reload the page.</p>
{/snippet}

{#if views.shown === 'sequence'}
  {#await import('../views/diagrams/Sequence.svelte') then { default: Sequence }}
    <Sequence />
  {:catch}
    {@render missing()}
  {/await}
{:else if views.shown === 'compare'}
  {#await import('../features/compare/CompareView.svelte') then { default: CompareView }}
    <CompareView />
  {:catch}
    {@render missing()}
  {/await}
{:else if views.shown === 'summary'}
  {#await import('../features/summary/RunSummary.svelte') then { default: RunSummary }}
    <RunSummary />
  {:catch}
    {@render missing()}
  {/await}
{:else if views.shown === 'requests' && (session.shown.isReplay || incidents.filter)}
  {#await import('../features/summary/CommandList.svelte') then { default: CommandList }}
    <CommandList />
  {:catch}
    {@render missing()}
  {/await}
{:else if views.shown === 'requests'}
  {#await import('../views/diagrams/Requests.svelte') then { default: Requests }}
    <Requests />
  {:catch}
    {@render missing()}
  {/await}
{:else}
  {#await import('../views/diagrams/Charts.svelte') then { default: Charts }}
    <Charts />
  {:catch}
    {@render missing()}
  {/await}
{/if}

<style>
.missing {
  margin: auto;
}
</style>

<script lang="ts">
/**
 * The switch between the views, at the top right of the stage. If `small`, it is one button with a
 * menu.
 */
import ChevronDown from '@lucide/svelte/icons/chevron-down';
import { viewMenu } from '../../state/commands/menus';
import { getPage } from '../../state/context';

let { small, offersSummary }: { small: boolean; offersSummary: boolean } = $props();
const page = getPage();
const { views } = page;
const shown = $derived(views.offered.find(({ id }) => id === views.shown)?.name);
</script>

{#if small}
  <button
    class="lifted"
    aria-haspopup="menu"
    onclick={(event) => page.toggleMenu(event.currentTarget, 'View', viewMenu(page))}
  >
    View: {shown}
    <ChevronDown />
  </button>
{:else}
  <div class="choice" role="group" aria-label="View">
    {#each views.offered.filter(({ id }) => offersSummary || id !== 'summary') as { id, name } (id)}
      <button aria-pressed={views.shown === id} onclick={() => views.show(id)}>{name}</button>
    {/each}
  </div>
{/if}

<style>
.choice > button {
  padding-inline: 8px;
}
</style>

<script lang="ts">
import { getPage } from '../app/page.svelte';
import RecordedClient from '../summary/RecordedClient.svelte';
import ClientCard from './ClientCard.svelte';
import MessageCard from './MessageCard.svelte';
import ModelCard from './ModelCard.svelte';
import ServerCard from './ServerCard.svelte';

/** The card of what is selected. */
const { session } = getPage();
const selected = $derived(session.selected);
const client = $derived(
  selected && 'client' in selected
    ? session.clients.find(({ id }) => id === selected.client)
    : undefined,
);
</script>

{#if session.selectedNode}
  <ServerCard node={session.selectedNode} />
{:else if client && session.isReplay}
  <RecordedClient id={client.id} />
{:else if client}
  {#key client.id}
    <ClientCard {client} />
  {/key}
{:else if selected && 'model' in selected && session.service}
  <ModelCard service={session.service} />
{:else if selected && 'message' in selected}
  <MessageCard detail={session.message} />
{/if}

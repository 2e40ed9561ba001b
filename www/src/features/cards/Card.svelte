<script lang="ts">
/** The card of the selected server, client, link, message or model, in the panel at the right. */
import { getPage } from '../../state/context';
import PanelHeader from '../../views/PanelHeader.svelte';
import ClientCard from './ClientCard.svelte';
import LinkCard from './LinkCard.svelte';
import MessageCard from './MessageCard.svelte';
import ModelCard from './ModelCard.svelte';
import RecordedClient from './RecordedClient.svelte';
import ServerCard from './ServerCard.svelte';
import TraceServerCard from './TraceServerCard.svelte';

const { session } = getPage();
const { shown } = session;
const selected = $derived(shown.selected);
const client = $derived(
  selected && 'client' in selected
    ? shown.clients.find(({ id }) => id === selected.client)
    : undefined,
);
</script>

{#if shown.selectedNode && shown.trace}
  <TraceServerCard node={shown.selectedNode} trace={shown.trace} />
{:else if shown.selectedNode}
  <ServerCard node={shown.selectedNode} />
{:else if client && shown.isReplay}
  <RecordedClient id={client.id} />
{:else if client}
  {#key client.id}
    <ClientCard {client} />
  {/key}
{:else if selected && 'model' in selected && shown.service}
  <ModelCard service={shown.service} />
{:else if selected && 'link' in selected && shown.stage}
  {#key selected}
    <LinkCard ends={selected.link} network={shown.stage.network} />
  {/key}
{:else if selected && 'node' in selected}
  <PanelHeader title="n{selected.node}" about="not added yet" />
{:else if selected && 'message' in selected}
  <MessageCard detail={shown.message} />
{/if}

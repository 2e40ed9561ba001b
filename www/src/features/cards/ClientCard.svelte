<script lang="ts">
/**
 * The card of a selected client. Its tabs choose how the command line sends a Redis command, or
 * show the workload instead.
 */
import { untrack } from 'svelte';
import type { ClientView } from '../../engine/core';
import { getPage } from '../../state/context';
import { SEND_BUTTON } from '../../state/lessons/conditions';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import Prompt from '../../views/prompt/Prompt.svelte';
import ServerChoice from './ServerChoice.svelte';
import Workload from './Workload.svelte';

let { client }: { client: ClientView } = $props();
const { session, panel, lessons, commandLine } = getPage();

const TABS = [
  ['connection', 'Connection'],
  ['request', 'Request'],
  ['workload', 'Workload'],
] as const;

const tabs = $derived(TABS.filter(([tab]) => tab !== 'connection' || !lessons.lesson));
/** What the lesson wants this client to do, if anything. */
const wanted = $derived(lessons.requestTo(client.id));
const opensOnWorkload = untrack(() => wanted?.do === 'write');
const shown = $derived.by(() => {
  if (panel.clientTab ? panel.clientTab === 'workload' : opensOnWorkload) return 'workload';
  return commandLine.sendsRequests ? 'request' : 'connection';
});
</script>

<PanelHeader title="c{client.id}" about={client.paused ? 'client, paused' : 'client'}>
  {#snippet beside()}
    <!-- Pausing doesn't stop a connection, so that tab has no such button. -->
    {#if client.session !== undefined && !client.paused && shown !== 'connection'}
      <button
        class="quiet"
        data-tip="It stops until the cluster has closed its session, then it resumes"
        onclick={() => session.actions.act({ do: 'pause_client', client: client.id })}
      >
        Pause c{client.id}
      </button>
    {/if}
  {/snippet}
</PanelHeader>
<div class="choice" role="group" aria-label="What the client does">
  {#each tabs as [tab, name] (tab)}
    <button aria-pressed={shown === tab} onclick={() => (panel.clientTab = tab)}>
      {name}
    </button>
  {/each}
</div>
{#if shown !== 'workload'}
  {#if shown === 'connection'}
    <ServerChoice client={client.id} />
  {:else if !lessons.lesson}
    <p class="about soft small">The Raft paper's client retries until it has an answer.</p>
  {/if}
  <Prompt {client} />
{:else}
  <PanelBody label="c{client.id}">
    {#if wanted?.do === 'write'}
      <p class="soft">c{client.id} writes one key after the other. Each write adds an entry.</p>
      <p>
        <button
          class={lessons.leadsTo(SEND_BUTTON, true) ? 'solid' : 'quiet'}
          data-send
          onclick={() => session.actions.act(wanted)}
        >
          Write {wanted.keys} keys
        </button>
      </p>
    {:else}
      <Workload />
    {/if}
  </PanelBody>
{/if}

<style>
.choice {
  flex: none;
  margin: 10px 20px 6px;
}
.about {
  margin: 0 20px 4px;
}
@media (max-height: 739px) {
  :global(.sheets) .about {
    display: none;
  }
}
@media (max-height: 499px) {
  .about {
    display: none;
  }
}
</style>

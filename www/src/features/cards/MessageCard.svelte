<script lang="ts">
import { KIND_NAMES } from '../../drawing/format';
import type { MessageDetail } from '../../engine/core';
import { MESSAGE_FAULTS, messageAction } from '../../state/commands/faults';
/**
 * The card of a selected message: its fields, and buttons that drop, duplicate, deliver or delay
 * it.
 */
import { getPage } from '../../state/context';
import Facts from '../../ui/Facts.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

let { detail }: { detail: MessageDetail | undefined } = $props();
const { session } = getPage();
let by = $state(20);
const view = $derived(detail?.view);
const faults = MESSAGE_FAULTS.filter((fault) => fault.choices === undefined);
</script>

<PanelHeader
  title={view ? KIND_NAMES[view.kind] : 'Message'}
  about={view ? `${session.shown.nameOf(view.from)} to ${session.shown.nameOf(view.to)}` : ''}
/>
<PanelBody label="Message">
  {#if detail && session.shown.trace}
    <p data-sentence>{detail.sentence}</p>
    {#each detail.fields as { name, value } (name)}
      <h3>{name}</h3>
      <pre>{value}</pre>
    {/each}
  {:else if detail && view}
    <p data-sentence>{detail.sentence}</p>
    <div class="row">
      {#each faults as fault (fault.id)}
        {const Icon = $derived(fault.icon)}
        <button
          class="quiet"
          data-fault={fault.id}
          onclick={() => session.actions.act(messageAction(fault, '', view))}
        >
          <Icon />
          {fault.name}
        </button>
      {/each}
    </div>
    <form
      class="row"
      onsubmit={(event) => {
        event.preventDefault();
        session.actions.act({ do: 'delay', message: view.id, by: `${by}ms` });
      }}
    >
      <button class="quiet">Delay by</button>
      <input type="number" min="1" max="10000" required aria-label="Milliseconds" bind:value={by}>
      ms
    </form>
    <Facts rows={detail.fields.map(({ name, value }) => [name, value])} />
  {:else}
    <p class="soft">This message has arrived or was not sent yet.</p>
  {/if}
</PanelBody>

<style>
input {
  width: 90px;
}
</style>

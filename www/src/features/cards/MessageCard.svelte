<script lang="ts">
import { KIND_NAMES } from '../../drawing/format';
import type { MessageDetail, MessageView } from '../../engine/core';
import { hasKind } from '../../engine/event-kinds';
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

/** The message as it was last seen on its way, and the step of the run at which that was. */
let lastSeen: { view: MessageView; step: number } | undefined = $state.raw();
$effect(() => {
  if (view) lastSeen = { view, step: session.shown.step };
});
/** What to say while the message is not on its way. */
const absence = $derived.by(() => {
  const { selected, time, history } = session.shown;
  const id = selected && 'message' in selected ? selected.message : undefined;
  if (lastSeen === undefined || lastSeen.view.id !== id) return 'This message is not on its way.';
  if (time <= lastSeen.view.sentAt && session.shown.step < lastSeen.step)
    return 'This message has not been sent yet.';

  const nextStep = lastSeen.step + 1;
  return history.past.some((event) => event.step === nextStep && hasKind(event, 'dropped'))
    ? 'This message was dropped, so it never arrives.'
    : 'This message is no longer on its way.';
});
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
    <p class="soft">{absence}</p>
  {/if}
</PanelBody>

<style>
input {
  width: 90px;
}
</style>

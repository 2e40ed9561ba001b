<script lang="ts">
/**
 * The form in a client's tab Request, which sends one request or a batch. The core declares the
 * fields.
 */
import Send from '@lucide/svelte/icons/send';
import X from '@lucide/svelte/icons/x';
import { untrack } from 'svelte';
import {
  buildRequest,
  type FormValues,
  fieldLabel,
  formValues,
  INITIAL_VALUES,
  readName,
  requestName,
  requestText,
} from '../../drawing/operations';
import type { Action, Field, Operation, Verb } from '../../engine/core';
import { getPage } from '../../state/context';

let {
  owner,
  verbs,
  wanted,
  lastWritten,
  servers,
  waits,
  send,
}: {
  /** The run and the client, as the key under which the form's contents are kept. */
  owner: string;
  verbs: Verb[];
  /** The request that a lesson waits for. The form opens with it. */
  wanted: Action | undefined;
  /** The key that was written last. A new form opens with it. */
  lastWritten: string | undefined;
  /** The servers that can be asked, with their names. */
  servers: readonly (readonly [id: number, name: string])[];
  /**
   * Whether sending is not the next thing to do: a request waits for its answer, or a lesson goes
   * on.
   */
  waits: boolean;
  send: (operation: Operation) => void;
} = $props();

const forms = getPage().requestForms;
/** `owner` is read only once, because another run can begin before this form closes. */
const formKey = untrack(() => owner);
const initial = untrack(() =>
  wanted
    ? { name: wanted.do, values: { ...INITIAL_VALUES, ...formValues(wanted) } }
    : (forms.get(formKey) ?? {
        name: 'put',
        values: { ...INITIAL_VALUES, ...(lastWritten && { key: lastWritten }) },
      }),
);
let name = $state(initial.name);
let values = $state<FormValues>({ ...initial.values });
// A lesson's next goal may want another request, while the form stays open.
$effect(() => {
  if (wanted === undefined) return;
  name = wanted.do;
  values = { ...INITIAL_VALUES, ...formValues(wanted) };
});
$effect(() => {
  forms.set(formKey, { name, values: { ...values } });
});
let batch = $state<Operation[]>([]);
let form = $state<HTMLFormElement>();

/**
 * The operations to choose from. A batch is made of the others. WATCH and its conditions belong to
 * the prompt.
 */
const single = $derived(
  verbs.filter(({ name }) => !['batch', 'watch', 'unchanged'].includes(name)),
);
const chosen = $derived(single.find((verb) => verb.name === name));
/**
 * Tells whether a field is always shown. The server is, because readers often want to try another.
 */
const isMain = (field: Field): boolean => !field.optional || field.kind === 'server';
const main = $derived(chosen?.fields.filter(isMain) ?? []);
const optional = $derived(chosen?.fields.filter((field) => !isMain(field)) ?? []);
/** Whether the reader has opened the options. An option that is set is never hidden. */
let opened = $state(false);
const showsOptions = $derived(
  opened || optional.some((field) => (values[field.name] ?? '') !== ''),
);

/** Shows or hides the options. Hiding them also clears them. */
function toggleOptions(): void {
  opened = !showsOptions;
  if (!opened) for (const field of optional) delete values[field.name];
}
function add(): void {
  if (chosen && form?.reportValidity()) batch.push(buildRequest(chosen, values, true));
}
function sendBatch(): void {
  send({ do: 'batch', operations: $state.snapshot(batch) });
  batch = [];
}
const focusField = (field: HTMLSelectElement): void => field.focus({ preventScroll: true });
</script>

{#snippet input(field: Field)}
  {const kind = $derived(field.kind)}
  {const free = $derived(kind === 'text' || kind === 'texts')}
  <!-- biome-ignore lint/a11y/noLabelWithoutControl: each branch has its control -->
  <label class="labeled" data-tip={field.about || undefined} data-tip-side="left">
    {fieldLabel(field)}
    {#if typeof kind === 'object' || kind === 'server'}
      <select bind:value={values[field.name]}>
        {#if kind === 'server'}
          <option value={undefined}>any server</option>
          {#each servers as [id, name] (id)}
            <option value={String(id)}>{name}</option>
          {/each}
        {:else}
          <!-- The first one is the default. -->
          {#each kind.choice as choice, at (choice)}
            <option value={at === 0 ? undefined : choice}>{readName(choice)}</option>
          {/each}
        {/if}
      </select>
    {:else if kind === 'switch'}
      <select bind:value={values[field.name]}>
        <option value={undefined}>either way</option>
        <option value="true">yes</option>
        <option value="false">no</option>
      </select>
    {:else}
      <input
        inputmode={free ? 'text' : 'numeric'}
        pattern={free ? undefined : '-?[0-9]+'}
        required={!field.optional && field.name !== 'value'}
        maxlength="65536"
        autocomplete="off"
        spellcheck="false"
        onfocus={(event) => event.currentTarget.select()}
        bind:value={values[field.name]}
      >
    {/if}
  </label>
{/snippet}

<form
  bind:this={form}
  onsubmit={(event) => {
    event.preventDefault();
    if (chosen) send(buildRequest(chosen, values));
  }}
>
  <label class="labeled">
    Operation
    <select bind:value={name} {@attach focusField}>
      {#each single as verb (verb.name)}
        <option value={verb.name}>{requestName(verb.name)}</option>
      {/each}
    </select>
  </label>
  {#each main as field (field.name)}
    {@render input(field)}
  {/each}
  {#if showsOptions}
    {#each optional as field (field.name)}
      {@render input(field)}
    {/each}
  {/if}
  <div class="row">
    <button class="soft more" type="button" aria-expanded={showsOptions} onclick={toggleOptions}>
      {showsOptions ? 'Fewer options' : 'More options'}
    </button>
    <span class="push"></span>
    {#if showsOptions || batch.length > 0}
      <button class="quiet" type="button" data-tip="Several requests, all or none" onclick={add}>
        Add to batch
      </button>
    {/if}
    <button class={waits || batch.length > 0 ? 'quiet' : 'solid'} type="submit" data-send>
      <Send /> Send
    </button>
  </div>
</form>
{#if batch.length > 0}
  <div class="batch" role="group" aria-label="Batch">
    {#each batch as operation, place (place)}
      <button
        class="quiet"
        aria-label="Remove {requestText(operation)}"
        onclick={() => batch.splice(place, 1)}
      >
        {requestText(operation)}
        <X />
      </button>
    {/each}
    <button class={waits ? 'quiet' : 'solid'} onclick={sendBatch}>
      Send batch of {batch.length}
    </button>
  </div>
{/if}

<style>
form {
  display: grid;
  gap: 12px;
}
.row {
  justify-content: end;
}
/* On phones, the form leaves room for the answer, and Send never lies below the sheet. */
:global(.sheets) form {
  grid-template-columns: repeat(2, minmax(0, 1fr));
  align-items: end;
}
:global(.sheets) form :is(.row, .labeled:nth-child(odd):nth-last-child(2)) {
  grid-column: 1 / 3;
}
:global(.sheets) .row {
  position: sticky;
  bottom: 0;
  padding-bottom: 8px;
  background: var(--card);
}
.more {
  margin-left: -12px;
}
.batch {
  display: grid;
  gap: 6px;
}
.batch .quiet {
  justify-content: space-between;
}
.batch .solid {
  justify-self: end;
}
</style>

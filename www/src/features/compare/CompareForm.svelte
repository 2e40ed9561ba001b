<script lang="ts">
/**
 * The form in the view Compare, with the settings of the variants A and B. B follows A until it
 * gets its own value.
 */
import X from '@lucide/svelte/icons/x';
import { capitalize, settingName } from '../../drawing/format';
import type { CompareField, CompareSubject } from '../../engine/core';
import { BOTH, TEXT } from '../../state/compare.svelte';
import { getPage } from '../../state/context';
import { focusedField } from '../../ui/keyboard';
import { phone } from '../../ui/phone';

let { subject }: { subject: CompareSubject } = $props();
const { compare, incidents, session } = getPage();

const SWITCH: Readonly<Record<string, string>> = { true: 'On', false: 'Off' };
const shown = $derived(
  compare.paths.flatMap((path) => subject.fields.find((field) => field.path === path) ?? []),
);
const others = $derived(subject.fields.filter(({ path }) => !compare.paths.includes(path)));
const groupOf = (path: string): string => /^(.*?)\./.exec(path)?.[1] ?? 'general';
const recordedIncidents = $derived(
  session.shown.recording ? (incidents.summary?.incidents ?? []) : [],
);
/**
 * Whether a recording's incident is compared. A then has the recorded settings, which can't be
 * changed.
 */
const isIncident = $derived(subject.toml == null);
/** The field to focus. A phone has none, because its keyboard would cover the view. */
let focusedPath = $derived(phone.current ? undefined : compare.focused);

/** Focuses a field, unless the visitor is typing: each change of the run creates the form anew. */
function takeFocus(input: HTMLInputElement): void {
  if (focusedField()) return;
  input.focus();
  input.select();
}

function submit(event: SubmitEvent): void {
  event.preventDefault();
  compare.submit();
}

function add({ currentTarget }: { currentTarget: HTMLSelectElement }): void {
  focusedPath = currentTarget.value;
  compare.paths.push(focusedPath);
  currentTarget.value = '';
}

function label({ choices, labels }: CompareField, choice: string): string {
  const words = labels[choices.indexOf(choice)]?.replace(/\b(an?|the) /g, '');
  return capitalize(words ?? '') || (SWITCH[choice] ?? choice);
}
</script>

{#snippet control(field: CompareField, side: 'A' | 'B')}
  {const key = $derived(side === 'A' ? BOTH + field.path : field.path)}
  {const ofA = $derived(compare.drafts[BOTH + field.path] ?? field.value)}
  {const value = $derived(compare.drafts[key] ?? ofA)}
  {#if field.choices.length > 0}
    <select
      aria-label="{field.name} in {side}"
      class={{ differs: value !== ofA }}
      disabled={isIncident && side === 'A'}
      {value}
      onchange={({ currentTarget }) => compare.type(key, currentTarget.value)}
    >
      {#each new Set([...field.choices, field.value, value]) as choice (choice)}
        <option value={choice}>{label(field, choice)}</option>
      {/each}
    </select>
  {:else}
    <input
      aria-label="{field.name} in {side}"
      class={{ differs: value !== ofA }}
      disabled={isIncident && side === 'A'}
      spellcheck="false"
      autocomplete="off"
      {value}
      oninput={({ currentTarget }) => compare.type(key, currentTarget.value)}
      {@attach key === focusedPath && takeFocus}
    >
  {/if}
{/snippet}

{#snippet remove(path: string, name: string)}
  <button
    class="bare soft"
    type="button"
    aria-label="Remove {name}"
    onclick={() => compare.remove(path)}
  >
    <X />
  </button>
{/snippet}

<form onsubmit={submit}>
  {#if recordedIncidents.length > 1}
    <label class="labeled">
      Incident
      <select
        value={compare.incident}
        onchange={({ currentTarget }) => compare.openIncident(currentTarget.selectedIndex)}
      >
        {#each recordedIncidents as { title }, at (at)}
          <option value={at}>{at + 1}. {title}</option>
        {/each}
      </select>
    </label>
  {/if}
  <div class="field">
    <h3 class="name">Your own question</h3>
    <b class="soft small" translate="no">A</b>
    <span class="soft small"><b class="other" translate="no">B</b> follows A until changed</span>
  </div>
  {#each shown as field (field.path)}
    <div class="field">
      <span class="name" data-tip={field.about}>{field.name}</span>
      {@render control(field, 'A')}
      {@render control(field, 'B')}
      {@render remove(field.path, field.name)}
    </div>
  {/each}
  {#if compare.paths.includes(TEXT)}
    <div class="field">
      <span class="name">Scenario of B</span>
      <textarea
        class="mono"
        aria-label="Scenario of B"
        rows="10"
        spellcheck="false"
        value={compare.drafts[TEXT] ?? subject.toml}
        oninput={({ currentTarget }) => compare.type(TEXT, currentTarget.value)}
      ></textarea>
      {@render remove(TEXT, 'the scenario of B')}
    </div>
  {/if}
  <div class="row">
    <select class="more" aria-label="Another setting" onchange={add}>
      <option value="">Another setting</option>
      {#if !isIncident && !compare.paths.includes(TEXT)}
        <option value={TEXT}>Scenario of B, as text</option>
      {/if}
      {#each new Set(others.map(({ path }) => groupOf(path))) as group (group)}
        <optgroup label={settingName(group)}>
          {#each others.filter(({ path }) => groupOf(path) === group) as { path, name } (path)}
            <option value={path}>{name}</option>
          {/each}
        </optgroup>
      {/each}
    </select>
    <button class="solid" type="submit">Compare</button>
    <button type="button" onclick={() => compare.ask([])}>Reset all</button>
  </div>
</form>

<style>
form {
  display: grid;
  flex: 0 1 800px;
  grid-template-columns: minmax(0, 1fr);
  gap: 6px;
  min-width: 0;
}
.field {
  display: grid;
  grid-template-columns: 200px repeat(2, minmax(0, 1fr)) var(--target);
  gap: 2px 8px;
  align-items: center;
}
.name {
  justify-self: start;
}
.other {
  color: var(--warn);
}
.differs {
  box-shadow: inset 0 0 0 1px var(--warn);
  color: var(--warn);
}
:disabled {
  box-shadow: none;
  color: var(--soft);
}
textarea {
  grid-column: span 2;
  white-space: pre;
}
.more {
  width: 200px;
}
.solid {
  min-height: 38px;
}
@container (max-width: 620px) {
  .field {
    grid-template-columns: repeat(2, minmax(0, 1fr));
    gap: 0 4px;
  }
  .name,
  .bare {
    grid-area: 1 / 1 / 2 / -1;
  }
  .bare {
    justify-self: end;
  }
}
</style>

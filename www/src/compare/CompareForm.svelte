<script lang="ts">
import { getPage } from '../app/page.svelte';
import type { CompareSubject } from '../core/core';
import { settingName } from '../drawing/words';
import { phone } from '../ui/phone';

/** The settings of B. Each field begins with the value of A. */
let { subject }: { subject: CompareSubject } = $props();
const base = $props.id();
const { compare, incidents, session } = getPage();

const shown = $derived(
  Object.keys(compare.drafts).flatMap(
    (path) => subject.fields.find((it) => it.path === path) ?? [],
  ),
);
const others = $derived(subject.fields.filter(({ path }) => !(path in compare.drafts)));
const tableOf = (path: string): string => path.split('.')[0] ?? '';
const all = $derived(session.shown.recording ? (incidents.summary?.incidents ?? []) : []);
/** The field that the reader is likely to type into. On a phone, its keyboard would cover the view. */
let wanted = $state(phone.current ? undefined : Object.keys(compare.drafts)[0]);

function submit(event: SubmitEvent): void {
  event.preventDefault();
  compare.submit();
}

function add({ currentTarget }: { currentTarget: HTMLSelectElement }): void {
  wanted = currentTarget.value;
  compare.drafts[wanted] = undefined;
  currentTarget.value = '';
}
</script>

<form onsubmit={submit}>
  {#if all.length > 1}
    <label class="labeled">
      Incident
      <select
        value={compare.incident}
        onchange={({ currentTarget }) => compare.openIncident(currentTarget.selectedIndex)}
      >
        {#each all as { title }, at (at)}
          <option value={at}>{at + 1}. {title}</option>
        {/each}
      </select>
    </label>
  {/if}
  {#each shown as { path, name, about, value, choices } (path)}
    <label class="labeled" for="{base}-{path}">
      <span data-tip="{about} In A it is {value}.">{name} in B</span>
      {#if choices.length > 0}
        <select
          id="{base}-{path}"
          value={compare.drafts[path] ?? value}
          onchange={({ currentTarget }) => (compare.drafts[path] = currentTarget.value)}
        >
          {#each new Set([value, ...choices]) as choice (choice)}
            <option value={choice} translate="no">{choice}</option>
          {/each}
        </select>
      {:else}
        <input
          id="{base}-{path}"
          spellcheck="false"
          autocomplete="off"
          value={compare.drafts[path] ?? value}
          oninput={({ currentTarget }) => (compare.drafts[path] = currentTarget.value)}
          {@attach (field) => {
            if (path !== wanted) return;
            field.focus();
            field.select();
          }}
        >
      {/if}
    </label>
  {/each}
  <select class="more" aria-label="Another setting" onchange={add}>
    <option value="">Another setting</option>
    {#each new Set(others.map(({ path }) => tableOf(path))) as table (table)}
      <optgroup label={settingName(table)}>
        {#each others.filter(({ path }) => tableOf(path) === table) as { path, name } (path)}
          <option value={path}>{name}</option>
        {/each}
      </optgroup>
    {/each}
  </select>
  <button class="solid" type="submit">Compare</button>
</form>

<style>
form {
  display: flex;
  flex: 1 1 480px;
  flex-wrap: wrap;
  gap: 8px 12px;
  align-items: end;
  min-width: 0;
}
label {
  flex: 1 1 150px;
  grid-template-columns: minmax(0, 1fr);
  max-width: 240px;
}
.more {
  width: 164px;
}
.solid {
  min-height: 38px;
}
</style>

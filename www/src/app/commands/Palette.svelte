<script lang="ts">
/**
 * The dialog Find anything (Ctrl K): a field, the best results, the matching keys, and a link to
 * the manual. A result with choices, such as a fault's servers, lists them in a second step.
 */
import ChevronLeft from '@lucide/svelte/icons/chevron-left';
import ChevronRight from '@lucide/svelte/icons/chevron-right';
import Search from '@lucide/svelte/icons/search';
import { Dialog } from 'bits-ui';
import { untrack } from 'svelte';
import { findKeys } from '../../features/keys/search';
import { findValue } from '../../features/summary/search';
import type { SearchResult } from '../../state/commands/command';
import { getPage } from '../../state/context';
import { manualResult, matching, search } from './search';

const page = getPage();
const base = $props.id();
// Take over what was typed before the field had loaded, which may include Enter.
const [early = '', ...entered] = page.typed.split('\n');
page.typed = '';
let text = $state(early);
let activeIndex = $state(0);
let field: HTMLInputElement | undefined;
/** The result whose choices are listed, with the search that found it. */
let asking: { result: SearchResult; text: string } | undefined = $state.raw();
/**
 * The results among the run's keys and values, which arrive later, with the text that was searched
 * for.
 */
let keys: { key: string; found: SearchResult[] } | undefined = $state.raw();
const inPage = $derived(
  asking
    ? matching(asking.result.choices ?? [], text)
    : [...search(page, text), ...(keys?.key === text.trim() ? keys.found : [])],
);
const found = $derived(asking || text.trim() === '' ? inPage : [...inPage, manualResult(text)]);

$effect(() => {
  const key = text.trim();
  void untrack(() => Promise.all([findKeys(page, key), findValue(page, key)])).then((found) => {
    // The answer for an earlier text may come last.
    if (key === text.trim()) keys = { key, found: found.flat() };
  });
});

$effect(() =>
  document.getElementById(`${base}-${activeIndex}`)?.scrollIntoView({ block: 'nearest' }),
);

function choose(result: SearchResult | undefined): void {
  if (result === undefined) return;
  if (result.run === undefined) {
    const [only, other] = result.choices ?? [];
    if (other) ask({ result, text: asking?.text ?? text });
    else choose(only);
    return;
  }

  page.finding = false;
  page.panel.byKey = true;
  // Close Home, because it covers the stage, where the result takes effect.
  if (page.panel.shown === 'home') page.panel.close();
  void result.run();
}

/** Lists the choices of a result, or with `undefined` returns to the search before. */
function ask(next: typeof asking): void {
  text = next ? '' : (asking?.text ?? '');
  asking = next;
  activeIndex = 0;
  field?.focus();
}

function onkeydown(event: KeyboardEvent): void {
  const by = { ArrowDown: 1, ArrowUp: -1 }[event.key];
  if (by !== undefined) activeIndex = (activeIndex + by + found.length) % Math.max(1, found.length);
  else if (event.key === 'Enter') choose(found[activeIndex]);
  else if (event.key === 'Backspace' && asking && text === '') ask(undefined);
  else return;
  event.preventDefault();
}
function initField(input: HTMLInputElement): void {
  field = input;
  input.focus();
  if (entered.length > 0) untrack(() => choose(found[0]));
}
</script>

<Dialog.Root bind:open={page.finding}>
  <Dialog.Portal>
    <Dialog.Overlay class="backdrop" />
    <Dialog.Content class="palette floats" preventScroll={false}>
      <Dialog.Title class="visually-hidden">Find anything</Dialog.Title>
      <div class="field">
        {#if asking}
          <button
            class="quiet asked"
            aria-label="Back from {asking.result.name}"
            onclick={() => ask(undefined)}
          >
            <ChevronLeft /> <span>{asking.result.name}</span>
          </button>
        {:else}
          <Search />
        {/if}
        <input
          role="combobox"
          aria-label="Find anything"
          aria-expanded="true"
          aria-controls="{base}-results"
          aria-activedescendant={found.length > 0 ? `${base}-${activeIndex}` : undefined}
          placeholder={asking ? 'Which one?' : 'Find anything'}
          autocomplete="off"
          spellcheck="false"
          bind:value={text}
          oninput={() => (activeIndex = 0)}
          {onkeydown}
          {@attach initField}
        >
      </div>
      {#if inPage.length === 0}
        <p class="soft" role="status">Nothing found for "{text}" in the page</p>
      {/if}
      <div class="results" role="listbox" id="{base}-results" aria-label="Results">
        {#each found as result, place (`${result.name} ${place}`)}
          {const Icon = $derived(result.icon)}
          <!-- The field keeps the focus and handles the keyboard. -->
          <button
            role="option"
            tabindex="-1"
            id="{base}-{place}"
            aria-selected={place === activeIndex}
            onclick={() => choose(result)}
            onpointermove={() => (activeIndex = place)}
          >
            <Icon />
            <span class="grow">{result.name}</span>
            {#if result.about}
              <span class="about soft small">{result.about}</span>
            {/if}
            {#if result.key}
              <kbd>{result.key}</kbd>
            {:else if result.run === undefined}
              <ChevronRight />
            {/if}
          </button>
        {/each}
      </div>
    </Dialog.Content>
  </Dialog.Portal>
</Dialog.Root>

<style>
:global(.backdrop) {
  position: fixed;
  inset: 0;
  z-index: 18;
  background: color-mix(in srgb, var(--ground) 72%, transparent);
}
:global(.palette) {
  position: fixed;
  top: 56px;
  left: 50%;
  z-index: 19;
  width: min(580px, calc(100cqw - 16px));
  padding: 8px;
  translate: -50%;
  outline: none;
}
.field {
  display: flex;
  align-items: center;
  gap: 12px;
  padding: 2px 14px 10px;
  border-bottom: 1px solid var(--line);
}
input {
  flex: 1;
  min-width: 0;
  height: 44px;
  padding: 0;
  background: none;
  box-shadow: none;
  font-size: 19px;
  outline: none;
}
.results {
  max-height: min(60cqh, 400px);
  overflow-y: auto;
  padding-top: 8px;
}
.asked {
  max-width: 55%;
  gap: 4px;
  margin-left: -8px;
  padding-left: 6px;
}
button[role="option"] {
  width: 100%;
  gap: 12px;
  height: max(42px, var(--target));
  padding: 0 14px;
}
button[aria-selected="true"] {
  background: var(--hover);
}
button > :global(svg) {
  color: var(--soft);
}
.asked span,
.grow,
.about {
  overflow: hidden;
  text-overflow: ellipsis;
  text-align: left;
}
.grow:has(+ .about) {
  flex: 0 1 auto;
}
.about {
  flex: 1 1 0;
}
p {
  padding: 14px 14px 0;
}
@media (max-width: 699px) {
  :global(.palette) {
    top: 8px;
  }
  kbd {
    display: none;
  }
}
</style>

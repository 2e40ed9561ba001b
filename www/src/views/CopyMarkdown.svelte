<script lang="ts">
/** The button "Copy as Markdown". Its label says for a moment whether the text was copied. */
import Check from '@lucide/svelte/icons/check';
import Copy from '@lucide/svelte/icons/copy';
import { getPage } from '../state/context';
import { copy, save } from '../state/share/files';
import type { Report } from '../state/share/markdown';
import { markdownOf } from '../state/share/reports';

const LABEL = 'Copy as Markdown';
/** How long the result is shown, in milliseconds. */
const RESULT_TIME = 2_000;

let { report, isIcon = false }: { report: () => Report; isIcon?: boolean } = $props();
const page = getPage();
let result = $state('');

$effect(() => {
  if (result === '') return;
  const timer = setTimeout(() => (result = ''), RESULT_TIME);
  return () => clearTimeout(timer);
});

/** Copies the report, or downloads it if the browser refuses. */
async function copyReport(): Promise<void> {
  const text = markdownOf(page, report());
  const isCopied = await copy(text);
  if (!isCopied) save(`${page.scenarios.stem}.md`, new Blob([text], { type: 'text/markdown' }));
  result = isCopied ? 'Copied' : 'Saved as a file';
}
</script>

{#if isIcon}
  <button class="bare" aria-label={result || LABEL} data-tip={LABEL} onclick={copyReport}>
    {#if result}
      <Check />
    {:else}
      <Copy />
    {/if}
  </button>
{:else}
  <!-- The hidden label keeps the button's width. -->
  <button class="quiet labeled" onclick={copyReport}>
    <span aria-live="polite">{result || LABEL}</span>
    <span class="width" aria-hidden="true">{LABEL}</span>
  </button>
{/if}

<style>
.labeled {
  display: inline-grid;
  place-items: center;
}
span {
  grid-area: 1 / 1;
}
.width {
  visibility: hidden;
}
</style>

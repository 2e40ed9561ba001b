<script lang="ts">
/** The top of a panel or card: its title, and the buttons Back and Close. */
import ChevronLeft from '@lucide/svelte/icons/chevron-left';
import X from '@lucide/svelte/icons/x';
import type { Snippet } from 'svelte';
import { getPage } from '../state/context';
import Words from '../ui/Words.svelte';

interface Props {
  title: string;
  /** A subtitle beside the title, in a softer color. */
  about?: string;
  /** A button before Close. */
  beside?: Snippet | undefined;
  onclose?: (() => void) | undefined;
  children?: Snippet;
}
let { title, about = '', beside, onclose, children }: Props = $props();
const { panel } = getPage();
</script>

<header>
  {#if panel.hasEarlier}
    <button class="bare back" aria-label="Back" onclick={panel.back}><ChevronLeft /></button>
  {/if}
  <h2 class="title"><Words text={title} /></h2>
  {#if about}
    <span class="soft">{about}</span>
  {/if}
  {#if beside}
    <div class="beside">{@render beside()}</div>
  {/if}
  <button
    class="bare close"
    aria-label="Close"
    data-tip={onclose ? 'Close' : 'Close (Esc)'}
    onclick={onclose ?? panel.dismiss}
  >
    <X />
  </button>
</header>
{@render children?.()}

<style>
header {
  display: flex;
  flex: none;
  align-items: baseline;
  gap: 8px;
  padding: 21px 20px 8px;
}
.title {
  min-width: 0;
  overflow-wrap: anywhere;
  white-space: pre-wrap;
}
.beside {
  flex: 1;
  text-align: right;
}
.back,
.beside,
.close {
  align-self: start;
  /* The middle of a button is in line with the title, however high it is. */
  margin-block: calc(15px - var(--target) / 2) calc(14px - var(--target) / 2);
}
.back {
  margin-inline: -12px -6px;
}
.close {
  margin-inline: auto -10px;
}
</style>

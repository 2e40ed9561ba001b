<script lang="ts">
import type { KeyName } from '../engine/core';
/**
 * A command as SVG text, in a cell of the logs. A click on its key follows that key; keyboard users
 * have a button for that in a server's section Log.
 */
import { getPage } from '../state/context';

let { text, key }: { text: string; key: KeyName | undefined } = $props();
const { keys, tool } = getPage();

const name = $derived(key?.name ?? '');
/** Where the key begins in the text as a word of its own, or 0 if it isn't there. */
const keyOffset = $derived(name === '' ? 0 : `${text} `.indexOf(` ${name} `) + 1);

function onclick(event: MouseEvent): void {
  if (!key || tool.fault) return;
  event.stopPropagation();
  keys.follow(key);
}
</script>

<svelte:options namespace="svg" />

{#if keyOffset > 0}
  {text.slice(0, keyOffset - 1)}
  <!-- svelte-ignore a11y_click_events_have_key_events, a11y_no_static_element_interactions -->
  <tspan data-follow={name} data-tip="Follow the key {name}" {onclick}>
    {text.slice(keyOffset - 1, keyOffset + name.length)}
  </tspan>
  {text.slice(keyOffset + name.length)}
{:else}
  {text}
{/if}

<style>
tspan {
  cursor: pointer;
  pointer-events: all;
}
tspan:hover {
  text-decoration: underline;
}
</style>

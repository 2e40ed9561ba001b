<script lang="ts">
/**
 * The field at the top of a long panel that filters it. By default, it gets the focus when the
 * panel opens.
 */
import { onMount, type Snippet } from 'svelte';

interface Props {
  label: string;
  value: string;
  focused?: boolean;
  children?: Snippet;
}
let { label, value = $bindable(), focused = true, children }: Props = $props();
let field: HTMLInputElement | undefined = $state();
onMount(() => {
  if (focused) field?.focus();
});
</script>

<div>
  <input
    type="search"
    aria-label={label}
    placeholder={label}
    spellcheck="false"
    bind:value
    bind:this={field}
  >
  {@render children?.()}
</div>

<style>
div {
  display: flex;
  gap: 8px;
  padding: 18px 20px 6px;
}
input {
  flex: 1;
}
</style>

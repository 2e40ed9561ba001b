<script lang="ts">
/** The content of a panel or card, below its header. It scrolls if it is too long. */
import type { Snippet } from 'svelte';

let { label, children }: { label: string; children: Snippet } = $props();
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="body scrolls" role="region" aria-label={label} tabindex="0">{@render children()}</div>

<style>
.body {
  display: grid;
  flex: 1;
  align-content: start;
  gap: 16px;
  min-height: 0;
  padding: 10px 20px 20px;
}
.body:focus-visible {
  outline-offset: -2px;
}
.body > :global(*) {
  min-width: 0;
}
</style>

<script lang="ts">
/**
 * A goal or an answer in an exercise's task, marked right or wrong. `met` is undefined while
 * nothing is decided.
 */
import Check from '@lucide/svelte/icons/check';
import Circle from '@lucide/svelte/icons/circle-dashed';
import X from '@lucide/svelte/icons/x';
import type { Snippet } from 'svelte';

let { met, children }: { met: boolean | undefined; children: Snippet } = $props();
</script>

<div class="outcome" data-met={met}>
  {#if met === undefined}
    <Circle aria-hidden="true" />
  {:else if met}
    <Check role="img" aria-label="Right" />
  {:else}
    <X role="img" aria-label="Wrong" />
  {/if}
  <div>{@render children()}</div>
</div>

<style>
.outcome {
  display: grid;
  grid-template-columns: 18px minmax(0, 1fr);
  gap: 10px;
}
.outcome > :global(svg) {
  margin-top: 2px;
  color: var(--faint);
}
[data-met="true"] > :global(svg) {
  color: var(--good);
  stroke-width: 2.4;
}
[data-met="false"] > :global(svg) {
  color: var(--bad);
  stroke-width: 2.4;
}
</style>

<script lang="ts">
/**
 * The error box on the stage, which takes the caption's place when a command or a file is refused.
 */
import { getPage } from '../../state/context';
import type { Problem } from '../../state/session/feedback.svelte';

let { problem, onclose }: { problem: Problem; onclose: () => void } = $props();
const { offline } = getPage();
</script>

<div class="problem floats" role="alert">
  <div class="row">
    <strong class="grow">{problem.title}</strong>
    <button class="quiet" onclick={onclose}>Close</button>
  </div>
  <!-- A long text is scrolled, by keyboard too. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <pre role="region" tabindex="0" aria-label="What is wrong">{problem.text}</pre>
  {#if offline.newer}
    <div class="row">
      <p class="soft small grow">Nothing has changed. A new version is available.</p>
      <button class="quiet" onclick={() => location.reload()}>Reload</button>
    </div>
  {:else if offline.isUpdating}
    <p class="small">A new version is loading. It will try this address again.</p>
  {:else}
    <p class="soft small">Nothing has changed.</p>
  {/if}
</div>

<style>
.problem {
  width: min(640px, 100%);
  padding: 12px 12px 14px 18px;
}
strong {
  font-weight: 600;
  color: var(--bad);
}
pre {
  max-height: 30vh;
  margin: 4px 0 8px;
  overflow: auto;
}
</style>

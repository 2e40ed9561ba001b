<script lang="ts">
/**
 * What a user's own Raft printed in one step of its trace, if anything. It appears on the stage, in
 * stories and in "Why?".
 */
import { type Snippet, untrack } from 'svelte';
import type { PrintedView } from '../../engine/core';
import { getPage } from '../../state/context';
import { REPLACED } from '../../state/session/replaced';

interface Props {
  step: number;
  /** A wrapper that positions the output, given the server that printed it. */
  frame?: Snippet<[number, Snippet]>;
}
let { step, frame }: Props = $props();
const { session } = getPage();

let printed: PrintedView | undefined = $state.raw();
$effect(() => {
  void session.shown.trace;
  const wanted = step;
  void untrack(() => session.queue.ask('printed', wanted)).then((answer) => {
    if (answer !== REPLACED) printed = answer;
  });
});
</script>

{#snippet notes()}
  {#if printed}
    <figure data-printed={printed.server}>
      <figcaption class="soft small">{session.shown.nameOf(printed.server)} printed</figcaption>
      <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
      <pre tabindex="0">{printed.text}</pre>
    </figure>
  {/if}
{/snippet}

{#if printed?.step === step}
  {#if frame}
    {@render frame(printed.server, notes)}
  {:else}
    {@render notes()}
  {/if}
{/if}

<style>
figure {
  margin: 0;
  padding: 8px 10px 10px;
  border-radius: 10px;
  background: var(--card);
  box-shadow: inset 0 0 0 1px var(--wire);
  overflow-wrap: anywhere;
}
pre {
  max-height: 7.5lh;
  margin-top: 2px;
  font-size: 12px;
  overflow-y: auto;
}
</style>

<script lang="ts">
import Code from '@lucide/svelte/icons/code';
import { untrack } from 'svelte';
import type { DecisionView, EventView } from '../engine/core';
import { getPage } from '../state/context';
import { REPLACED } from '../state/session/replaced';

interface Props {
  /** The event whose rule the button opens. If no rule decided it, there is no button. */
  event?: EventView | undefined;
  /** A decision that is already known, in place of an event. */
  decision?: DecisionView | undefined;
  look: 'quiet' | 'link';
}
let { event, decision: given, look }: Props = $props();
const { session, source } = getPage();
let found: DecisionView | undefined = $state.raw();
const decision = $derived(given ?? found);

$effect(() => {
  const requested = event;
  let isWanted = true;
  found = undefined;
  if (requested && !session.shown.trace)
    void untrack(() => session.queue.ask('decision', requested.id)).then((answer) => {
      if (isWanted && answer !== REPLACED) found = answer;
    });
  return () => {
    isWanted = false;
  };
});
</script>

{#if decision}
  <p class={{ apart: look === 'quiet' }}>
    <button class={look} onclick={() => source.open({ rule: decision.rule, decision, event })}>
      <Code /> Show the rule
    </button>
  </p>
{/if}

<style>
.apart {
  margin-top: 12px;
}
.link {
  min-height: 32px;
}
</style>

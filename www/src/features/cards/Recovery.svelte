<script lang="ts">
import { capitalize, ruleText } from '../../drawing/format';
import type { NodeDetail, NodeView } from '../../engine/core';
/**
 * The section Recovery of a server's card: what the server found on its disk at the last start, and
 * what it did with it.
 */
import { getPage } from '../../state/context';
import Words from '../../ui/Words.svelte';

let { node, detail }: { node: NodeView; detail: NodeDetail } = $props();
const { recovery } = getPage();
const steps = $derived(recovery.of(node.id));
/**
 * The gravest finding. A `gravity` of 0 means intact, up to 2 no sign of lost data, and above that
 * possible loss.
 */
const worst = $derived(
  detail.recovery.reduce<NodeDetail['recovery'][number] | undefined>(
    (most, step) => (most && most.gravity >= step.gravity ? most : step),
    undefined,
  ),
);
</script>

{#if node.status === 'failed' && node.failure}
  <p class="note"><b class="bad">n{node.id} did not start.</b> {node.failure}</p>
{:else if worst}
  <p class="note" data-outcome={worst.outcome}>
    {#if worst.gravity === 0 && detail.disk.damage}
      <b>All that n{node.id} read at its last start was intact.</b>
    {:else if worst.gravity === 0}
      <b>All data is intact.</b>
    {:else if worst.gravity <= 2}
      <b>Nothing shows that acknowledged data is missing.</b>
    {:else}
      <b>When it started, n{node.id} may have lacked data of this cluster.</b>
      {#if node.standing === 'voteOnHold'}
        Its vote is on hold until the leader has sent it what is missing.
      {:else if node.status === 'up'}
        It has caught up since: nothing is missing now, and its vote counts again.
      {/if}
    {/if}
    {#if detail.disk.damage}
      But a file is damaged. {detail.disk.damage}
    {/if}
  </p>
{/if}
{#if steps}
  <p>
    <button class="quiet" onclick={() => recovery.show(node.id, steps.time)}>Show the steps</button>
  </p>
{/if}
{#if worst}
  <h3>At the last start</h3>
{/if}
<ol>
  {#each detail.recovery as found, at (at)}
    <li>
      <b><Words text={found.caption} /></b>
      {found.reason ?? ''}
      <span class="soft small">
        {capitalize(found.outcome)}. {found.rule ? ruleText(found.rule) : ''}
      </span>
    </li>
  {:else}
    <li class="soft">
      {steps?.trusted
        ? `n${node.id} trusted its snapshot without a check. This is the injected bug.`
        : `n${node.id} has not started from its disk yet. Crash it, then restart it.`}
    </li>
  {/each}
</ol>

<style>
.note {
  padding: 10px 14px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
}
b {
  font-weight: 600;
}
li {
  padding: 10px 0;
  border-bottom: 1px solid var(--line);
}
li:first-child {
  padding-top: 0;
}
.small {
  display: block;
}
</style>

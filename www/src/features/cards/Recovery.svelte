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
const { headline, text, now, findings } = $derived(detail.start);
</script>

<div class="note" data-outcome>
  <p><b>{headline}</b> {text}</p>
  {#if now || detail.disk.damage}
    <p>
      <b>Now:</b>
      {now ?? ''}
      {#if detail.disk.damage}
        A file is damaged. {detail.disk.damage}
      {/if}
    </p>
  {/if}
</div>
{#if steps}
  <p>
    <button class="quiet" onclick={() => recovery.show(node.id, steps.time)}>Show the steps</button>
  </p>
{/if}
{#if findings.length > 0}
  <h3>At the last start</h3>
{/if}
<ol>
  {#each findings as found, at (at)}
    <li>
      <b><Words text={found.caption} /></b>
      {found.reason ?? ''}
      <span class="soft small">
        {capitalize(found.outcome)}. {found.rule ? ruleText(found.rule) : ''}
      </span>
    </li>
  {/each}
</ol>

<style>
.note {
  display: grid;
  gap: 8px;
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

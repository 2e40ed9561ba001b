<script lang="ts">
/** The section Metrics of a server's card: each metric with its value and its explanation. */
import type { NodeDetail, NodeView } from '../../engine/core';

let { node, detail }: { node: NodeView; detail: NodeDetail } = $props();
</script>

{#each detail.metrics as group (group.name)}
  <section aria-label={group.name}>
    <h3>{group.name}</h3>
    <dl>
      {#each group.rows as row (row.name)}
        <div data-metric="{group.name}: {row.name}">
          <dt data-tip={row.hint || undefined}>
            {row.name}
            {#if row.hint}
              <span class="hint">{row.hint}</span>
            {/if}
          </dt>
          <dd>{row.value} <span class="soft">{row.unit}</span></dd>
        </div>
      {/each}
    </dl>
    {#if group.rows.length === 0}
      <p class="soft">It has not answered this leader yet.</p>
    {/if}
  </section>
{:else}
  <p class="soft">n{node.id} is down. Restart it to see its metrics.</p>
{/each}

<style>
h3 {
  margin-bottom: 6px;
}
dl div {
  display: flex;
  justify-content: space-between;
  gap: 16px;
  padding: 5px 0;
  border-bottom: 1px solid var(--line);
  font-size: 14px;
}
.hint {
  display: block;
  font-size: 12px;
  color: var(--soft);
}
dd {
  font-weight: 500;
  text-align: right;
}
</style>

<script lang="ts">
import { cacheBlocks, FEW_KEYS, keyLabel } from '../../drawing/cache';
import { formatBytes, formatCount, formatDuration } from '../../drawing/format';
/**
 * The map in a server's section Cache. A block for each key shows its size, its use, and its turn
 * to be evicted.
 */
import type { CacheRowView, CacheView, EvictionPolicy } from '../../engine/core';

let {
  cache,
  rows,
  policy,
}: { cache: CacheView; rows: readonly CacheRowView[]; policy: EvictionPolicy | undefined } =
  $props();

let width = $state(0);
const ROW = 26;
const ROWS = 5;
const blocks = $derived(cacheBlocks(rows, cache.capacity, policy));
const showsNames: boolean = $derived(cache.keys <= FEW_KEYS);
let selected = $state<number>();
const shown = $derived(rows.find(({ id }) => id === selected));

function expirySuffix(expiresIn: number | null | undefined): string {
  if (expiresIn == null) return '';
  return expiresIn === 0 ? ', expired' : `, expires in ${formatDuration(expiresIn)}`;
}
</script>

<p>
  {formatCount(cache.keys, 'key')}, {formatBytes(cache.bytes)} of {formatBytes(cache.capacity)}.
  <span class="soft" data-policy={policy}>Eviction policy: {policy}</span>
</p>
<div
  class={['box', { named: showsNames }]}
  style:--height="{ROWS * ROW}px"
  bind:clientWidth={width}
  role="group"
  aria-label="Keys by size and use"
>
  {#each blocks as block (block.id)}
    {const rank = $derived(block.entry.evictionRank)}
    <button
      class={[`heat-${block.heat}`, { next: rank != null }]}
      aria-pressed={selected === block.id}
      style:--width="{Math.max(9, Math.floor(block.share * width * ROWS))}px"
      style:height="{ROW - 2}px"
      data-block={block.entry.key}
      data-tip={keyLabel(block)}
      aria-label="{keyLabel(block)}, {formatCount(block.entry.size, 'byte')}, {formatCount(
        block.entry.uses,
        'use',
      )}{rank ? `, number ${rank} to be evicted` : ''}"
      onclick={() => (selected = selected === block.id ? undefined : block.id)}
    >
      {rank ?? ''}
      {#if showsNames}
        <span>{keyLabel(block)}</span>
      {/if}
    </button>
  {/each}
</div>
<p class="soft small" data-chosen>
  {#if shown}
    {const { size, uses, expiresIn } = $derived(shown.entry)}
    <b>{keyLabel(shown)}</b>: {formatCount(size, 'byte')},
    {formatCount(uses, 'recent use')}{expirySuffix(expiresIn)}
  {:else if rows.length > 0}
    A stronger shade means used more {policy === 'lru' ? 'recently' : 'often'}. A number says which
    key is evicted next.
  {/if}
</p>

<style>
.box {
  display: flex;
  flex-wrap: wrap;
  align-content: start;
  gap: 2px 1px;
  height: var(--height);
  overflow: hidden;
  border-radius: 8px;
  background: var(--ground);
}
button {
  --use: 8%;
  flex: none;
  justify-content: center;
  min-width: min(var(--width), 100%);
  max-width: 100%;
  padding: 0;
  border-radius: 3px;
  background-color: color-mix(in srgb, var(--ink) var(--use), var(--card));
  box-shadow: inset 0 0 0 1px var(--line);
  font-size: 12px;
  font-weight: 600;
}
button:hover:not(:disabled) {
  background-color: color-mix(in srgb, var(--ink) var(--use), var(--card));
  box-shadow: inset 0 0 0 1.5px var(--ink);
}
.heat-1 {
  --use: 22%;
}
.heat-2 {
  --use: 38%;
}
.heat-3 {
  --use: 66%;
  color: var(--card);
}
.heat-4 {
  --use: 86%;
  color: var(--card);
}
.named {
  gap: 4px;
  height: auto;
  min-height: var(--height);
  padding: 6px;
}
.named button {
  gap: 5px;
  padding-inline: 8px;
}
button span {
  overflow: hidden;
  font-weight: 400;
  text-overflow: ellipsis;
}
.next {
  padding-inline: 5px;
  box-shadow: inset 0 0 0 2px var(--bad);
}
button[aria-pressed="true"] {
  background-color: color-mix(in srgb, var(--ink) var(--use), var(--card));
  box-shadow: inset 0 0 0 2.5px var(--ink);
}
</style>

<script lang="ts">
/**
 * The first members of a hash, list, set, sorted set or stream, and a stream's groups, in a
 * server's table of keys.
 */
import type { CollectionView } from '../../engine/core';

let { name, collection }: { name: string; collection: CollectionView } = $props();
const more = $derived(collection.len - collection.items.length);
</script>

<ul aria-label="In {name}">
  {#each collection.items as { label, text }, place (place)}
    <li translate="no">
      {#if label != null}
        <span class="soft">{label}</span>
      {/if}
      {text === '' ? '""' : text}
    </li>
  {/each}
  {#if more > 0}
    <li class="soft more">{more} more</li>
  {/if}
  {#each collection.groups as { label, text }, place (place)}
    <li class="more consumers"><span class="soft">{label}</span> {text}</li>
  {/each}
</ul>

<style>
ul {
  display: flex;
  flex-wrap: wrap;
  gap: 4px;
  font-size: 13px;
}
li {
  max-width: 100%;
  padding: 1px 7px;
  overflow: hidden;
  border-radius: 5px;
  box-shadow: inset 0 0 0 1px var(--line);
  background: var(--ground);
  text-overflow: ellipsis;
  white-space: pre;
}
.more {
  box-shadow: none;
  background: none;
}
.consumers {
  flex-basis: 100%;
  white-space: normal;
  overflow-wrap: anywhere;
}
</style>

<script lang="ts">
import { getPage } from '../app/page.svelte';
import type { CacheEntryView, NodeDetail, NodeView } from '../core/core';
import { formatCount, formatDuration, formatTime } from '../drawing/words';
import CacheMap from './CacheMap.svelte';

let { node, detail }: { node: NodeView; detail: NodeDetail } = $props();
const cache = $derived(detail.cache ?? undefined);
const { session } = getPage();
let listed = $state.raw<{ id: number; entries: readonly CacheEntryView[] }>();
$effect(() => {
  const { id } = detail;
  void session.ask('cacheEntries', id).then((entries) => {
    listed = { id, entries };
  });
});
const entries = $derived(listed?.id === detail.id ? listed.entries : []);
const MAX_ROWS = 100;
/** So few keys say more than a map of their sizes, which comes below them. */
const FEW = 12;
const expiryText = (left: number | null | undefined): string =>
  left == null ? '' : left === 0 ? 'expired' : formatDuration(left);
</script>

{#if cache === undefined}
  <p class="soft">The cache is empty while n{node.id} is down. It returns with the next start.</p>
{:else}
  {#if cache.keys > FEW}
    <CacheMap {cache} {entries} />
  {/if}
  {#if entries.length > 0}
    <table aria-label="Keys">
      <thead>
        <tr>
          <th scope="col">Key</th>
          <th scope="col">Value</th>
          <th scope="col">Entry</th>
          <th scope="col">Uses</th>
          <th scope="col">Expires</th>
        </tr>
      </thead>
      <tbody>
        {#each entries.slice(0, MAX_ROWS) as entry (entry.key)}
          <tr data-key={entry.key}>
            <td>{entry.key}</td>
            <td class="value">{entry.value}</td>
            <td>{entry.version}</td>
            <td>{entry.uses}</td>
            <td>{expiryText(entry.expiresIn)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
    {#if cache.keys > Math.min(MAX_ROWS, entries.length)}
      <p class="soft">
        {formatCount(cache.keys - Math.min(MAX_ROWS, entries.length), 'more key')}
      </p>
    {/if}
  {/if}
  {#if cache.keys <= FEW}
    <CacheMap {cache} {entries} />
  {/if}
  {#if cache.sessions.length > 0}
    <table aria-label="Client sessions">
      <thead>
        <tr>
          <th scope="col">Session</th>
          <th scope="col">Requests</th>
          <th scope="col">Answers kept</th>
          <th scope="col">Last one at</th>
        </tr>
      </thead>
      <tbody>
        {#each cache.sessions as known (known.id)}
          <tr>
            <td>{known.id}</td>
            <td>{known.newest}</td>
            <td>{known.remembered}</td>
            <td>{formatTime(known.active)}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  {/if}
{/if}

<style>
.value {
  max-width: 120px;
  overflow: hidden;
  text-overflow: ellipsis;
}
</style>

<script lang="ts">
import { collectionText, FEW_KEYS, keyLabel } from '../../drawing/cache';
import { formatCount, formatDuration, formatTime } from '../../drawing/format';
import { ofLogTime } from '../../drawing/time-of-day';
import type { CacheRowView, FoundKeys, NodeDetail, NodeView } from '../../engine/core';
/**
 * The section Cache of a server's card: its keys as a table and as a map, and its client sessions.
 */
import { getPage } from '../../state/context';
import { REPLACED } from '../../state/session/replaced';
import CacheMap from './CacheMap.svelte';
import Collection from './Collection.svelte';
import { askPolicy } from './policy.svelte';
import Shadows from './Shadows.svelte';

let { node, detail }: { node: NodeView; detail: NodeDetail } = $props();
const cache = $derived(detail.cache ?? undefined);
const { session, keys } = getPage();
let listed = $state.raw<{ id: number; rows: readonly CacheRowView[] }>();
$effect(() => {
  const { id } = detail;
  void session.queue.ask('cacheRows', id).then((rows) => {
    if (rows !== REPLACED) listed = { id, rows };
  });
});
const rows = $derived(listed?.id === detail.id ? listed.rows : []);
const policy = askPolicy(session, () => detail);
const PAGE_SIZE = 100;
let filter = $state('');
let maxRows = $state(PAGE_SIZE);
let found: FoundKeys = $state.raw({ rows: [], more: 0 });
$effect(() => {
  void session.queue.ask('findKeys', filter, maxRows, detail.id).then((next) => {
    if (next !== REPLACED) found = next;
  });
});

function expiryText(left: number | null | undefined): string {
  if (left == null) return '';
  return left === 0 ? 'expired' : formatDuration(left);
}
</script>

{#if cache === undefined}
  <p class="soft">The cache is empty while n{node.id} is down. It returns with the next start.</p>
{:else}
  <!-- The table of a few keys says more than the map of their sizes, and so comes first. -->
  {#if cache.keys > FEW_KEYS}
    <CacheMap {cache} {rows} policy={policy.current?.used} />
  {/if}
  {#if cache.keys > 1 || filter !== ''}
    <input
      type="search"
      aria-label="Find a key"
      placeholder="Find a key"
      spellcheck="false"
      bind:value={filter}
    >
  {/if}
  {#if found.rows.length > 0}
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
        {#each found.rows as row (row.id)}
          {const { entry, collection } = $derived(row)}
          {const hasMembers = $derived(collection && collection.len + collection.groups.length > 0)}
          <tr data-key={entry.key} class={{ continues: hasMembers }}>
            <td>
              <button
                class="link"
                translate="no"
                data-tip="Follow this key"
                onclick={() => keys.follow(row.key)}
              >
                {keyLabel(row)}
              </button>
            </td>
            {#if collection}
              <td class="soft">{collectionText(collection)}</td>
            {:else}
              <td class="value" translate="no">{entry.value}</td>
            {/if}
            <td>{entry.version}</td>
            <td>{entry.uses}</td>
            <td>{expiryText(entry.expiresIn)}</td>
          </tr>
          {#if collection && hasMembers}
            <tr>
              <td class="members" colspan="5"><Collection name={keyLabel(row)} {collection} /></td>
            </tr>
          {/if}
        {/each}
      </tbody>
    </table>
    {#if found.more > 0}
      <p>
        <button class="quiet" onclick={() => (maxRows *= 2)}>
          {formatCount(found.more, 'more key')}
        </button>
      </p>
    {/if}
  {:else if filter !== ''}
    <p class="soft">No key contains "{filter}".</p>
  {/if}
  {#if cache.keys <= FEW_KEYS}
    <CacheMap {cache} {rows} policy={policy.current?.used} />
  {/if}
  {#if node.id === session.shown.leader?.id}
    <Shadows />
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
            <td>{formatTime(ofLogTime(known.active))}</td>
          </tr>
        {/each}
      </tbody>
    </table>
  {/if}
{/if}

<style>
.link {
  height: auto;
  min-height: 24px;
  font-size: inherit;
}
.value {
  max-width: 120px;
  overflow: hidden;
  text-overflow: ellipsis;
}
.continues td {
  padding-bottom: 4px;
  border-bottom: 0;
}
/* Long members don't widen the table. */
.members {
  max-width: 0;
  padding: 0 0 8px;
}
</style>

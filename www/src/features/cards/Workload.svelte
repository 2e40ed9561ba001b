<script lang="ts">
import { flushSync } from 'svelte';
import { formatCount } from '../../drawing/format';
import type { Action, EvictionPolicy, ReadPath } from '../../engine/core';
import { writeTenMegabytes } from '../../state/commands/cluster';
/**
 * The tab Workload of a client's card. It starts random requests, and sets the cache's policy and
 * capacity.
 */
import { getPage } from '../../state/context';
import { READ_PATHS } from '../../state/prompt/draft';
import HitRate from './HitRate.svelte';
import { askPolicy } from './policy.svelte';

const page = getPage();
const { session } = page;
const { shown, actions } = session;

const DISTRIBUTIONS = [
  { id: 'zipf', name: 'Few popular keys' },
  { id: 'uniform', name: 'All keys equal' },
  { id: 'scan', name: 'In order' },
  { id: 'shifting', name: 'Popular keys change' },
] as const;
const POLICIES: Record<EvictionPolicy, string> = {
  lru: 'LRU',
  's3-fifo': 'S3-FIFO',
  learned: 'Learned',
  noeviction: 'No eviction',
  'volatile-ttl': 'Keys that expire soonest',
  'volatile-lru': 'LRU among keys that expire',
};
const READS = READ_PATHS.filter(([path]) => path !== 'stale');
/** Typical workloads to start from. */
const PRESETS = [
  { name: 'Light', rate: 25, keys: 200, reads: 90 },
  { name: 'Mostly writes', rate: 100, keys: 500, reads: 10 },
  { name: 'Heavy', rate: 1000, keys: 2000, reads: 50 },
] as const;

let distribution = $state<(typeof DISTRIBUTIONS)[number]['id']>('zipf');
let keys = $state(200);
let rate = $state(25);
let reads = $state(90);
let minValueSize = $state(60);
let maxValueSize = $state(140);
let path = $state<ReadPath>('quorum');
let ttl = $state(0);
let readThrough = $state(true);
let form = $state<HTMLFormElement>();

function start(): void {
  // Leave out the fields that have no effect, or the saved scenario would open with a warning.
  const writes = reads < 100 || readThrough;
  const action: Action = {
    do: 'workload',
    rate,
    keys,
    distribution,
    reads_percent: reads,
    ...(reads > 0 && { path, read_through: readThrough }),
    ...(writes && {
      value_least: Math.min(minValueSize, maxValueSize),
      value_most: Math.max(minValueSize, maxValueSize),
    }),
    ...(writes && ttl > 0 && { ttl: `${ttl}ms` }),
  };
  void actions.act(action);
}
function startPreset(preset: (typeof PRESETS)[number]): void {
  ({ rate, keys, reads } = preset);
  // Submit the form, so that the browser checks the fields that a preset doesn't set.
  flushSync();
  form?.requestSubmit();
}
const leader = $derived(shown.details.find((detail) => detail.id === shown.leader?.id));
const cache = $derived(leader?.cache ?? undefined);
const policy = askPolicy(session, () => leader);
/**
 * Sets the policy. The action `configure_cache` lacks `volatile-lru`, so a client sets that one as
 * a setting.
 */
function evictBy(chosen: EvictionPolicy): void {
  void actions.act(
    chosen === 'volatile-lru'
      ? { do: 'set_setting', client: 1, name: 'policy', value: chosen }
      : { do: 'configure_cache', policy: chosen },
  );
}
function showWindow(): void {
  page.panel.openAt('settings', 'clients.window');
}
const busy = $derived(shown.clients.filter((client) => client.hasWorkload).length);
const queued = $derived(shown.clients.reduce((sum, client) => sum + client.queued, 0));
</script>

<p class="soft small">
  All clients send random requests. {busy > 0 ? `${formatCount(busy, 'client')} at work.` : ''}
</p>
<div class="row">
  {#each PRESETS as preset (preset.name)}
    <button class="quiet" onclick={() => startPreset(preset)}>{preset.name}</button>
  {/each}
  <button class="quiet" onclick={() => writeTenMegabytes(session)}>Write 10 MB</button>
  {#if busy > 0}
    <button class="quiet" onclick={() => actions.act({ do: 'stop_workload' })}>Stop</button>
  {/if}
</div>
{#if shown.found}
  <HitRate found={shown.found} />
{/if}
<form
  bind:this={form}
  onsubmit={(event) => {
    event.preventDefault();
    start();
  }}
>
  <label class="labeled">
    Popular keys
    <select bind:value={distribution}>
      {#each DISTRIBUTIONS as known (known.id)}
        <option value={known.id}>{known.name}</option>
      {/each}
    </select>
  </label>
  <label class="labeled"
    >Keys <input type="number" min="1" max="10000" required bind:value={keys}></label
  >
  <label class="labeled">
    Maximum requests per second
    <input type="number" min="1" max="1000" required bind:value={rate}>
  </label>
  <label class="labeled"
    >Reads, % <input type="number" min="0" max="100" required bind:value={reads}></label
  >
  <p class="soft small">
    The rate is for each client. It waits for its answers, so it sends less if they are slow.
    {#if busy > 0}
      <br>Not sent yet: <span class="num">{formatCount(queued, 'request')}</span>
    {/if}
    <button type="button" class="link" onclick={showWindow}>Send more at once</button>
  </p>
  <label class="labeled">
    Kind of read
    <select bind:value={path}>
      {#each READS as [value, name] (value)}
        <option {value}>{name}</option>
      {/each}
    </select>
  </label>
  <label class="labeled">
    Expires after (ms), 0 for never
    <input type="number" min="0" max="3600000" required bind:value={ttl}>
  </label>
  <label class="labeled">
    Smallest value, bytes
    <input type="number" min="0" max="60000" required bind:value={minValueSize}>
  </label>
  <label class="labeled">
    Largest value, bytes
    <input type="number" min="0" max="60000" required bind:value={maxValueSize}>
  </label>
  <label class="check">
    <input type="checkbox" bind:checked={readThrough}>
    Write missing keys
  </label>
  <button class="solid">Start</button>
</form>
{#if cache}
  <form onsubmit={(event) => event.preventDefault()}>
    <label class="labeled">
      Eviction policy
      <select
        value={policy.current?.used}
        onchange={(event) => evictBy(event.currentTarget.value as EvictionPolicy)}
      >
        {#each Object.entries(POLICIES) as [id, name] (id)}
          <option value={id}>{name}</option>
        {/each}
      </select>
    </label>
    <label class="labeled">
      Capacity, bytes
      <input
        type="number"
        min="1"
        required
        value={cache.capacity}
        onchange={(event) => {
          const bytes = event.currentTarget.valueAsNumber;
          if (event.currentTarget.reportValidity()) {
            actions.act({ do: 'configure_cache', capacity_bytes: bytes });
          }
        }}
      >
    </label>
  </form>
{:else}
  <p class="soft">There is no leader right now, so the cache can't be changed.</p>
{/if}

<style>
form {
  display: grid;
  grid-template-columns: 1fr 1fr;
  align-items: end;
  gap: 12px;
  padding-top: 16px;
  border-top: 1px solid var(--line);
}
form p {
  grid-column: 1 / -1;
}
.link {
  display: flex;
  min-height: var(--target);
  font-size: inherit;
}
.check {
  display: flex;
  align-items: center;
  gap: 8px;
  height: max(38px, var(--target));
  font-size: 14px;
}
.solid {
  justify-self: end;
}
</style>

<script lang="ts">
import { groupFiles, indexRange, isDamaged } from '../../drawing/disk';
import { formatBytes, formatCount, formatTime } from '../../drawing/words';
/** The section Disk of a server's card: its files, how much of each is synced, and what its last crash lost. */
import type { CrashView, FileView, NodeDetail, NodeView } from '../../engine/core';
import DiskTools from './DiskTools.svelte';

let { node, detail }: { node: NodeView; detail: NodeDetail } = $props();

const disk = $derived(detail.disk);
const groups = $derived(groupFiles(disk.files));
/** The highest index that the disk or the server knows: the width of the bars. */
const end = $derived(
  Math.max(1, node.last, ...disk.files.map((file) => indexRange(file)?.[1] ?? 0)),
);
const damaged = $derived(isDamaged(disk.files));
let selected = $state<string>();
const file = $derived(disk.files.find((known) => known.name === selected));

const percent = (part: number, whole: number): string =>
  `${whole === 0 ? 0 : Math.max(0, Math.min(100, (part / whole) * 100))}%`;
const lostText = ({ lostBytes, lostFiles }: CrashView): string =>
  [
    lostBytes > 0 ? formatBytes(lostBytes) : '',
    lostFiles > 0 ? formatCount(lostFiles, 'file name') : '',
  ]
    .filter(Boolean)
    .join(' and ');
function storedText(one: FileView): string {
  const left = one.bytes - one.synced;
  if (left > 0) return `${formatBytes(one.bytes)}, ${formatBytes(left)} not stored`;
  return one.named ? formatBytes(one.bytes) : `${formatBytes(one.bytes)}, its name is not stored`;
}
</script>

<p>
  {formatBytes(disk.used)}{disk.capacity ? ` of ${formatBytes(disk.capacity)}` : ''}.
  {#if disk.unsyncedBytes > 0}
    A crash now may lose {formatBytes(disk.unsyncedBytes)}.
  {:else if !damaged}
    A crash now would lose nothing.
  {/if}
  {#if damaged}
    <b class="bad">A file is damaged.</b>
    n{node.id} finds out when it reads the file, at its next start.
  {/if}
  {disk.slowness > 1 ? `Each fsync takes ${disk.slowness} times as long.` : ''}
  {disk.failingSyncs > 0 ? `The next ${formatCount(disk.failingSyncs, 'fsync')} will fail.` : ''}
</p>
{#if disk.manifest}
  <p class="soft small" data-manifest>
    Stored: term {disk.manifest.term},
    {disk.manifest.vote ? `vote for n${disk.manifest.vote}` : 'no vote'}, committed to
    {disk.manifest.commit}{disk.manifest.snapshot ? ', the log starts after a snapshot' : ''}.
    {#if node.commit > disk.manifest.commit}
      In memory, n{node.id} already knows of committed entries up to {node.commit}.
    {/if}
  </p>
{/if}
{#each groups as group (group.name)}
  <section>
    <h3>{group.name}</h3>
    {#each group.files as one (one.name)}
      {@const range = indexRange(one)}
      <button
        class="file"
        class:unused={!one.inUse}
        aria-pressed={selected === one.name}
        data-file={one.name}
        data-kind={one.kind}
        onclick={() => (selected = selected === one.name ? undefined : one.name)}
      >
        <span class="mono name">{one.name}</span>
        {#if one.damaged}
          <span class="bad small">damaged</span>
        {:else}
          <span class="soft small">{one.content}</span>
        {/if}
        <span class="bar" aria-hidden="true">
          {#if range}
            <i
              style:left={percent(range[0] - 1, end)}
              style:width={percent(range[1] - range[0] + 1, end)}
            ></i>
          {/if}
        </span>
        <span class="soft small">{storedText(one)}</span>
      </button>
    {/each}
  </section>
{:else}
  <p class="soft">The disk is empty.</p>
{/each}
{#if disk.lastCrash}
  {@const crash = disk.lastCrash}
  <section data-crash>
    <h3>Crash at {formatTime(crash.time)}</h3>
    <p class="soft">
      {#if crash.lostBytes + crash.lostFiles === 0}
        It lost nothing.
      {:else}
        It lost {lostText(crash)}, not stored yet.
      {/if}
      {crash.keptBytes > 0 ? `By chance, ${formatBytes(crash.keptBytes)} survived.` : ''}
    </p>
    <ul class="soft small">
      {#each crash.files as one (one.file)}
        <li>
          {one.file}: {formatBytes(one.lost)} lost, {formatBytes(one.kept)} kept{one.zeros > 0
            ? `, ${formatBytes(one.zeros)} read as zeros`
            : ''}
        </li>
      {/each}
      {#each crash.names as one (one.number)}
        <li>{one.change}: {one.kept ? 'kept' : 'lost'}</li>
      {/each}
    </ul>
  </section>
{/if}
<DiskTools {node} {detail} {file} />

<style>
h3 {
  margin-bottom: 4px;
}
.file {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  gap: 2px 12px;
  width: calc(100% + 20px);
  height: auto;
  margin: 0 -10px;
  padding: 8px 10px;
  line-height: 1.35;
  text-align: left;
}
.file[aria-pressed="true"] {
  font-weight: inherit;
}
.name {
  overflow: hidden;
  text-overflow: ellipsis;
}
.file > :nth-child(2) {
  text-align: right;
}
.unused {
  opacity: 0.75;
}
.bar {
  position: relative;
  align-self: center;
  height: 5px;
  border-radius: 3px;
  background: var(--line);
}
.bar i {
  position: absolute;
  inset: 0 auto 0 0;
  min-width: 3px;
  border-radius: 3px;
  background: var(--ink);
}
</style>

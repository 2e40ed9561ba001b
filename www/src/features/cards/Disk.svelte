<script lang="ts">
import { groupFiles, indexRange } from '../../drawing/disk';
import { formatBytes, formatCount, formatTime } from '../../drawing/format';
/**
 * The section Disk of a server's card: its files, how much of each is synced, and what its last
 * crash lost.
 */
import type { CrashView, FileView, NodeDetail, NodeView } from '../../engine/core';
import DiskTools from './DiskTools.svelte';

let { node, detail }: { node: NodeView; detail: NodeDetail } = $props();

const disk = $derived(detail.disk);
const groups = $derived(groupFiles(disk.files));
/** The highest index that the disk or the server knows: the width of the bars. */
const end = $derived(
  Math.max(1, node.last, ...disk.files.map((file) => indexRange(file)?.[1] ?? 0)),
);
let selected = $state<string>();
const file = $derived(disk.files.find((candidate) => candidate.name === selected));

const percent = (part: number, whole: number): string =>
  `${whole === 0 ? 0 : Math.max(0, Math.min(100, (part / whole) * 100))}%`;
const lostText = ({ lostBytes, lostFiles }: CrashView): string =>
  [
    lostBytes > 0 ? formatBytes(lostBytes) : '',
    lostFiles > 0 ? formatCount(lostFiles, 'file name') : '',
  ]
    .filter(Boolean)
    .join(' and ');
function storedText(file: FileView): string {
  const unsynced = file.bytes - file.synced;
  if (unsynced > 0) return `${formatBytes(file.bytes)}, ${formatBytes(unsynced)} not stored`;
  return file.named
    ? formatBytes(file.bytes)
    : `${formatBytes(file.bytes)}, its name is not stored`;
}
</script>

<p>
  {formatBytes(disk.used)}{disk.capacity ? ` of ${formatBytes(disk.capacity)}` : ''}.
  {#if disk.unsyncedBytes > 0}
    A crash now may lose {formatBytes(disk.unsyncedBytes)}.
  {:else if !disk.damage}
    A crash now would lose nothing.
  {/if}
  {#if disk.damage}
    <b class="bad">A file is damaged.</b>
    {disk.damage}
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
    {#each group.files as file (file.name)}
      {const range = $derived(indexRange(file))}
      <button
        class={['file', { unused: !file.inUse }]}
        aria-pressed={selected === file.name}
        data-file={file.name}
        data-kind={file.kind}
        onclick={() => (selected = selected === file.name ? undefined : file.name)}
      >
        <span class="mono name">{file.name}</span>
        {#if file.damaged}
          <span class="bad small">damaged</span>
        {:else}
          <span class="soft small">{file.content}</span>
        {/if}
        <span class="bar" aria-hidden="true">
          {#if range}
            <i
              style:left={percent(range[0] - 1, end)}
              style:width={percent(range[1] - range[0] + 1, end)}
            ></i>
          {/if}
        </span>
        <span class="soft small">{storedText(file)}</span>
      </button>
    {/each}
  </section>
{:else}
  <p class="soft">The disk is empty.</p>
{/each}
{#if disk.lastCrash}
  {const crash = $derived(disk.lastCrash)}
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
      {#each crash.files as crashed (crashed.file)}
        <li>
          {crashed.file}: {formatBytes(crashed.lost)} lost,
          {formatBytes(crashed.kept)} kept{crashed.zeros > 0
            ? `, ${formatBytes(crashed.zeros)} read as zeros`
            : ''}
        </li>
      {/each}
      {#each crash.names as renaming (renaming.number)}
        <li>{renaming.change}: {renaming.kept ? 'kept' : 'lost'}</li>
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

<script lang="ts">
import { diskFault } from '../../drawing/disk';
import type { Action, FileView, NodeDetail, NodeView } from '../../engine/core';
/**
 * The buttons at the end of a server's section Disk. They corrupt files, crash the server, and save
 * or restore its disk.
 */
import { getPage } from '../../state/context';
import Words from '../../ui/Words.svelte';

interface Props {
  node: NodeView;
  detail: NodeDetail;
  /** The file that is selected in the list above. */
  file: FileView | undefined;
}
let { node, detail, file }: Props = $props();
const { session } = getPage();

const id = $derived(node.id);
const isRunning = $derived(node.status === 'up');
let byte = $state(0);
let cut = $state(10);
/** What a crash keeps of the unsynced data. With `drawn`, the simulator decides at random. */
let keep = $state<'nothing' | 'everything' | 'drawn'>('nothing');
/** The name of the disk copy that was last saved or chosen here. */
let image = $state<string>();
const images = $derived(detail.savedDisks);
/** The copy to restore: the chosen one while it exists, or else preferably one of this server. */
const restored = $derived(
  (images.find(({ name }) => name === image) ?? images.findLast(({ of }) => of === id) ?? images[0])
    ?.name,
);
const isFull = $derived(diskFault(detail.disk) === 'full');
const name = $derived(file?.name);
/**
 * Scrolls the tools into view whenever a file is chosen, because on phones the files fill the
 * panel.
 */
function reveal(tools: HTMLElement): void {
  void name;
  tools.scrollIntoView({ block: 'nearest' });
}
const act = (action: Action): void => void session.actions.act(action);

function submit(event: SubmitEvent, action: Action): void {
  event.preventDefault();
  act(action);
}

function saveCopy(): void {
  image = `n${id} at ${Math.round(session.shown.time / 1000)} ms`;
  act({ do: 'keep_image', node: id, image });
}
</script>

<section>
  <h3>Damage the disk</h3>
  {#if isRunning}
    <p class="soft small">While n{id} runs, its files can't be cut, removed or wiped.</p>
  {/if}
  {#if file}
    <fieldset {@attach reveal}>
      <legend>
        <span class="mono">{file.name}</span>
        <!--
          The damage is repeated beside the buttons, because the list of files may be out of sight.
        -->
        <b class="bad" role="status">{file.damaged ? 'damaged' : ''}</b>
      </legend>
      <form
        class="row"
        onsubmit={(event) =>
          submit(event, { do: 'corrupt', node: id, file: file.name, offset: byte, bit: 0 })}
      >
        <button class="quiet" disabled={file.bytes === 0}>Flip a bit</button>
        <label>
          in byte
          <input type="number" min="0" max={file.bytes - 1} required bind:value={byte}>
        </label>
      </form>
      <form
        class="row"
        onsubmit={(event) => submit(event, { do: 'tear', node: id, file: file.name, bytes: cut })}
      >
        <button class="quiet" disabled={isRunning || file.bytes === 0}>Truncate by</button>
        <label>
          <input type="number" min="1" max={file.bytes} required bind:value={cut}>
          bytes
        </label>
        <button
          class="quiet"
          type="button"
          disabled={isRunning}
          onclick={() => act({ do: 'remove_file', node: id, file: file.name })}
        >
          Remove file
        </button>
      </form>
    </fieldset>
  {:else}
    <p class="soft"><Words text="Click a file above to damage it." /></p>
  {/if}
  <div class="row">
    <button class="quiet" onclick={() => act({ do: 'fail_syncs', node: id, count: 1 })}>
      Next fsync fails
    </button>
    <button
      class="quiet"
      aria-pressed={detail.disk.slowness > 1}
      onclick={() => act({ do: 'slow_disk', node: id, factor: detail.disk.slowness > 1 ? 1 : 20 })}
    >
      Slow
    </button>
    <button
      class="quiet"
      aria-pressed={isFull}
      onclick={() =>
        act({ do: 'resize_disk', node: id, ...(isFull ? {} : { bytes: detail.disk.used }) })}
    >
      Full
    </button>
    <button class="quiet" disabled={isRunning} onclick={() => act({ do: 'wipe_disk', node: id })}>
      Wipe
    </button>
  </div>
</section>
<section>
  <h3>Crash options</h3>
  <div class="row">
    <button
      class="quiet"
      disabled={!detail.disk.powered}
      onclick={() => act({ do: 'crash', node: id, ...(keep === 'drawn' ? {} : { keep }) })}
    >
      Crash
    </button>
    <label>
      unstored data
      <select bind:value={keep}>
        <option value="nothing">is lost</option>
        <option value="everything">survives</option>
        <option value="drawn">survives by chance</option>
      </select>
    </label>
    <button class="quiet" disabled={!isRunning} onclick={() => act({ do: 'kill', node: id })}>
      Kill
    </button>
  </div>
</section>
<section>
  <h3>Copies</h3>
  <div class="row">
    <button class="quiet" onclick={saveCopy}>Save a disk copy</button>
    {#if images.length > 0}
      <button
        class="quiet"
        disabled={isRunning || restored === undefined}
        onclick={() => restored && act({ do: 'restore_image', node: id, image: restored })}
      >
        Restore the copy
      </button>
      <select aria-label="Disk copy" bind:value={() => restored, (chosen) => (image = chosen)}>
        {#each images as saved (saved.name)}
          <option value={saved.name}>{saved.name}</option>
        {/each}
      </select>
    {/if}
  </div>
  <p class="row">
    <button
      class="quiet"
      data-recreate
      onclick={() => act({ do: 'recreate_cluster', except: [id] })}
    >
      New cluster without n{id}
    </button>
  </p>
</section>
<p class="soft small">
  {isRunning
    ? `Crash n${id} first to cut, remove or replace its files.`
    : `Restart n${id}, then look at Recovery: it says what the server did with its disk.`}
</p>

<style>
section {
  display: grid;
  gap: 8px;
}
label {
  display: inline-flex;
  align-items: center;
  gap: 8px;
  font-size: 14px;
  color: var(--soft);
}
input {
  width: 84px;
  color: var(--ink);
}
fieldset {
  scroll-margin-bottom: 20px;
  display: grid;
  gap: 8px;
  padding: 10px 14px 14px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
}
legend {
  display: flex;
  flex-wrap: wrap;
  justify-content: space-between;
  gap: 0 12px;
  float: left;
  width: 100%;
  overflow-wrap: anywhere;
}
fieldset .row {
  clear: both;
}
</style>

<script lang="ts">
/** The section Log of a server's card: its entries, newest first, and how far each has come. */
import { untrack } from 'svelte';
import { shorten } from '../../drawing/format';
import type { KeyName, NodeDetail, NodeView } from '../../engine/core';
import { getPage } from '../../state/context';
import { keyText } from '../../state/keys.svelte';
import { REPLACED } from '../../state/session/replaced';
import EntryCell from '../../ui/EntryCell.svelte';

let { node, detail }: { node: NodeView; detail: NodeDetail } = $props();
const page = getPage();
const MAX_ROWS = 200;
const last = $derived(detail.log.at(-1)?.index ?? 0);
/**
 * The newest index that is listed. It stays while time runs, because new rows would move those
 * under the pointer.
 */
let newest = $state(untrack(() => last));
$effect.pre(() => {
  if (last < newest || !untrack(() => page.session.playback.playing)) newest = last;
});
$effect.pre(() => {
  if ((page.panel.entry ?? 0) > newest) newest = last;
});
const log = $derived(detail.log.filter(({ index }) => index <= newest));
const entries = $derived(log.toReversed().slice(0, MAX_ROWS));
const older = $derived(detail.logHidden + log.length - entries.length);
const reveal = (row: HTMLElement): void => row.scrollIntoView({ block: 'nearest' });
/** Says whether this server has stored, committed and applied an entry. */
const stateText = ({ applied, committed, durable }: (typeof entries)[number]): string => {
  if (!committed) return durable ? 'not known to be committed' : 'not stored yet';
  return `${applied ? 'applied' : 'committed'}${durable ? '' : ', not stored yet'}`;
};
/** The event that committed the chosen entry. */
let commit: number | undefined = $state();
const chosen = $derived(entries.find((entry) => entry.index === page.panel.entry));
const committed = $derived(chosen?.committed ? chosen.index : undefined);
async function findCommit(entry: number): Promise<void> {
  const event = await page.session.queue.ask('commitOf', entry);
  if (event !== REPLACED && entry === committed) commit = event;
}
$effect(() => {
  const entry = committed;
  commit = undefined;
  if (entry !== undefined) untrack(() => void findCommit(entry));
});
/** The keys that the chosen entry names. */
let keys: readonly KeyName[] = $state.raw([]);
/**
 * Identifies the chosen entry by a string, so that its keys are fetched only when the choice really
 * changes.
 */
const chosenId = $derived(chosen && `${node.id} ${chosen.index} ${chosen.term}`);
async function findKeys(entryId: string | undefined): Promise<void> {
  keys = [];
  const found = chosen ? await page.session.queue.ask('entryKeys', node.id, chosen.index) : [];
  if (found !== REPLACED && entryId === chosenId) keys = found;
}
$effect(() => {
  const entryId = chosenId;
  untrack(() => void findKeys(entryId));
});
</script>

{#if entries.length === 0 && !page.session.shown.trace}
  <p class="soft">
    {node.status === 'up'
      ? 'The log is empty. Send a request to add an entry.'
      : `The log is on the disk while n${node.id} is down.`}
  </p>
{/if}
<ol>
  {#if last > newest}
    <li class="newer">
      <button class="floats small" onclick={() => (newest = last)}>{last - newest} newer</button>
    </li>
  {/if}
  {#each entries as entry (entry.index)}
    {const isChosen = $derived(entry.index === page.panel.entry)}
    <li class={{ chosen: isChosen }} data-entry={entry.index} {@attach isChosen && reveal}>
      <button
        class="entry"
        aria-expanded={isChosen}
        onclick={() => (page.panel.entry = isChosen ? undefined : entry.index)}
      >
        <EntryCell
          index={entry.index}
          term={entry.term}
          committed={entry.committed}
          stored={entry.durable}
        />
        <span class="text">{entry.text}</span>
        <span class="soft small">term {entry.term}, {stateText(entry)}</span>
      </button>
      {#if isChosen && commit !== undefined}
        <button class="quiet why" onclick={() => page.why(commit)}>Why is it committed?</button>
      {/if}
      {#each isChosen ? keys : [] as key, place (place)}
        <button class="quiet why" onclick={() => page.keys.follow(key)}>
          Follow the key {shorten(keyText(key), 24)}
        </button>
      {/each}
    </li>
  {/each}
</ol>
{#if older > 0}
  <p class="soft">{older} older entries</p>
{/if}
{#if node.snapshot}
  <p class="soft" data-snapshot>
    The snapshot covers entries up to {node.snapshot.index}, from term {node.snapshot.term}.
  </p>
{/if}

<style>
li {
  margin: 0 -10px;
  border-bottom: 1px solid var(--line);
}
/* The button floats over the rows, so that it moves none. */
.newer {
  position: sticky;
  top: 0;
  z-index: 1;
  height: 0;
  border: 0;
  text-align: right;
}
.chosen {
  border-radius: 10px;
  background: var(--ground);
}
.entry {
  display: grid;
  grid-template-columns: 44px 1fr;
  gap: 0 10px;
  width: 100%;
  height: auto;
  padding: 6px 10px;
  line-height: inherit;
  text-align: left;
  white-space: normal;
}
.entry > :global(:first-child) {
  grid-row: 1 / 3;
  align-self: start;
}
.why {
  margin: 2px 10px 10px 64px;
}
.text {
  overflow-wrap: anywhere;
}
</style>

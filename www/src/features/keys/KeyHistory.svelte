<script lang="ts">
/** The panel that lists what happened to the followed key, around the moment shown. */
import { untrack } from 'svelte';
import { formatTime, shorten, withoutPadding } from '../../drawing/format';
import type { KeyHistory, KeyName } from '../../engine/core';
import { getPage } from '../../state/context';
import { keyText } from '../../state/keys.svelte';
import { REPLACED } from '../../state/session/replaced';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

const { session, keys, focus, incidents, panel } = getPage();

/** The interval between queries while time runs, in milliseconds. */
const READ_EVERY = 200;

let shown: (KeyHistory & { key: KeyName }) | undefined = $state.raw();
let readAt = 0;
$effect(() => {
  const key = keys.followed;
  void [session.shown.time, session.shown.scenario];
  if (key === undefined || (session.playback.moving && performance.now() < readAt + READ_EVERY))
    return;
  readAt = performance.now();
  void untrack(() => session.queue.ask('keyHistory', key)).then((history) => {
    if (history !== REPLACED) shown = { ...history, key };
  });
});
const current = $derived(shown?.rows.findLastIndex(({ time }) => time <= session.shown.time) ?? -1);
/**
 * The row of the newest change, which shows its progress on each server even while a later request
 * is open.
 */
const detailed = $derived(shown?.rows.findLastIndex(({ servers }) => servers.length > 0));
const reveal = (row: HTMLElement): void => row.scrollIntoView({ block: 'nearest' });
function explain(key: KeyName): void {
  focus.whyKey(key);
  panel.open('why');
}
</script>

<PanelHeader title={shown ? shorten(keyText(shown.key), 60) : 'Key'}>
  {#snippet beside()}
    {#if shown && !session.shown.isObserved}
      {const { key } = $derived(shown)}
      <button class="quiet" data-tip="What made the key as it is now" onclick={() => explain(key)}>
        Why?
      </button>
    {/if}
  {/snippet}
  <p class="about soft">{shown?.about ?? 'Loading…'}</p>
</PanelHeader>
<PanelBody label="History of the key">
  {#if shown?.hasEarlier}
    <p class="soft small">Choose the first row to see earlier ones.</p>
  {/if}
  <ol>
    {#each shown?.rows ?? [] as row, at (at)}
      <li
        class={{ later: at > current }}
        aria-current={at === current}
        {@attach at === current && reveal}
      >
        <button
          class="request"
          onclick={() =>
            row.sender == null
              ? focus.select(row.event, row.time)
              : incidents.showCommand(row.sender, row)}
        >
          <span translate="no">
            {#if row.client != null}
              <b>c{row.client}</b>
            {:else if row.sender != null}
              <b>{shorten(row.sender, 24)}</b>
            {/if}
            {withoutPadding(row.command)}
          </span>
          <b translate="no">{shorten(withoutPadding(row.reply), 14)}</b>
          <span class="when small {row.tone === 'plain' ? 'soft' : row.tone}">
            {[formatTime(row.time), row.outcome].filter(Boolean).join(', ')}
          </span>
        </button>
        {#each at === detailed ? row.servers : [] as { text, time }, server (server)}
          {#if time == null}
            <p class="server soft">{text}</p>
          {:else}
            <button class="server" onclick={() => session.playback.seek(time)}>{text}</button>
          {/if}
        {/each}
      </li>
    {:else}
      <li class="server soft">No request for this key is known. Click a client to send one.</li>
    {/each}
  </ol>
  {#if shown?.hasLater}
    <p class="soft small">Choose the last row to see later ones.</p>
  {/if}
</PanelBody>

<style>
.about {
  margin-top: -6px;
  padding: 0 20px 4px;
  font-size: 14px;
}
ol {
  margin: 0 -10px;
}
li {
  border-radius: 10px;
  scroll-margin: 100px;
}
[aria-current="true"] {
  background: color-mix(in srgb, var(--ink) 5%, transparent);
}
.request,
button.server {
  width: 100%;
  height: auto;
  text-align: left;
  white-space: normal;
}
.request {
  display: grid;
  grid-template-columns: minmax(0, 1fr) auto;
  gap: 0 10px;
  align-items: baseline;
  padding: 7px 10px;
  overflow-wrap: anywhere;
}
b {
  font-weight: 600;
}
.later .request {
  color: var(--faint);
}
.when {
  grid-column: 1 / 3;
}
.server {
  display: block;
  padding: 3px 10px 3px 22px;
  font-size: 14px;
}
</style>

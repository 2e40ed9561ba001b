<script lang="ts">
/** The button below the stage of a live cluster that replays its newest write slowly. */
import Play from '@lucide/svelte/icons/play';
import { untrack } from 'svelte';
import { shorten } from '../../drawing/format';
import type { LatestWrite } from '../../engine/core';
import { getPage } from '../../state/context';
import { REPLACED } from '../../state/session/replaced';

const { session, incidents } = getPage();
const { playback } = session;

/**
 * How long the replay takes, in real microseconds: until the reply, and then until the last server
 * has applied it.
 */
const TO_REPLY = 6_000_000;
const TO_LAST_SERVER = 2_000_000;

let write: LatestWrite | undefined = $state.raw();
/** The second part of the replay, from the reply until the last server has applied the write. */
let rest: { from: number; until: number } | undefined = $state.raw();
const isLive = $derived(playback.playing && playback.playsTo === undefined && playback.speed >= 1);

incidents.follow(async () => {
  const latest = await session.queue.ask('latestWrite');
  if (latest !== REPLACED) write = latest;
});

async function playSlowly({ row, appliedAt }: LatestWrite): Promise<void> {
  const latest = await session.queue.ask('latestWrite');
  const until = latest !== REPLACED && latest?.row.id === row.id ? latest.appliedAt : appliedAt;
  await incidents.showCommand(row.sender, row);
  rest = { from: row.time + row.took, until };
  playback.playTo(rest.from, Math.max(1, row.took) / TO_REPLY);
}

$effect(() => {
  if (playback.playing || session.shown.time !== rest?.from) return;
  const { from, until } = rest;
  rest = undefined;
  if (until > from) untrack(() => playback.playTo(until, (until - from) / TO_LAST_SERVER));
});

function followLive(): void {
  if (playback.playing) playback.togglePlay();
  playback.speed = 1;
  playback.togglePlay();
}
</script>

<div>
  {#if write}
    {const shown = $derived(write)}
    <button class="lifted" onclick={() => playSlowly(shown)}>
      <Play /> <span>Play slowly: {shorten(shown.row.command, 24)}</span>
    </button>
  {:else}
    <p class="soft small">Type <code>set color blue</code> in redis-cli.</p>
  {/if}
  {#if !isLive}
    <button class="quiet" onclick={followLive}>Back to live</button>
  {/if}
</div>

<style>
div {
  display: flex;
  gap: 8px;
  align-items: center;
  justify-content: center;
  min-height: var(--target);
}
.lifted {
  flex-shrink: 1;
  min-width: 0;
}
span {
  overflow: hidden;
  text-overflow: ellipsis;
}
</style>

<script lang="ts">
import X from '@lucide/svelte/icons/x';
import { getPage } from '../app/page.svelte';

/**
 * The network is cut, and no request has shown yet what that means for clients. The button keeps its place while
 * events pass, until it is used or closed, or the network is healed.
 */
const { session, story } = getPage();
/** The moment of the cut whose offer was closed. */
let closed: number | undefined = $state();

const last = (kind: 'network' | 'request'): number =>
  session.shown.markers.findLast((one) => one.kind === kind && one.time <= session.shown.time)
    ?.time ?? 0;
const cutAt = $derived(last('network'));
const client = $derived(
  session.shown.cuts.length > 0 &&
    !story.isShown &&
    session.shown.exercise === undefined &&
    closed !== cutAt &&
    last('request') < cutAt &&
    session.shown.clients.every(
      (one) => !one.hasWorkload && one.current == null && one.queued === 0,
    )
    ? session.shown.clients[0]
    : undefined,
);

async function write(id: number): Promise<void> {
  await session.actions.act({ do: 'put', client: id, key: 'color', value: 'blue' });
  if (!session.playback.playing) session.playback.togglePlay();
}
</script>

{#if client}
  {@const { id } = client}
  <div class="offer">
    <button class="quiet" data-tip="Shows what clients get now" onclick={() => write(id)}>
      Send a write
    </button>
    <button class="bare" aria-label="Close" onclick={() => (closed = cutAt)}><X /></button>
  </div>
{/if}

<style>
.offer {
  position: absolute;
  bottom: 12px;
  left: calc(var(--left) + 16px);
  z-index: 1;
  display: flex;
  align-items: center;
}
/* A client may stand in the middle. */
@media (max-width: 699px) {
  .offer {
    left: calc(var(--left) + 6px);
  }
  .quiet {
    padding-inline: 8px;
  }
}
</style>

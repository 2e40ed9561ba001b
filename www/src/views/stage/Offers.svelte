<script lang="ts">
/**
 * The buttons that suggest what to do next, such as Step by step. They stay in place while events
 * pass: beside the caption, or on a phone below the stage.
 */
import X from '@lucide/svelte/icons/x';
import { getPage } from '../../state/context';

const page = getPage();
const { session, story, walkthroughs, ownWrites, tour, commandLine, panel } = page;
/** The moment of the cut whose offer was closed. */
let closed: number | undefined = $state();

const lastMarkerTime = (kind: 'network' | 'request'): number =>
  session.shown.markers.findLast(
    (marker) => marker.kind === kind && marker.time <= session.shown.time,
  )?.time ?? 0;
const cutAt = $derived(lastMarkerTime('network'));
/** The client to write with, if no request has shown yet what a cut means for clients. */
const client = $derived(
  session.shown.cuts.length > 0 &&
    !story.isShown &&
    session.shown.exercise === undefined &&
    closed !== cutAt &&
    lastMarkerTime('request') < cutAt &&
    ownWrites.isIdle
    ? session.shown.clients[0]
    : undefined,
);

const offersTour = $derived(tour.canResume && !story.isOpen);

async function write(id: number): Promise<void> {
  await session.actions.act({ do: 'redis', client: id, command: 'SET color blue' });
  if (!session.playback.playing && !walkthroughs.actionWalkthrough) session.playback.togglePlay();
}
</script>

<div class="offers">
  {#if offersTour}
    <div class="offer">
      <button class="solid" onclick={() => page.continueTour()}>Continue the tour</button>
    </div>
  {/if}
  {#if (offersTour || ownWrites.resting) && panel.shown === undefined}
    <div class="offer">
      <button class="quiet" onclick={() => commandLine.open(ownWrites.client)}>
        Type a command
      </button>
    </div>
  {/if}
  {#if walkthroughs.offered}
    {const action = $derived(walkthroughs.offered)}
    <div class="offer">
      <button
        class="quiet"
        data-tip="Shows what follows: {action.label}"
        onclick={() => walkthroughs.show(action)}
      >
        Step by step
      </button>
    </div>
  {/if}
  {#if ownWrites.resting && !story.isShown}
    {const id = $derived(ownWrites.resting)}
    <div class="offer">
      <button
        class="quiet"
        data-tip="It is idle, so that you see only your own commands"
        onclick={() => ownWrites.wake(id)}
      >
        Let c{id} write again
      </button>
    </div>
  {/if}
  {#if client}
    {const { id } = $derived(client)}
    <div class="offer">
      <button class="quiet" data-tip="Shows what clients get now" onclick={() => write(id)}>
        Send a write
      </button>
      <button class="bare" aria-label="Close" onclick={() => (closed = cutAt)}><X /></button>
    </div>
  {/if}
</div>

<style>
.offers {
  display: flex;
  flex-wrap: wrap;
  gap: 4px 6px;
}
.offers:not(:has(.offer)) {
  display: none;
}
.offer {
  display: flex;
  align-items: center;
}
@media (max-width: 699px) {
  .offers {
    justify-content: center;
  }
  button {
    padding-inline: 8px;
  }
}
</style>

<script lang="ts">
/** The button that plays or pauses the run, in the time bar and in an embedded frame. */
import Pause from '@lucide/svelte/icons/pause';
import Play from '@lucide/svelte/icons/play';
import { getPage } from '../../state/context';

const { session } = getPage();
</script>

<button
  class="play"
  aria-label={session.playback.playing ? 'Pause' : 'Play'}
  data-tip="{session.playback.playing ? 'Pause' : 'Play'} (Space)"
  onclick={() => session.playback.togglePlay()}
>
  {#if session.playback.playing}
    <Pause />
  {:else}
    <Play />
  {/if}
</button>

<style>
.play {
  justify-content: center;
  width: 44px;
  height: 44px;
  padding: 0;
  border-radius: 50%;
  background: var(--ink);
  color: var(--stage);
}
.play:hover {
  background-color: color-mix(in srgb, var(--ink) 88%, var(--stage)) !important;
}
.play :global(svg) {
  width: 15px;
  fill: currentColor;
}
</style>

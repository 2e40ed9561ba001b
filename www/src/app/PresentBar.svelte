<script lang="ts">
/**
 * The header while presenting: the title and the time. Its buttons show for a while after the
 * pointer has moved.
 */
import ChevronLeft from '@lucide/svelte/icons/chevron-left';
import ChevronRight from '@lucide/svelte/icons/chevron-right';
import TriangleAlert from '@lucide/svelte/icons/triangle-alert';
import { onMount } from 'svelte';
import { formatTime } from '../drawing/format';
import { getPage } from '../state/context';

const page = getPage();
const { session, presenting } = page;

/** How long the buttons stay visible, in milliseconds. */
const HIDE_AFTER = 4_000;
let isAwake = $state(false);
let timer = 0;
function wake(): void {
  isAwake = true;
  clearTimeout(timer);
  timer = window.setTimeout(() => (isAwake = false), HIDE_AFTER);
}
onMount(() => {
  wake();
  return () => clearTimeout(timer);
});
</script>

<svelte:window onpointermove={wake} onpointerdown={wake} />

<header>
  <h1 data-title>{page.title}</h1>
  <div class={['controls soft push', { awake: isAwake }]}>
    <button onclick={() => page.steps.turn(false)} aria-label="Previous step (Page Up)">
      <ChevronLeft /> Page Up
    </button>
    <button onclick={() => page.steps.turn(true)} aria-label="Next step (Page Down)">
      Page Down <ChevronRight />
    </button>
    <button onclick={() => session.playback.togglePlay()}>
      {session.playback.playing ? 'Pause' : 'Play'} <kbd>Space</kbd>
    </button>
    <button onclick={() => presenting.toggle()}>Stop presenting <kbd>Esc</kbd></button>
  </div>
  {#if session.shown.violations.length > 0}
    <button class="bad" data-status="bad" onclick={() => page.panel.toggle('checks')}>
      <TriangleAlert /> Check failed
    </button>
  {/if}
  <output
    class="num"
    aria-label="Time"
    aria-live="off"
    data-time={session.shown.time}
    data-step={session.shown.step}
  >
    {formatTime(session.shown.time)}
  </output>
</header>

<style>
:global([data-presenting] #page) {
  grid-template-rows: 40px minmax(0, 1fr) auto;
}
:global([data-presenting] #page .caption > p) {
  font-size: 21px;
}
header {
  display: flex;
  align-items: center;
  gap: 12px;
  min-width: 0;
  padding: 0 16px;
}
h1,
output {
  font-size: 17px;
  font-weight: 600;
  letter-spacing: normal;
  white-space: nowrap;
}
h1 {
  overflow: hidden;
  text-overflow: ellipsis;
}
button {
  gap: 6px;
  height: 32px;
}
.bad {
  font-weight: 600;
}
.controls {
  display: flex;
  font-size: 13px;
  opacity: 0;
  transition: opacity 180ms;
}
.controls:is(.awake, :hover, :focus-within) {
  opacity: 1;
}
@media (max-width: 699px) {
  h1,
  kbd,
  .controls > :nth-child(-n + 2) {
    display: none;
  }
}
</style>

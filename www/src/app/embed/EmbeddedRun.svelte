<script lang="ts">
import { formatTime } from '../../drawing/format';
/**
 * The content of an embedded frame without a story: the cluster or another view, and a timeline.
 */
import { getPage } from '../../state/context';
import LogsView from '../../views/logs/LogsView.svelte';
import Loading from '../../views/stage/Loading.svelte';
import Problem from '../../views/stage/Problem.svelte';
import Stage from '../../views/stage/Stage.svelte';
import StartFailed from '../../views/stage/StartFailed.svelte';
import PlayButton from '../../views/time/PlayButton.svelte';
import { onKey } from '../commands/shortcuts';
import View from '../View.svelte';
import FullPageLink from './FullPageLink.svelte';

let { startError, isLoading }: { startError: string; isLoading: boolean } = $props();
const page = getPage();
const { session, zoom } = page;
const { shown, playback, feedback } = session;
const inset = { left: 0, right: 0, top: 0, bottom: 0 };

const SCROLL_KEYS = ['Home', 'End', 'PageUp', 'PageDown', 'ArrowUp', 'ArrowDown'];
/** Handles shortcuts, but leaves the keys that scroll and those of the browser alone. */
function onkeydown(event: KeyboardEvent): void {
  if (!event.ctrlKey && !event.metaKey && !SCROLL_KEYS.includes(event.key)) onKey(event, page);
}
</script>

<svelte:window {onkeydown} />

<main aria-label="Cluster" aria-busy={startError === '' && (isLoading || page.inputs.isBusy)}>
  {#if startError !== ''}
    <StartFailed reason={startError} />
  {:else if isLoading}
    <Loading {inset} narrow />
  {:else}
    <h1 class="visually-hidden">{page.title}</h1>
    {#if page.views.shown === 'cluster'}
      <Stage {page} {inset} narrow />
    {:else if page.views.shown === 'logs'}
      <div class="view" inert><LogsView /></div>
    {:else}
      <div class="view"><View /></div>
    {/if}
    {#if feedback.problem}
      <Problem problem={feedback.problem} onclose={() => (feedback.problem = undefined)} />
    {/if}
  {/if}
</main>
<section aria-label="Time" class={{ loading: isLoading }}>
  <PlayButton />
  <input
    class="grow"
    type="range"
    data-timeline
    min="0"
    max={zoom.whole.to}
    step="1"
    value={shown.time}
    aria-label="Timeline"
    aria-valuetext={formatTime(shown.time)}
    oninput={(event) => playback.seek(event.currentTarget.valueAsNumber)}
  >
  <output class="visually-hidden" data-time={shown.time} data-step={shown.step}></output>
  <FullPageLink />
</section>

<style>
main {
  position: relative;
  overflow: hidden;
}
main > :global(.problem) {
  position: relative;
}
.view {
  position: absolute;
  inset: 0;
  display: flex;
  flex-direction: column;
}
/* Menus, and the card to write a request in, are for the full page. */
.view :global(:is([aria-haspopup="menu"], .none button)) {
  display: none;
}
section {
  display: flex;
  align-items: center;
  gap: 12px;
  padding: 8px 12px;
  background: var(--ground);
}
.loading {
  visibility: hidden;
}
</style>

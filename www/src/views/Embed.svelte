<script lang="ts">
import { onMount } from 'svelte';
import { Page, setPage } from '../app/page.svelte';
import Summary from '../app/Summary.svelte';
import { onKey } from '../commands/keys';
import { errorText } from '../core/error-text';
import { formatTime } from '../drawing/words';
import { tickWhile } from '../session/frames.svelte';
import Loading from '../stage/Loading.svelte';
import Problem from '../stage/Problem.svelte';
import Stage from '../stage/Stage.svelte';
import StartFailed from '../stage/StartFailed.svelte';
import PlayButton from '../time/PlayButton.svelte';
import View from './View.svelte';

/** The small form of the page, for articles: the cluster, its time, and a link to the full page. */
const page = setPage(new Page());
const { session, scenarios, zoom } = page;
const { shown, playback, feedback } = session;
const inset = { left: 0, right: 0, top: 0, bottom: 0 };
let startError = $state('');

tickWhile(() => playback.playing, playback);

onMount(() => {
  session.queue.library('scenarios').then(
    async (known) => {
      scenarios.builtIn = known;
      await scenarios.startFresh();
      // A link shows its moment.
      if (location.hash === '' && !playback.playing) playback.togglePlay();
    },
    (error: unknown) => {
      startError = errorText(error);
    },
  );
});

/** Updates the link right before it is used, because it contains the moment shown. */
function updateLink(event: Event & { currentTarget: HTMLAnchorElement }): void {
  event.currentTarget.href = scenarios.link();
}
</script>

<svelte:window onkeydown={(event) => onKey(event, page)} />

<main aria-label="Cluster" aria-busy={session.queue.busy > 0}>
  {#if startError !== ''}
    <StartFailed reason={startError} />
  {:else if shown.scenario === undefined}
    <Loading {inset} narrow />
  {:else}
    <h1 class="visually-hidden">{shown.scenario.name}</h1>
    {#if page.views.shown === 'cluster'}
      <Stage {page} {inset} narrow />
    {:else}
      <div class="view"><View /></div>
    {/if}
    {#if feedback.problem}
      <Problem problem={feedback.problem} onclose={() => (feedback.problem = undefined)} />
    {/if}
  {/if}
</main>
<section aria-label="Time">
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
    oninput={(event) => playback.goTo(event.currentTarget.valueAsNumber)}
  >
  <output class="visually-hidden" data-time={shown.time} data-step={shown.step}></output>
  <a
    href="./"
    target="_blank"
    rel="noopener"
    onpointerdown={updateLink}
    onfocus={updateLink}
    onclick={updateLink}
  >
    Open in Flotilla
  </a>
</section>
<Summary />

<style>
:global(#page.embed) {
  display: grid;
  grid-template: minmax(0, 1fr) auto / minmax(0, 1fr);
}
main {
  position: relative;
  overflow: hidden;
  background: var(--stage);
}
.view {
  position: absolute;
  inset: 0;
  display: flex;
  flex-direction: column;
}
/* Menus are for the full page. */
.view :global([aria-haspopup="menu"]) {
  display: none;
}
section {
  display: flex;
  align-items: center;
  gap: 12px;
  padding: 8px 12px;
}
a {
  color: inherit;
  font-size: 14px;
  white-space: nowrap;
}
/* Here is no card to write a request in. */
.view :global(.none button) {
  display: none;
}
</style>

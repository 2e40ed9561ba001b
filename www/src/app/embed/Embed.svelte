<script lang="ts">
/**
 * The root of the small page that articles embed in a frame. It simulates and draws only while it
 * is in sight.
 */
import { untrack } from 'svelte';
import { MediaQuery } from 'svelte/reactivity';
import { errorText } from '../../engine/error-text';
import { setPage } from '../../state/context';
import { tickWhile } from '../../state/session/frames.svelte';
import { READY } from '../../state/share/frame';
import { Page } from '../page.svelte';
import Summary from '../Summary.svelte';
import EmbeddedRun from './EmbeddedRun.svelte';
import EmbeddedStory from './EmbeddedStory.svelte';

const page = setPage(new Page());
const { session, scenarios, story, theme } = page;
const { playback } = session;
const query = new URLSearchParams(location.search);
// A parameter that is appended to a copied link lands in its fragment.
theme.showOnce(new URLSearchParams(location.hash).get('theme') ?? query.get('theme'));

/**
 * Whether a story's steps fit. Frames from releases up to 0.3.0 (400 by 480 pixels) fail this, and
 * keep their timeline.
 */
const hasRoomForStory = new MediaQuery('(min-height: 520px), (min-width: 800px)');

let startError = $state('');
let isInSight = $state(false);
let hasBegun = false;
/** Whether the frame shows a story's steps. This is decided once, when the run has opened. */
let tellsStory: boolean | undefined = $state();
const showsStory = $derived(tellsStory && hasRoomForStory.current);

$effect(() => {
  const observer = new IntersectionObserver((changes) => {
    isInSight = changes.at(-1)?.isIntersecting === true;
  });
  observer.observe(document.body);
  return () => observer.disconnect();
});
$effect(() => {
  if (!isInSight || hasBegun) return;
  hasBegun = true;
  untrack(begin).catch((error: unknown) => {
    startError = errorText(error);
  });
});
tickWhile(() => isInSight && playback.playing, playback);

async function begin(): Promise<void> {
  scenarios.builtIn = await session.queue.library('scenarios');
  await scenarios.startFresh(query.get('scenario') ?? undefined);
  await story.showNamed(query);
  // A link's moment may lie before the first step, where the frame would have no text.
  if (page.embedsStory && !story.showsText && !story.asks) await story.show(0);
  tellsStory = page.embedsStory;
  frameElement?.dispatchEvent(new Event(READY));
  // A link stays paused at its moment.
  if (!tellsStory && location.hash === '' && !playback.playing) playback.togglePlay();
}

/**
 * Gives the focus back to the article after a click, so that its keys work. Selected text keeps it,
 * to be copied.
 */
function releaseFocus({ detail, target }: MouseEvent): void {
  const button = target instanceof Element ? target.closest('button') : null;
  // `detail` is 0 if a key pressed the button, and the focus then stays.
  if (detail === 0 || !(button || (showsStory && getSelection()?.isCollapsed))) return;
  button?.blur();
  parent.focus();
}

/** Lets the wheel scroll the article. It zooms a view only with Ctrl. */
function leaveToArticle(event: WheelEvent): void {
  if (!event.ctrlKey) event.stopPropagation();
}
</script>

<svelte:window onclickcapture={releaseFocus} onwheelcapture={leaveToArticle} />

{#if showsStory}
  <EmbeddedStory />
{:else}
  <EmbeddedRun {startError} isLoading={tellsStory === undefined} />
{/if}
<Summary />

<style>
:global(#page.embed) {
  display: grid;
  grid-template: minmax(0, 1fr) auto / minmax(0, 1fr);
  background: var(--stage);
}
:global(#page.embed *) {
  overscroll-behavior: auto;
  touch-action: pan-y pinch-zoom;
}
</style>

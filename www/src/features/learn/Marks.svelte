<script lang="ts">
/**
 * Frames over the page around what a lesson's text talks about. One frame holds all that a selector
 * matches, such as an entry in every log.
 */
import { followLayout } from '../../ui/follow-layout';
import { boxOf } from '../../ui/scale.svelte';

let { selectors }: { selectors: readonly string[] } = $props();

/** The gap between a frame and its content, in pixels. */
const MARGIN = 4;

const frames: (HTMLElement | null)[] = $state([]);

function placeFrame(frame: HTMLElement, selector: string): void {
  const boxes = [...document.querySelectorAll(selector)].flatMap((element) => boxOf(element) ?? []);
  frame.toggleAttribute('hidden', boxes.length === 0);
  if (frame.hidden) return;
  const left = Math.min(...boxes.map((box) => box.left)) - MARGIN;
  const top = Math.min(...boxes.map((box) => box.top)) - MARGIN;
  const right = Math.max(...boxes.map((box) => box.right)) + MARGIN;
  const bottom = Math.max(...boxes.map((box) => box.bottom)) + MARGIN;
  Object.assign(frame.style, {
    left: `${left}px`,
    top: `${top}px`,
    width: `${right - left}px`,
    height: `${bottom - top}px`,
  });
}

function placeFrames(): void {
  for (const [at, selector] of selectors.entries()) {
    const frame = frames[at];
    if (frame) placeFrame(frame, selector);
  }
}

$effect(() => followLayout(placeFrames));
</script>

{#each selectors as _, at (at)}
  <i bind:this={frames[at]} aria-hidden="true" data-marked></i>
{/each}

<style>
i {
  position: fixed;
  z-index: 1;
  pointer-events: none;
  /* Open at its sides, where the line of committed entries runs. */
  border-block: 3px solid var(--good);
  border-radius: 9px;
}
</style>

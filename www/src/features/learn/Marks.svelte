<script lang="ts">
/**
 * Frames over the page around what a lesson's text talks about. One frame holds all that a selector matches, such
 * as an entry in every log.
 */
import { onMount } from 'svelte';
import { boxOf } from '../../ui/scale.svelte';

let { selectors }: { selectors: readonly string[] } = $props();

/** The gap between a frame and its content, in pixels. */
const MARGIN = 4;

const frames: (HTMLElement | null)[] = $state([]);

function place(frame: HTMLElement, selector: string): void {
  const all = [...document.querySelectorAll(selector)].flatMap((one) => boxOf(one) ?? []);
  frame.hidden = all.length === 0;
  if (frame.hidden) return;
  const left = Math.min(...all.map((box) => box.left)) - MARGIN;
  const top = Math.min(...all.map((box) => box.top)) - MARGIN;
  const right = Math.max(...all.map((box) => box.right)) + MARGIN;
  const bottom = Math.max(...all.map((box) => box.bottom)) + MARGIN;
  Object.assign(frame.style, {
    left: `${left}px`,
    top: `${top}px`,
    width: `${right - left}px`,
    height: `${bottom - top}px`,
  });
}

// Measure on every animation frame, because the elements move with the run, the panels and the window.
onMount(() => {
  let request = 0;
  const draw = (): void => {
    for (const [at, selector] of selectors.entries()) {
      const frame = frames[at];
      if (frame) place(frame, selector);
    }
    request = requestAnimationFrame(draw);
  };
  draw();
  return () => cancelAnimationFrame(request);
});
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

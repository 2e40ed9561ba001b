<script lang="ts">
/** An overlay on the whole page, with rings around the elements that a lesson's goal points at. */
import { untrack } from 'svelte';
import { getPage } from '../../state/context';
import { followLayout } from '../../ui/follow-layout';
import { boxOf } from '../../ui/scale.svelte';

const { lessons } = getPage();

interface Box {
  left: number;
  top: number;
  width: number;
  height: number;
  round: boolean;
  /** What is left out at the bottom, so that the ring does not cross the note of a server. */
  open: number;
}
/**
 * The gap between an element and its ring, in pixels. Shapes on the stage have their own, clear of
 * their text.
 */
const MARGIN = 4;
/** A smaller gap, because rows of the logs are close to each other. */
const ROW_MARGIN = 2;
/** A wider gap, because the names in the logs begin at their edge. */
const LOGS_SIDE_MARGIN = 6;

let boxes: Box[] = $state.raw([]);
/**
 * The elements that were scrolled into view. That happens once, so that the learner can scroll on.
 */
const revealed = new WeakSet<Element>();

function measure(): Box[] {
  return lessons.highlights.flatMap((selector) => {
    const element = document.querySelector(selector);
    const body = element?.closest('[data-panel] [role="region"], [data-lesson] .body');
    if (element && body && !revealed.has(element)) {
      revealed.add(element);
      element.scrollIntoView({ block: 'nearest' });
    }

    // Measure a shape's focus ring if it has one, because a leader's glow makes its whole element
    // much larger.
    const drawn = element?.querySelector('.focus');
    const box = boxOf(drawn ?? element);
    const elementMargin = element?.matches('[data-log]') ? ROW_MARGIN : MARGIN;
    const margin = drawn ? 0 : elementMargin;
    const room = boxOf(body) ?? { top: 0, bottom: Infinity };
    if (box === undefined || box.width === 0 || box.bottom < room.top || box.top > room.bottom)
      return [];

    const side = element?.closest('[aria-label="Logs"]') ? LOGS_SIDE_MARGIN : margin;
    const { left, width } = box;
    const top = Math.max(box.top, room.top);
    const height = Math.min(box.bottom, room.bottom) - top;
    const server = element?.getAttribute('data-node');
    const note = boxOf(document.querySelector(`[data-note="${server}"]`));
    return [
      {
        left: left - side,
        top: top - margin,
        width: width + 2 * side,
        height: height + 2 * margin,
        round: drawn instanceof SVGCircleElement,
        open:
          note && note.top > top + height / 2 ? Math.max(0, Math.round(box.bottom - note.top)) : 0,
      },
    ];
  });
}
const areEqual = (one: Box[], other: Box[]): boolean =>
  one.length === other.length &&
  one.every((box, at) => {
    const old = other[at];
    return (
      old?.open === box.open &&
      Math.abs(box.left - old.left) < 0.5 &&
      Math.abs(box.top - old.top) < 0.5 &&
      Math.abs(box.width - old.width) < 0.5 &&
      Math.abs(box.height - old.height) < 0.5
    );
  });

function placeRings(): void {
  const now = measure();
  if (!areEqual(now, boxes)) boxes = now;
}

$effect(() => {
  void lessons.highlights;
  return untrack(() => followLayout(placeRings));
});
</script>

<div aria-hidden="true" data-rings={boxes.length}>
  <!-- Other elements get new rings, which pulse again. -->
  {#each boxes as box, at (`${at} ${lessons.highlights}`)}
    <i
      class={{ round: box.round }}
      style:left="{box.left}px"
      style:top="{box.top}px"
      style:width="{box.width}px"
      style:height="{box.height}px"
      style:clip-path="inset(0 0 {box.open}px)"
    ></i>
  {/each}
</div>

<style>
i {
  position: fixed;
  z-index: 8;
  pointer-events: none;
  border: 3px solid var(--ink);
  border-radius: 0.5rem;
  /* An endless pulse would keep the browser drawing while the learner reads. */
  animation: breathe 1.8s ease-in-out 2;
}
.round {
  border-radius: 50%;
}
@keyframes breathe {
  50% {
    opacity: 0.35;
  }
}
</style>

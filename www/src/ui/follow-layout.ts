/** Keeps an overlay on the elements that it points at, without any work while the page is still. */
import { on } from 'svelte/events';

/** The events after which an element can be elsewhere, although the document hasn't changed. */
const MOVING_EVENTS: readonly string[] = ['resize', 'scroll', 'transitionrun', 'animationstart'];

const isAnimating = (): boolean =>
  document.getAnimations().some(({ playState }) => playState === 'running');

/**
 * Calls `measure` now, and in each frame in which an element may have moved. Returns a function
 * that stops this. `measure` must leave the document unchanged if nothing has moved.
 */
export function followLayout(measure: () => void): () => void {
  let frame: number | undefined;

  function onFrame(): void {
    frame = undefined;
    measure();
    if (isAnimating()) requestFrame();
  }
  function requestFrame(): void {
    frame ??= requestAnimationFrame(onFrame);
  }

  const changes = new MutationObserver(requestFrame);
  changes.observe(document, {
    subtree: true,
    childList: true,
    attributes: true,
    characterData: true,
  });
  const listeners = [
    ...MOVING_EVENTS.map((name) => on(window, name, requestFrame, { capture: true })),
    on(document.fonts, 'loadingdone', requestFrame),
  ];
  onFrame();

  return () => {
    changes.disconnect();
    for (const remove of listeners) remove();
    if (frame !== undefined) cancelAnimationFrame(frame);
  };
}

/**
 * The page's scale, and the conversion of window coordinates by it. With a larger font in the
 * browser's settings, and while presenting, the page is laid out small and drawn larger. So the
 * texts in its drawings grow like all others, and keep their room.
 */
import type { Point } from '../drawing/geometry';

class Scale {
  /** The browser's font size, as a multiple of the usual one. */
  ofFont = $state(1);
  /** The scale that Present needs, or 0 while it is off. */
  ofPresent = $state(0);
  /** Pixels of the window for one pixel of the layout. */
  readonly by = $derived(Math.max(this.ofFont, this.ofPresent));
}
export const scale = new Scale();

/** Returns where the pointer is within an element, in pixels of the layout. */
export function pointIn(element: Element | undefined, event: MouseEvent): Point {
  const { x = 0, y = 0 } = element?.getBoundingClientRect() ?? {};
  // `FittedStage` may have made the element smaller.
  const own = element && Number(getComputedStyle(element).getPropertyValue('--stage-scale'));
  const by = scale.by * (own || 1);
  return { x: (event.clientX - x) / by, y: (event.clientY - y) / by };
}

/** Returns where an element or a range of text is on the page, in pixels of the layout. */
export function layoutBox(part: Element | Range): DOMRect {
  const box = part.getBoundingClientRect();
  const { by } = scale;
  return new DOMRect(box.x / by, box.y / by, box.width / by, box.height / by);
}

/** Like `layoutBox`, for an element that may be missing. */
export const boxOf = (element: Element | null | undefined): DOMRect | undefined =>
  element ? layoutBox(element) : undefined;

/** Pixels of the screen for one pixel of the layout. */
export const canvasRatio = (): number => (devicePixelRatio || 1) * scale.by;

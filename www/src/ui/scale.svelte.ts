/**
 * Converts window coordinates to layout ones. While presenting, the page is laid out small and
 * drawn larger.
 */
import type { Point } from '../drawing/geometry';

/** Pixels of the window for one pixel of the layout. */
export const scale = $state({ by: 1 });

/** Returns where the pointer is within an element, in pixels of the layout. */
export function pointIn(element: Element | undefined, event: MouseEvent): Point {
  const { x = 0, y = 0 } = element?.getBoundingClientRect() ?? {};
  // `FittedStage` may have made the element smaller.
  const own = element && Number(getComputedStyle(element).getPropertyValue('--stage-scale'));
  const by = scale.by * (own || 1);
  return { x: (event.clientX - x) / by, y: (event.clientY - y) / by };
}

/** Returns where an element is on the page, in pixels of the layout. */
export function boxOf(element: Element | null | undefined): DOMRect | undefined {
  const box = element?.getBoundingClientRect();
  const { by } = scale;
  return box && new DOMRect(box.x / by, box.y / by, box.width / by, box.height / by);
}

/** Pixels of the screen for one pixel of the layout. */
export const canvasRatio = (): number => (devicePixelRatio || 1) * scale.by;

/** Finds flaws in the geometry of whatever the page shows, by general rules. */
import type { StepSubject } from '../src/engine/core';

/**
 * Describes each text that is clipped or covered, and each pair of things on the stage that
 * overlap. It runs in the page, so it can use nothing from outside its body.
 */
export function findFlaws(): string[] {
  /** The overlap that rounding can cause, in pixels. */
  const TOLERANCE = 1;
  /** The share of a line's height, above and below, that its letters leave empty. */
  const LEADING = 0.2;
  const CIRCLES = '[data-node] > :is(.leader, .body, .gone, .non-voter)';
  const BOXES = `[data-node] :is(.crown, .badge), [data-fault-badge] > rect, [data-chip] .reach,
    [data-cache] > .frame, [data-client] > .box, [data-recovery-disk] > .card, [data-part] > rect,
    [data-snapshot-card] > .frame, [data-note] > .frame, main [data-figure]:not([data-panel] *), .switch, .offer, .caption button`;
  /** The things whose own parts may overlap. */
  const OWNERS = `[data-node], [data-chip], [data-cache], [data-client], [data-recovery-disk],
    [data-snapshot-card], [data-part], [data-note], [data-figure], .switch, .offer, .caption button`;
  /** Tips float above the page, and a progress bar repeats its label in another color. */
  const IGNORED = '.visually-hidden, svg.arrived, [role="tooltip"]';

  interface Shape {
    element: Element;
    box: DOMRect;
    text?: string;
  }

  const isShown = (element: Element): boolean =>
    element.checkVisibility({ visibilityProperty: true, opacityProperty: true }) &&
    !element.closest(IGNORED);
  const all = (selector: string): Element[] =>
    [...document.querySelectorAll(selector)].filter(isShown);
  const ownerOf = ({ element }: Shape): Element => element.closest(OWNERS) ?? element;

  function nameOf(shape: Shape): string {
    if (shape.text) return `"${shape.text}"`;
    const content = ownerOf(shape).textContent?.replace(/\s+/g, ' ').trim().slice(0, 30);
    return `${shape.element.classList[0] ?? shape.element.tagName} of "${content}"`;
  }

  /** Returns a shape for each line of an element's own text. */
  function linesOf(element: Element): Shape[] {
    return [...element.childNodes].flatMap((node) => {
      if (!(node instanceof Text) || node.data.trim() === '') return [];
      const range = new Range();
      range.selectNode(node);
      return [...range.getClientRects()]
        .filter(({ width }) => width > 0)
        .map(({ x, y, width, height }) => ({
          element,
          box: new DOMRect(x, y + height * LEADING, width, height * (1 - 2 * LEADING)),
          text: node.data.trim().slice(0, 30),
        }));
    });
  }

  const contains = (outer: DOMRect, { left, right, top, bottom }: DOMRect): boolean =>
    Math.max(outer.left - left, right - outer.right, outer.top - top, bottom - outer.bottom) <=
    TOLERANCE;

  /** Returns the innermost element that cuts off a part of the shape. */
  function clipperOf({ element, box }: Shape): Element | undefined {
    for (let outer: Element | null = element; outer; outer = outer.parentElement) {
      const { overflow, position } = getComputedStyle(outer);
      if (overflow !== 'visible' && !contains(outer.getBoundingClientRect(), box)) return outer;
      if (position === 'fixed') break;
    }
    const root = document.documentElement;
    return contains(root.getBoundingClientRect(), box) ? undefined : root;
  }

  /**
   * Tells whether text is cut off by design. It may end in an ellipsis, and the steps around the
   * current one may scroll away.
   */
  function mayClip(clipper: Element, { element }: Shape): boolean {
    const { textOverflow, overflowY } = getComputedStyle(clipper);
    const mayScroll = '[data-phase]:not([aria-current])';
    return (
      textOverflow === 'ellipsis' || (overflowY === 'auto' && element.closest(mayScroll) !== null)
    );
  }

  /** Tells whether an element with a background lies on top of the shape. */
  function isCovered({ element, box }: Shape): boolean {
    return [box.left + TOLERANCE, box.right - TOLERANCE].some((x) => {
      const stack = document.elementsFromPoint(x, box.y + box.height / 2);
      const above = stack.slice(
        0,
        stack.findIndex((other) => other.contains(element)),
      );
      return above.some(
        (other) =>
          isShown(other) &&
          !element.contains(other) &&
          getComputedStyle(other).backgroundColor.startsWith('rgb('),
      );
    });
  }

  /** Tells whether a text runs past the right edge of its cache, chip or card. */
  function overflows(shape: Shape): boolean {
    const frame = ownerOf(shape).querySelector('.frame, rect.reach, .card > .box');
    return frame !== null && shape.box.right > frame.getBoundingClientRect().right + TOLERANCE;
  }

  /** Tells whether two shapes overlap. A circle counts as its center, grown by its radius. */
  function overlap(one: Shape, other: Shape): boolean {
    const a = one.box;
    const b = other.box;
    const x = Math.max(a.left - b.right, b.left - a.right);
    const y = Math.max(a.top - b.bottom, b.top - a.bottom);
    if (Math.max(x, y) >= -TOLERANCE) return false;

    const circles = [one, other].filter(({ element }) => element.matches(CIRCLES));
    const radii = circles.reduce((sum, { box }) => sum + box.width / 2, 0);
    return (
      radii === 0 || Math.hypot(Math.max(0, x + radii), Math.max(0, y + radii)) < radii - TOLERANCE
    );
  }

  const shapes: Shape[] = [
    ...all(`${CIRCLES}, ${BOXES}`).map((element) => ({
      element,
      box: element.getBoundingClientRect(),
    })),
    ...all('#page *').flatMap(linesOf),
  ];
  const flaws: string[] = [];
  const visible: Shape[] = [];
  for (const shape of shapes) {
    const clipper = clipperOf(shape);
    if (clipper) {
      if (!mayClip(clipper, shape)) flaws.push(`${nameOf(shape)} is clipped`);
      continue;
    }

    if (overflows(shape)) flaws.push(`${nameOf(shape)} overflows its frame`);
    if (isCovered(shape)) flaws.push(`${nameOf(shape)} is covered`);
    for (const other of visible) {
      const areTexts = shape.text !== undefined && other.text !== undefined;
      if (overlap(shape, other) && (areTexts || ownerOf(shape) !== ownerOf(other)))
        flaws.push(`${nameOf(shape)} overlaps ${nameOf(other)}`);
    }
    visible.push(shape);
  }
  return [...new Set(flaws)];
}

/** Describes what a step is about, but the page mutes, covers or leaves out. It runs in the page. */
export function findHidden({ servers, entries, keys, needed, snapshot }: StepSubject): string[] {
  const isUncovered = (element: Element): boolean => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  };
  const wanted = [
    ...servers.map((id) => `[data-node="${id}"]:not(.muted)`),
    ...keys.map(({ name }) => `[data-cached="${name}"]:not(.muted)`),
    ...entries.map((index) => `[data-entry="${index}"]:not(.folded), [data-snapshot="${index}"]`),
    ...needed.map(({ index }) => `[data-needed="${index}"]`),
  ];
  const hidden = wanted.filter(
    (selector) => ![...document.querySelectorAll(selector)].some(isUncovered),
  );

  // The card lets clicks through, and `findFlaws` reports what covers it.
  const card = document.querySelector(`[data-snapshot-card="${snapshot?.role}"]`);
  const newestValue = snapshot?.values[0]?.[1] ?? '';
  if (snapshot && !card?.textContent?.includes(newestValue)) hidden.push('the snapshot');
  return hidden.map((selector) => `${selector} is hidden`);
}

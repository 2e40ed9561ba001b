/**
 * Moves through time in a view with a time axis. Drag: earlier or later; with Shift or on the axis:
 * show this part. Wheel and pinch: zoom. Keys do the same while the view has the focus.
 */

import { on } from 'svelte/events';
import { type TimeAxis, timeAt } from '../drawing/time-axis';
import type { VisiblePart } from '../state/session/visible-part.svelte';
import { pointIn } from '../ui/scale.svelte';

/** A shorter movement is a click, in pixels. */
const CLICK_DISTANCE = 5;
const WHEEL_SPEED = 0.0018;
const LINE_HEIGHT = 16;

export const PAN_ZOOM_KEYS = '+ - 0 Backspace PageUp PageDown';

/** Returns a Svelte attachment that pans and zooms a drawing. It calls `axis` at each movement. */
export const panAndZoom =
  (
    part: VisiblePart,
    axis: () => TimeAxis,
    isOnAxis: (event: PointerEvent) => boolean = () => false,
  ) =>
  (drawing: HTMLElement) => {
    /** The position of each pressed pointer along the axis, by its id. Two of them make a pinch. */
    const pressed = new Map<number, number>();
    let moved = false;
    /** Where the selection of a part began. */
    let selectionStart: number | undefined;

    const along = (event: MouseEvent): number =>
      pointIn(drawing, event)[axis().vertical ? 'y' : 'x'];

    function onpointerdown(event: PointerEvent): void {
      if (event.button !== 0) return;
      const at = along(event);
      if (pressed.size === 0) moved = false;
      const selects = pressed.size === 0 && (event.shiftKey || isOnAxis(event));
      selectionStart = selects ? timeAt(axis(), at) : undefined;
      part.selection = undefined;
      pressed.set(event.pointerId, at);
    }

    function onpointermove(event: PointerEvent): void {
      const before = pressed.get(event.pointerId);
      if (before === undefined) return;
      const at = along(event);
      const time = timeAt(axis(), at);
      const [other] = [...pressed].flatMap(([id, position]) =>
        id === event.pointerId ? [] : [position],
      );
      if (!moved && other === undefined && Math.abs(at - before) < CLICK_DISTANCE) return;

      if (!moved) {
        moved = true;
        if (selectionStart === undefined) part.remember();
        drawing.setPointerCapture(event.pointerId);
      }
      if (selectionStart !== undefined) {
        part.selection = {
          from: Math.min(selectionStart, time),
          to: Math.max(selectionStart, time),
        };
      } else if (other === undefined) part.pan(timeAt(axis(), before) - time);
      else {
        const pinchDistance = (position: number): number => Math.max(8, Math.abs(position - other));
        part.zoom(pinchDistance(before) / pinchDistance(at), timeAt(axis(), (at + other) / 2));
      }
      pressed.set(event.pointerId, at);
    }

    function onpointerup(event: PointerEvent): void {
      pressed.delete(event.pointerId);
      if (part.selection) part.show(part.selection);
      part.selection = undefined;
    }

    function onpointercancel(event: PointerEvent): void {
      pressed.delete(event.pointerId);
      part.selection = undefined;
    }

    /** Swallows the click that ends a drag. */
    function onclick(event: MouseEvent): void {
      if (moved) event.stopPropagation();
      moved = false;
    }

    function onwheel(event: WheelEvent): void {
      // A drawing with more rows than there is room for is scrolled by the wheel, and zoomed with
      // Ctrl.
      const scrolls = drawing.scrollHeight > drawing.clientHeight + 1;
      if (scrolls && !event.ctrlKey && !event.shiftKey) return;
      event.preventDefault();
      const unit = event.deltaMode === WheelEvent.DOM_DELTA_LINE ? LINE_HEIGHT : 1;
      const aside = event.shiftKey ? event.deltaY || event.deltaX : event.deltaX;
      if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY))
        part.pan(timeAt(axis(), aside * unit) - timeAt(axis(), 0));
      else part.zoom(Math.exp(event.deltaY * unit * WHEEL_SPEED), timeAt(axis(), along(event)));
    }

    const listeners = [
      on(drawing, 'pointerdown', onpointerdown),
      on(drawing, 'pointermove', onpointermove),
      on(drawing, 'pointerup', onpointerup),
      on(drawing, 'pointercancel', onpointercancel),
      on(drawing, 'click', onclick, { capture: true }),
      on(drawing, 'wheel', onwheel, { passive: false }),
    ];
    return () => {
      for (const remove of listeners) remove();
    };
  };

/** Returns the key handler for a drawing that has the focus. */
export const panZoomKeys =
  (part: VisiblePart) =>
  (event: KeyboardEvent): void => {
    if (event.ctrlKey || event.metaKey || event.altKey || event.target !== event.currentTarget)
      return;
    const length = part.span.to - part.span.from;
    const keys: Record<string, () => void> = {
      '+': () => part.zoomStep(1 / 2),
      '=': () => part.zoomStep(1 / 2),
      '-': () => part.zoomStep(2),
      '0': () => part.show(part.whole),
      Backspace: () => part.back(),
      PageUp: () => part.pan(-length / 2),
      PageDown: () => part.pan(length / 2),
    };
    const act = keys[event.key];
    if (act === undefined) return;
    event.preventDefault();
    act();
  };

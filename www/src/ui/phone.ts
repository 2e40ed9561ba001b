/** The media queries by which components adapt to small screens and to touch. */
import { MediaQuery } from 'svelte/reactivity';

/** A phone held upright. */
export const phone = new MediaQuery('(max-width: 699px) and (min-height: 500px)');
/** A phone held sideways, or a high zoom: panels and lessons stand beside the drawing. */
export const flat = new MediaQuery('max-height: 499px');

/** A touch screen, which may have no keyboard. */
export const touch = new MediaQuery('(pointer: coarse)');

/** Tells whether a view's time axis is vertical, as it is on phones unless the view is flat. */
export const runsDown = (width: number, height: number): boolean =>
  phone.current && height > width * 0.7;

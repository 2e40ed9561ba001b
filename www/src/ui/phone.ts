/** The media queries by which components adapt to small screens and to touch. */
import { MediaQuery } from 'svelte/reactivity';
import { inEm } from './media-query';

/** Makes a query about the window's size, in pixels of the layout. */
export const sizeQuery = (query: string): MediaQuery => new MediaQuery(inEm(query));

/** A phone held upright. */
export const phone = sizeQuery('(max-width: 699px) and (min-height: 500px)');
/** A phone held sideways, or a high zoom: panels and lessons stand beside the drawing. */
export const flat = sizeQuery('max-height: 499px');

/** A touch screen, which may have no keyboard. */
export const touch = new MediaQuery('(pointer: coarse)');

/** Tells whether a view's time axis is vertical, as it is on phones unless the view is flat. */
export const runsDown = (width: number, height: number): boolean =>
  phone.current && height > width * 0.7;

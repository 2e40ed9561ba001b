/**
 * Converts the pixels in a media query to `em`. The playground grows with the browser's font size
 * (see `scale.svelte.ts`), so its breakpoints must too. The build does this to all style sheets.
 */
export const inEm = (query: string): string =>
  query.replace(/(\d+)px/g, (_, pixels: string) => `${Number(pixels) / USUAL_FONT_SIZE}em`);

/** The font size that browsers have by default, in pixels. */
export const USUAL_FONT_SIZE = 16;

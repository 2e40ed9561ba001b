/** The sizes and the HTML of the `<iframe>` that embeds the playground in an article. */

/**
 * A frame's height in pixels. It can't resize itself, so a story's has room for its longest step on
 * a phone.
 */
export const HEIGHT = { story: 640, run: 480 };
/** The height of a story in a chapter. A phone adds to it. */
export const CHAPTER_HEIGHT = 584;
/** A frame of the same origin gets this event when its run is drawn. */
export const READY = 'flotilla-ready';
const STYLE =
  'box-sizing: border-box; max-width: 1000px; border: 1px solid #8885; border-radius: 12px';

/** Returns the HTML for an article: a frame that is as wide as its column. */
export function frameCode(link: string, name: string, kind: keyof typeof HEIGHT): string {
  const title = `Flotilla: ${name.replaceAll(/[&<>"]/g, '')}`;
  return `<iframe src="${link}" title="${title}" width="100%" height="${HEIGHT[kind]}" style="${STYLE}" loading="lazy"></iframe>`;
}

/**
 * Cuts texts for SVG, which can't do that itself. Widths are estimates for the playground's font,
 * in pixels.
 */

const segmenter = 'Segmenter' in Intl ? new Intl.Segmenter() : undefined;

/** Splits a text into what a reader sees as letters. An emoji can have several code points. */
export function lettersOf(text: string): string[] {
  if (segmenter === undefined || /^[ -~…]*$/.test(text)) return [...text];
  return Array.from(segmenter.segment(text), ({ segment }) => segment);
}

/**
 * Returns a letter's width as a share of the font size. Letters past Cyrillic (U+052F) count as
 * wide.
 */
function letterWidth(letter: string): number {
  if (/[ijlI.,:;'|! ]/.test(letter)) return 0.28;
  if (/[frt1"()[\]{}-]/.test(letter)) return 0.41;
  if (/[mwMW@%]|[^ -\u052f]/u.test(letter)) return 0.95;
  return /[A-Z]/.test(letter) ? 0.69 : 0.6;
}

export const widthOf = (text: string, size: number): number =>
  lettersOf(text).reduce((sum, letter) => sum + letterWidth(letter) * size, 0);

export function cutTo(text: string, room: number, size: number): string {
  if (widthOf(text, size) <= room) return text;
  let kept = '';
  let remaining = room - widthOf('…', size);
  for (const letter of lettersOf(text)) {
    remaining -= letterWidth(letter) * size;
    if (remaining < 0) break;
    kept += letter;
  }
  return `${kept.trimEnd()}…`;
}

/** Cuts a command. It drops the stub of a word, since "ma…" could be "maybe" or "majority". */
export function cutCommand(command: string, room: number, size: number): string {
  const cut = cutTo(command, room, size);
  return cut === command ? command : cut.replace(/,? [a-z]{1,3}…$/, '…');
}

/** Breaks a text into lines at its spaces. */
export function wrapTo(text: string, room: number, size: number): string[] {
  const lines: string[] = [];
  for (const word of text.split(' ')) {
    const fits = lines.length > 0 && widthOf(`${lines.at(-1)} ${word}`, size) <= room;
    lines.push(fits ? `${lines.pop()} ${word}` : cutTo(word, room, size));
  }
  return lines;
}

const reversed = (text: string): string => lettersOf(text).reverse().join('');

/** Shortens a name to fit. Keeps the end, in which names like `127.0.0.1:9001` differ. */
export const cutName = (name: string, room: number, size: number): string =>
  reversed(cutTo(reversed(name), room, size));

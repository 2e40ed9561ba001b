/**
 * Writes a result as Markdown, for an issue or a design document: the set-up, the key events, the
 * verdict and a link. Names, keys and values come from users, so all text is escaped.
 */
import { formatTime } from '../../drawing/format';

/** A text that is Markdown already. */
export interface Markup {
  markup: string;
}
export type Text = string | Markup;

/** One line of a list. */
export interface Item {
  time?: number | undefined;
  title: string;
  text?: Text | undefined;
}

export type Block =
  | { paragraph: Text }
  | { items: readonly Item[] }
  /** The first row is the header. */
  | { table: readonly (readonly string[])[] };

export interface Section {
  heading: string;
  blocks: readonly Block[];
}

/** A result, without the set-up of its run. */
export interface Report {
  title: string;
  /** Lines for the set-up that the run itself doesn't have. */
  setUp?: readonly string[];
  sections: readonly Section[];
}

/** Makes a text safe within one line: it can begin no markup, block or automatic link. */
const escaped = (text: string): string =>
  text
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .replace(/[\\`*_[\]<>|~&#$@]|:(?=\/\/)|(?<=\bwww)\./gi, '\\$&')
    .replace(/^( ?)([-+=])/, '$1\\$2')
    .replace(/^( ?\d+)([.)])(?= |$)/, '$1\\$2');

const written = (text: Text): string => (typeof text === 'string' ? escaped(text) : text.markup);

/** Keeps the `**strong**` words and the code of a story's text, and escapes the rest. */
export function prose(text: string): Markup {
  const parts = text.split(/(\*\*[^*]+\*\*|`[^`]+`)/).map((part, at) => {
    if (at % 2 === 0) return escaped(part);
    return part.startsWith('`') ? part.replace(/\s+/g, ' ') : `**${escaped(part.slice(2, -2))}**`;
  });
  return { markup: parts.join('') };
}

function itemLine({ time, title, text = '' }: Item): string {
  const moment = time === undefined ? '' : `${formatTime(time)}: `;
  const rest = written(text).trim();
  if (rest === '') return `- ${moment}${escaped(title).trim()}`;
  const heading = escaped(/[.?!]$/.test(title) ? title : `${title}.`).trim();
  return `- ${moment}**${heading}** ${rest}`;
}

function blockText(block: Block): string {
  if ('paragraph' in block) return written(block.paragraph).trim();
  if ('items' in block) return block.items.map(itemLine).join('\n');
  const [header = [], ...rows] = block.table.map((row) => row.map(escaped));
  return [header, header.map(() => '---'), ...rows]
    .map((row) => `| ${row.join(' | ')} |`)
    .join('\n');
}

function sectionText({ heading, blocks }: Section): string[] {
  const texts = blocks.map(blockText).filter((text) => text !== '');
  return texts.length > 0 ? [`### ${escaped(heading)}`, ...texts] : [];
}

/** Writes a whole document. `link` is the run's address, or else the reason why it has none. */
export function toMarkdown(
  title: string,
  sections: readonly Section[],
  link: { address: string } | { reason: string },
): string {
  const ending =
    'address' in link
      ? `[Open it in the playground](<${link.address.replace(/[<>\\]/g, encodeURIComponent)}>)`
      : escaped(link.reason);
  return `${[`## ${escaped(title)}`, ...sections.flatMap(sectionText), ending].join('\n\n')}\n`;
}

/**
 * Writes a result as Markdown, for an issue or a design document: the set-up, the key events, the
 * verdict and a link. Names, keys and values come from users, so they are written as code spans,
 * and all other text is escaped.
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

/** A result, without its link. */
export interface Report {
  title: string;
  /** The set-up, if the result is not about the open run. */
  setUp?: readonly string[];
  sections: readonly Section[];
}

const plain = (text: string): string =>
  text.replace(/[\s\p{Cc}]+/gu, ' ').replace(/[\\`*_[\]<>|~&#$]/g, '\\$&');

/** Writes a text as a code span, which keeps it exact. Control characters are spelled out. */
function code(text: string): string {
  const line = text.replace(/\p{Cc}/gu, (control) => JSON.stringify(control).slice(1, -1));
  const longest = Math.max(0, ...(line.match(/`+/g) ?? []).map((run) => run.length));
  const fence = '`'.repeat(longest + 1);
  // Markdown removes one space from both ends.
  const space = /^[` ]|[` ]$/.test(line) ? ' ' : '';
  return `${fence}${space}${line}${space}${fence}`;
}

/**
 * Finds users' data in a sentence: a text in quotes, a command up to the end of its clause, or a
 * word with a character that Markdown or GitHub would interpret. No backslash stops an emoji such
 * as `:100:`, a mention or a link, but a code span does.
 */
const DATA = new RegExp(
  [
    /(?<=^|[\s(])".*?"(?=[.,:;?)]*(?:\s|$))/,
    /(?<=(?:[:,;]|'s|\bfor|\bsent) )[A-Z]{3,}(?: (?:".*?"|\S*[^\s.,:;?]))+?(?=[.?]?$|[.,;] )/,
    /(?<=^|\s)(?=\S*(?:[\\`*_[\]<>|~&#$@]|:\S|\b[wW]{3}\.))\S+?(?=[.,:;?]?(?:\s|$))/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gs',
);

/** Writes a sentence in one line, with users' data as code spans. It can begin no other markup. */
function escaped(text: string): string {
  let markup = '';
  let end = 0;
  for (const { 0: data, index } of text.matchAll(DATA)) {
    markup += plain(text.slice(end, index)) + code(data);
    end = index + data.length;
  }
  return (markup + plain(text.slice(end)))
    .replace(/^( ?)([-+=])/, '$1\\$2')
    .replace(/^( ?\d+)([.)])(?= |$)/, '$1\\$2');
}

/** Joins the phrases of sentences, in which the core has marked the users' data. */
export const phrased = (phrases: readonly { text: string; isCode?: boolean }[]): Markup => ({
  markup: phrases.map(({ text, isCode }) => (isCode ? code(text) : escaped(text))).join(''),
});

const written = (text: Text): string => (typeof text === 'string' ? escaped(text) : text.markup);

/** Keeps the `**strong**` words and the code of a story's text, and escapes the rest. */
export function prose(text: string): Markup {
  const parts = text.split(/(\*\*[^*]+\*\*|`[^`]+`)/).map((part, at) => {
    if (at % 2 === 0) return escaped(part);
    return part.startsWith('`')
      ? code(part.slice(1, -1).replace(/\s*\n\s*/g, ' '))
      : `**${escaped(part.slice(2, -2))}**`;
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
  // In a table, even a code span needs its bars escaped.
  const cell = (text: string): string => escaped(text).replaceAll('|', '\\|');
  const [header = [], ...rows] = block.table.map((row) => row.map(cell));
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

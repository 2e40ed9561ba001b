/**
 * Writes a result as Markdown, for an issue or a design document: the set-up, the key events, the
 * verdict and a link. Users' keys, values and commands, which the core marks, are written as code
 * spans, and all other text is escaped.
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
  title: Text;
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
  title: Text;
  /** The set-up, if the result is not about the open run. */
  setUp?: readonly Text[];
  sections: readonly Section[];
}

/** Writes a text as a code span, which keeps it exact. Control characters are spelled out. */
function code(text: string): string {
  const line = text.replace(/\p{Cc}/gu, (control) => JSON.stringify(control).slice(1, -1));
  const longest = Math.max(0, ...(line.match(/`+/g) ?? []).map((run) => run.length));
  const fence = '`'.repeat(longest + 1);
  // Markdown removes one space from both ends.
  const space = /^[` ]|[` ]$/.test(line) ? ' ' : '';
  return `${fence}${space}${line}${space}${fence}`;
}

/** Matches a word, without the punctuation after it. Several spaces in a row don't end a word. */
const WORD = /(\S(?:\S| {2,}\S)*?(?=[.,:;?]?(?: (?! +\S)|[^\S ]|$)))/;

/**
 * Matches what Markdown or GitHub would change in a word. No backslash stops an emoji such as
 * `:100:`, a mention or a link, or keeps a second space, but a code span does.
 */
const FRAGILE = /[\\`*_[\]<>|~&#$@\p{Cc}]|:\S|\bwww\.| /iu;

/** Writes a text in one line, so that it begins no markup. */
function escaped(text: string): string {
  const parts = text.split(WORD).map((part, at) => {
    if (at % 2 === 0) return part.replace(/\s+/g, ' ');
    return FRAGILE.test(part) ? code(part) : part;
  });
  return parts
    .join('')
    .replace(/^( ?)([-+=])/, '$1\\$2')
    .replace(/^( ?\d+)([.)])(?= |$)/, '$1\\$2');
}

interface Phrase {
  text: string;
  isCode?: boolean;
}

/** Joins the phrases of sentences, in which the core has marked the users' data. */
export const phrased = (phrases: readonly Phrase[]): Markup => ({
  markup: phrases.map(({ text, isCode }) => (isCode ? code(text) : escaped(text))).join(''),
});

/** Writes a plain text. `marked` has the phrases of those of its parts that quote users' data. */
export function quoting(text: string, marked: readonly (readonly Phrase[])[] = []): Markup {
  const known = marked.map((phrases) => ({
    phrases,
    plain: phrases.map((phrase) => phrase.text).join(''),
  }));
  // One may contain another, as `SET a 10` contains `SET a 1`.
  known.sort((one, other) => other.plain.length - one.plain.length);

  let parts: Phrase[] = [{ text }];
  for (const { phrases, plain } of known) {
    const split = (part: Phrase): Phrase[] =>
      part.text.split(plain).flatMap((rest, at) => [...(at > 0 ? phrases : []), { text: rest }]);
    parts = parts.flatMap((part) => (part.isCode ? part : split(part)));
  }
  return phrased(parts);
}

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
  const heading = written(title).trim();
  if (rest === '') return `- ${moment}${heading}`;
  return `- ${moment}**${heading}${/[.?!]$/.test(heading) ? '' : '.'}** ${rest}`;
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
  title: Text,
  sections: readonly Section[],
  link: { address: string } | { reason: string },
): string {
  const ending =
    'address' in link
      ? `[Open it in the playground](<${link.address.replace(/[<>\\]/g, encodeURIComponent)}>)`
      : escaped(link.reason);
  return `${[`## ${written(title)}`, ...sections.flatMap(sectionText), ending].join('\n\n')}\n`;
}

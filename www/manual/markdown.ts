/** The Markdown is written for GitHub. This keeps its anchors, and makes its links work on the site. */
import { posix } from 'node:path';
import Slugger from 'github-slugger';
import highlighter from 'highlight.js/lib/common';
import MarkdownIt, { type Token } from 'markdown-it';
import { PLAYGROUND, REPOSITORY } from './address.ts';
import { ENTRIES, type Entry, pathOf } from './contents.ts';

export interface Place {
  entry: Entry;
  /** The way from this page to the root of the manual, such as `../`. */
  root: string;
}

export const markdown = new MarkdownIt({
  html: true,
  highlight: (code, language) =>
    highlighter.getLanguage(language) ? highlighter.highlight(code, { language }).value : '',
});

const textOf = (tokens: Token[]): string => tokens.map(({ content }) => content).join('');
const isRelative = (link: string): boolean => !/^([a-z]+:|#)/.test(link);
const fileAt = (link: string, { entry }: Place): string => posix.join(entry.file, '..', link);

/** `tokens` begin with a link. */
function adaptLink([open, ...tokens]: Token[], place: Place): void {
  const close = tokens.find(({ type }) => type === 'link_close');
  const link = open?.attrGet('href');
  if (!open || !close || !link) return;
  const playground = PLAYGROUND.find((address) => link.startsWith(address));
  if (playground) open.attrSet('href', link.replace(playground, `${place.root}../`));
  if (!isRelative(link)) return;

  const [target = '', anchor = ''] = link.split(/(?=#)/);
  const file = fileAt(target, place);
  if (ENTRIES.some((entry) => entry.file === file)) {
    open.attrSet('href', place.root + pathOf(file) + anchor);
    return;
  }
  open.attrs = [['data-file', file]];
  if (REPOSITORY) {
    open.attrSet('href', `${REPOSITORY}/blob/HEAD/${file}${anchor}`);
    return;
  }
  // There is nowhere to lead to, so the reader gets the file's path.
  open.tag = close.tag = 'span';
  open.attrSet('title', file);
  const text = textOf(tokens.slice(0, tokens.indexOf(close)));
  if (!file.includes(text)) open.attrSet('class', 'unnamed');
}

markdown.core.ruler.push('site', ({ tokens, env }) => {
  const place: Place = env;
  const slugger = new Slugger();
  for (const [at, block] of tokens.entries()) {
    if (block.type === 'heading_open')
      block.attrSet('id', slugger.slug(textOf(tokens[at + 1]?.children ?? [])));
    // These scroll sideways on a phone, which a keyboard must be able to do too.
    if (['table_open', 'fence', 'code_block'].includes(block.type)) block.attrSet('tabindex', '0');
    block.children?.forEach((token, index, all) => {
      if (token.type === 'link_open') adaptLink(all.slice(index), place);
      const picture = token.attrGet('src');
      if (picture === null || !isRelative(picture)) return;
      token.attrSet('src', place.root + pathOf(fileAt(picture, place)));
      token.attrSet('loading', 'lazy');
    });
  }
});

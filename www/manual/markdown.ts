/**
 * Renders the manual's Markdown, which is written for GitHub. It keeps the anchors, and makes links
 * work on the site.
 */
import { posix } from 'node:path';
import Slugger from 'github-slugger';
import highlighter from 'highlight.js/lib/common';
import MarkdownIt, { type Env, type Token } from 'markdown-it';
import { PLAYGROUND, REPOSITORY } from './address.ts';
import { ENTRIES, type Entry, pathOf } from './contents.ts';

export interface Place extends Env {
  entry: Entry;
  /** The way from this page to the root of the manual, such as `../`. */
  root: string;
}

const COMMENT_LINES =
  /^( *)(<span class="hljs-comment">\/\/.*(?:\n *<span class="hljs-comment">\/\/.*)*)/gm;

/** Puts the lines of each comment into one element, so that a phone can wrap them. */
function joinComments(html: string): string {
  return html.replaceAll(COMMENT_LINES, (_, indent: string, lines: string) => {
    const joined = lines.replaceAll(/(\n *<.*?>)(\/+)/g, '$1<span class="slashes">$2</span>');
    return `${indent}<span class="comment" style="--indent: ${indent.length}">${joined}</span>`;
  });
}

export const markdown = new MarkdownIt({
  html: true,
  highlight: (code, language) =>
    highlighter.getLanguage(language)
      ? joinComments(highlighter.highlight(code, { language }).value)
      : '',
});

const MAX_WORD = 28;
const MANY_SECTIONS = 9;

const { escapeHtml } = markdown.utils;
const textOf = (tokens: Token[]): string => tokens.map(({ content }) => content).join('');
const isRelative = (link: string): boolean => !/^([a-z]+:|#)/.test(link);
const fileAt = (link: string, { entry }: Place): string => posix.join(entry.file, '..', link);

/**
 * Rewrites the link that the tokens begin with, to lead to the page, the manual or the repository.
 */
function adaptLink([open, ...tokens]: Token[], place: Place): void {
  const close = tokens.find(({ type }) => type === 'link_close');
  const link = open?.attrGet('href')?.toString();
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

/**
 * Labels each cell of a text table with its column's name, because a phone shows the cells below
 * each other.
 */
function labelCells([table, ...rest]: Token[]): void {
  const end = rest.findIndex(({ type }) => type === 'table_close');
  const cells = rest.slice(0, end).filter(({ type }) => /^t[hd]_open$/.test(type));
  const heads = cells.filter(({ tag }) => tag === 'th');
  // Columns of numbers are aligned, and are there to be compared.
  const aligned = heads.filter((head) => head.attrGet('style'));
  if (2 * aligned.length >= heads.length || heads[0]?.attrGet('style')) return;
  table?.attrSet('class', 'text');
  const names = heads.map((head) => textOf(rest[rest.indexOf(head) + 1]?.children ?? []));
  for (const [at, cell] of cells.entries())
    cell.attrSet('data-column', names[at % names.length] ?? '');
}

/**
 * A browser would end a line within `--flag`. Only a word that is too long for a phone may break.
 */
markdown.renderer.rules.code_inline = (tokens, at) => {
  const code = (tokens[at]?.content ?? '').replaceAll(/\S+/g, (word) =>
    word.length > MAX_WORD ? escapeHtml(word) : `<span>${escapeHtml(word)}</span>`,
  );
  return `<code>${code}</code>`;
};

/** A page with many sections lists them before the first. */
markdown.renderer.rules.heading_open = (tokens, at, options, _, renderer) => {
  const tag = renderer.renderToken(tokens, at, options);
  const sections = tokens.filter(({ tag, nesting }) => tag === 'h2' && nesting === 1);
  if (sections.length < MANY_SECTIONS || sections[0] !== tokens[at]) return tag;
  const links = sections.map((section) => {
    const title = textOf(tokens[tokens.indexOf(section) + 1]?.children ?? []);
    return `<a href="#${section.attrGet('id')}">${escapeHtml(title)}</a>`;
  });
  return `<aside aria-label="On this page">${links.join('')}</aside>${tag}`;
};

markdown.core.ruler.push('site', ({ tokens, env }) => {
  const place = env as Place;
  const slugger = new Slugger();
  for (const [at, block] of tokens.entries()) {
    if (block.type === 'heading_open')
      block.attrSet('id', slugger.slug(textOf(tokens[at + 1]?.children ?? [])));
    if (block.type === 'table_open') labelCells(tokens.slice(at));
    // These scroll sideways on a phone, which a keyboard must be able to do too.
    if (['table_open', 'fence', 'code_block'].includes(block.type)) block.attrSet('tabindex', '0');
    block.children?.forEach((token, index, all) => {
      if (token.type === 'link_open') adaptLink(all.slice(index), place);
      const picture = token.attrGet('src')?.toString();
      if (picture === undefined || !isRelative(picture)) return;
      token.attrSet('src', place.root + pathOf(fileAt(picture, place)));
      token.attrSet('loading', 'lazy');
    });
  }
});

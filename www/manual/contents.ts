/** The pages of the manual, as `docs/SUMMARY.md` lists them. */
import { readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { ROOT } from './address.ts';

export interface Entry {
  title: string;
  /** The title of its part. */
  part: string;
  /** Its Markdown, from the root of the repository. */
  file: string;
  /** Its HTML, from the root of the manual. */
  path: string;
}

/**
 * Returns the HTML path of a Markdown file. It spells out `index.html`, so links need no help from
 * a web server.
 */
export const pathOf = (file: string): string =>
  file
    .replace(/^docs\//, '')
    .replace(/README\.md$/, 'index.md')
    .replace(/\.md$/, '.html');

function read(): Entry[] {
  const summary = readFileSync(join(ROOT, 'docs/SUMMARY.md'), 'utf8');
  const entries: Entry[] = [];
  let part = '';
  for (const [, indent, item = ''] of summary.matchAll(/^( *)- (.+)$/gm)) {
    const [, title = item, link] = /^\[(.+)\]\((.+)\)$/.exec(item) ?? [];
    if (indent === '') part = title;
    if (link === undefined) continue;
    const file = posix.join('docs', link);
    entries.push({ title, part, file, path: pathOf(file) });
  }
  return entries;
}

export const ENTRIES = read();

export const PARTS = [...new Set(ENTRIES.map(({ part }) => part))].map((title) => ({
  title,
  entries: ENTRIES.filter(({ part }) => part === title),
}));

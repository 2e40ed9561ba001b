/**
 * Builds the manual: Vite makes its script and styles, and Eleventy its pages. All links are
 * relative, so it works under any path. It is a build of its own, so that the page loads none of
 * it.
 */
import { readFileSync, rmSync } from 'node:fs';
import { basename, join } from 'node:path';
import Eleventy, { type Config } from '@11ty/eleventy';
import { defineConfig } from 'vite';
import { REPOSITORY, ROOT, SITE_DIR } from './address.ts';
import { ENTRIES, PARTS } from './contents.ts';
import { markdown, type Place } from './markdown.ts';
import type { Section } from './ranking.ts';

const OUTPUT = `${SITE_DIR}/docs`;

interface Rendered {
  data: Place;
  content: string;
}

const plain = (html: string): string =>
  markdown.utils
    .unescapeAll(html.replaceAll(/<aside.*?<\/aside>|<[^>]*>/g, '').replaceAll(/\s+/g, ' '))
    .trim();

function sections({ data: { entry }, content }: Rendered): Section[] {
  const name = basename(entry.path.replace(/\/?index\.html$/, ''), '.html');
  const all = content.matchAll(/<h(\d) id="(.*?)">(.*?)<\/h\d>(.*?)(?=<h\d id=|$)/gs);
  return Array.from(all, ([, level, anchor, heading = '', text = '']) => ({
    id: level === '1' ? entry.path : `${entry.path}#${anchor}`,
    parent: level === '1' ? entry.part : entry.title,
    heading: plain(heading),
    text: plain(text),
    ...(level === '1' && { subject: `${entry.title} ${plain(heading)} ${name}` }),
  }));
}

function config(eleventy: Config): void {
  eleventy.setLibrary('md', markdown);
  // Eleventy switches indented code off.
  eleventy.amendLibrary('md', () => markdown.enable('code'));
  // Leave out README's animation, which is large and which no page of the manual shows.
  const pictures = ['**/*.png', '**/*.svg', '!write-and-crash.png'];
  eleventy.addPassthroughCopy({ '../docs': '.' }, { filter: pictures });

  for (const [at, entry] of ENTRIES.entries()) {
    eleventy.addTemplate(entry.file, readFileSync(join(ROOT, entry.file), 'utf8'), {
      layout: 'page.njk',
      permalink: entry.path,
      tags: 'pages',
      // Otherwise braces in an example would be read as a template.
      templateEngineOverride: 'md',
      entry,
      root: '../'.repeat(entry.path.split('/').length - 1),
      previous: ENTRIES[at - 1],
      next: ENTRIES[at + 1],
      parts: PARTS,
      repository: REPOSITORY,
    });
  }

  const render = ({ collections }: { collections: { pages: Rendered[] } }): string =>
    JSON.stringify(collections.pages.flatMap(sections));
  eleventy.addTemplate(
    'search.11ty.js',
    { render },
    { permalink: 'search.json', eleventyImport: { collections: ['pages'] } },
  );
}

export default defineConfig({
  base: './',
  publicDir: false,
  plugins: [
    {
      name: 'flotilla-manual',
      buildStart: () => rmSync(OUTPUT, { recursive: true, force: true }),
      async writeBundle() {
        await new Eleventy('manual', OUTPUT, { quietMode: true, config }).write();
      },
    },
  ],
  build: {
    outDir: SITE_DIR,
    emptyOutDir: false,
    target: 'es2022',
    cssCodeSplit: false,
    rolldownOptions: {
      checks: { bundlerTimings: false },
      input: 'manual/main.ts',
      output: {
        // Unlike a module, this runs before the first paint, so that the reader's theme applies at
        // once.
        format: 'iife',
        entryFileNames: 'docs/main.js',
        // The font is the same file as the page's, so that a chapter with a story loads it once.
        assetFileNames: ({ names: [name] }) =>
          name?.endsWith('.woff2') ? 'assets/[name]-[hash][extname]' : 'docs/[name][extname]',
      },
    },
  },
});

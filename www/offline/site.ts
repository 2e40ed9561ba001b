/**
 * Vite plugins that preload the page's scripts, and give the service worker the list of all files.
 */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Plugin, Rolldown } from 'vite';

const WORKER = 'sw.js';
/** Matches the line that `seal` puts in front of the worker's code. */
const LINE = /^const SITE=.*\n/;

/**
 * Writes the site's version and the digests of its files into the service worker. Call it last, and
 * again after changing any file of a finished site.
 */
export function seal(folder: string): void {
  const paths = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1))
    .map((path) => path.replaceAll('\\', '/'))
    // The manual is large, and most visitors of the page never open it.
    .filter((path) => path !== WORKER && !path.startsWith('docs/'))
    .sort();
  const digest = (content: string | Buffer): string =>
    createHash('sha256').update(content).digest('hex');
  const files = Object.fromEntries(
    paths.map((path) => [path, digest(readFileSync(join(folder, path)))]),
  );
  const version = digest(JSON.stringify(files)).slice(0, 16);
  const worker = join(folder, WORKER);
  const code = readFileSync(worker, 'utf8').replace(LINE, '');
  writeFileSync(worker, `const SITE=${JSON.stringify({ version, files })};\n${code}`);
}

/** The module of the full page, which `main.ts` imports dynamically. */
const PAGE = 'src/page.ts';

/** Lists the scripts that the first screen needs. */
function scriptsOfPage(bundle: Rolldown.OutputBundle): Rolldown.OutputChunk[] {
  const chunks = Object.values(bundle).filter((output) => output.type === 'chunk');
  const page = chunks.find((chunk) => chunk.facadeModuleId?.replaceAll('\\', '/').endsWith(PAGE));
  if (page === undefined) throw new Error(`the build has no ${PAGE}`);
  return [page, ...chunks.filter(({ fileName }) => page.imports.includes(fileName))];
}

/** The service worker is built beside the page, under a name that never changes. */
export const WORKER_ENTRY = 'offline/worker.ts';

export function site(): Plugin {
  let folder = '';
  return {
    name: 'flotilla-site',
    apply: 'build',
    configResolved(config) {
      folder = resolve(config.root, config.build.outDir);
    },
    // Preload the page's scripts, which would otherwise be requested only once `main.ts` runs.
    transformIndexHtml: {
      order: 'post',
      handler(html, { bundle = {} }) {
        const tags = scriptsOfPage(bundle).map(({ fileName }) => ({
          tag: 'link',
          attrs: { rel: 'modulepreload', crossorigin: true, href: `./${fileName}` },
          // They come after browser.js: until that has arrived, the download of the core can't
          // begin.
          injectTo: 'body' as const,
        }));
        // With `crossorigin`, a page without an origin would show the message of browser.js
        // unstyled.
        return { html: html.replace('rel="stylesheet" crossorigin', 'rel="stylesheet"'), tags };
      },
    },
    // With this first line, Chrome compiles a script while the core downloads, and not at first
    // use.
    generateBundle: {
      order: 'post',
      handler(_, bundle) {
        for (const script of scriptsOfPage(bundle))
          script.code = `//# allFunctionsCalledOnLoad\n${script.code}`;
      },
    },
    // Unlike `closeBundle`, it is not called after a failure, whose error it would hide behind its
    // own.
    writeBundle: { order: 'post', handler: () => seal(folder) },
  };
}

/**
 * Removes the Content Security Policy in development, where Vite injects styles that it would
 * refuse.
 */
export function withoutPolicy(): Plugin {
  return {
    name: 'flotilla-without-policy',
    apply: 'serve',
    transformIndexHtml: (html) =>
      html.replace(/<meta\s+http-equiv="Content-Security-Policy"[^>]*>/, ''),
  };
}

/**
 * Builds the page and its service worker. The manual has its own build, in `manual/vite.config.ts`.
 */
import { statSync } from 'node:fs';
import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';
import { REPOSITORY, SITE_DIR } from './manual/address.ts';
import { site, WORKER_ENTRY, withoutPolicy } from './offline/site.ts';
import { inEm } from './src/ui/media-query.ts';

export default defineConfig({
  // A missing file is an error, not the page.
  appType: 'mpa',
  // The site works from any folder of any static file server.
  base: './',
  plugins: [svelte(), withoutPolicy(), site()],
  css: {
    postcss: {
      plugins: [
        {
          postcssPlugin: 'media-queries-in-em',
          Once(sheet) {
            sheet.walkAtRules('media', (rule) => {
              rule.params = inEm(rule.params);
            });
          },
        },
      ],
    },
  },
  define: {
    CORE_SIZE: statSync(new URL('src/wasm/flotilla_web_bg.wasm', import.meta.url)).size,
    REPOSITORY: JSON.stringify(REPOSITORY),
  },
  build: {
    outDir: SITE_DIR,
    emptyOutDir: true,
    target: 'es2022',
    // The core is a file of its own, so that the browser compiles it while it arrives.
    assetsInlineLimit: 0,
    // All styles are in one sheet, which index.html loads from the start.
    cssCodeSplit: false,
    rolldownOptions: {
      input: { index: 'index.html', sw: WORKER_ENTRY },
      output: {
        entryFileNames: (chunk) => (chunk.name === 'sw' ? 'sw.js' : 'assets/[name]-[hash].js'),
        // The stores and the stage are one file, which compresses better than the many that their
        // users would get. What the entry point needs stays out of it, so that the core's download
        // begins without waiting for it.
        codeSplitting: {
          groups: [
            {
              name: 'early',
              test: /src[\\/](engine[\\/](download|start)|ui[\\/](keyboard|translation)|features[\\/]learn[\\/]first-card)\.ts|preload-helper/,
            },
            { name: 'stores', test: /src[\\/]app[\\/]page\.svelte\.ts|FittedStage/ },
          ],
        },
      },
    },
  },
  worker: { format: 'es' },
  preview: {
    // Not `localhost`: another program may have the same port on the other interface of that name.
    host: '127.0.0.1',
    port: 7878,
    // `play --host` may be reached by any name, and the site has nothing private.
    allowedHosts: true,
    // Files are cached but revalidated, so a new build shows at once and no file is loaded twice.
    headers: { 'Cache-Control': 'no-cache' },
  },
});

/**
 * Configures Svelte, and marks all code and keys so that a browser's translation leaves them alone.
 */
import { vitePreprocess } from '@sveltejs/vite-plugin-svelte';

/** @type {import('svelte/compiler').PreprocessorGroup} */
const codeIsNotTranslated = {
  name: 'code-is-not-translated',
  markup: ({ content }) => ({
    code: content.replace(/<(code|kbd|pre)(?=[\s>])/g, '<$1 translate="no"'),
  }),
};

export default { preprocess: [codeIsNotTranslated, vitePreprocess()] };

/** Gives components the `Page`, which `app` creates. */
import { createContext } from 'svelte';
// biome-ignore lint/style/noRestrictedImports: only a type, so no code of `app` is loaded from below
import type { Page } from '../app/page.svelte';

export type { Page };
export const [getPage, setPage] = createContext<Page>();

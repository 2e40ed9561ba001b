/** Gives components the `Page`, which `app` creates. */
import { createContext } from 'svelte';
import type { Page } from '../app/page.svelte';

export type { Page };
export const [getPage, setPage] = createContext<Page>();

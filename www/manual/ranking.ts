/** Finds and ranks the sections of the manual. It needs no browser. */

import MiniSearch, { type SearchResult } from 'minisearch';
import { FILLER, wordingsOf } from '../src/app/commands/synonyms.ts';

export interface Section {
  /** Its address, from the root of the manual. */
  id: string;
  /** The page of a section, or the part of a page. */
  parent: string;
  heading: string;
  text: string;
  /** What a page is about: its titles and its file's name. Only its first section has this. */
  subject?: string;
}

export type Index = MiniSearch<Section>;

/** Ranks the pages that explain a term above the lists that only mention it. */
function weightOf(id: string): number {
  if (/^(how|design)\//.test(id)) return 2;
  return /^(CHANGELOG|reference\/(actions|metrics|scenario-settings))\./.test(id) ? 0.25 : 1;
}

export function indexOf(sections: Section[]): Index {
  const fields = ['heading', 'parent', 'text'];
  const index = new MiniSearch<Section>({
    fields: [...fields, 'subject'],
    storeFields: fields,
    tokenize: (text) => text.split(/[^\p{L}\p{N}]+/u),
    searchOptions: { fields, boost: { heading: 3 }, boostDocument: weightOf, prefix: true },
  });
  index.addAll(sections);
  return index;
}

/**
 * Returns the pages whose subject has every word of the query, in the singular or the plural. Words
 * such as "how to" don't count.
 */
function pagesAbout(index: Index, query: string): SearchResult[] {
  return index.search(query, {
    fields: ['subject'],
    combineWith: 'AND',
    boostDocument: () => 1,
    processTerm: (word) => (FILLER.test(word) ? null : word.replace(/(?<=...)s$/, '')),
  });
}

/** Returns the sections that have every word of the query, or of one of its synonyms. */
function mentionsOf(index: Index, query: string): SearchResult[] {
  const all = wordingsOf(query).flatMap((wording) =>
    index.search(wording, { combineWith: 'AND' }).map((found) => ({ ...found, wording })),
  );
  // A name such as `no-leader` consists of common words, so sections that have it whole come first.
  const hasWhole = ({ heading, text, wording }: SearchResult): number =>
    Number(`${heading} ${text}`.toLowerCase().includes(wording));
  return all.sort((one, other) => hasWhole(other) - hasWhole(one));
}

/** Returns the pages about `query`, and then the sections that mention it. It is in lower case. */
export function find(index: Index, query: string): SearchResult[] {
  const all = [...pagesAbout(index, query), ...mentionsOf(index, query)];
  if (all.length === 0) return index.search(query, { fuzzy: 0.2 });
  return all.filter((found, at) => at === all.findIndex(({ id }) => id === found.id));
}

/** Searches the manual in the browser. Its text is loaded when the reader begins to type. */

import type { SearchResult } from 'minisearch';
import { latinKey } from '../src/ui/keyboard.ts';
import { find, type Index, indexOf } from './ranking.ts';

const MAX_RESULTS = 20;
const root = document.documentElement.dataset.root;

async function load(): Promise<Index> {
  return indexOf(await (await fetch(`${root}search.json`)).json());
}

function element<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, ...content: (Node | string)[]) {
  const made = document.createElement(tag);
  made.append(...content);
  return made;
}

/** Returns the words around the first of `terms` that the text has. */
function excerpt(text: string, terms: string[]): HTMLElement {
  const lower = text.toLowerCase();
  const term = terms.find((candidate) => lower.includes(candidate)) ?? '';
  const start = lower.indexOf(term);
  const end = start + term.length;
  const before = text.slice(text.lastIndexOf(' ', start - 20) + 1, start);
  const mark = element('mark', text.slice(start, end));
  return element(
    'span',
    before.length < start ? '…' : '',
    before,
    mark,
    text.slice(end, end + 200),
  );
}

function row(
  { id, parent, heading, text, terms, wording }: SearchResult,
  query: string,
): HTMLElement {
  const found = excerpt(text, [wording ?? query, ...terms]);
  const link = element('a', element('small', parent), element('b', heading), found);
  link.href = root + id;
  return element('li', link);
}

export function offerSearch(menu: HTMLElement): void {
  const field = menu.querySelector('input');
  const status = menu.querySelector('p');
  const list = menu.querySelector('ol');
  if (!field || !status || !list) throw new Error('page.njk has no search');
  let loading: Promise<Index> | undefined;

  const show = async (): Promise<void> => {
    try {
      loading ??= load();
      const index = await loading;
      const query = field.value.trim().toLowerCase();
      const found = find(index, query).slice(0, MAX_RESULTS);
      list.replaceChildren(...found.map((result) => row(result, query)));
      status.textContent = query && found.length === 0 ? `Nothing found for "${field.value}".` : '';
    } catch {
      loading = undefined;
      status.textContent = "The search didn't load. Check your connection, and type again.";
    }
  };
  field.addEventListener('input', show);
  field.addEventListener('keydown', ({ key }) => {
    if (key === 'Enter') void show().then(() => list.querySelector('a')?.click());
  });
  // On a phone, the menu would cover a result that is on this very page.
  list.addEventListener('click', () => menu.togglePopover(false));

  const focus = (): void => {
    if (menu.offsetWidth === 0) menu.showPopover();
    field.select();
    field.focus();
  };
  document.addEventListener('keydown', (event) => {
    if (latinKey(event) !== 'k' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    focus();
  });

  // Find anything hands its search over in the address.
  const asked = new URLSearchParams(location.search).get('search');
  if (asked === null) return;
  field.value = asked;
  focus();
  void show();
}

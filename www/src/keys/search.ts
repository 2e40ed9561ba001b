/** Find anything finds keys by their names. */
import KeyRound from '@lucide/svelte/icons/key-round';
import type { Page } from '../app/page.svelte';
import type { SearchResult } from '../commands/search';
import type { KeyName } from '../core/core';
import { keyText } from './keys.svelte';

const MAX_KEYS = 4;

/** A key that is gone is found by its whole name. */
export async function findKeys({ session, keys }: Page, name: string): Promise<SearchResult[]> {
  if (name === '') return [];
  const found: KeyName[] = (await session.ask('findKeys', name, MAX_KEYS)).rows.map(
    ({ key }) => key,
  );
  const whole: KeyName = { database: 0, name };
  if (
    !found.some((key) => key.name === name) &&
    (await session.ask('keyHistory', whole)).rows.length > 0
  )
    found.unshift(whole);
  return found.map((key) => ({
    name: `Follow the key ${keyText(key)}`,
    icon: KeyRound,
    run: () => keys.follow(key),
  }));
}

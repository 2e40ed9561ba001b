/** The results for cache keys in the dialog Find anything. */

import KeyRound from '@lucide/svelte/icons/key-round';
import type { KeyName } from '../../engine/core';
import type { SearchResult } from '../../state/commands/command';
import type { Page } from '../../state/context';
import { keyText } from '../../state/keys.svelte';
import { REPLACED } from '../../state/session/replaced';

const MAX_KEYS = 4;

/** Finds the keys that contain `name`. A key that is gone is found only by its whole name. */
export async function findKeys({ session, keys }: Page, name: string): Promise<SearchResult[]> {
  if (name === '') return [];
  const whole: KeyName = { database: 0, name };
  const [held, history] = await Promise.all([
    session.queue.ask('findKeys', name, MAX_KEYS),
    session.queue.ask('keyHistory', whole),
  ]);
  if (held === REPLACED || history === REPLACED) return [];
  const found = held.rows.map(({ key }) => key);
  if (history.rows.length > 0 && !found.some((key) => key.name === name)) found.unshift(whole);
  return found.map((key) => ({
    name: `Follow the key ${keyText(key)}`,
    icon: KeyRound,
    run: () => keys.follow(key),
  }));
}

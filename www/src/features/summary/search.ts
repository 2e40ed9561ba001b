/** The result in the dialog Find anything for a value that occurs in a recording's commands. */
import List from '@lucide/svelte/icons/list';
import { formatCount, shorten } from '../../drawing/format';
import type { SearchResult } from '../../state/commands/command';
import type { Page } from '../../state/context';
import { ALL_COMMANDS } from '../../state/incidents.svelte';
import { REPLACED } from '../../state/session/replaced';

export async function findValue(
  { session, incidents }: Page,
  text: string,
): Promise<SearchResult[]> {
  if (text.length < 2 || !session.shown.recording) return [];
  const found = await session.queue.ask('sent', { ...ALL_COMMANDS, text, limit: 0 });
  if (found === REPLACED || found.total === 0) return [];
  return [
    {
      name: `${formatCount(found.total, 'command')} with ${shorten(text, 40)}`,
      about: 'In arguments and replies',
      icon: List,
      run: () => incidents.list({ text }),
    },
  ];
}

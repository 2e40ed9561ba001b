/** A Redis command that is typed into Find anything can be sent from there. */
import SquareTerminal from '@lucide/svelte/icons/square-terminal';
import type { SearchResult } from '../commands/command';
import type { Page } from '../context';
import type { ShownRun } from '../session/shown-run.svelte';
import { commandOf } from './help';

/** Opens the prompt of the selected client, or else of an idle one. */
export function openPrompt({ session, panel }: Page, client = promptClient(session.shown)): void {
  if (client === undefined) return;
  panel.clientTab = 'command';
  session.select({ client });
}

function promptClient({ selected, clients }: ShownRun): number | undefined {
  if (selected && 'client' in selected) return selected.client;
  const idle = clients.find(
    (client) => client.current == null && !client.hasWorkload && !client.paused,
  );
  return (idle ?? clients[0])?.id;
}

/**
 * Adds a result that sends `text`, if that is a Redis command. Words like "select" also find other
 * results, which come first unless the command is in capitals.
 */
export function withRedisCommand(
  page: Page,
  text: string,
  found: SearchResult[],
  max: number,
): SearchResult[] {
  const line = text.trim();
  const row = commandOf(page.prompt.commands, line);
  const client = promptClient(page.session.shown);
  if (row === undefined || client === undefined) return found;
  const offer: SearchResult = {
    name: `Send from c${client}: ${line}`,
    icon: SquareTerminal,
    about: row.summary,
    run: () => {
      openPrompt(page, client);
      return page.prompt.send(client, line);
    },
  };
  const others = found.slice(0, max - 1);
  return line.startsWith(row.name.toUpperCase()) ? [offer, ...others] : [...others, offer];
}

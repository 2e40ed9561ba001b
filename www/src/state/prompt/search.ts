/** A Redis command that is typed into Find anything can be sent from there. */
import SquareTerminal from '@lucide/svelte/icons/square-terminal';
import type { SearchResult } from '../commands/command';
import type { Page } from '../context';
import { commandOf } from './help';
import { commandsIn } from './lines';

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
  const [line = ''] = commandsIn(text);
  const row = commandOf(page.prompt.commands, line);
  const { client } = page.commandLine;
  if (row === undefined || client === undefined) return found;
  const offer: SearchResult = {
    name: `Send from c${client}: ${line}`,
    icon: SquareTerminal,
    about: row.summary,
    run: () => {
      page.commandLine.open(client);
      return page.prompt.send(client, line);
    },
  };
  const others = found.slice(0, max - 1);
  return line.startsWith(row.name.toUpperCase()) ? [offer, ...others] : [...others, offer];
}

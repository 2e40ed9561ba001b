/** Completion and help, from the core's table of commands. */
import type { RedisCommandInfo } from '../core/core';

type Table = readonly RedisCommandInfo[];

/** Of the commands about a connection, those that the prompt has. */
const OF_PROMPT = ['multi', 'exec', 'discard', 'watch', 'unwatch', 'select'];

export const runsHere = ({ name, runs }: RedisCommandInfo): boolean =>
  runs === 'cache' || OF_PROMPT.includes(name);

/** The row of the line's first word. */
export function commandOf(table: Table, line: string): RedisCommandInfo | undefined {
  const name = line.trim().split(/\s/, 1)[0]?.toLowerCase();
  return table.find((row) => row.name === name);
}

/** While the first word is typed: the names that begin with it, the shortest first. */
export function completions(table: Table, line: string): string[] {
  const begun = /^\s*(?:help\s+)?(\S+)$/i.exec(line)?.[1]?.toLowerCase();
  if (begun === undefined) return [];
  return table
    .filter((row) => runsHere(row) && row.name.startsWith(begun))
    .map(({ name }) => name.toUpperCase())
    .sort((a, b) => a.length - b.length);
}

export const usage = ({ name, syntax }: RedisCommandInfo): string =>
  `${name.toUpperCase()} ${syntax}`.trim();

export const needsServer = ({ name, runs }: RedisCommandInfo): string =>
  `${runs === 'script' ? 'Scripts need' : `${name.toUpperCase()} needs`} the real server. Start one with "flotilla dev".`;

export const NO_WAITING = 'Here it replies at once. A real server can wait for an element.';

/** What HELP prints; `topic` may be empty. */
export function helpText(table: Table, topic: string): string {
  if (topic === '') {
    const names = table.filter(runsHere).map(({ name }) => name.toUpperCase());
    return `${names.sort().join(' ')}\nType HELP and a name to see its arguments.`;
  }
  const row = commandOf(table, topic);
  if (row === undefined) return `There is no command ${topic}. Type HELP for a list.`;
  const limits = [
    ...(runsHere(row) ? [] : [needsServer(row)]),
    ...(row.blocks ? [NO_WAITING] : []),
  ];
  return [usage(row), `${row.summary}.`, ...limits].join('\n');
}

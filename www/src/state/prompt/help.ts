/** Completion and help for a client's Redis prompt, from the core's table of commands. */
import type { RedisCommandInfo } from '../../engine/core';

export interface CommandRow extends RedisCommandInfo {
  /** Whether a simulated server has it. */
  runsHere: boolean;
}
type Table = readonly CommandRow[];

/** Returns the row of the line's first word. */
export function commandOf(table: Table, line: string): CommandRow | undefined {
  const name = line.trim().split(/\s/, 1)[0]?.toLowerCase();
  return table.find((row) => row.name === name);
}

/** Returns the command names that begin with the word being typed, the shortest first. */
export function completions(table: Table, line: string): string[] {
  const prefix = /^\s*(?:help\s+)?(\S+)$/i.exec(line)?.[1]?.toLowerCase();
  if (prefix === undefined) return [];
  return table
    .filter((row) => row.runsHere && row.name.startsWith(prefix))
    .map(({ name }) => name.toUpperCase())
    .sort((a, b) => a.length - b.length);
}

export const usage = ({ name, syntax }: RedisCommandInfo): string =>
  `${name.toUpperCase()} ${syntax}`.trim();

export const needsServer = ({ name, runs }: RedisCommandInfo): string =>
  `${runs === 'script' ? 'Scripts need' : `${name.toUpperCase()} needs`} the real server. Start one with "flotilla dev".`;

/** Tells whether only a connection can carry a command. */
export const needsConnection = ({ blocks, runs }: RedisCommandInfo): boolean =>
  blocks || runs === 'connection';

const OVERVIEW = `SET pet cat        stores a value
GET pet            reads it
INCR visits        counts up
RPUSH jobs a b     adds to a list
HELP SET           shows a command's arguments
HELP ALL           lists all commands`;

/** Returns what HELP prints; `topic` may be empty. */
export function helpText(table: Table, topic: string): string {
  if (topic === '') return OVERVIEW;
  if (topic.toLowerCase() === 'all') {
    const names = table.filter((row) => row.runsHere).map(({ name }) => name.toUpperCase());
    return `${names.sort().join(' ')}\nType HELP and a name to see its arguments.`;
  }
  const row = commandOf(table, topic);
  if (row === undefined) return `There is no command ${topic}. Type HELP ALL for a list.`;
  const limits = row.runsHere ? [] : [needsServer(row)];
  return [usage(row), `${row.summary}.`, ...limits].join('\n');
}

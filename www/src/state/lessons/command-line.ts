/** Translates between the requests of lessons and the Redis commands that a learner may type. */
import type { Action } from '../../engine/core';

/** The requests and the common commands that change nothing. */
const READS = new Set([
  ...['get', 'get_many', 'get_expiry', 'list', 'count', 'scan', 'describe', 'read'],
  ...['mget', 'exists', 'type', 'strlen', 'ttl', 'pttl', 'keys', 'dbsize', 'ping', 'info', 'role'],
  ...['hget', 'hgetall', 'llen', 'lrange', 'smembers', 'zrange'],
]);

/** Returns the words of the one command that an action sends, with its name in lower case. */
function wordsOf(action: Action): string[] {
  const lines = action.do === 'send' ? action.lines : [];
  const [line = '', ...more] = action.do === 'redis' ? [action.command] : lines;
  const words = more.length > 0 ? [] : (line.match(/"[^"]*"|'[^']*'|\S+/g) ?? []);
  return words.map((word, at) =>
    at === 0 ? word.toLowerCase() : word.replace(/^(["'])(.*)\1$/, '$2'),
  );
}

export const isRead = (action: Action): boolean => READS.has(wordsOf(action)[0] ?? action.do);

/** Returns the request that does the same as an action's command, for the writes of lessons. */
export function requestOf(action: Action): Action | undefined {
  if (action.do !== 'send' && action.do !== 'redis') return undefined;
  const { client } = action;
  const [name, key, value, ...options] = wordsOf(action);
  if (key === undefined || options.length > 0) return undefined;

  if (name === 'set' && value !== undefined) return { do: 'put', client, key, value };
  if (name === 'incr' && value === undefined) return { do: 'increment', client, key };
  return name === 'incrby' ? { do: 'increment', client, key, add: Number(value) } : undefined;
}

/**
 * Returns the Redis command for a lesson's request, if it has one. A command can't choose its
 * server or kind of read.
 */
export function commandLine(action: Action | undefined): string | undefined {
  if (action?.do === 'put')
    return `SET ${action.key} ${action.value.includes(' ') ? `"${action.value}"` : action.value}`;
  if (action?.do === 'get' && !action.node && !action.path) return `GET ${action.key}`;
  return undefined;
}

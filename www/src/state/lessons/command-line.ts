/** Translates between the requests of lessons and the Redis commands that a learner may type. */
import type { Action } from '../../engine/core';

/** Returns the request that does the same as an action's command, for the writes of lessons. */
export function requestOf(action: Action, words: readonly string[]): Action | undefined {
  if (action.do !== 'send' && action.do !== 'redis') return undefined;
  const { client } = action;
  const [command, key, value, ...options] = words;
  const name = command?.toLowerCase();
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

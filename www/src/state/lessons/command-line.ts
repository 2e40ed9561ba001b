import type { Action } from '../../engine/core';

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

import type { Action } from '../core/core';

/** What to type at a prompt for a request of a lesson. A command can't choose its server or its kind of read. */
export function commandLine(action: Action | undefined): string | undefined {
  if (action?.do === 'put')
    return `SET ${action.key} ${action.value.includes(' ') ? `"${action.value}"` : action.value}`;
  if (action?.do === 'get' && !action.node && !action.path) return `GET ${action.key}`;
  return undefined;
}

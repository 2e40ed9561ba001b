/** Validates arguments that the bindings would coerce silently, or reject with an unclear error. */
import type { Action, ActionArgument, ServerId } from './types.js';

/** The length of the longest run, in milliseconds. It equals `bounds::END` in the core. */
export const MAX_TIME = 7 * 24 * 3_600_000;

export function invalid(name: string, value: unknown, expected: string): TypeError {
  const isQuoted = typeof value === 'string' || typeof value === 'object';
  return new TypeError(
    `${name} is ${isQuoted ? JSON.stringify(value) : String(value)}, but must be ${expected}`,
  );
}

/** Like `instanceof`, but also recognizes a value from another realm, as under jsdom. */
export function hasType(value: unknown, type: string): boolean {
  return Object.prototype.toString.call(value) === `[object ${type}]`;
}

export const isBytes = (value: unknown): value is Uint8Array => hasType(value, 'Uint8Array');

export function checkOptions(options: object, known: string[]): void {
  if (typeof options !== 'object' || options === null)
    throw invalid('options', options, 'an object');
  const unknown = Object.keys(options).find((name) => !known.includes(name));
  if (unknown !== undefined) throw invalid('an option', unknown, `one of: ${known.join(', ')}`);
}

export function integer(name: string, value: number, min: number, max: number): number {
  if (Number.isInteger(value) && value >= min && value <= max) return value;
  throw invalid(name, value, `an integer from ${min} to ${max}`);
}

/** Converts a duration from milliseconds to microseconds, which the bindings use. */
export function microseconds(name: string, value: number, max = MAX_TIME): number {
  if (Number.isFinite(value) && value >= 0 && value <= max) return Math.round(value * 1000);
  throw invalid(name, value, `a number of milliseconds from 0 to ${max}`);
}

export function serverId(id: ServerId, servers: number): number {
  if (id === undefined)
    throw invalid('server', id, "a server's ID. Does the cluster have a leader?");
  return integer('server', id, 1, servers);
}

/** Copies an action without its undefined fields, which the bindings reject. */
export function plainAction(action: ActionArgument): Action {
  if (typeof action?.do !== 'string') {
    throw invalid('action', action, "an object such as { do: 'pause', node: 2 }");
  }
  const json = JSON.stringify(action, (name, value: unknown) => {
    if (Array.isArray(value) && value.includes(undefined)) {
      throw new TypeError(`a list in the action ${action.do} has undefined. Is there a leader?`);
    }
    if (value === null || (typeof value === 'number' && !Number.isFinite(value))) {
      throw new TypeError(`the field ${name} of the action ${action.do} can't be ${value}`);
    }
    return value;
  });
  return JSON.parse(json);
}

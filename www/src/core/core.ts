/**
 * Imports the WebAssembly of the run on the screen. It runs in workers: the page itself imports
 * only types from here.
 */
import type * as Lists from '../wasm/flotilla_search.js';
import init, {
  commandWords,
  freshSeed,
  Playground,
  ruleError,
  withAction,
} from '../wasm/flotilla_web.js';
import lists from '../wasm/lists.json';
import { errorText } from './error-text';
import { addLazyPart } from './lazy';
import { CorePanic, keepPanicMessages } from './panic';

export type * from '../wasm/flotilla_web.js';
export { CorePanic, guard } from './panic';
export { Playground };

/** See `www/lists.js`. */
function list<Name extends keyof typeof lists & keyof typeof Lists>(
  name: Name,
): (typeof Lists)[Name] {
  return (() => lists[name]) as (typeof Lists)[Name];
}

function scenarioText(id: string): string {
  const text = new Map(Object.entries(lists.texts)).get(id);
  if (text !== undefined) return text;
  throw new Error(
    `there is no scenario ${JSON.stringify(id)}. Choose one of ${Object.keys(lists.texts).join(', ')}`,
  );
}

/** Functions that need no run. */
export const LIBRARY = {
  scenarios: list('scenarios'),
  requests: list('requests'),
  redisCommands: list('redisCommands'),
  checks: list('checks'),
  mutants: list('mutants'),
  modes: list('modes'),
  coverage: list('coverage'),
  ruleInfos: list('ruleInfos'),
  scenarioText,
  freshSeed,
  withAction,
  commandWords,
  ruleError,
};
export type Library = typeof LIBRARY;

/** Synchronous, because the core waits for it in the middle of a step. Only this worker stands still. */
function downloadLazyPart(): ArrayBuffer {
  try {
    const request = new XMLHttpRequest();
    request.open('GET', new URL('../wasm/flotilla_lazy.wasm', import.meta.url), false);
    request.responseType = 'arraybuffer';
    request.send();
    if (request.status !== 200) throw new Error(`The server answered ${request.status}.`);
    return request.response;
  } catch (cause) {
    throw new CorePanic(
      `Its part for Redis commands and recordings didn't load. ${errorText(cause)}`,
    );
  }
}

export async function load(): Promise<void> {
  keepPanicMessages();
  addLazyPart(await init(), downloadLazyPart);
}

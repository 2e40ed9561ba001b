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
import { keepPanicMessages } from './panic';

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

export async function load(): Promise<void> {
  keepPanicMessages();
  await init();
}

/**
 * Imports the WebAssembly of the run on the screen. It runs in workers: the page itself imports
 * only types from here.
 */
import init, {
  checks,
  commandWords,
  coverage,
  freshSeed,
  modes,
  mutants,
  Playground,
  redisCommands,
  requests,
  ruleError,
  ruleInfos,
  scenarios,
  scenarioText,
  withAction,
} from '../wasm/flotilla_web.js';
import { keepPanicMessages } from './panic';

export type * from '../wasm/flotilla_web.js';
export { CorePanic, guard } from './panic';
export { Playground };

/** Functions that need no run. */
export const LIBRARY = {
  scenarios,
  scenarioText,
  freshSeed,
  withAction,
  requests,
  redisCommands,
  commandWords,
  checks,
  mutants,
  modes,
  coverage,
  ruleInfos,
  ruleError,
};
export type Library = typeof LIBRARY;

export async function load(): Promise<void> {
  keepPanicMessages();
  await init();
}

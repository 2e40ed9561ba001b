/**
 * Imports the bindings of the WebAssembly. It runs in workers: the page itself imports only types
 * from here.
 */
import init, {
  canSend,
  checks,
  checkText,
  commandWords,
  compareReport,
  completeText,
  coverage,
  freshSeed,
  type MessageKind as KnownKind,
  logAnswers,
  modes,
  mutants,
  Playground,
  quoteRule,
  realServerCommands,
  redisCommands,
  ruleError,
  ruleInfos,
  scenarios,
  scenarioText,
  TracePlayground,
  textWithStep,
  withAction,
} from '../wasm/flotilla_web.js';
import { filesBeforeGroups } from './legacy';
import { keepPanicMessages } from './panic';

export type * from '../wasm/flotilla_web.js';
export {
  Experiment,
  FailureSearch,
  preparedHarm,
  RuleSearch,
  ScenarioRun,
  shrink,
  shrinkToHarm,
} from '../wasm/flotilla_web.js';
export { CorePanic, guard } from './panic';
export { Playground, TracePlayground };

/** The kind of a message. It can be `other` because a trace's message need not name its kind. */
export type MessageKind = KnownKind | 'other';

/** Functions that need no run. */
export const LIBRARY = {
  scenarios,
  redisCommands,
  realServerCommands,
  checks,
  mutants,
  modes,
  coverage,
  ruleInfos,
  scenarioText,
  freshSeed,
  logAnswers,
  withAction,
  commandWords,
  canSend,
  ruleError,
  quoteRule,
  compareReport,
  checkText,
  completeText,
  textWithStep,
  filesBeforeGroups,
};
export type Library = typeof LIBRARY;

/** Gives this worker a core with a memory of its own. The module is from `download.ts`. */
export async function load(module: WebAssembly.Module): Promise<void> {
  keepPanicMessages();
  await init({ module_or_path: module });
}

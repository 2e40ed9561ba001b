/** Writes the core's lists that never change to `src/wasm/lists.json`. `cargo xtask` runs it after each build of the core. */
import { readFileSync, writeFileSync } from 'node:fs';
import {
  checks,
  coverage,
  initSync,
  modes,
  mutants,
  redisCommands,
  requests,
  ruleInfos,
  scenarios,
  scenarioText,
} from './src/wasm/flotilla_search.js';

const near = (path) => new URL(`src/wasm/${path}`, import.meta.url);
initSync({ module: readFileSync(near('flotilla_search_bg.wasm')) });
const functions = {
  scenarios,
  requests,
  redisCommands,
  checks,
  mutants,
  modes,
  coverage,
  ruleInfos,
};
const lists = Object.fromEntries(Object.entries(functions).map(([name, list]) => [name, list()]));
const texts = Object.fromEntries(lists.scenarios.map(({ id }) => [id, scenarioText(id)]));
writeFileSync(near('lists.json'), JSON.stringify({ ...lists, texts }));

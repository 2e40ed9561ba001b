/** Writes the core's lists that never change to `src/wasm/lists.json`. `cargo xtask` runs it after each build of the core. */
import { readFileSync, writeFileSync } from 'node:fs';
import * as core from './src/wasm/flotilla_search.js';

const near = (path) => new URL(`src/wasm/${path}`, import.meta.url);
core.initSync({ module: readFileSync(near('flotilla_search_bg.wasm')) });
const names = ['scenarios', 'requests', 'redisCommands', 'checks', 'mutants', 'modes', 'coverage', 'ruleInfos'];
const lists = Object.fromEntries(names.map((name) => [name, core[name]()]));
const texts = Object.fromEntries(lists.scenarios.map(({ id }) => [id, core.scenarioText(id)]));
writeFileSync(near('lists.json'), JSON.stringify({ ...lists, texts }));

// Runs a scenario twice in the page's wasm and prints the steps per second of each run. During the
// first, the engine still compiles and optimizes the code.
// Usage: node wasm.mjs SECONDS SCENARIO

import { readFileSync } from "node:fs";
import { initSync, Playground } from "../../www/src/wasm/flotilla_web.js";

const [seconds, scenario] = process.argv.slice(2);
const wasm = new URL("../../www/src/wasm/flotilla_web_bg.wasm", import.meta.url);
initSync({ module: readFileSync(wasm) });
for (let run = 0; run < 2; run += 1) {
  const start = performance.now();
  const playground = new Playground(scenario);
  // In strides, as the page's worker does it.
  while (!playground.runUntil(Number(seconds) * 1e6, 100));
  const elapsed = (performance.now() - start) / 1e3;
  console.log(JSON.parse(playground.update(0)).frame.step / elapsed);
  playground.free();
}

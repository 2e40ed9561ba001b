import { readFileSync } from 'node:fs';
import { initSync, Playground } from '../pkg/flotilla_web.js';

initSync({ module: readFileSync(new URL('../pkg/flotilla_web_bg.wasm', import.meta.url)) });
const cluster = new Playground(`
  flotilla = 11
  name = "From JavaScript"
  seed = 11
  end = "10s"
  nodes = 3
`);

// Times are in microseconds. Each call simulates up to 10,000 steps, and says whether it is done.
function runUntil(seconds) {
  while (!cluster.runUntil(seconds * 1e6, 10_000));
}

cluster.act({ do: 'redis', client: 1, command: 'SET color blue' });
runUntil(2);
cluster.act({ do: 'crash', node: 1 });
cluster.act({ do: 'redis', client: 1, command: 'GET color' });
runUntil(5);

// Replies are in Redis's protocol, RESP.
for (const { input, output } of cluster.transcript(1)) console.log(input, JSON.stringify(output));

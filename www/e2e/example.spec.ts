/**
 * The bindings' example for Node.js runs. It gets the page's bindings, which are also for the
 * target `web`.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { expect, test } from '@playwright/test';

test('the example in JavaScript reads its key after a crash', () => {
  const folder = test.info().outputPath();
  const script = `${folder}/examples/cluster.mjs`;
  cpSync(new URL('../../web/examples/cluster.mjs', import.meta.url), script);
  for (const file of ['flotilla_web.js', 'flotilla_web_bg.wasm']) {
    cpSync(new URL(`../src/wasm/${file}`, import.meta.url), `${folder}/pkg/${file}`);
  }
  writeFileSync(`${folder}/pkg/package.json`, '{ "type": "module" }');

  const printed = execFileSync(process.execPath, [script], { encoding: 'utf8' });
  expect(printed).toBe('SET color blue "+OK\\r\\n"\nGET color "$4\\r\\nblue\\r\\n"\n');
});

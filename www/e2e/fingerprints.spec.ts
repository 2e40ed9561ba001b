/** The published WebAssembly, after everything that makes it small, has the same histories as the native core. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from '@playwright/test';
import type { PageUpdate } from '../src/core/core';
import { initSync, Playground } from '../src/wasm/flotilla_web.js';

const near = (path: string): URL => new URL(path, import.meta.url);

function fingerprint(file: string): string {
  const run = new Playground(readFileSync(near(`../../tests/scenarios/${file}`), 'utf8'));
  const { frame }: PageUpdate = JSON.parse(run.update(0));
  while (!run.runUntil(frame.endTime, 1_000));
  const found = run.fingerprint();
  run.free();
  return `${file.replace('.toml', '')} ${found}`;
}

test('every scenario has its recorded fingerprint', () => {
  initSync({ module: readFileSync(near('../src/wasm/flotilla_web_bg.wasm')) });
  const lines = readFileSync(near('../../tests/fingerprints.txt'), 'utf8').trim().split('\n');
  const recorded = lines.filter((line) => !line.startsWith('link '));
  const found = readdirSync(near('../../tests/scenarios')).map(fingerprint);
  expect(found.sort()).toEqual(recorded.sort());
});

/** The published WebAssembly has the same histories as the native core. */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from '@playwright/test';
import type { PageUpdate } from '../src/engine/core';
import { initSync, Playground } from '../src/wasm/flotilla_web.js';

const near = (path: string): URL => new URL(path, import.meta.url);

const text = (file: string): string => readFileSync(near(`../../tests/scenarios/${file}`), 'utf8');

function fingerprint(file: string): string {
  const run = new Playground(text(file));
  const { frame }: PageUpdate = JSON.parse(run.update(0));
  while (!run.runUntil(frame.endTime, 1_000));
  const found = run.fingerprint();
  run.free();
  return `${file.replace('.toml', '')} ${found}`;
}

test.beforeAll(() => {
  initSync({ module: readFileSync(near('../src/wasm/flotilla_web_bg.wasm')) });
});

test('every scenario has its recorded fingerprint', () => {
  const lines = readFileSync(near('../../tests/fingerprints.txt'), 'utf8').trim().split('\n');
  const recorded = lines.filter((line) => !line.startsWith('link '));
  const files = readdirSync(near('../../tests/scenarios'));
  expect(files.map(fingerprint).sort()).toEqual(recorded.sort());
});

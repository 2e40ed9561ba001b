/** The published WebAssembly, after everything that makes it small, has the same histories as the native core. */
import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from '@playwright/test';
import type { PageUpdate } from '../src/core/core';
import { addLazyPart } from '../src/core/lazy';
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

test('every scenario has its recorded fingerprint, and only Redis commands need the lazy part', () => {
  let loads = 0;
  addLazyPart(initSync({ module: readFileSync(near('../src/wasm/flotilla_web_bg.wasm')) }), () => {
    loads += 1;
    return readFileSync(near('../src/wasm/flotilla_lazy.wasm'));
  });
  const lines = readFileSync(near('../../tests/fingerprints.txt'), 'utf8').trim().split('\n');
  const recorded = lines.filter((line) => !line.startsWith('link '));
  const files = readdirSync(near('../../tests/scenarios'));
  const hasCommands = (file: string): boolean => text(file).includes('do = "redis"');
  const found = files.filter((file) => !hasCommands(file)).map(fingerprint);
  expect(loads).toBe(0);
  found.push(...files.filter(hasCommands).map(fingerprint));
  expect(loads).toBe(1);
  expect(found.sort()).toEqual(recorded.sort());
});

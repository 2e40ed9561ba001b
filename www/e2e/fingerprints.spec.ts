/** The published WebAssembly, after wasm-opt, has the same histories as the native core. */

import { readdirSync, readFileSync } from 'node:fs';
import { expect, test } from '@playwright/test';
import type { PageUpdate } from '../src/core/core';
import { atNewestLevel, NEWEST_LEVEL } from '../src/share/newest-level';
import { initSync, Playground, scenarios } from '../src/wasm/flotilla_web.js';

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

test('all that the page offers has the newest level, and does there what it expects', () => {
  expect(() => new Playground(`flotilla = ${NEWEST_LEVEL + 1}`)).toThrow('use a newer Flotilla');
  for (const file of readdirSync(near('../src/exercises/files'))) {
    const exercise = readFileSync(near(`../src/exercises/files/${file}`), 'utf8');
    expect(exercise).toContain(`flotilla = ${NEWEST_LEVEL}\n`);
  }
  for (const { id } of scenarios()) {
    const run = new Playground(atNewestLevel(text(`${id}.toml`)));
    const frame = (): PageUpdate['frame'] => JSON.parse(run.update(0)).frame;
    run.runUntil(frame().endTime, 1_000_000);
    const { expectations, violations } = frame();
    expect.soft(new Set(expectations.map(({ met }) => met)), id).toEqual(new Set([true]));
    expect.soft(violations.length > 0, id).toBe(run.scenario().mutants.length > 0);
    run.free();
  }
});

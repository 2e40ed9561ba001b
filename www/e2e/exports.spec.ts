/**
 * A program that imports the bindings of a release finds every function, class and method in these.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from '@playwright/test';
import * as search from '../src/wasm/flotilla_search.js';
import * as web from '../src/wasm/flotilla_web.js';

const near = (path: string): URL => new URL(path, import.meta.url);
const FILES: Record<string, object> = { flotilla_web: web, flotilla_search: search };

test('the bindings export all that those of each release do', () => {
  const [, ...lines] = readFileSync(near('exports.txt'), 'utf8').trim().split('\n');
  const missing = lines.filter((line) => {
    const [, file = '', name = ''] = line.split(' ');
    const found = name
      .split('.')
      .reduce<unknown>((outer, part) => Reflect.get(Object(outer), part), FILES[file]);
    return typeof found !== 'function';
  });
  expect(lines.length).toBeGreaterThan(100);
  expect(missing).toEqual([]);
});

test('a program for 0.2.0 sets a loader, which is never called, and reads the lists', () => {
  web.initSync({ module: readFileSync(near('../src/wasm/flotilla_web_bg.wasm')) });
  search.initSync({ module: readFileSync(near('../src/wasm/flotilla_search_bg.wasm')) });
  let loads = 0;
  web.setLazyLoader(() => {
    loads += 1;
  });
  web.loadLazyPart();
  const run = new web.Playground(search.scenarioText('job-queue'));
  expect(run.runUntil(2_000_000, 1_000_000)).toBe(true);
  expect(loads).toBe(0);
});

/** Tests the npm package's class from its source, with the playground's build of the core. */
import { readFile, writeFile } from 'node:fs/promises';
import { pathToFileURL } from 'node:url';
import { format } from 'node:util';
import { test } from '@playwright/test';
import { Cluster } from '../library/cluster';
import { ADDRESS } from './browser';
import { test as browserTest, expect, open } from './cluster';

test('a write survives a leader crash, and the restarted server catches up @main', async () => {
  const cluster = await Cluster.create({ servers: 3, seed: 7 });
  const { leader } = cluster;
  expect(cluster.command('SET', 'color', 'blue')).toBe('OK');
  cluster.crash(leader);
  expect(cluster.leader).toBeUndefined();
  expect(cluster.servers.filter(({ role }) => role === 'down')).toMatchObject([{ id: leader }]);
  expect(cluster.command('GET', 'color')).toBe('blue');

  cluster.command('INCR', 'visits');
  cluster.restart(leader);
  cluster.advance(1000);
  expect(cluster.servers.map(({ keys }) => keys)).toEqual([2, 2, 2]);
  expect(cluster.violations()).toEqual([]);
});

test('a command reaches any majority, and times out if there is none', async () => {
  const cluster = await Cluster.create({ timeout: 3000 });
  for (const isolated of [1, 2, 3]) {
    cluster.partition([isolated]);
    expect(cluster.command('INCR', 'visits')).toBe(isolated);
    expect(cluster.leader).not.toBe(isolated);
    cluster.heal();
  }

  cluster.partition([1], [2], [3]);
  const { time } = cluster;
  expect(() => cluster.command('STRLEN', 'visits')).toThrow('no reply within 3000 ms');
  expect(cluster.time - time).toBeCloseTo(3000, 1);
  cluster.heal();
  expect(cluster.command('GET', 'visits')).toBe('3');
});

test('arguments round-trip, replies are decoded, and error replies throw', async () => {
  const cluster = await Cluster.create({ servers: 1 });
  const allBytes = Uint8Array.from({ length: 256 }, (_, byte) => byte);
  const values = ['', 'a "b" \'c\' \\x41\r\n', '\ufeffgrün ⛵', allBytes];
  expect(cluster.command('RPUSH', 'list', ...values)).toBe(4);
  expect(cluster.command('LRANGE', 'list', 0, -1)).toEqual(values);
  expect(cluster.command('INCRBY', 'big', 2n ** 53n + 1n)).toBe(2n ** 53n + 1n);
  expect(cluster.command('GET', 'absent')).toBeNull();

  expect(() => cluster.command('GET', 'list')).toThrow(/^WRONGTYPE/);
  expect(() => cluster.command('GET')).toThrow('wrong number of arguments');
  expect(() => cluster.command('EVAL', 'return 1', 0)).toThrow('Lua needs the real server');
});

test('transactions and blocking commands use a connection, whose loss is reported', async () => {
  const cluster = await Cluster.create({ timeout: 2000 });
  expect(() => cluster.command('BLPOP', 'jobs', 0)).toThrow('no reply within 2000 ms');
  cluster.command('multi');
  expect(cluster.command('RPUSH', 'jobs', 'a')).toBe('QUEUED');
  expect(cluster.command('EXEC')).toEqual([1]);

  cluster.command('MULTI');
  cluster.crash(1);
  expect(() => cluster.command('DEL', 'jobs')).toThrow('the connection was lost');
  expect(cluster.command('BLPOP', 'jobs', 0)).toEqual(['jobs', 'a']);
});

test('a scenario with an injected bug reports its violations', async () => {
  const cluster = await Cluster.open('log-lost-believed');
  cluster.advance(11_000);
  expect(cluster.violations().map(({ invariant }) => invariant)).toContain('Leader Completeness');
});

test('events are explained, and are the same however often they are read', async () => {
  const cluster = await Cluster.open('behind-a-compacted-log');
  // This has too many events for one frame, so reading them replays the run.
  cluster.advance(2500);
  const events = cluster.events();
  expect(events.find(({ kind }) => kind === 'crashed')).toMatchObject({ time: 1000, place: 'n2' });
  expect(events.find(({ kind }) => kind === 'leader')?.reason).toContain('vote');

  const polled = await Cluster.open('behind-a-compacted-log');
  while (polled.time < cluster.time) {
    polled.events();
    polled.advance(100);
  }
  expect(polled.events()).toEqual(events);
});

test('a bad argument throws a clear error, and leaves the cluster usable', async () => {
  await expect(Cluster.create({ servers: 10 })).rejects.toThrow('servers is 10, but must be');
  await expect(Cluster.create({ nodes: 5 } as never)).rejects.toThrow('one of: servers, seed');
  await expect(Cluster.open('leader-crush')).rejects.toThrow('Choose one of leader-crash');

  const cluster = await Cluster.create();
  expect(() => cluster.crash(undefined)).toThrow('Does the cluster have a leader?');
  expect(() => cluster.crash(4)).toThrow('server is 4, but must be an integer from 1 to 3');
  expect(() => cluster.restart(2)).toThrow('n2 is already running');
  expect(() => cluster.partition(1 as never)).toThrow('an array of server IDs');
  expect(() => cluster.act({ do: 'crush' } as never)).toThrow('Did you mean `crash`?');
  expect(() => cluster.act({ do: 'pause', node: Number.NaN })).toThrow('the field node');
  expect(() => cluster.advance(Number.NaN)).toThrow('the duration is NaN');
  expect(() => cluster.command('GET color')).toThrow('must be one word');
  expect(() => cluster.command('SET', 'color', null as never)).toThrow('argument 2 is null');
  expect(() => cluster.link('localhost:7878')).toThrow('an HTTP or HTTPS URL');
  expect(cluster.command('DBSIZE')).toBe(0);

  cluster.free();
  expect(() => cluster.advance(1)).toThrow('has been freed');
});

test('the program of 0.8.0 prints the same results and fingerprints', async () => {
  const folder = new URL('../../tests/released/0.8.0/programs/', import.meta.url);
  const read = (name: string): Promise<string> => readFile(new URL(name, folder), 'utf8');

  // The package is not installed here, so a copy of the program imports its source.
  const library = JSON.stringify(new URL('../library/cluster.ts', import.meta.url));
  const copy = test.info().outputPath('cluster.mjs');
  await writeFile(copy, (await read('cluster.mjs')).replace("'flotilla-sim'", library));

  let printed = '';
  const { log } = console;
  console.log = (...values) => {
    printed += `${format(...values)}\n`;
  };
  try {
    await import(pathToFileURL(copy).href);
  } finally {
    console.log = log;
  }
  expect(printed).toBe(await read('cluster.txt'));
});

browserTest("a cluster's link opens the same history", async ({ page }) => {
  const cluster = await Cluster.create({ seed: 7 });
  cluster.command('SET', 'color', '"grün"\n');
  // Continue past the end of the scenario that `create` writes.
  cluster.advance(10_000);
  cluster.crash(cluster.leader);
  cluster.command('BLPOP', 'jobs', 1);

  await open(page, cluster.link(ADDRESS).replace(ADDRESS, ''));
  await page.getByRole('button', { name: 'Share' }).click();
  await expect(page.locator('[data-fingerprint]')).toHaveText(cluster.fingerprint);
});

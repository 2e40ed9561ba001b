/** Tests the npm package's class from its source, with the playground's build of the core. */
import { readFile, writeFile } from 'node:fs/promises';
import { mock } from 'node:test';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { format } from 'node:util';
import { runInNewContext } from 'node:vm';
import { test } from '@playwright/test';
import { Cluster, CommandError, ConnectionError } from '../library/cluster';
import { HEADER } from '../src/state/share/newest-level';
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
  // Under jsdom, the bytes come from another realm.
  expect(cluster.command('ECHO', runInNewContext('Uint8Array.of(104, 105)'))).toBe('hi');

  expect(() => cluster.command('GET', 'list')).toThrow(/^WRONGTYPE/);
  expect(() => cluster.command('GET')).toThrow(/^ERR wrong number of arguments/);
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

test('clients race through a failover, and the same program has the same history', async () => {
  async function race(microtasks: number): Promise<string> {
    const cluster = await Cluster.create({ clients: 8, seed: 7 });
    const attempts = Array.from({ length: 8 }, async () => {
      const client = cluster.client();
      const reply = await client.command('SET', 'lock', client.name, 'NX');
      for (let count = 0; count < microtasks; count++) await null;
      await client.command('INCR', 'attempts');
      return reply;
    });
    cluster.crash(cluster.leader);
    expect((await Promise.all(attempts)).filter((reply) => reply !== null)).toEqual(['OK']);
    expect(cluster.command('GET', 'attempts')).toBe('8');
    return cluster.fingerprint;
  }
  expect(await race(1000)).toBe(await race(0));
});

test('each client has its own transaction, and sends its commands in order', async () => {
  const cluster = await Cluster.create({ clients: 2 });
  const clients = [cluster.client(), cluster.client()];
  await Promise.all(clients.map((client) => client.command('WATCH', 'owner')));
  const results = clients.map((client) => {
    client.command('MULTI');
    client.command('SET', 'owner', client.name);
    return client.command('EXEC');
  });
  expect(cluster.command('GET', 'owner')).toBeNull();
  expect((await Promise.all(results)).filter((reply) => reply !== null)).toEqual([['OK']]);
});

test('a blocked client wakes at a push, or else times out', async () => {
  const cluster = await Cluster.create({ clients: 1, timeout: 1000 });
  const client = cluster.client();
  const job = client.command('BLPOP', 'jobs', 0);
  await client.sleep(200);
  cluster.command('RPUSH', 'jobs', 'a');
  expect(await job).toEqual(['jobs', 'a']);
  await expect(client.command('BLPOP', 'jobs', 0)).rejects.toThrow('no reply within 1000 ms');
});

test('the rest of a transaction is not sent after its server crashes', async () => {
  const cluster = await Cluster.create({ clients: 1 });
  const client = cluster.client();
  const begun = client.command('MULTI');
  const rest = Promise.allSettled([1, 2].map(() => client.command('INCR', 'visits')));
  // The server has already replied to MULTI, but the client has not seen that yet.
  cluster.crash(2);
  expect(await begun).toBe('OK');
  expect((await rest).map(({ status }) => status)).toEqual(['rejected', 'rejected']);
  expect(await client.command('GET', 'visits')).toBeNull();
});

test('an error tells whether its command may have taken effect', async () => {
  const cluster = await Cluster.create({ clients: 1, timeout: 8000 });
  const client = cluster.client();
  const outcome = (name: string, ...args: string[]): Promise<unknown> =>
    client.command(name, ...args).catch((error) => {
      expect(error).toBeInstanceOf(CommandError);
      expect(error.name).toBe(error.constructor.name);
      return error instanceof ConnectionError ? `${error.kind}, connection` : error.kind;
    });
  expect(await outcome('INCRBY', 'visits', 'many')).toBe('reply');
  expect(await outcome('NONSENSE')).toBe('reply');

  // Another database needs a connection, whose server replies CLUSTERDOWN or UNCERTAIN.
  await client.command('SELECT', 1);
  await client.command('INCR', 'visits');
  cluster.partition([1], [2], [3]);
  expect(await outcome('INCR', 'visits')).toBe('uncertain');
  expect(await outcome('GET', 'visits')).toBe('not-applied');

  const outcomes = Promise.all([outcome('INCR', 'visits'), outcome('INCR', 'visits')]);
  cluster.crash(2);
  expect(await outcomes).toEqual(['uncertain, connection', 'not-applied, connection']);
  expect(await outcome('INCR', 'visits')).toBe('uncertain');
});

test('a connection that fails takes simulated time, so a worker outlasts an outage', async () => {
  const cluster = await Cluster.create({ servers: 1, clients: 2 });
  const [worker, operator] = [cluster.client(), cluster.client()];
  cluster.command('RPUSH', 'jobs', 'a');
  cluster.crash(1);
  const { time } = cluster;
  expect(() => cluster.command('MULTI')).toThrow(ConnectionError);
  expect(cluster.time - time).toBeCloseTo(100);

  operator.sleep(950).then(() => cluster.restart(1));
  const kinds: string[] = [];
  while (kinds.length < 100 && cluster.servers[0]?.role === 'down')
    await worker.command('BLPOP', 'jobs', 0).catch(({ kind }) => kinds.push(kind));
  expect(kinds).toEqual(Array(10).fill('not-applied'));
  expect(await worker.command('BLPOP', 'jobs', 0)).toEqual(['jobs', 'a']);
});

test('every failure lets the event loop run', async () => {
  const cluster = await Cluster.create({ servers: 1, clients: 1 });
  const client = cluster.client();
  async function expectToYield(fail: () => Promise<unknown>): Promise<void> {
    let hasRun = false;
    setImmediate(() => {
      hasRun = true;
    });
    for (let count = 0; count < 10 && !hasRun; count++) await expect(fail()).rejects.toThrow();
    expect(hasRun, String(fail)).toBe(true);
  }

  await expectToYield(() => client.command('NONSENSE'));
  await expectToYield(() => client.command('GET color'));
  await expectToYield(() => client.sleep(-1));
  cluster.crash(1);
  await expectToYield(() => client.command('WATCH', 'color'));
  cluster.free();
  await expectToYield(() => client.command('GET', 'color'));
});

test('waits end although fake timers were on before the import', async () => {
  mock.timers.enable({ apis: ['setImmediate'] });
  try {
    const copy = `${new URL('../library/scheduler.ts', import.meta.url)}?with-fake-timers`;
    const { Scheduler }: typeof import('../library/scheduler') = await import(copy);
    const scheduler = new Scheduler({ time: 0 } as never);
    await expect(scheduler.wait({ deadline: 0 })).resolves.toBeUndefined();
  } finally {
    mock.timers.reset();
  }
});

test('sleeps end by deadline and then by age, always take time, and reject at `free`', async () => {
  const cluster = await Cluster.create({ clients: 1 });
  const client = cluster.client();
  const start = cluster.time;
  const woken: string[] = [];
  const sleeps = Object.entries({ a: 20, b: 10, c: 20, d: 0 }).map(async ([name, duration]) => {
    await client.sleep(duration);
    woken.push(`${name} ${(cluster.time - start).toFixed(3)}`);
  });
  await Promise.all(sleeps);
  expect(woken).toEqual(['d 0.001', 'b 10.000', 'a 20.000', 'c 20.000']);

  const sleep = client.sleep(10);
  cluster.free();
  await expect(sleep).rejects.toThrow('has been freed');
});

test('logs, caches and messages show a write on its way, without changing the run', async () => {
  const [cluster, unread] = [await Cluster.create(), await Cluster.create()];
  const value = 'long '.repeat(20);
  const follower = cluster.leader === 1 ? 2 : 1;
  for (const each of [cluster, unread]) {
    each.command('SET', 'first', 'opens the session', 'PX', 1);
    each.advance(500);
    each.act({ do: 'redis', client: 1, command: `SET color "${value}"` });
  }

  const stages = new Set<string>();
  for (let count = 0; count < 200; count++) {
    const entry = cluster.log(follower).find(({ description }) => description.includes('color'));
    if (cluster.messages.some(({ to, kind }) => to === `n${follower}` && kind === 'append'))
      stages.add('sent');
    if (entry && !entry.isDurable) stages.add('received');
    if (entry?.isDurable && !entry.isCommitted) stages.add('durable');
    if (cluster.cache(follower).some((key) => key.value === value)) stages.add('applied');
    cluster.advance(0.5);
  }
  expect([...stages]).toEqual(['sent', 'received', 'durable', 'applied']);
  expect(cluster.messages.filter(({ arrivesAt }) => arrivesAt < cluster.time)).toEqual([]);
  unread.advance(100);
  expect(cluster.fingerprint).toBe(unread.fingerprint);

  cluster.crash(follower);
  expect([cluster.log(follower), cluster.cache(follower)]).toEqual([[], []]);
});

test('a cache lists each type of value as its command does', async () => {
  const cluster = await Cluster.create({ servers: 1 });
  const binary = Uint8Array.of(255);
  cluster.command('HSET', 'hash', 'a', 1);
  cluster.command('RPUSH', 'list', 'b', 'a');
  cluster.command('XADD', 'stream', '1-1', 'a', 1);
  cluster.command('ZADD', 'zset', 1.5, 'a');
  cluster.command('SET', binary, binary, 'PX', 5000);
  expect(cluster.cache(1)).toMatchObject([
    { key: 'hash', type: 'hash', value: cluster.command('HGETALL', 'hash'), ttl: undefined },
    { key: 'list', type: 'list', value: cluster.command('LRANGE', 'list', 0, -1) },
    { key: 'stream', type: 'stream', value: cluster.command('XRANGE', 'stream', '-', '+') },
    { key: 'zset', type: 'zset', value: cluster.command('ZRANGE', 'zset', 0, -1, 'WITHSCORES') },
    { database: 0, key: binary, type: 'string', value: binary, ttl: 5000 },
  ]);
});

test("`limits: 'server'` allows what the defaults refuse, and `settings` override it", async () => {
  const small = await Cluster.create();
  const large = await Cluster.create({ limits: 'server' });
  const commands: [string, ...(string | number)[]][] = [
    ['SET', 'k'.repeat(300), 1],
    ['SET', 'key', 'v'.repeat(300_000)],
    ['MGET', ...Array.from({ length: 200 }, (_, index) => index)],
    ['SET', 'key', 1, 'EX', 2 * 365 * 86_400],
  ];
  for (const command of commands) {
    expect(() => small.command(...command)).toThrow();
    expect(() => large.command(...command)).not.toThrow();
  }
  expect(small.command('CONFIG', 'SET', 'maxmemory-policy', 'noeviction')).toBe('OK');
  expect(() => large.link(ADDRESS)).toThrow('too large for a link');
  expect(() => large.command('SET', 'key', new Uint8Array(100e6))).toThrow(
    'at most 33554432 bytes',
  );
  expect(() => large.command('CONFIG', 'SET', 'a', 1, 'b', 2)).toThrow('takes one setting');
  // Escaping makes this line four times as long as the largest value.
  expect(small.command('SET', 'key', new Uint8Array(64 << 10))).toBe('OK');

  const own = await Cluster.create({ limits: 'server', settings: { 'cache.key_bytes': 10 } });
  expect(own.command('CONFIG', 'GET', 'cache.key_bytes')).toEqual(['cache.key_bytes', '10']);
});

test('a cluster runs at the newest level, and the option release has no effect', async () => {
  const fingerprints = new Set<string>();
  for (const options of [{}, { release: '0.8.0' }, { release: '0.10.0' }]) {
    const cluster = await Cluster.create({ seed: 7, ...options });
    expect(cluster.command('CONFIG', 'GET', 'level')).toEqual(['level', HEADER.match(/\d+/)?.[0]]);
    fingerprints.add(cluster.fingerprint);
  }
  expect(fingerprints.size).toBe(1);
});

test('a scenario of a lower level runs at level 10', async () => {
  const cluster = await Cluster.open('flotilla = 1\nname = "Old"\nend = "5s"\nnodes = 3');
  cluster.advance(1000);
  expect(cluster.command('CONFIG', 'GET', 'level')).toEqual(['level', '10']);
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
  await expect(Cluster.create({ limits: 'real' as never })).rejects.toThrow('limits is "real"');
  await expect(Cluster.create({ bugs: ['votes-thrice'] })).rejects.toThrow(
    'a name in bugs is "votes-thrice", but must be an injected bug. Did you mean `votes-twice`?',
  );
  await expect(Cluster.create({ settings: { latency: 1 } })).rejects.toThrow(
    'latency is not a setting. Did you mean `network.latency`?',
  );
  await expect(Cluster.create({ wasm: 1 as never })).rejects.toThrow('wasm is 1, but must be');
  await expect(Cluster.open('leader-crush')).rejects.toThrow('Choose one of leader-crash');

  const cluster = await Cluster.create();
  expect(() => cluster.client()).toThrow('Pass `clients: 1`');
  expect(() => cluster.crash(undefined)).toThrow('Does the cluster have a leader?');
  expect(() => cluster.crash(4)).toThrow('server is 4, but must be an integer from 1 to 3');
  expect(() => cluster.restart(2)).toThrow('n2 is already running');
  expect(() => cluster.partition(1 as never)).toThrow('an array of server IDs');
  expect(() => cluster.act({ do: 'crush' } as never)).toThrow('Did you mean `crash`?');
  expect(() => cluster.act({ do: 'pause', node: Number.NaN })).toThrow('the field node');
  expect(() => cluster.act({ do: 'partition', groups: [[undefined]] })).toThrow('a leader?');
  expect(() => cluster.advance(Number.NaN)).toThrow('the duration is NaN');
  expect(() => cluster.command('GET color')).toThrow('must be one word');
  expect(() => cluster.command('SET', 'color', null as never)).toThrow('argument 2 is null');
  expect(() => cluster.link('localhost:7878')).toThrow('an HTTP or HTTPS URL');
  expect(cluster.command('DBSIZE')).toBe(0);

  cluster.free();
  expect(() => cluster.advance(1)).toThrow('has been freed');
});

/** The package is not installed here, so a copy of a program uses these files. */
const PACKAGE_FILES = {
  'flotilla-sim': new URL('../library/cluster.ts', import.meta.url).href,
  'flotilla-sim/flotilla.wasm': fileURLToPath(
    new URL('../src/wasm/flotilla_web_bg.wasm', import.meta.url),
  ),
};

/** Runs `body` with these global variables, and then restores the former ones. */
async function withGlobals(globals: object, body: () => Promise<unknown>): Promise<void> {
  const former = Object.keys(globals).map(
    (name) => [name, Object.getOwnPropertyDescriptor(globalThis, name)] as const,
  );
  Object.assign(globalThis, globals);
  try {
    await body();
  } finally {
    for (const [name, property] of former) {
      if (property) Object.defineProperty(globalThis, name, property);
      else Reflect.deleteProperty(globalThis, name);
    }
  }
}

/** Runs a program that imports the package, and returns what it prints. */
async function outputOf(program: URL, imports: Record<string, string> = {}): Promise<string> {
  let source = await readFile(program, 'utf8');
  for (const [specifier, file] of Object.entries({ ...PACKAGE_FILES, ...imports }))
    source = source.replace(`'${specifier}'`, JSON.stringify(file));
  const copy = test.info().outputPath('program.mjs');
  await writeFile(copy, source);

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
  return printed;
}

const ofManual = (name: string): URL =>
  new URL(`../../tests/released/0.11.0/programs/${name}`, import.meta.url);

// A later release may change a run's timing, so either client may win the race.
for (const [name, printed] of [
  ['failover.mjs', /^OK\nblue\nhttp.*#s1=.+\n$/],
  ['race.mjs', /^\[ ('OK', null|null, 'OK') \]\n$/],
  ['recipes.mjs', /^\[ 1 \]\ntrue\n$/],
] as const) {
  test(`${name} of 0.11.0 prints the same results`, async () => {
    // The package's build defines this name.
    await withGlobals({ HOMEPAGE: ADDRESS }, async () => {
      expect(await outputOf(ofManual(name))).toMatch(printed);
    });
  });
}

test('lock.test.mjs of 0.11.0 passes', async () => {
  // This replaces Node's runner. The seeds differ only in timing, so the first few are enough.
  const runner = `data:text/javascript,let count = 0; export const test = (name, run) => {
    if (count++ < 3) globalThis.lockTests.push(run); }`;
  const lockTests: (() => Promise<void>)[] = [];
  await withGlobals({ lockTests, HOMEPAGE: ADDRESS }, async () => {
    await outputOf(ofManual('lock.test.mjs'), { 'node:test': runner });
    expect(lockTests).toHaveLength(3);
    for (const run of lockTests) await run();
  });
});

/** As much of an element as `draw.mjs` uses. */
class DrawnElement {
  children: DrawnElement[] = [];
  textContent = '';
  onclick?: () => void;

  appendChild(child: DrawnElement): DrawnElement {
    this.children.push(child);
    return child;
  }

  replaceChildren(): void {
    this.children = [];
  }

  setAttribute(): void {}

  withText(text: string): DrawnElement[] {
    const below = this.children.flatMap((child) => child.withText(text));
    return this.textContent.includes(text) ? [this, ...below] : below;
  }
}

test('draw.mjs of 0.11.0 draws a write and a failover', async () => {
  const body = new DrawnElement();
  const document = { body, createElement: () => new DrawnElement() };
  const timers: (() => void)[] = [];
  const setInterval = (draw: () => void) => timers.push(draw);

  await withGlobals({ document, setInterval }, async () => {
    await outputOf(ofManual('draw.mjs'));
    const drawUntil = (text: string, count: number): void => {
      for (let frame = 0; frame < 1_000 && body.withText(text).length < count; frame += 1)
        for (const draw of timers) draw();
      expect(body.withText(text), text).toHaveLength(count);
    };

    body.withText('Write')[0]?.onclick?.();
    drawUntil('visits = 1', 3);
    body.withText('\nleader')[0]?.onclick?.();
    drawUntil('\ndown', 1);
    drawUntil('\nleader', 1);
  });
});

for (const name of ['race.mjs', 'recipes.mjs']) {
  test(`the manual's ${name} prints what its comments say`, async () => {
    const example = new URL(`../library/examples/${name}`, import.meta.url);
    const comments = (await readFile(example, 'utf8')).matchAll(/console\.log.* \/\/ (.*\n)/g);
    expect(await outputOf(example)).toBe(Array.from(comments, ([, line]) => line).join(''));
  });
}

browserTest("a cluster's link opens the same history", async ({ page }) => {
  const cluster = await Cluster.create({ seed: 7, clients: 2, limits: 'server' });
  cluster.command('SET', 'color', '"grün"\n');
  // Continue past the end of the scenario that `create` writes.
  cluster.advance(10_000);
  cluster.crash(cluster.leader);
  cluster.command('BLPOP', 'jobs', 1);
  const [a, b] = [cluster.client(), cluster.client()];
  await Promise.all([a.command('INCR', 'visits'), b.command('INCR', 'visits'), a.sleep(5)]);

  await open(page, cluster.link(ADDRESS).replace(ADDRESS, ''));
  await page.getByRole('button', { name: 'Share' }).click();
  await expect(page.locator('[data-fingerprint]')).toHaveText(cluster.fingerprint);
});

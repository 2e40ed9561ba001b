/**
 * Measures the built page in headless Chromium, beside what it aims at: `cargo xtask bench page`.
 * BENCH_MINUTES says for how long memory is watched.
 */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { type Browser, type CDPSession, expect, type Page, test } from '@playwright/test';
import type { Action } from '../src/engine/core';
import { HEADER } from '../src/state/share/newest-level';
import { ADDRESS } from './browser';
import {
  CROWD,
  scenario as choose,
  command,
  commandField,
  panel,
  settled,
  open as visit,
} from './cluster';
import { Host } from './host';
import { RealCluster } from './real-cluster';

const MINUTES = Number(process.env.BENCH_MINUTES ?? '1');
const SITE = join(import.meta.dirname, '../../dist');

/** A scenario with a million events and more. */
const MILLION = `${HEADER}
name = "Million"
seed = 8
end = "60s"
nodes = 5
actions = [{ at = "500ms", do = "workload", rate = 500, keys = 2000, for = "59s" }]
[clients]
count = 8
window = 64
`;

/** A cluster under load: a thousand requests a second, for longer than anybody measures. */
const LOAD = `${HEADER}
name = "Load"
seed = 8
end = "3600s"
nodes = 3
actions = [{ at = "500ms", do = "workload", rate = 1000, keys = 2000, for = "900s" }]
[clients]
count = 3
window = 64
`;

/** What the page offers to the console. */
declare const flotilla: {
  time: number;
  step: number;
  speed: number;
  playing: boolean;
  open: (text: string, at?: { byHand: number[] }) => Promise<boolean>;
  goTo: (time: number) => Promise<void>;
  act: (action: Action) => Promise<boolean>;
  togglePlay: () => void;
};

interface Row {
  what: string;
  found: string;
  aim: string;
  met: boolean;
}
const rows: Row[] = [];
const row = (what: string, found: string, aim: string, met: boolean): void => {
  rows.push({ what, found, aim, met });
};

const sorted = (list: number[]): number[] => [...list].sort((one, other) => one - other);
const median = (list: number[]): number => sorted(list)[Math.floor(list.length / 2)] ?? 0;
const most = (list: number[]): number => Math.max(...list);
const ms = (value: number): string => `${value.toFixed(value < 10 ? 2 : 0)} ms`;
const kb = (value: number): string => `${(value / 1000).toFixed(1)} kB`;

async function open(browser: Browser, scenario?: string): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
  await visit(page);
  if (scenario !== undefined) await page.evaluate((text) => flotilla.open(text), scenario);
  return page;
}

test.describe.configure({ mode: 'serial' });
test.setTimeout((MINUTES + 8) * 60_000);

test('size of the core', () => {
  const name =
    readdirSync(join(SITE, 'assets')).find((name) => /^flotilla_web.*\.wasm$/.test(name)) ?? '';
  const file = readFileSync(join(SITE, 'assets', name));
  const size = gzipSync(file, { level: 9 }).length;
  row('wasm, gzip', `${kb(size)} (${kb(file.length)} raw)`, '2000 kB', size <= 2_000_000);
});

/** Opens the page and returns the moment after the frame that first showed a cluster. */
async function firstCluster(page: Page): Promise<number> {
  await page.addInitScript(() => {
    const seen = new MutationObserver(() => {
      if (document.querySelector('[data-node]') === null) return;
      seen.disconnect();
      requestAnimationFrame(() =>
        setTimeout(() => Object.assign(window, { alive: performance.now() })),
      );
    });
    seen.observe(document, { childList: true, subtree: true });
  });
  await page.goto('./');
  const alive = await page.waitForFunction(() => (window as Window & { alive?: number }).alive);
  return (await alive.jsonValue()) ?? Number.POSITIVE_INFINITY;
}

test('sizes until the first cluster runs', async ({ page }) => {
  const alive = await firstCluster(page);
  const names = await page.evaluate(
    (end) =>
      performance
        .getEntriesByType('resource')
        .filter((resource) => resource.startTime < end)
        .map((resource) => resource.name),
    alive,
  );

  const size = (ending: string): number =>
    names
      .filter((name) => name.endsWith(ending))
      .map((name) => readFileSync(join(SITE, name.slice(ADDRESS.length))))
      // The font is compressed already.
      .map((file) => (ending === '.js' ? gzipSync(file, { level: 9 }) : file).length)
      .reduce((sum, length) => sum + length, 0);
  const js = size('.js');
  const font = size('.woff2');
  row('JavaScript until the first cluster runs, gzip', kb(js), '120 kB', js <= 120_000);
  row('font', kb(font), '50 kB', font <= 50_000);
});

test('time to the first live cluster', async ({ browser }) => {
  const times: number[] = [];
  for (let visit = 0; visit < 5; visit += 1) {
    // A new context has an empty cache.
    const context = await browser.newContext({ viewport: { width: 1440, height: 900 } });
    times.push(await firstCluster(await context.newPage()));
    await context.close();
  }
  const found = `${ms(median(times))} (slowest of 5: ${ms(most(times))})`;
  row('first live cluster, cold', found, '1000 ms', median(times) <= 1_000);
});

test('cold start at 10 Mbit/s', async ({ browser }) => {
  const host = await Host.open('/');
  const visits: { card: number; drawn: number; arrived: number; moved: number }[] = [];
  for (let visit = 0; visit <= 5; visit += 1) {
    // A first visitor: nothing is cached or stored, and the cluster plays by itself.
    const storageState = { cookies: [], origins: [] };
    const context = await browser.newContext({ storageState, extraHTTPHeaders: {} });
    const page = await context.newPage();
    const devtools = await context.newCDPSession(page);
    await devtools.send('Network.enable');
    await devtools.send('Network.emulateNetworkConditions', {
      offline: false,
      latency: 20,
      downloadThroughput: 10e6 / 8,
      uploadThroughput: 10e6 / 8,
    });

    await page.addInitScript(() => {
      let card: number | undefined;
      let drawn: number | undefined;
      let before: string | null | undefined;
      const look = (): void => {
        if (document.querySelector('#first-card')?.checkVisibility()) card ??= performance.now();
        if (document.querySelector('[data-coming-node], [data-node]')) drawn ??= performance.now();
        const place = document.querySelector('.message')?.getAttribute('transform');
        if (before && place && place !== before) {
          const files = performance.getEntriesByType('resource');
          const core = files.find(({ name }) => name.endsWith('.wasm'));
          const arrived = core && core.startTime + core.duration;
          Object.assign(window, { start: { card, drawn, arrived, moved: performance.now() } });
        } else requestAnimationFrame(look);
        before = place;
      };
      requestAnimationFrame(look);
    });

    await page.goto(host.address);
    const start = await page.waitForFunction(() => Reflect.get(window, 'start'));
    // During the first visit, the host compresses its files.
    if (visit > 0) visits.push(await start.jsonValue());
    await context.close();
  }
  host.close();
  for (const [measure, times, aim] of [
    ['first card', visits.map(({ card }) => card), 350],
    ['drawing', visits.map(({ drawn }) => drawn), 1_000],
    ['end of the download', visits.map(({ arrived }) => arrived), 2_000],
    ['first moving message', visits.map(({ moved }) => moved), 2_500],
  ] as const) {
    const found = `${ms(median(times))} (slowest of 5: ${ms(most(times))})`;
    row(`${measure}, cold, 10 Mbit/s`, found, `${aim} ms`, median(times) <= aim);
  }
});

/**
 * Processor time of the page's thread so far, in seconds: without what the browser draws elsewhere.
 */
async function processorTime(devtools: CDPSession): Promise<number> {
  const { metrics } = await devtools.send('Performance.getMetrics');
  return metrics.find(({ name }) => name === 'TaskDuration')?.value ?? 0;
}

test('frames', async ({ browser }) => {
  const page = await open(browser, CROWD);
  await page.evaluate(() => flotilla.goTo(2_000_000));
  await page.keyboard.press('Space');
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const before = await processorTime(devtools);
  const { gaps, crowd } = await page.evaluate(
    () =>
      new Promise<{ gaps: number[]; crowd: number[] }>((done) => {
        const seen: { gaps: number[]; crowd: number[] } = { gaps: [], crowd: [] };
        let before = 0;
        const draw = (now: number): void => {
          if (before > 0) seen.gaps.push(now - before);
          before = now;
          const crowd = document.querySelector('[data-crowd]')?.getAttribute('data-crowd');
          seen.crowd.push(Number(crowd ?? 0));
          if (seen.gaps.length < 600) requestAnimationFrame(draw);
          else done(seen);
        };
        requestAnimationFrame(draw);
      }),
  );

  const work = (1000 * ((await processorTime(devtools)) - before)) / gaps.length;
  row("the page's own work for a frame", ms(work), '16 ms', work <= 16);
  // The first frames compile what the rest uses.
  const steady = gaps.slice(60);
  const rate = (1000 * steady.length) / steady.reduce((sum, gap) => sum + gap, 0);
  const messages = `${Math.round(median(crowd))} messages`;
  row(`frames a second, ${messages}`, rate.toFixed(1), '60', rate >= 59);
  const late = steady.filter((gap) => gap > 32).length;
  const longest = `${ms(most(steady))} (${late} of ${steady.length} over 32 ms)`;
  row('longest frame', longest, '32 ms', most(steady) <= 32);
  await page.close();
});

/** Measures single steps in a view, which `presses` of the key V lead to. */
async function measureSteps(browser: Browser, where: string, presses: number): Promise<void> {
  const page = await open(browser, CROWD.replace('rate = 400', 'rate = 50'));
  for (let press = 0; press < presses; press += 1) await page.keyboard.press('v');
  await page.evaluate(() => flotilla.goTo(2_000_000));
  const times = await page.evaluate(async () => {
    const shown = document.querySelector('output[data-step]');
    const list: number[] = [];
    for (let at = 0; at < 300; at += 1) {
      const begun = performance.now();
      await new Promise<void>((done) => {
        const watch = new MutationObserver(() => {
          watch.disconnect();
          done();
        });
        if (shown) watch.observe(shown, { attributes: true });
        document.body.dispatchEvent(
          new KeyboardEvent('keydown', { key: 'ArrowRight', bubbles: true }),
        );
      });
      list.push(performance.now() - begun);
      // What this step changed is painted before the next begins: that would be counted twice.
      await new Promise(requestAnimationFrame);
      await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
    }
    return list;
  });

  const steady = times.slice(30);
  const slow = sorted(steady)[Math.floor(steady.length * 0.95)] ?? 0;
  const found = `${ms(median(steady))} (19 of 20 within ${ms(slow)})`;
  row(`a step ${where}, until it is drawn`, found, '2 ms', median(steady) <= 2);
  await page.close();
}

test('steps', async ({ browser }) => {
  await measureSteps(browser, 'on the ring', 0);
  await measureSteps(browser, 'in Logs', 1);
});

/** Opens a run at its end, in which the visitor has sent `count` commands. */
async function openAfterCommands(browser: Browser, count: number): Promise<Page> {
  const byHand = Array.from({ length: count }, (_, index) => index + 1);
  const actions = byHand.map(
    (n) => `{ at = "${500 + 20 * n}ms", do = "send", client = 1, lines = ["SET k${n % 20} ${n}"] }`,
  );
  const text = `${HEADER}
# A file with comments takes longer to write.
name = "By hand"
seed = 856
end = "600s"
nodes = 3
actions = [${actions.join(',\n')}]
`;
  const page = await open(browser);
  await page.evaluate(
    async ({ text, byHand }) => {
      await flotilla.open(text, { byHand });
      await flotilla.goTo((1_000 + 20 * byHand.length) * 1_000);
    },
    { text, byHand },
  );
  return page;
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const begun = performance.now();
  await work();
  return performance.now() - begun;
}

for (const earlier of [10, 300, 3_000]) {
  test(`an action after ${earlier} others`, async ({ browser }) => {
    const page = await openAfterCommands(browser, earlier);
    const times = await page.evaluate(async () => {
      const list: number[] = [];
      for (let at = 0; at < 60; at += 1) {
        const begun = performance.now();
        await flotilla.act({ do: 'send', client: 1, lines: [`SET pet ${at}`] });
        // The page updates itself and saves the run before a timer's turn.
        await new Promise((done) => setTimeout(done));
        list.push(performance.now() - begun);
        await flotilla.goTo(flotilla.time + 20_000);
        await new Promise((done) => setTimeout(done, 50));
      }
      return list;
    });
    const action = median(times.slice(10));
    row(`an action after ${earlier} others`, ms(action), '16 ms', action <= 16);

    await page.locator('[data-client="1"]').click();
    await commandField(page).fill('INCR visits');
    const next = page.locator('[data-next-step]');
    const typed = await timeOf(async () => {
      await commandField(page).press('Enter');
      await page.waitForFunction(() => document.querySelector('[data-next-step]'));
      await settled(page);
    });
    row('  a typed command, until its first step', ms(typed), '100 ms', typed <= 100);

    const heading = panel(page).locator('[aria-current="step"] h3');
    while (!(await heading.textContent())?.includes('commits')) {
      await next.click();
      await settled(page);
    }
    await page.locator('[aria-current="step"]').focus();
    await command(page, 'Crash n1');
    await settled(page);
    while (await next.isEnabled()) {
      await next.click();
      await settled(page);
    }
    const moments = await timeOf(async () => {
      await panel(page)
        .getByRole('button', { name: /crashed earlier, or later/ })
        .click();
      await page.waitForFunction(() =>
        document.querySelector('[data-panel] [role="status"]')?.textContent?.includes('connection'),
      );
    });
    row('  the list of its crash moments', ms(moments), '1000 ms', moments <= 1_000);
    await page.close();
  });
}

test('a search for a failure', async ({ browser }) => {
  const seconds = 10;
  const page = await open(browser);
  await page.keyboard.press('f');
  await panel(page).getByText('Options').click();
  await panel(page).getByRole('textbox', { name: 'First seed' }).fill('0');
  await panel(page).getByRole('button', { name: 'Start' }).click();
  await page.waitForTimeout(seconds * 1_000);
  const runs = Number(await panel(page).locator('[data-runs]').getAttribute('data-runs'));
  row('runs a second in a search', (runs / seconds).toFixed(1), '1', runs >= seconds);
  await page.close();
});

for (const id of ['leader-crash', 'rough-weather']) {
  test(`a comparison of ${id}`, async ({ browser }) => {
    const page = await open(browser);
    await choose(page, id);
    await command(page, 'Compare two variants');
    const view = page.getByRole('region', { name: 'Comparison of A and B' });
    const finished = view.and(page.locator('[aria-busy="false"]'));
    await finished.waitFor();

    await view.getByLabel('Election timeout in B').fill('1s');
    const time = await timeOf(async () => {
      await page.keyboard.press('Enter');
      await view.and(page.locator('[aria-busy="true"]')).waitFor();
      await page.waitForFunction(() => !document.querySelector('section[aria-busy="true"]'));
    });
    row(`20 runs of another variant of ${id}`, ms(time), '5000 ms', time <= 5_000);
    await page.close();
  });
}

test('seeking', async ({ browser }) => {
  const page = await open(browser, MILLION);
  const events = await page.evaluate(async () => {
    await flotilla.goTo(60_000_000);
    return flotilla.step;
  });
  const times = await page.evaluate(async () => {
    const shown = document.querySelector('output[data-time]');
    const slider = document.querySelector('input[data-timeline]');
    if (!(slider instanceof HTMLInputElement) || shown === null) return [];
    const list: number[] = [];
    let drawn = 12_345;
    for (let at = 0; at < 60; at += 1) {
      drawn = (drawn * 1_103_515_245 + 12_345) % 2 ** 31;
      const wanted = 1_000_000 + (drawn % 58_000_000);
      const begun = performance.now();
      await new Promise<void>((done) => {
        const watch = new MutationObserver(() => {
          if (shown.getAttribute('data-time') !== String(wanted)) return;
          watch.disconnect();
          done();
        });
        watch.observe(shown, { attributes: true });
        slider.value = String(wanted);
        slider.dispatchEvent(new Event('input', { bubbles: true }));
      });

      list.push(performance.now() - begun);
      await new Promise(requestAnimationFrame);
    }

    return list;
  });

  const found = `${ms(median(times))} (slowest of ${times.length}: ${ms(most(times))})`;
  row(`a seek among ${events.toLocaleString('en')} events`, found, '100 ms', most(times) <= 100);
  const { all } = await memory(page, await page.context().newCDPSession(page));
  row('memory of the tab with them', `${all.toFixed(0)} MB`, '300 MB', all <= 300);
  await page.close();
});

/**
 * Megabytes of the page's process and of its JavaScript, after what is garbage has been taken out.
 * The program of the browser itself, about 120 MB, is left out: all tabs share it.
 */
async function memory(page: Page, devtools: CDPSession): Promise<{ all: number; js: number }> {
  await devtools.send('HeapProfiler.collectGarbage');
  const { usedSize } = await devtools.send('Runtime.getHeapUsage');
  const browser = await page.context().browser()?.newBrowserCDPSession();
  const info = await browser?.send('SystemInfo.getProcessInfo');
  const renderers = (info?.processInfo ?? []).filter(({ type }) => type === 'renderer');
  const used = renderers.map(({ id }) => {
    const status = readFileSync(`/proc/${id}/status`, 'utf8');
    return Number(/RssAnon:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024;
  });
  return { all: most(used), js: usedSize / 2 ** 20 };
}

test('the sequence of a hundred thousand events', async ({ browser }) => {
  const page = await open(browser, MILLION);
  await page.evaluate(() => flotilla.goTo(5_000_000));
  for (const _ of ['logs', 'sequence']) await page.keyboard.press('v');
  await page.keyboard.press('0');
  const field = page.locator('[data-drawn]');
  const number = async (name: string): Promise<number> =>
    Number(await field.getAttribute(`data-${name}`));
  // Each message is two events: it is sent and it arrives. The others are marks.
  const events = async (): Promise<number> =>
    2 * (await number('messages')) + (await number('marks'));

  await expect.poll(events, { timeout: 60_000 }).toBeGreaterThan(100_000);
  await field.hover();
  const times: number[] = [];
  // Each turn of the wheel draws it again.
  for (let turn = 0; turn < 20; turn += 1) {
    await page.mouse.wheel(0, turn % 2 === 0 ? -60 : 60);
    await page.evaluate(
      () => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))),
    );
    times.push(await number('drawn'));
  }

  const found = `${ms(median(times))} (longest of ${times.length}: ${ms(most(times))})`;
  row(`sequence of ${await events()} events, drawn in`, found, '32 ms', median(times) <= 32);
  await page.close();
});

test('recording', async ({ page }) => {
  test.setTimeout(600_000);
  const seconds = 60;
  const rate = 1_000;
  const cluster = await RealCluster.start(2);
  const file = join(cluster.dir, 'minute.flotilla');
  try {
    await cluster.ready();
    await cluster.write(seconds * rate, rate);
    cluster.run(1, 'record', 'save', file, '--last', `${seconds}s`);
    console.log(
      `bytes of a recording per 1,000 writes: ${Math.round((statSync(file).size / seconds / rate) * 1_000)}`,
    );
    const chooser = page.waitForEvent('filechooser');
    await visit(page);
    await page.keyboard.press('Control+o');
    const began = performance.now();
    await (await chooser).setFiles(file);
    await page.getByRole('button', { name: 'Run: Recording' }).waitFor();
    const first = (performance.now() - began) / 1000;
    row('first picture of a recorded minute', `${first.toFixed(1)} s`, '5 s', first <= 5);
    await page.getByRole('region', { name: 'Incidents' }).waitFor({ timeout: 500_000 });
    const { all } = await memory(page, await page.context().newCDPSession(page));
    console.log(
      `replayed whole after ${((performance.now() - began) / 1000).toFixed(0)} s, with ${all.toFixed(0)} MB: ${await page.locator('[data-status]').getAttribute('aria-label')}`,
    );
  } finally {
    await cluster.stop();
  }
});

test('memory', async ({ browser }) => {
  const page = await open(browser);
  const devtools = await page.context().newCDPSession(page);
  await choose(page, 'rough-weather');
  // Plays the scenario again and again, like a page that is left running.
  const play = (): Promise<void> =>
    page.evaluate(async () => {
      if (flotilla.playing) return;
      await flotilla.goTo(0);
      flotilla.speed = 1;
      flotilla.togglePlay();
    });

  await play();
  const until = Date.now() + MINUTES * 60_000;
  let early: { all: number; js: number } | undefined;
  let now = await memory(page, devtools);
  while (Date.now() < until) {
    await page.waitForTimeout(5_000);
    await play();
    now = await memory(page, devtools);
    // The first fifth fills caches.
    if (early === undefined && until - Date.now() < MINUTES * 48_000) early = now;
  }

  const begun = early ?? now;
  const told = `${begun.all.toFixed(0)} to ${now.all.toFixed(0)} MB, JavaScript ${begun.js.toFixed(1)} to ${now.js.toFixed(1)} MB`;
  const flat = now.all <= begun.all * 1.1 && now.js <= begun.js * 1.1 + 1;
  row(`memory over ${MINUTES} min`, told, 'flat', flat);
  await page.close();
});

test('as fast as possible, under load', async ({ browser }) => {
  const page = await open(browser);
  const devtools = await page.context().newCDPSession(page);
  const run = async (scenario: string, seconds: number): Promise<number> => {
    await page.evaluate(async (text) => {
      await flotilla.open(text);
      flotilla.speed = Number.POSITIVE_INFINITY;
      flotilla.togglePlay();
    }, scenario);
    // The first seconds compile what the rest uses.
    await page.waitForTimeout(3_000);
    return page.evaluate(async (wait) => {
      const begun = performance.now();
      const from = flotilla.time;
      await new Promise((done) => setTimeout(done, wait));
      return (flotilla.time - from) / 1e3 / (performance.now() - begun);
    }, seconds * 1_000);
  };

  const light = await run(LOAD.replace('rate = 1000', 'rate = 100'), 10);
  row('simulated seconds a second, 100 requests/s', light.toFixed(1), '20', light >= 20);
  const heavy = await run(LOAD, 10);
  row('the same, 1000 requests/s', heavy.toFixed(1), '10', heavy >= 10);
  const waits = await page.evaluate(async () => {
    const list: number[] = [];
    for (let at = 0; at < 40; at += 1) {
      // Measure from when the input was due: a busy page takes it later.
      const due = performance.now() + 250;
      await new Promise((done) => setTimeout(done, 250));
      await flotilla.act({ do: 'heal' });
      await new Promise((done) => requestAnimationFrame(() => setTimeout(done)));
      list.push(performance.now() - due);
    }
    return list;
  });

  const waited = `${ms(median(waits))} (longest of ${waits.length}: ${ms(most(waits))})`;
  row('an input meanwhile, until its answer is drawn', waited, '50 ms', most(waits) <= 50);
  await page.waitForTimeout(Math.max(0, 2 * 60_000 - 20_000));
  const { all, js } = await memory(page, devtools);
  const found = `${all.toFixed(0)} MB, JavaScript ${js.toFixed(1)} MB`;
  row('memory after two minutes of it', found, '400 MB', all <= 400);
  await page.close();
});

test.afterAll(() => {
  const wide = (pick: (one: Row) => string): number =>
    most(rows.map((result) => pick(result).length));
  const what = wide((r) => r.what);
  const found = wide((r) => r.found);
  const aim = wide((r) => r.aim);
  const lines = rows.map((result) =>
    [
      result.what.padEnd(what),
      result.found.padEnd(found),
      result.aim.padStart(aim),
      result.met ? 'met' : 'NOT MET',
    ].join('  '),
  );

  const head = ['measured'.padEnd(what), 'found'.padEnd(found), 'aim'.padStart(aim)].join('  ');
  process.stdout.write(`\n${[head, ...lines].join('\n')}\n`);
});

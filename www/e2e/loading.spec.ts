/**
 * While the WebAssembly arrives, the page draws the cluster and the progress. A failed download can
 * be tried again.
 */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Locator, Page } from '@playwright/test';
import { expect, holdBack, isolatedTest, server, testWithConsoleErrors } from './cluster';
import { Host } from './host';
import { boxOf } from './position';

const withHost = {
  // biome-ignore lint/correctness/noEmptyPattern: Playwright reads a fixture's needs from this pattern.
  host: async ({}, use: (host: Host) => Promise<void>): Promise<void> => {
    const host = await Host.open('/flotilla/');
    await use(host);
    host.close();
  },
};
const test = isolatedTest.extend<{ host: Host }>(withHost);
/** The browser reports a failed download to the console. */
const failingDownloadTest = testWithConsoleErrors.extend<{ host: Host }>(withHost);
// The host compresses. It has a port of its own, so nothing is stored for it: each test is a first
// visit.
test.use({ extraHTTPHeaders: {} });
failingDownloadTest.use({ extraHTTPHeaders: {} });

const progress = (page: Page): Locator => page.getByRole('progressbar', { name: 'Download' });

/**
 * Asserts that the progress is near 50%. Half of the compressed file is not exactly half of the
 * file.
 */
async function isAboutHalfDone(page: Page): Promise<void> {
  await expect(progress(page)).toHaveAttribute('aria-valuenow', /^[456]\d$/);
}

/** The middle of each server or client, in pixels of the window. */
const places = (drawn: Locator): Promise<number[][]> =>
  drawn.evaluateAll((all: SVGGElement[]) =>
    all.map((element) => {
      const { e, f } = element.getScreenCTM() ?? new DOMMatrix();
      return [Math.round(e), Math.round(f)];
    }),
  );

const SECOND_VISIT = 'a desktop, without the first card';
for (const [where, width, height, query] of [
  ['a desktop', 1280, 800, ''],
  ['a phone', 390, 844, ''],
  ['a phone held sideways', 844, 390, ''],
  [SECOND_VISIT, 1280, 800, ''],
  ['an article', 700, 460, '?embed'],
] as const) {
  test(`the cluster loads where it will run: ${where}`, async ({ page, host }) => {
    await page.setViewportSize({ width, height });
    if (where === SECOND_VISIT) {
      await page.addInitScript(() => localStorage.setItem('flotilla.lessons', '{"greeted":true}'));
    }
    const held = host.holdHalfOfCore();
    const answer = page.waitForResponse(/\.wasm$/);
    await page.goto(host.address + query);
    const headers = (await answer).headers();
    expect([headers['content-encoding'], headers['content-length']]).toEqual(['gzip', undefined]);

    await isAboutHalfDone(page);
    await expect(page.getByText('Loading the simulation')).toBeVisible();
    await page.evaluate(async () => {
      await document.fonts.ready;
      await new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn)));
    });
    const loading = await places(page.locator('[data-coming-node], [data-coming-client]'));
    expect(loading.length).toBeGreaterThan(3);

    (await held).finish();
    await expect(server(page, 1)).toBeVisible();
    const running = await places(page.locator('[data-node], [data-client]'));
    expect(running.sort()).toEqual(loading.sort());
    await expect(progress(page)).toHaveCount(0);
  });
}

test('a first visitor can read and click while the core loads', async ({ page, host }) => {
  const held = host.holdHalfOfCore();
  await page.goto(host.address);
  await expect(page.getByRole('heading', { name: 'Three servers, one cache.' })).toBeVisible();
  await page.getByRole('button', { name: 'Crash the leader' }).click();
  (await held).finish();
  await expect(page.getByRole('region', { name: 'Steps after the action' })).toBeVisible();
});

for (const [width, height] of [
  [1280, 680],
  [390, 664],
] as const) {
  test(`the first card is there before the page's script, and stays put at ${width}`, async ({
    page,
    host,
  }) => {
    await page.setViewportSize({ width, height });
    const release = await holdBack(page, /\/page-[^/]*\.js$/);
    await page.goto(host.address, { waitUntil: 'commit' });
    const card = page.getByRole('region', { name: 'First steps' });
    await expect(card.getByText(/^They take Redis commands/)).toBeVisible();
    await page.evaluate(() => document.fonts.ready);
    const early = await boxOf(card);

    await release();
    await expect(server(page, 1)).toBeVisible();
    expect(await boxOf(card)).toEqual(early);
  });
}

test('the first card keeps the focus and a press while the page loads', async ({ page, host }) => {
  const start = page.getByRole('button', { name: 'Start the tour' });
  const loadWhile = async (script: RegExp, act: () => Promise<void>) => {
    const release = await holdBack(page, script);
    await page.goto(host.address, { waitUntil: 'commit' });
    await act();
    await release();
    await expect(server(page, 1)).toBeVisible();
  };
  const pageScript = /\/page-[^/]*\.js$/;

  // The card's own script is in the entry, and may come before or after the visitor acts.
  for (const script of [/\/index-[^/]*\.js$/, pageScript]) {
    await loadWhile(script, () => start.focus());
    await expect(start).toBeFocused();
  }

  await loadWhile(pageScript, async () => {
    await start.hover();
    await page.mouse.down();
  });
  await page.mouse.up();
  await expect(page.locator('[aria-current="step"]')).toContainText('SET pet cat');
});

test("a click before the first card's own script is not lost", async ({ page, host }) => {
  const release = await holdBack(page, /\/index-[^/]*\.js$/);
  await page.goto(host.address, { waitUntil: 'commit' });
  await page.getByRole('button', { name: 'Start the tour' }).click();
  await release();
  await expect(page.locator('[aria-current="step"]')).toContainText('SET pet cat');
});

test('links, embeds and returning visitors get no first card', async ({ page, host }) => {
  await page.route(/\/page-[^/]*\.js$/, () => undefined);
  for (const query of ['?embed', '?scenario=story-write', '']) {
    await page.goto(host.address + query, { waitUntil: 'commit' });
    await expect(page.getByText('Loading Flotilla')).toBeVisible();
    await expect(page.locator('#first-card')).toBeHidden();
    await page.evaluate(() => localStorage.setItem('flotilla.lessons', '{"greeted":true}'));
  }
});

test('a story that is chosen while the core loads opens when it is there', async ({
  page,
  host,
}) => {
  const held = host.holdHalfOfCore();
  await page.goto(host.address);
  await page.getByRole('link', { name: 'The leader crashes' }).click();
  (await held).finish();
  await expect(page).toHaveTitle('The leader crashes · Flotilla');
  expect(host.asked.filter((path) => path.endsWith('.wasm'))).toHaveLength(1);
});

test('a chapter keeps its picture until its story is ready', async ({ page, host }) => {
  await page.setViewportSize({ width: 390, height: 664 });
  const held = host.holdHalfOfCore();
  await page.goto(`${host.address}docs/how/election.html`);
  const { finish } = await held;
  const picture = page.getByRole('img', { name: /^The story/ });
  await expect(picture).toBeInViewport();

  finish();
  await expect(picture).toHaveCount(0);
  await expect(page.frameLocator('iframe').getByRole('button', { name: 'Next' })).toBeInViewport();
  expect(new Set(host.asked.filter((path) => path.endsWith('.woff2'))).size).toBe(1);
  const comment = page.locator('.comment').first();
  await comment.scrollIntoViewIfNeeded();
  await expect(comment).toBeInViewport({ ratio: 0.99 });
});

test('the site has one WebAssembly, and a host need not know its type', async ({ page, host }) => {
  const files = readdirSync(join(host.folder, 'assets')).filter((name) => name.endsWith('.wasm'));
  expect(files).toHaveLength(1);
  const path = join(host.folder, 'assets', files.join());
  await page.route('**/*.wasm', (route) => route.fulfill({ path, contentType: 'text/plain' }));
  await page.goto(host.address);
  await expect(server(page, 1)).toBeVisible();
});

for (const query of ['', '?embed']) {
  failingDownloadTest(
    `a download that breaks off can be tried again: /${query}`,
    async ({ page, host }) => {
      const held = host.holdHalfOfCore();
      await page.goto(host.address + query);
      await isAboutHalfDone(page);
      (await held).breakOff();
      await expect(page.getByRole('alert')).toContainText("The simulation didn't load");
      await page.getByRole('button', { name: 'Try again' }).click();
      await expect(server(page, 1)).toBeVisible();
    },
  );
}

for (const [part, file, says] of [
  ['the core', /\.wasm$/, /The host answered 404 for http.*\.wasm/],
  ['the worker', /^worker-/, "Its worker didn't load"],
  ["the page's script", /^page-.*\.js$/, "Flotilla didn't load"],
] as const) {
  failingDownloadTest(`the page says that ${part} is missing`, async ({ page, host }) => {
    const assets = join(host.folder, 'assets');
    for (const name of readdirSync(assets)) if (file.test(name)) rmSync(join(assets, name));
    await page.goto(host.address);
    await expect(page.getByText(says)).toBeVisible();
    await expect(page.getByRole('alertdialog')).toHaveCount(0);
  });
}

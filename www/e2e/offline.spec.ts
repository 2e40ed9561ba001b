/** After the first visit the site needs no network, and it never mixes two versions. */
import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { BrowserContext, Page } from '@playwright/test';
import { command, expect, stepUntil, isolatedTest as test, title } from './cluster';
import { Host } from './host';

// Let the host compress, as public hosts do. A test's browser has its HTTP cache in memory, which
// keeps no response above 6.25 MiB, and the uncompressed core is larger.
test.use({ serviceWorkers: 'allow', extraHTTPHeaders: {} });

/** Opens the page and waits until its service worker has stored it. */
async function visit(page: Page, address: string): Promise<void> {
  await page.goto(address);
  await expect(page.locator('[data-node="1"]')).toBeVisible();
  await page.evaluate(async () => {
    await navigator.serviceWorker.ready;
    if (navigator.serviceWorker.controller) return;
    await new Promise((done) =>
      navigator.serviceWorker.addEventListener('controllerchange', done, { once: true }),
    );
  });
}

const version = (page: Page) => page.locator('html').getAttribute('data-version');

/** Asks for a new version, as a browser does at each visit. */
const askForUpdate = (page: Page) =>
  page.evaluate(async () => {
    await (await navigator.serviceWorker.ready).update();
  });

/** Tells whether a new version is still being installed. */
const isUpdating = (page: Page) =>
  page.evaluate(async () => {
    const { installing, waiting } = await navigator.serviceWorker.ready;
    return installing !== null || waiting !== null;
  });

/** Asserts that the page and its small form work without a network. */
async function worksOffline(context: BrowserContext, page: Page, address: string): Promise<void> {
  await context.setOffline(true);
  await page.reload();
  await expect(page.locator('[data-node="1"]')).toBeVisible();
  await stepUntil(page, '[data-state="leader"]');
  await command(page, 'The rule for a lease');
  await expect(page.locator('[data-source]')).toContainText('pub fn lease(');
  // It needs the core's lazy part.
  await page.goto(`${address}?scenario=job-queue`);
  await expect(title(page)).toHaveText('A job queue');
  await page.goto(`${address}?embed`);
  await expect(page.getByRole('link', { name: 'Open in Flotilla' })).toBeVisible();
  await context.setOffline(false);
}

test('a first visit loads each file once, and then the site works offline', async ({
  page,
  context,
}) => {
  const host = await Host.open('/some/deep/path/');
  try {
    await visit(page, host.publicAddress);
    const files = host.asked.filter((path) => path.includes('/assets/'));
    expect(files.length).toBeGreaterThan(5);
    expect(files.sort()).toEqual([...new Set(files)].sort());

    host.asked.length = 0;
    await worksOffline(context, page, host.publicAddress);
    expect(host.asked.filter((path) => !path.endsWith('sw.js'))).toEqual([]);
  } finally {
    host.close();
  }
});

test('a new version is announced, and replaces the old one at the next load', async ({
  page,
  context,
}) => {
  const host = await Host.open('/flotilla/');
  try {
    // If a tab is opened after the first visit, Chromium takes a minute to look for a new version.
    const other = await context.newPage();
    await visit(page, host.publicAddress);
    // While a tab loads its files through the old worker, the new one may have to wait for minutes.
    await other.addInitScript(() => {
      const { register } = ServiceWorkerContainer.prototype;
      ServiceWorkerContainer.prototype.register = function (...given) {
        return register.apply(this, given).finally(() => Object.assign(window, { loaded: true }));
      };
    });
    await visit(other, host.publicAddress);
    await other.waitForFunction(() => 'loaded' in window);
    host.publish('second');
    const notice = page.getByText('New version available');
    // The first request may only join a check that the browser began before, and that sees the old
    // version.
    await askForUpdate(page);
    await askForUpdate(page);

    await expect(notice).toBeVisible();
    // The other tab first tells that it has continued the run.
    await other.keyboard.press('ArrowRight');
    await expect(other.getByText('New version available')).toBeVisible();

    // The old page still loads its own files, though the host no longer has them.
    expect(await version(page)).toBeNull();
    await page.getByRole('button', { name: 'Share' }).click();
    await expect(page.getByRole('button', { name: 'Copy link' })).toBeVisible();

    await page.getByRole('button', { name: 'Reload' }).click();
    await expect(page.locator('html[data-version="second"]')).toBeAttached();
    await expect(page.locator('[data-node="1"]')).toBeVisible();
    await expect(notice).toHaveCount(0);
    await worksOffline(context, page, host.publicAddress);
    expect(await version(page)).toBe('second');
  } finally {
    host.close();
  }
});

test('a version that arrives incomplete is not used', async ({ page, context }) => {
  const host = await Host.open('/');
  try {
    await visit(page, host.publicAddress);
    host.publish('broken');
    const script = readdirSync(join(host.folder, 'assets')).find((name) => name.endsWith('.js'));
    writeFileSync(join(host.folder, 'assets', script ?? ''), 'half of it');
    await expect(askForUpdate(page)).resolves.toBeUndefined();
    await expect.poll(() => isUpdating(page)).toBe(false);

    await page.reload();
    await expect(page.locator('[data-node="1"]')).toBeVisible();
    expect(await version(page)).toBeNull();
    await worksOffline(context, page, host.publicAddress);
  } finally {
    host.close();
  }
});

test('after a failed deployment, an address that the old version refuses gets the new one', async ({
  page,
}) => {
  const host = await Host.open('/');
  try {
    await visit(page, host.publicAddress);
    host.publish('second');
    host.failsOnce = /\/page-[^/]*\.js$/;
    await expect.poll(() => askForUpdate(page).then(() => host.failsOnce)).toBeUndefined();
    await expect.poll(() => isUpdating(page)).toBe(false);

    const address = `${host.publicAddress}?view=logs#s7=abc`;
    await page.goto(address);
    await expect(page.locator('html[data-version="second"]')).toBeAttached();
    await expect(page.getByRole('alert')).toContainText('version 7');
    await expect(page).toHaveURL(address);
  } finally {
    host.close();
  }
});

test('on loopback, a reload shows what the port serves now', async ({ page, context }) => {
  const host = await Host.open('/');
  try {
    await visit(page, host.address);
    await worksOffline(context, page, host.address);

    host.publish('second');
    await visit(page, host.address);
    expect(await version(page)).toBe('second');

    // Without an icon, the browser would request favicon.ico, and log that it is missing.
    const other = '<title>Another program</title><link rel="icon" href="data:,">';
    writeFileSync(join(host.folder, 'index.html'), other);
    await page.reload();
    await expect(page).toHaveTitle('Another program');
  } finally {
    host.close();
  }
});

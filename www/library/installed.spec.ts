/** Opens the manual's example page in the project where `cargo xtask package` has installed it. */
import { realpathSync } from 'node:fs';
import { expect, type Page, test } from '@playwright/test';
import { build, createServer, type PreviewServer, preview, type ViteDevServer } from 'vite';
import { PORT } from '../e2e/browser';

const project = process.env.FLOTILLA_PROJECT;
if (!project) throw new Error('run these tests with `cargo xtask package --only npm`');
// A temporary directory is behind a symbolic link on macOS, and may have a short name on Windows.
const root = realpathSync.native(project);
const address = { host: '127.0.0.1', port: Number(PORT), strictPort: true };

let server: PreviewServer | ViteDevServer | undefined;
test.afterEach(() => server?.close());

async function expectReplicationAndFailover(page: Page): Promise<void> {
  await page.goto(`http://${address.host}:${address.port}/`);
  await page.getByRole('button', { name: 'Write' }).click();
  await expect(page.getByText('visits = 1')).toHaveCount(3);

  await page.getByRole('button', { name: 'leader' }).click();
  await expect(page.getByRole('button', { name: 'down' })).toBeVisible();
  await expect(page.getByRole('button', { name: 'leader' })).toBeVisible();
}

test('the page works as a plain module script', async ({ page }) => {
  // The preview server sends the project's files unchanged.
  server = await preview({ build: { outDir: root }, configFile: false, preview: address });
  await expectReplicationAndFailover(page);
});

test("the page works with Vite's development server", async ({ page }) => {
  server = await createServer({ root, server: address });
  await server.listen();
  await expectReplicationAndFailover(page);
});

test('the page works when built with Vite', async ({ page }) => {
  await build({ root, build: { reportCompressedSize: false } });
  server = await preview({ root, preview: address });
  await expectReplicationAndFailover(page);
});

test('clients race in a browser, with the module at a URL of its own', async ({ page }) => {
  const installed = '/node_modules/flotilla-sim';
  server = await preview({ build: { outDir: root }, configFile: false, preview: address });
  const path = `${root}${installed}/src/wasm/flotilla_web_bg.wasm`;
  await page.route('**/*.wasm', (route) => route.abort());
  await page.route('**/moved.wasm', (route) => route.fulfill({ path }));
  await page.goto(`http://${address.host}:${address.port}/package.json`);

  const replies = await page.evaluate(async (url) => {
    const { Cluster }: typeof import('./cluster') = await import(url);
    const cluster = await Cluster.create({ clients: 2, wasm: '/moved.wasm' });
    const clients = [cluster.client(), cluster.client()];
    return Promise.all(clients.map((client) => client.command('INCR', 'visits')));
  }, `${installed}/library/cluster.js`);
  expect(replies.sort()).toEqual([1, 2]);
});

/** What an earlier release has left in a browser still opens. */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { ADDRESS } from './browser';
import { alone, command, expect, open, step, time } from './cluster';

const FILE = new URL('../../tests/released/0.5.0/browser.json', import.meta.url);
const { moment, sessionStorage: ofTab, ...ofOrigin } = JSON.parse(await readFile(FILE, 'utf8'));

alone.use({
  storageState: { cookies: [], origins: [{ origin: new URL(ADDRESS).origin, ...ofOrigin }] },
});

const draft = (page: Page) => page.getByRole('textbox', { name: 'Scenario' });

async function continuesTheRun(page: Page): Promise<void> {
  await expect.poll(() => time(page)).toBe(moment.time);
  expect(await step(page)).toBe(moment.step);
  await page.getByRole('button', { name: 'Share' }).click();
  await expect(page.locator('[data-fingerprint]')).toHaveText(moment.fingerprint);
  await page.keyboard.press('Escape');
}

alone('a new tab has the run, the settings and the draft of 0.5.0', async ({ page }) => {
  await open(page);
  await continuesTheRun(page);
  await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');

  await command(page, 'Keys and shapes');
  await expect(page.getByLabel('Use single letters as keys')).not.toBeChecked();
  await page.keyboard.press('Escape');

  await command(page, 'Edit as text');
  await expect(draft(page)).toContainText('# Not run yet');
});

alone('a tab of 0.5.0 that is reloaded has its run and its draft', async ({ page }) => {
  await page.addInitScript((items: { name: string; value: string }[]) => {
    for (const { name, value } of items) sessionStorage.setItem(name, value);
  }, ofTab);
  await open(page);
  await expect(draft(page)).toContainText('# Not run yet');
  await continuesTheRun(page);
});

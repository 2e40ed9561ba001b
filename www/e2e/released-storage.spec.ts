/** What an earlier release has left in a browser still opens. */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { ADDRESS } from './browser';
import { alone, command, expect, open, openHome, step, time, title } from './cluster';

interface Moment {
  time: number;
  step: number;
  fingerprint: string;
}

const draft = (page: Page) => page.getByRole('textbox', { name: 'Scenario' });

async function isAt(page: Page, moment: Moment): Promise<void> {
  await expect.poll(() => time(page)).toBe(moment.time);
  expect(await step(page)).toBe(moment.step);
  await page.getByRole('button', { name: 'Share' }).click();
  await expect(page.locator('[data-fingerprint]')).toHaveText(moment.fingerprint);
  await page.keyboard.press('Escape');
}

for (const release of ['0.5.0', '0.6.0']) {
  const file = new URL(`../../tests/released/${release}/browser.json`, import.meta.url);
  const stored = JSON.parse(await readFile(file, 'utf8'));
  const { moment, recent = [], sessionStorage: ofTab, ...ofOrigin } = stored;

  alone.describe(`the storage of ${release}`, () => {
    alone.use({
      storageState: { cookies: [], origins: [{ origin: new URL(ADDRESS).origin, ...ofOrigin }] },
    });

    alone('a new tab has the run, the settings and the draft', async ({ page }) => {
      await open(page);
      await isAt(page, moment);
      await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');

      await command(page, 'Keys and shapes');
      await expect(page.getByLabel('Use single letters as keys')).not.toBeChecked();
      await page.keyboard.press('Escape');

      await command(page, 'Edit as text');
      await expect(draft(page)).toContainText('# Not run yet');
    });

    alone('a tab that is reloaded has its run and its draft', async ({ page }) => {
      await page.addInitScript((items: { name: string; value: string }[]) => {
        for (const { name, value } of items) sessionStorage.setItem(name, value);
      }, ofTab);
      await open(page);
      await expect(draft(page)).toContainText('# Not run yet');
      await isAt(page, moment);
    });

    for (const run of recent as { name: string; moment: Moment }[]) {
      alone(`Home opens the saved run "${run.name}"`, async ({ page }) => {
        await open(page);
        await openHome(page);
        await page.getByRole('region', { name: 'Your recent runs' }).getByText(run.name).click();
        await expect(title(page)).toHaveText(run.name);
        await isAt(page, run.moment);
      });
    }
  });
}

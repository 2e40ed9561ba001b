/** What an earlier release has left in a browser still opens. */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { ADDRESS } from './browser';
import { command, expect, isolatedTest, open, openHome, title } from './cluster';
import { isAt, type Moment } from './moment';

declare const flotilla: { scenario?: { actions: unknown[] }; undo: () => Promise<void> };

isolatedTest.use({ reducedMotion: 'reduce' });

const draft = (page: Page) => page.getByRole('textbox', { name: 'Scenario' });

for (const release of ['0.5.0', '0.6.0', '0.7.0']) {
  const file = new URL(`../../tests/released/${release}/browser.json`, import.meta.url);
  const stored = JSON.parse(await readFile(file, 'utf8'));
  const { moment, recent = [], sessionStorage: ofTab, ...ofOrigin } = stored;

  isolatedTest.describe(`the storage of ${release}`, () => {
    isolatedTest.use({
      storageState: { cookies: [], origins: [{ origin: new URL(ADDRESS).origin, ...ofOrigin }] },
    });

    isolatedTest('a new tab has the run, the settings and the draft', async ({ page }) => {
      await open(page);
      await isAt(page, moment);
      await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');

      await command(page, 'Shortcuts and legend');
      await expect(page.getByLabel('Use single-letter shortcuts')).not.toBeChecked();
      await page.keyboard.press('Escape');

      await command(page, 'Edit as text');
      await expect(draft(page)).toContainText('# Not run yet');
    });

    isolatedTest('a tab that is reloaded has its run and its draft', async ({ page }) => {
      await page.addInitScript((items: { name: string; value: string }[]) => {
        for (const { name, value } of items) sessionStorage.setItem(name, value);
      }, ofTab);
      await open(page);
      await expect(draft(page)).toContainText('# Not run yet');
      await isAt(page, moment);
    });

    if (recent.length === 0) return;
    isolatedTest('Home opens each saved run', async ({ page }) => {
      await open(page);
      for (const run of recent as { name: string; moment: Moment }[]) {
        await openHome(page);
        await page.getByRole('region', { name: 'Your recent runs' }).getByText(run.name).click();
        await expect(title(page)).toHaveText(run.name);
        await isAt(page, run.moment);
      }
    });
  });
}

/** What a tab has stored before a reload, and where the reload leads. */
interface SavedLocation {
  what: string;
  address: string;
  historyState: number;
  sessionStorage: Record<string, string>;
  moment: Moment;
  hasOpenSteps: boolean;
  lesson?: { id: string; step: string };
  view?: string;
  /** How many actions the run has after the visitor's last one is undone. */
  actionsAfterUndo?: number;
}
const LOCATIONS: SavedLocation[] = JSON.parse(
  await readFile(new URL('../../tests/released/0.7.0/locations.json', import.meta.url), 'utf8'),
);

for (const saved of LOCATIONS) {
  isolatedTest(`a reload restores a location of 0.7.0 ${saved.what}`, async ({ page }) => {
    await page.addInitScript(({ historyState, sessionStorage: items }) => {
      history.replaceState(historyState, '');
      for (const [name, value] of Object.entries(items)) sessionStorage.setItem(name, value);
    }, saved);
    await page.goto(`./${saved.address}`);
    await page.waitForFunction(() => typeof flotilla !== 'undefined' && !!flotilla.scenario);
    await isAt(page, saved.moment);

    const { lesson, view, actionsAfterUndo } = saved;
    const currentStep = page.locator('[aria-current="step"][data-phase]');
    await expect(currentStep).toHaveCount(saved.hasOpenSteps ? 1 : 0);
    if (view) await expect(page).toHaveURL(new RegExp(`[?&]view=${view}`));
    if (lesson) {
      const shown = page.locator(`[data-lesson="${lesson.id}"]`);
      await expect(shown).toHaveAttribute('data-step', lesson.step);
    }

    if (actionsAfterUndo === undefined) return;
    await page.evaluate(() => flotilla.undo());
    await expect
      .poll(() => page.evaluate(() => flotilla.scenario?.actions.length))
      .toBe(actionsAfterUndo);
  });
}

/** The view Logs. `log-axis.spec.ts` tests its folds, and native tests what a server compared. */
import type { Page } from '@playwright/test';
import {
  accessibleInBothThemes,
  atStep,
  choose,
  command,
  expect,
  open,
  panel,
  reload,
  STEPS_OFF,
  server,
  settled,
  test,
} from './cluster';
import { findFlaws } from './flaws';
import { boxOf } from './position';

test.use({ ...STEPS_OFF, reducedMotion: 'reduce' });

const view = (page: Page) => page.getByRole('region', { name: 'The logs' });
const values = (page: Page, name: string): Promise<(string | null)[]> =>
  page
    .locator(`[${name}]`)
    .evaluateAll((all, wanted) => all.map((element) => element.getAttribute(wanted)), name);

async function next(page: Page): Promise<void> {
  await page.getByRole('button', { name: /^(Next|Skip)$/ }).click();
  await settled(page);
}

test('figure 7 fills the stage, and each step draws its subject', async ({ page }) => {
  await open(page, '?scenario=story-figure-7&step=2');
  await atStep(page, 2);
  await expect(page.getByRole('list', { name: 'Logs' })).toHaveCount(1);
  const stage = await boxOf(page.locator('main'));
  const cell = await boxOf(page.locator('[data-log="7"] [data-entry="11"]'));
  expect(cell.y + cell.height - stage.y).toBeGreaterThan(0.85 * stage.height);
  expect(await values(page, 'data-compared')).toEqual(['1 10', '5 12']);
  await expect(page.locator('[data-tag="5"]')).toContainText('term 7 is later than term 6');
  const card = panel(page).locator('[data-evidence]');
  await expect(card.locator('.compared')).toHaveText(['6', '7']);

  await next(page);
  await expect(page.locator('[data-chip][data-kind="append"]')).toHaveCount(6);
  expect(await values(page, 'data-next')).toEqual(Array(6).fill('11'));
  // Only n2, n3 and n6 have room for entry 11.
  await expect(page.locator('.carried')).toHaveCount(3);

  await next(page);
  await expect(page.locator('[data-log="5"] [data-row="removed"] [data-entry]')).toHaveCount(2);

  await next(page);
  expect(await values(page, 'data-next')).toEqual(['10', '5', '12', '12', '8', '4']);
  expect(await values(page, 'data-match')).toEqual(['11', '11']);
  await expect(page.locator('[data-log] .marked')).toHaveCount(0);
  const outline = (index: number) =>
    page
      .locator(`[data-log="7"] [data-entry="${index}"] .shape`)
      .evaluate((shape) => getComputedStyle(shape).stroke);
  // Both entries conflict with the leader's, and have different terms.
  expect(await outline(6)).not.toBe(await outline(7));
  await accessibleInBothThemes(page, 'the view Logs');

  await server(page, 1).click();
  await expect(panel(page).getByRole('heading', { name: 'n1', exact: true })).toBeVisible();
  await expect(page.locator('.folded')).toHaveCount(0);
});

test('no two terms of figure 7 look alike, and none looks like an error', async ({ page }) => {
  await open(page, '?scenario=story-figure-7&step=3');
  for (const colorScheme of ['light', 'dark'] as const) {
    await page.emulateMedia({ colorScheme });
    const hues = await page.locator('main').evaluate((main) => {
      const cells = [...main.querySelectorAll('[data-log] .entry')];
      const byTerm = new Map(cells.map((cell) => [cell.textContent?.trim(), cell]));
      const hueOf = (element: Element, name: string): number => {
        const color = getComputedStyle(element).getPropertyValue(name);
        main.style.color = `oklch(from ${color} l c h)`;
        return Number(/([\d.]+)\)$/.exec(getComputedStyle(main).color)?.[1]);
      };
      return [hueOf(main, '--bad'), ...[...byTerm.values()].map((cell) => hueOf(cell, '--term'))];
    });

    expect(hues).toHaveLength(1 + 8);
    const [error = 0, ...terms] = hues;
    const apart = (a: number, b: number): number => 180 - Math.abs(180 - Math.abs(a - b));
    for (const [at, hue] of terms.entries()) {
      expect(apart(hue, error)).toBeGreaterThan(35);
      for (const other of terms.slice(at + 1)) expect(apart(hue, other)).toBeGreaterThan(20);
    }
  }
});

test('servers are crashed and timed out in Logs, and a link keeps the chosen view', async ({
  page,
}) => {
  await open(page, '?logs=1+2/1+2/1');
  await page.locator('[data-log="3"]').click({ button: 'right' });
  await choose(page, 'Crash');
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
  await page.getByRole('button', { name: 'Time out n1' }).click();
  await expect(page.locator('[data-head="1"]')).toContainText('candidate');
  await expect(view(page)).toBeVisible();
  expect(page.url()).not.toContain('view=');

  await page.getByRole('button', { name: /^View: / }).click();
  await page.getByRole('menu').getByText('Cluster').click();
  await page.getByRole('button', { name: 'Share' }).click();
  await page.getByRole('button', { name: 'Copy link' }).click();
  await expect(page).toHaveURL(/view=cluster.*#s1=/);
  await reload(page);
  await expect(page.getByRole('group', { name: 'The cluster' })).toBeVisible();
});

test('a snapshot travels to the follower that needs it', async ({ page }) => {
  await open(page, '?scenario=story-catch-up&view=logs&step=7');
  await expect(page.locator('[data-log="3"] [data-needed="6"]')).toBeVisible();
  await expect(page.locator('[data-tag="3"]')).toHaveText('from n1: snapshot to 9');
  await expect(page.locator('[data-cache="3"]')).toHaveText('applied 5 · visits = 1');
});

test("another cluster's data is one bar, with the key that Why? explains", async ({ page }) => {
  await open(page, '?scenario=another-life-believed');
  await page.keyboard.press('End');
  await command(page, 'Show Summary');
  await page.getByRole('button', { name: 'Why?' }).first().click();
  await command(page, 'Show Logs');

  const key = /reads (\S+) from its own cache/.exec(await panel(page).innerText())?.[1];
  await expect(page.locator('[data-row="cache"] .bar')).toContainText(`${key}: no key`);
  await expect(view(page).locator('text:is(.bad, .wrong), .bad .applied')).toHaveCount(0);
});

test('nine servers are legible on a laptop, on a phone and in an article', async ({ page }) => {
  const logs = '1+1+2/1+1+2+2/1/1+1/1+3/1+1+2/1/1+1+2/1+1';
  await open(page, `?logs=${logs}`);
  await page.keyboard.press('Escape');
  const isLegible = (): Promise<void> =>
    expect(async () => expect(await page.evaluate(findFlaws)).toEqual([])).toPass({
      timeout: 20_000,
    });
  for (const [width, height] of [
    [1280, 680],
    [390, 844],
  ] as const) {
    await page.setViewportSize({ width, height });
    await isLegible();
  }

  await page.setViewportSize({ width: 720, height: 640 });
  await open(page, '?embed&scenario=story-figure-7&step=5');
  await expect(page.locator('[data-next]')).toHaveCount(6);
  await isLegible();
});

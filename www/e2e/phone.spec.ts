/** On a phone, a step shows what its text is about, and its controls stay in reach. */
import type { Page } from '@playwright/test';
import { cutCommand } from '../src/drawing/fit-text';
import { choose, expect, goTo, notice, open, openLesson, panel, server, test } from './cluster';
import { boxOf } from './position';

test.use({ viewport: { width: 390, height: 844 } });

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

test("a card leaves a lesson its buttons, and makes way for the goal's result", async ({
  page,
}) => {
  await openLesson(page, 'membership');
  await server(page, 4).click();
  await expect(panel(page)).toBeVisible();
  for (const name of ['Show me', 'Hint'])
    await expect(button(page, name)).toBeInViewport({ ratio: 1 });

  await button(page, 'Make a voter').click();
  await expect(panel(page)).toHaveCount(0);
  await expect(page.getByText('The list of members is an entry')).toBeInViewport({ ratio: 1 });
  await expect(page.locator('main [data-log]')).toHaveCount(5);
});

test('a lesson shows its figures', async ({ page }) => {
  await openLesson(page, 'advisor');
  await expect(page.locator('[data-facts]')).toBeInViewport({ ratio: 1 });
});

test("the model's state fits into its shape", async ({ page }) => {
  await open(page, '?scenario=model-lies');
  await goTo(page, 2_000_000);
  await page.locator('[data-model]').click();
  await button(page, 'not a number').click();
  const model = page.locator('[data-model="not-a-number"]');
  await expect(model).toBeVisible();
  const shape = await boxOf(model.locator('.box'));
  for (const line of await model.locator('text').all())
    expect((await boxOf(line)).width).toBeLessThan(shape.width);
});

test('an exercise shows the logs, the replies and the time', async ({ page }) => {
  await open(page, '?exercise=predict-a-partition');
  await expect(page.locator('main [data-log]')).toHaveCount(5);
  await expect(page.locator('[data-client-line="1"]')).toContainText('OK');
  await expect(page.locator('output[data-time]')).toBeInViewport({ ratio: 1 });
});

test('a task stays open while a fault is chosen', async ({ page }) => {
  await open(page, '?exercise=stale-read');
  await page.getByRole('radio').last().check();
  await button(page, 'Confirm answers').click();
  await button(page, 'Break something').click();
  await choose(page, 'Isolate');
  await server(page, 3).click();
  await expect(page.getByRole('region', { name: 'Your actions' })).toContainText('network cut');
});

test('every fault is within the width of its menu', async ({ page }) => {
  await open(page, '?scenario=leader-crash');
  await button(page, 'Break something').click();
  await page.getByRole('menuitem', { name: 'All faults' }).click();
  const heal = page.getByRole('menuitem', { name: 'Heal network' });
  await heal.scrollIntoViewIfNeeded();
  await expect(heal).toBeInViewport({ ratio: 1 });
  const hidden = await page
    .getByRole('menu')
    .evaluate((menu) => menu.scrollWidth - menu.clientWidth);
  expect(hidden).toBe(0);
});

test('a notice covers no server', async ({ page }) => {
  await open(page, '?scenario=story-write&step=99');
  await expect(notice(page)).toContainText('names no step');
  await expect(async () => {
    const toast = await boxOf(page.locator('.toast'));
    const crown = await boxOf(page.locator('[data-node] .crown'));
    expect(crown.y).toBeGreaterThanOrEqual(toast.y + toast.height);
  }).toPass();
});

test('a command is not cut to the stub of a word', () => {
  expect(cutCommand('GET color from n3, maybe stale', 157, 13)).toBe('GET color from n3…');
  expect(cutCommand('SET pet ox…', 157, 13)).toBe('SET pet ox…');
});

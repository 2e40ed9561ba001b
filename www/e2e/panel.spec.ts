/** The panel of the steps and its neighbors, in small windows. */
import { cutName, cutTo } from '../src/drawing/fit-text';
import { shorten } from '../src/drawing/format';
import { atStep, command, expect, notice, open, panel, test } from './cluster';
import { boxOf } from './position';

test('a short window shows one whole step, and the list on demand', async ({ page }) => {
  await page.setViewportSize({ width: 1366, height: 650 });
  await open(page, '?scenario=story-reconcile&step=3');
  const steps = panel(page).locator('[data-phase]:visible');
  const next = panel(page).getByRole('button', { name: 'Next' });
  await expect(steps).toBeInViewport({ ratio: 1 });
  await expect(steps.locator('[data-evidence]')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Show the steps' })).toHaveCount(0);
  const place = await boxOf(next);

  await panel(page).getByRole('button', { name: 'All steps' }).click();
  await expect(steps).toHaveCount(7);
  await steps.first().getByRole('button').click();
  await atStep(page, 1);
  await expect(steps).toHaveCount(1);
  expect(await boxOf(next)).toEqual(place);

  await page.setViewportSize({ width: 1440, height: 900 });
  // The third step asks a question, which the later titles would answer.
  await expect(steps).toHaveCount(3);
  await expect(page.locator('[data-step-count]')).toHaveText('Step 1 of 7');
});

test('only committed entries are filled, muted or not', async ({ page }) => {
  await open(page, '?scenario=story-write&step=4');
  await atStep(page, 4);
  const hollow = await panel(page).evaluate((card) => getComputedStyle(card).backgroundColor);
  const fillsOf = (entries: string): Promise<string[]> =>
    page
      .locator(`${entries} .shape`)
      .evaluateAll((shapes) => [...new Set(shapes.map((shape) => getComputedStyle(shape).fill))]);

  expect(await fillsOf('.stored:not(.committed, .folded)')).toEqual([hollow]);
  const committed = await fillsOf('.committed');
  expect(committed, 'muted and marked').toHaveLength(2);
  expect(committed).not.toContain(hollow);
});

test("a phone's sheet leaves room for notices and the names of lanes", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 664 });
  await open(page, '?scenario=story-figure-8&step=99');
  await expect(notice(page)).toContainText('names no step');
  await atStep(page, 1);
  await expect(page.getByRole('textbox', { name: 'Command' })).toHaveCount(0);

  await command(page, 'Show Sequence');
  const first = await boxOf(page.locator('[data-lane="n1"]'));
  const second = await boxOf(page.locator('[data-lane="n2"]'));
  expect(second.x).toBeGreaterThanOrEqual(first.x + first.width);
});

test('a shortened text keeps its emoji whole', () => {
  for (const emoji of ['😀', '👍🏽', '🇩🇪', '👨‍👩‍👧']) {
    expect(shorten(emoji.repeat(4), 4)).toBe(emoji.repeat(4));
    expect(shorten(emoji.repeat(5), 4)).toBe(`${emoji.repeat(3)}…`);
    expect(cutTo(emoji.repeat(5), 40, 10)).toBe(`${emoji.repeat(3)}…`);
    expect(cutName(emoji.repeat(5), 40, 10)).toBe(`…${emoji.repeat(3)}`);
  }
});

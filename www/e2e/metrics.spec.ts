/** The numbers of all servers: over time, beside each other, and in words. */
import type { Page } from '@playwright/test';
import {
  accessibleInBothThemes,
  BUSY,
  command,
  drop,
  expect,
  fits,
  goTo,
  leader,
  open,
  SMALL,
  settled,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

const number = (page: Page, chart: string) => page.locator(`[data-number="${chart}"]`);
const chart = (page: Page, id: string) => page.locator(`[data-chart="${id}"]`);
const cell = (page: Page, measure: string, id: number) =>
  page.locator(`[data-measure="${measure}"] td`).nth(id - 1);

async function busy(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'busy.toml', BUSY);
  await page.keyboard.press('End');
  await expect.poll(() => time(page)).toBe(4_000_000);
}

async function allCharts(page: Page): Promise<void> {
  await page.keyboard.press('g');
  await page.getByRole('button', { name: /^Show \d+ more charts$/ }).click();
}

test('the small charts are folded, and none is empty', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 1_000_000);
  await page.keyboard.press('g');
  await expect(chart(page, 'lag')).toBeVisible();
  await expect(chart(page, 'term')).toHaveCount(0);

  await allCharts(page);
  await expect(chart(page, 'term')).toBeVisible();
  await expect(chart(page, 'hits').or(page.getByText('Nothing to measure'))).toHaveCount(0);
});

test('two large charts come first, and all show the numbers of the moment shown', async ({
  page,
}) => {
  await busy(page);
  await allCharts(page);
  await expect(page.locator('[data-chart]')).toHaveCount(12);
  await expect(chart(page, 'lag')).toContainText('n3, now');

  const stage = await page.locator('main').boundingBox();
  const caption = await page.locator('[data-present]').boundingBox();
  const thumbnail = await boxOf(chart(page, 'term'));
  for (const id of ['wait', 'lag']) {
    const box = await chart(page, id).boundingBox();
    expect(box?.width).toBeGreaterThan(2 * thumbnail.width);
    expect(box?.height).toBeGreaterThan(thumbnail.height);
    expect((box?.y ?? 0) + (box?.height ?? 0)).toBeLessThanOrEqual(caption?.y ?? 0);
    expect((box?.x ?? 0) + (box?.width ?? 0)).toBeLessThan((stage?.x ?? 0) + (stage?.width ?? 0));
  }
  await expect(chart(page, 'term').locator('[data-tick]')).toHaveText(['0 s', '2 s', '4 s']);
  await expect(chart(page, 'disk').locator('[data-fault]')).toHaveCount(2);
  await expect(page.getByRole('list', { name: 'Faults' })).toContainText('2.000 s n3 crashes');

  const newest = await number(page, 'committed').textContent();
  expect(Number(newest)).toBeGreaterThan(20);
  await goTo(page, 1_000_000);
  await expect(number(page, 'committed')).not.toHaveText(newest ?? '');
  await expect(number(page, 'hits')).toHaveText(/^\d+%$/);

  await goTo(page, 300_000);
  await expect(number(page, 'hits')).toHaveText('–');
  await goTo(page, 2_900_000);
  await command(page, 'c1: Workload');
  // The card is drawn with the moment, but the charts ask for their numbers afterwards.
  const inCard = (await page.locator('[data-hits]').textContent()) ?? '';
  await expect(number(page, 'hits')).toHaveText(/now, (\d+%) of/.exec(inCard)?.[1] ?? inCard);
});

test('the line in the charts is the position of the timeline, and can be dragged', async ({
  page,
}) => {
  await busy(page);
  await allCharts(page);
  const newest = await number(page, 'committed').textContent();
  await chart(page, 'requests').scrollIntoViewIfNeeded();
  const line = chart(page, 'requests').locator('.now');
  const plot = await boxOf(chart(page, 'requests').locator('.plot'));
  const before = await boxOf(line);
  const y = plot.y + 30;
  await page.mouse.move(before.x, y);
  await page.mouse.down();
  await page.mouse.move(plot.x + 60, y, { steps: 5 });
  await page.mouse.up();
  await expect.poll(() => time(page)).toBeLessThan(2_500_000);

  await settled(page);
  const after = await line.boundingBox();
  expect(Math.abs((after?.x ?? 0) - plot.x - 60)).toBeLessThan(3);
  await expect(number(page, 'committed')).not.toHaveText(newest ?? '');
  // What follows stays visible, so that the line can be dragged back.
  const lines = await chart(page, 'requests').locator('.line').first().boundingBox();
  expect((lines?.x ?? 0) + (lines?.width ?? 0)).toBeGreaterThan((after?.x ?? 0) + 60);
});

test('the selected server is in black, else the leader', async ({ page }) => {
  await busy(page);
  await allCharts(page);
  const id = await page
    .locator('[data-log]')
    .filter({ hasText: 'leader' })
    .first()
    .getAttribute('data-log');
  const chosen = chart(page, 'committed').locator('text.chosen');
  await expect(chosen).toHaveText(`n${id}`);
  await page.keyboard.press('3');
  await expect(chosen).toHaveText('n3');
  await expect(number(page, 'committed')).toHaveText('n3 is down');

  // At time 0, no server has started yet.
  await page.keyboard.press('Escape');
  await goTo(page, 0);
  await expect(page.getByText('Thick lines')).toContainText('numbers: n1.');
});

test('the same numbers stand in a table', async ({ page }) => {
  await busy(page);
  await allCharts(page);
  await page.getByRole('button', { name: 'Cache size' }).click();
  const table = page.getByRole('table', { name: 'Cache size' });
  const newest = table.getByRole('row', { name: '4.000 s' });
  await expect(newest).toBeVisible();
  await expect(newest.getByRole('cell').nth(2)).toHaveText('–');
  await page.getByRole('combobox', { name: 'Measure' }).selectOption('Hit rate');
  await expect(page.getByRole('table', { name: 'Hit rate' })).toContainText('%');
  await page.getByRole('button', { name: 'Show the charts' }).click();
  await expect(page.locator('[data-chart]')).toHaveCount(12);
});

test('servers are compared with their leader', async ({ page }) => {
  await busy(page);
  const id = Number(await leader(page).first().getAttribute('data-node'));
  await page.keyboard.press('Shift+G');
  await expect(cell(page, 'Status', id)).toHaveText('leader');
  await expect(cell(page, 'Status', 3)).toHaveText('down');
  await expect(cell(page, 'Term', 3)).toHaveText('–');
  const sent = cell(page, 'Messages sent', id === 2 ? 1 : 2);
  await expect(sent).toContainText('−');

  await sent.getByRole('button').focus();
  await expect(page.locator('[data-exact]')).toContainText(
    /Messages sent of n\d: .* less than the leader/,
  );

  const all = await page.locator('[data-measure]').count();
  await page.getByRole('checkbox', { name: 'Only differences from the leader' }).check();
  expect(await page.locator('[data-measure]').count()).toBeLessThan(all);
});

test('screen readers get the cluster in words', async ({ page }) => {
  await busy(page);
  const words = page.getByRole('region', { name: 'Summary' });
  await expect(words).toContainText('4.000 s, paused.');
  await expect(words).toContainText(/n\d leads term \d/);
  await expect(words).toContainText('n3, crashed');
  await expect(words).toContainText('The link between n1 and n2 is cut.');
  await expect(words).toContainText(/(\d+ messages? in flight: .*, \d)|No messages in flight/);
  await expect(words.getByRole('list', { name: 'Latest events' })).toContainText(/At \d/);
  await page.keyboard.press('1');
  await page.keyboard.press('z');
  await settled(page);
  await expect(words).toContainText(/n1, [^,]+, paused/);
  await expect(words.locator('[aria-live="polite"]')).toContainText('n1 pauses');
});

for (const width of [390, 1280]) {
  test(`axe finds nothing in the charts and the comparison, in both themes, ${width} px`, async ({
    page,
  }) => {
    await page.setViewportSize({ width, height: 844 });
    await busy(page);
    await allCharts(page);
    await expect(chart(page, 'writes')).toBeVisible();
    await accessibleInBothThemes(page, 'charts');
    await fits(page, 'charts');
    await page.keyboard.press('Shift+G');
    await expect(page.locator('[data-measure="Status"]')).toBeAttached();
    await accessibleInBothThemes(page, 'comparison');
    await fits(page, 'comparison');
  });
}

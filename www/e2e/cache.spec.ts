/**
 * The cache: what clients ask of it, how it fills, what it evicts, and a model that can't be
 * trusted.
 */
import type { Page } from '@playwright/test';
import {
  card,
  drop,
  expect,
  FULL,
  fasten,
  goTo,
  leader,
  open,
  panel,
  playUntil,
  SMALL,
  STEPS_OFF,
  test,
} from './cluster';

test.use(STEPS_OFF);

/** Opens a cache that is nearly full, and clients at work. */
async function atWork(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'full.toml', FULL);
  await goTo(page, 500_000);
  await fasten(page, 60);
  await page.keyboard.press('Shift+1');
  await panel(page).getByRole('button', { name: 'Workload', exact: true }).click();
  await panel(page).getByRole('spinbutton', { name: 'Keys', exact: true }).fill('80');
  await panel(page).getByRole('button', { name: 'Start', exact: true }).click();
}

async function openCache(page: Page): Promise<void> {
  await card(page, Number(await leader(page).getAttribute('data-node')), 'Cache');
}
const SLOW = { timeout: 60_000 };

test('a workload fills the cache, and the map shows what is evicted next', async ({ page }) => {
  await atWork(page);
  await playUntil(page, () =>
    expect(page.locator('[data-hits]')).toContainText(/Hit rate: \d+% now/, SLOW),
  );
  await openCache(page);
  const next = page.getByRole('button', { name: /, number 1 to be evicted$/ });
  await playUntil(page, () => expect(next).toBeVisible(SLOW));
  await next.click();
  const key = (await next.getAttribute('data-block')) ?? '';
  await expect(page.locator('[data-chosen]')).toContainText(key);
  await expect(page.locator('[data-chosen]')).toContainText(/\d+ bytes,\s+\d+ recent uses?/);
});

test('the map of a few small keys names them, and shades equal use alike', async ({ page }) => {
  await open(page);
  const writes = 'actions = [{ at = "400ms", do = "write", client = 1, keys = 3, prefix = "k" }]';
  await drop(page, 'few.toml', `${SMALL}${writes}`);
  await goTo(page, 700_000);
  await openCache(page);
  const blocks = page.locator('[data-block]');
  await expect(blocks).toHaveText(['1 k1', '2 k2', '3 k3']);
  await expect(blocks).toContainClass(['heat-0', 'heat-0', 'heat-0']);
  const cutOff = await blocks
    .locator('span')
    .evaluateAll((names) => names.filter((name) => name.scrollWidth > name.clientWidth).length);
  expect(cutOff).toBe(0);
});

test('eviction policy and capacity change on all servers while they run', async ({ page }) => {
  await atWork(page);
  await panel(page).getByRole('combobox', { name: 'Eviction policy' }).selectOption('LRU');
  const capacity = panel(page).getByRole('spinbutton', { name: 'Capacity, bytes' });
  await capacity.fill('2500');
  await capacity.press('Tab');

  // The followers apply the changes a moment after the leader.
  await goTo(page, 1_000_000);
  await openCache(page);
  for (const id of [1, 2, 3]) {
    await card(page, id);
    await expect(page.locator('[data-policy]'), `of n${id}`).toHaveAttribute('data-policy', 'lru');
    await expect(panel(page).getByText('of 2.5 kB'), `of n${id}`).toBeVisible();
  }
});

test('the leader stops asking a model that lies, and tries again later', async ({ page }) => {
  await atWork(page);
  await playUntil(page, () => expect(page.locator('[data-model]')).toBeVisible(SLOW));
  await page.locator('[data-model]').click();
  const leads = panel(page).locator('dt:text("The leader") + dd');
  await panel(page).getByRole('button', { name: 'not a number' }).click();
  await expect(page.locator('[data-model="not-a-number"]')).toHaveCount(1);
  await playUntil(page, () =>
    expect(leads).toHaveText(/^stops asking for .+, \d+ bad answers in a row$/, SLOW),
  );
  await panel(page).getByRole('button', { name: 'works' }).click();
  await playUntil(page, () => expect(leads).toHaveText(/^(has asked \d+ times|waits .*)$/, SLOW));
});

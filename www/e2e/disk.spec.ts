/** Someone looks at the disk of a server and damages it. */
import type { Page } from '@playwright/test';
import {
  accessible,
  card,
  drop,
  expect,
  fasten,
  fits,
  goTo,
  open,
  panel,
  playUntil,
  SMALL,
  STEPS_OFF,
  server,
  test,
} from './cluster';

test.use(STEPS_OFF);

test.beforeEach(async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 500_000);
  await card(page, 3, 'Disk');
});

const tool = (page: Page, name: string) => panel(page).getByRole('button', { name, exact: true });

/**
 * Goes from the disk back to the server's card, restarts the server, and opens the report of its
 * start.
 */
async function restart(page: Page): Promise<void> {
  await tool(page, 'Back').click();
  await tool(page, 'Restart').click();
  await expect(server(page, 3)).not.toHaveAttribute('data-state', 'down');
  await panel(page).getByRole('button', { name: 'Recovery' }).click();
}

test('after its disk was wiped, a server has no vote until it has caught up', async ({ page }) => {
  await expect(tool(page, 'Wipe')).toBeDisabled();
  await tool(page, 'Crash').click();
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
  await expect(page.locator('[data-crash]')).toBeVisible();

  await tool(page, 'Wipe').click();
  await expect(panel(page)).toContainText('The disk is empty.');
  await restart(page);
  await expect(server(page, 3)).toContainText('vote on hold');
  const outcome = page.locator('[data-outcome]');
  await expect(outcome).toContainText('It may have lost data, so its vote is on hold.');

  await fasten(page, 16);
  await playUntil(page, async () => {
    await expect(outcome).toContainText('its vote counts again');
  });
  await expect(server(page, 3)).toContainText('follower');
});

test('a server finds a flipped bit when it restarts', async ({ page }) => {
  const log = panel(page).locator('[data-kind="segment"]').first();
  await log.click();
  await expect(log).toHaveAttribute('aria-pressed', 'true');
  await page.getByRole('spinbutton', { name: 'in byte' }).fill('20');
  await tool(page, 'Flip a bit').click();
  await expect(panel(page).locator('fieldset')).toContainText('damaged');
  await tool(page, 'Kill').click();
  await restart(page);
  await expect(page.locator('[data-outcome]')).toContainText('may have lost data');
});

test('the tools need their numbers, list a saved copy, and fill the disk', async ({ page }) => {
  await panel(page).locator('[data-kind="segment"]').first().click();
  const byte = page.getByRole('spinbutton', { name: 'in byte' });
  await byte.clear();
  await tool(page, 'Flip a bit').click();
  // The browser focuses the field that it refuses.
  await expect(byte).toBeFocused();

  await tool(page, 'Save a disk copy').click();
  await expect(page.getByLabel('Disk copy')).toHaveValue('n3 at 500 ms');

  await tool(page, 'Full').click();
  await expect(tool(page, 'Full')).toHaveAttribute('aria-pressed', 'true');
  await expect(panel(page)).toContainText(/([\d.]+ \w+) of \1/);
});

test('the disk is accessible and fits a phone', async ({ page }) => {
  await panel(page).locator('[data-kind="segment"]').first().click();
  await accessible(page);
  await page.setViewportSize({ width: 390, height: 844 });
  await fits(page);
});

test('on a phone, a tap on a file shows how to damage it', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await page.locator('[data-file]').first().click();
  await expect(tool(page, 'Flip a bit')).toBeInViewport();
  await expect(tool(page, 'Remove file')).toBeInViewport();
});

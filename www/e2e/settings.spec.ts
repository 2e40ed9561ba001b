/** A person changes settings, sees them take effect and is told which values can't be. */

import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import {
  accessible,
  command,
  drop,
  expect,
  fits,
  leader,
  open,
  panel,
  SMALL,
  server,
  step,
  stepUntil,
  test,
  time,
} from './cluster';

const field = (page: Page, path: string) => page.locator(`[data-setting="${path}"]`);
const box = (page: Page, path: string) => field(page, path).getByRole('textbox');
const HEARTBEAT = 'raft.heartbeat_interval';
const SHORTEST = 'raft.election_timeout_min';
const LONGEST = 'raft.election_timeout_max';

async function openSettings(page: Page, scenario = SMALL): Promise<void> {
  await open(page);
  await drop(page, 'small.toml', scenario);
  await page.keyboard.press(',');
  await expect(page.getByRole('searchbox', { name: 'Find a setting' })).toBeFocused();
}

const unfold = (page: Page) => page.getByRole('button', { name: /^Show \d+ more/ }).click();

async function write(page: Page, path: string, value: string): Promise<void> {
  await box(page, path).fill(value);
  await page.keyboard.press('Enter');
}

async function saved(page: Page): Promise<string> {
  const saving = page.waitForEvent('download');
  await page.keyboard.press('Control+s');
  return readFile(await (await saving).path(), 'utf8');
}

/** How many events there are until the end of the scenario. */
async function events(page: Page): Promise<number> {
  await page.keyboard.press('Escape');
  await page.keyboard.press('End');
  await expect.poll(() => time(page)).toBe(2_000_000);
  return step(page);
}

test('a faster heartbeat takes effect at the same moment, and only it is saved', async ({
  page,
}) => {
  await openSettings(page);
  const before = await saved(page);
  await page.keyboard.press('Escape');
  await stepUntil(page, '[data-state="leader"]');
  const moment = await time(page);

  await page.keyboard.press(',');
  await write(page, HEARTBEAT, '10ms');
  await expect(field(page, HEARTBEAT)).toContainText('changed');
  await expect(panel(page)).toContainText('1 changed');
  await expect.poll(() => time(page)).toBe(moment);
  await expect(leader(page)).toHaveCount(1);
  expect(await saved(page)).toBe(`${before}\n[raft]\nheartbeat_interval = "10ms"\n`);

  await page.getByRole('button', { name: 'Share' }).click();
  await page.getByRole('button', { name: 'Copy link' }).click();
  await expect.poll(() => new URL(page.url()).hash).toContain('#s1=');
  await page.reload();
  await expect(server(page, 1)).toBeVisible();
  await page.keyboard.press(',');
  await expect(box(page, HEARTBEAT)).toHaveValue('10ms');

  await page.getByRole('button', { name: `Reset ${HEARTBEAT} to 50ms` }).click();
  expect(await saved(page)).toBe(before);
  await expect(box(page, HEARTBEAT)).toHaveValue('50ms');
  await expect(field(page, HEARTBEAT)).not.toContainText('changed');
});

test('Ctrl S saves a change that the core has yet to answer', async ({ page }) => {
  await openSettings(page, `${SMALL}[raft]\nheartbeat_interval = "10ms"\n`);
  const saving = page.waitForEvent('download');
  await page.getByRole('button', { name: `Reset ${HEARTBEAT} to 50ms` }).evaluate(async (reset) => {
    reset.dispatchEvent(new MouseEvent('click', { bubbles: true }));
    await Promise.resolve();
    dispatchEvent(new KeyboardEvent('keydown', { key: 's', ctrlKey: true }));
  });
  expect(await readFile(await (await saving).path(), 'utf8')).not.toContain('heartbeat');
});

test('a shorter heartbeat interval means more heartbeats', async ({ page }) => {
  await openSettings(page, SMALL.replace('60s', '2s'));
  const usual = await events(page);
  await page.keyboard.press('Home');
  await page.keyboard.press(',');
  await write(page, HEARTBEAT, '5ms');
  await expect(field(page, HEARTBEAT)).toContainText('changed');
  expect(await events(page)).toBeGreaterThan(2 * usual);
});

test('an impossible value is explained at its field, and the run stays as it was', async ({
  page,
}) => {
  await openSettings(page);
  await unfold(page);
  await write(page, 'storage.segment_bytes', '1');
  const wrong = field(page, 'storage.segment_bytes');
  await expect(wrong).toContainText(
    'storage.segment_bytes is 1, but must be between 256 and 1073741824',
  );
  await expect(box(page, 'storage.segment_bytes')).toHaveAttribute('aria-invalid', 'true');
  await expect(page.getByRole('alert')).toHaveCount(0);

  await write(page, HEARTBEAT, 'soon');
  await expect(field(page, HEARTBEAT)).toContainText('must be a number and its unit');
  await expect(wrong).toContainText('must be between');

  // Esc takes back what is written here, and the panel stays open.
  await page.keyboard.press('Escape');
  await expect(box(page, HEARTBEAT)).toHaveValue('50ms');
  await expect(field(page, HEARTBEAT)).not.toContainText('must be');

  // Other settings don't wait for the wrong one.
  await write(page, 'cache.key_bytes', '128');
  await expect(field(page, 'cache.key_bytes')).toContainText('changed');
  await expect(wrong).toContainText('must be between');
  expect(await saved(page)).toContain('[cache]\nkey_bytes = 128\n');
  await page.getByRole('button', { name: 'Reset storage.segment_bytes' }).click();
  await expect(wrong).not.toContainText('must be');
});

test('settings that depend on each other wait for each other', async ({ page }) => {
  await openSettings(page);
  await write(page, HEARTBEAT, '100ms');
  const told = 'must be at least twice heartbeat_interval (100ms)';
  await expect(field(page, HEARTBEAT)).toContainText(told);
  await expect(field(page, HEARTBEAT)).toContainText('not applied');
  await expect(field(page, SHORTEST)).toContainText(told);

  await write(page, SHORTEST, '400ms');
  await expect(field(page, LONGEST)).toContainText('must be above election_timeout_min (400ms)');
  await write(page, LONGEST, '0.8s');
  for (const path of [HEARTBEAT, SHORTEST, LONGEST]) {
    await expect(field(page, path)).toContainText('changed');
    await expect(field(page, path)).not.toContainText('must be');
  }
  await expect(box(page, LONGEST)).toHaveValue('800ms');

  await page.getByRole('button', { name: 'Reset all' }).click();
  await expect(box(page, HEARTBEAT)).toHaveValue('50ms');
  await expect(page.getByText('changed', { exact: true })).toHaveCount(0);
});

test('a time without a unit is in milliseconds, and its field stays open', async ({ page }) => {
  await openSettings(page);
  await page.keyboard.press('Escape');
  await server(page, 3).click();
  await page.keyboard.press(',');
  await page.getByRole('searchbox').fill('raft.heartbeat_interval');
  await write(page, HEARTBEAT, '100');
  // The other setting of the conflict is shown below.
  const fields = page.locator('[data-setting]');
  await expect(fields).toHaveCount(2);
  await expect(fields.first()).toContainText('must be at least twice heartbeat_interval (100ms)');
  await write(page, HEARTBEAT, '20');
  await expect(field(page, HEARTBEAT)).toContainText('changed');
  await expect(box(page, HEARTBEAT)).toHaveValue('20ms');
});

test('a switch takes effect at once', async ({ page }) => {
  await openSettings(page);
  await unfold(page);
  const preVote = field(page, 'raft.pre_vote');
  await preVote.getByRole('checkbox').uncheck();
  await expect(preVote).toContainText('changed');
  expect(await saved(page)).toContain('\n[raft]\npre_vote = false\n');
  await preVote.getByRole('button', { name: /^Reset/ }).click();
  await expect(preVote.getByRole('checkbox')).toBeChecked();
});

test("eight settings come first, and one switch gives a real server's defaults", async ({
  page,
}) => {
  await openSettings(page, `${SMALL}[raft]\ntrailing_entries = 0\n`);
  await expect(page.locator('[data-setting]')).toHaveCount(8);
  await expect(page.locator('[data-setting]').first()).toHaveAttribute('data-setting', SHORTEST);
  await expect(panel(page)).not.toContainText('changed');
  const before = await saved(page);

  const real = page.getByRole('checkbox', { name: 'As on a real server' });
  await real.click();
  await expect(real).toBeChecked();
  await expect(box(page, HEARTBEAT)).toHaveValue('25ms');
  expect(await saved(page)).toMatch(/\nas_on_real_server = true\n$/);

  await real.click();
  await expect(real).not.toBeChecked();
  expect(await saved(page)).toBe(before);
  await unfold(page);
  await expect(field(page, 'raft.trailing_entries')).toContainText('set by this run');
});

test('a setting is found by its explanation, here and in Find anything', async ({ page }) => {
  await openSettings(page);
  await page.getByRole('searchbox').fill('no such words');
  await expect(panel(page)).toContainText('No setting matches "no such words".');
  await page.getByRole('searchbox').fill('sends heartbeats');
  await expect(page.locator('[data-setting]')).toHaveCount(1);
  await expect(field(page, HEARTBEAT)).toBeVisible();
  await page.keyboard.press('Escape');
  await command(page, 'Setting: Heartbeat interval');
  await expect(box(page, HEARTBEAT)).toBeFocused();
  await page.keyboard.type('20ms');
  await page.keyboard.press('Enter');
  await expect(field(page, HEARTBEAT)).toContainText('changed');
});

test('the number of servers is found in the settings', async ({ page }) => {
  await openSettings(page);
  await page.getByRole('searchbox').fill('servers');
  await panel(page).getByRole('button', { name: '5 servers' }).click();
  await expect(page.locator('[data-node]')).toHaveCount(5);
});

test('a server that is clicked replaces the settings, and Back returns to them', async ({
  page,
}) => {
  await openSettings(page);
  await server(page, 2).click();
  await expect(panel(page).getByRole('heading', { name: 'n2' })).toBeVisible();
  await expect(page.getByRole('searchbox')).toHaveCount(0);
  await panel(page).getByRole('button', { name: 'Back' }).click();
  await expect(page.getByRole('searchbox', { name: 'Find a setting' })).toBeVisible();
});

for (const theme of ['light', 'dark'] as const) {
  for (const width of [390, 1280]) {
    test(`axe finds nothing in the settings, ${theme}, ${width} px`, async ({ page }) => {
      await page.emulateMedia({ colorScheme: theme });
      await page.setViewportSize({ width, height: 844 });
      await openSettings(page);
      await unfold(page);
      await write(page, 'cache.key_bytes', '128');
      await expect(field(page, 'cache.key_bytes')).toContainText('changed');
      await write(page, HEARTBEAT, '100ms');
      await expect(field(page, HEARTBEAT)).toContainText('must be');
      await accessible(page);
      await fits(page);
      await panel(page).getByRole('button', { name: 'Close' }).click();
      await expect(panel(page)).toHaveCount(0);
    });
  }
}

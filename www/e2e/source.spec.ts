/**
 * A reader opens the rule that decided. `core/view` tests which lines and numbers each decision
 * has.
 */
import type { Page } from '@playwright/test';
import {
  accessibleInBothThemes,
  command,
  drop,
  expect,
  open,
  openHome,
  panel,
  SMALL,
  STEPS_OFF,
  settled,
  stepUntil,
  test,
  title,
} from './cluster';

test.use(STEPS_OFF);

const button = (page: Page, name: string) => panel(page).getByRole('button', { name, exact: true });
const marked = (page: Page, text: string) =>
  page.locator('[data-source] .marked', { hasText: text });
const numbers = (page: Page) => page.locator('[data-numbers]');

/** n3 lacks a write, and is the first to ask for votes. */
const LAGGING = `${SMALL.replace('seed = 5', 'seed = 11')}actions = [
  { at = "400ms", do = "crash", node = 3 },
  { at = "410ms", do = "put", client = 1, key = "color", value = "blue" },
  { at = "800ms", do = "crash", node = 1 },
  { at = "810ms", do = "restart", node = 3 },
]
`;

/** Opens the rule of the last event of this kind until a moment. */
async function showRule(page: Page, scenario: string, kind: string, until: number): Promise<void> {
  await open(page);
  await drop(page, 'small.toml', scenario);
  await expect(title(page)).toHaveText('Small');
  await page.evaluate(`flotilla.goTo(${until})`);
  await page.keyboard.press('e');
  await button(page, 'Detail').click();
  await page.locator(`[data-event][data-kind="${kind}"]`).last().press('w');
  await button(page, 'Show the rule').click();
}

test('a rule closes when the crash that led to its decision is undone', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
  await command(page, 'Crash the leader');
  await expect(page.locator('[data-state="down"]')).toBeVisible();
  await stepUntil(page, '[data-state="leader"]');
  await page.keyboard.press('w');
  await button(page, 'Show the rule').click();
  await expect(marked(page, 'Election::Won')).toBeVisible();

  await page.keyboard.press('ControlOrMeta+z');

  await expect(page.locator('[data-source]')).toBeHidden();
});

test('Why? leads to the lines that decided and back, by keyboard', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
  await page.keyboard.press('w');
  await button(page, 'Show the rule').press('Enter');
  await expect(marked(page, 'Election::Won')).toBeInViewport();
  await expect(numbers(page)).toContainText('2 of 3 voters');
  await expect(panel(page)).toBeFocused();
  await accessibleInBothThemes(page, 'a rule', '[data-panel]');
  await button(page, 'Back').press('Enter');
  await expect(page.locator('[data-why]')).toHaveAttribute('data-kind', 'leader');
});

test('a skipped rule is struck out on a branch, and leads to the check that fails', async ({
  page,
}) => {
  await showRule(page, LAGGING, 'pre-vote-refused', 1_050_000);
  await button(page, 'What if it skipped this?').click();
  await expect(page.locator('.ignored .answer')).toContainText('LogBehind');
  await accessibleInBothThemes(page, 'a skipped rule', '[data-panel]');
  await button(page, 'Show what goes wrong').click();
  await expect(page.locator('[data-status="bad"]')).toBeVisible();
});

test('a skipped commit stays with its write', async ({ page }) => {
  const writes = 'actions = [{ at = "500ms", do = "write", client = 1, keys = 30, prefix = "k" }]';
  await showRule(page, SMALL.replace('60s', '1s') + writes, 'committed', 600_000);
  const index = /so index is (\d+)/.exec((await numbers(page).textContent()) ?? '')?.[1];
  await button(page, 'What if it skipped this?').click();
  await expect(numbers(page)).toContainText(`entry ${index} is not committed`);
});

test('a vote on hold is skipped where the server starts without its data', async ({ page }) => {
  const lost = `${SMALL.replace('seed = 5', 'seed = 11').replace('60s', '3s')}actions = [
  { at = "500ms", do = "crash", node = 3 },
  { at = "510ms", do = "wipe_disk", node = 3 },
  { at = "520ms", do = "crash", node = 1 },
  { at = "530ms", do = "restart", node = 3 },
]
`;
  await showRule(page, lost, 'pre-vote-refused', 770_000);
  await button(page, 'What if it skipped this?').click();
  await expect(page.locator('.ignored .answer')).toContainText('VoteOnHold');
});

test('on a phone the lines wrap, and a skip without harm leads to a search', async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 640 });
  const change = 'actions = [{ at = "500ms", do = "change_membership", voters = [1, 2] }]';
  await showRule(page, SMALL.replace('60s', '1s') + change, 'membership', 500_100);
  await expect(numbers(page)).toBeInViewport();
  const body = page.getByRole('region', { name: 'The rule' });
  expect(await body.evaluate((element) => element.scrollWidth - element.clientWidth)).toBe(0);
  await button(page, 'What if it skipped this?').click();
  await expect(panel(page)).toContainText('Nothing goes wrong in this run.');
  await button(page, 'Find a failure').click();
  await expect(button(page, 'Remove single-step-change')).toBeVisible();
});

test('a recording shows its rules, and Find anything lists all', async ({ page }) => {
  await open(page);
  await openHome(page);
  await page.getByRole('button', { name: 'A real incident' }).click();
  await page.getByRole('button', { name: 'Show the steps' }).first().waitFor();
  await command(page, 'Show Cluster');
  await command(page, 'Go to a mark on the timeline');
  await page
    .getByRole('option', { name: /^Timeline: .*(lead|elect)/ })
    .last()
    .click();
  await settled(page);
  await page.keyboard.press('w');
  await button(page, 'Show the rule').click();
  await expect(marked(page, 'Election::Won')).toBeVisible();
  await expect(panel(page)).toContainText('the decision of a real server');

  await page.keyboard.press('Control+k');
  await page.getByRole('combobox').fill('rules');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('option', { name: /^The rule for/ })).toHaveCount(19);
  await page.getByRole('option', { name: 'The rule for a lease' }).click();
  await expect(page.locator('[data-source]')).toContainText('pub fn lease(');
  await expect(numbers(page)).toHaveCount(0);
});

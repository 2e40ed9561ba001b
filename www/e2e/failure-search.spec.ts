/** Injected bugs that are switched on, and failures that a search finds. */
import type { Page } from '@playwright/test';
import {
  accessibleInBothThemes,
  alertOf,
  command,
  drop,
  expect,
  fits,
  open,
  panel,
  SMALL,
  test,
  time,
} from './cluster';

const bug = (page: Page, name: string) => page.locator(`[data-mutant="${name}"]`);
const status = (page: Page) => page.locator('[data-status]');
const failsHere = (page: Page) => page.locator('[data-standing="brokenHere"]');
const found = (page: Page) =>
  expect(page.locator('[data-phase="found"]')).toBeVisible({ timeout: 120_000 });

/** Twenty writes and a read. */
const WRITES = `${SMALL.replace('60s', '4s')}actions = [
  { at = "1s", do = "write", client = 1, keys = 20, prefix = "k" },
  { at = "2s", do = "get", client = 1, key = "k1" },
]
`;

async function openBugs(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'small.toml', WRITES);
  await page.keyboard.press('b');
  await expect(page.getByRole('searchbox', { name: 'Find a bug' })).toBeFocused();
}

async function openSearch(page: Page): Promise<void> {
  await page.keyboard.press('f');
  await expect(panel(page).getByRole('heading', { name: 'Find a failure' })).toBeVisible();
}

/** Unfolds the options of the search, and types its first seed. */
async function typeSeed(page: Page, seed: string): Promise<void> {
  await panel(page).getByText('Options').click();
  await panel(page).getByRole('textbox', { name: 'First seed' }).fill(seed);
}

test('an injected bug makes a check fail in this scenario, until it is turned off', async ({
  page,
}) => {
  await openBugs(page);
  await page.keyboard.type('replies to the client before the entry');
  await expect(page.locator('[data-mutant]')).toHaveCount(1);
  await bug(page, 'answers-before-commit').getByRole('checkbox').click();
  await expect(status(page)).toHaveText('Injected bug is on');
  await expect(panel(page)).toContainText(/fails at 1\.\d{3} s/);
  await page.getByRole('button', { name: 'Show the failure' }).click();
  await expect(status(page)).toHaveText('Check failed');
  expect(await time(page)).toBeGreaterThan(1_000_000);

  await status(page).click();
  await expect(failsHere(page).first()).toBeVisible();
  await page.getByRole('button', { name: 'Turn off' }).click();
  await expect(panel(page)).not.toContainText('Injected bug is on');
  await page.keyboard.press('Escape');
  await page.keyboard.press('End');
  await expect.poll(() => time(page)).toBe(4_000_000);
  await expect(status(page)).toHaveText('All checks pass');
});

test('a scenario does not trigger a bug, and its prepared run shows the harm', async ({ page }) => {
  await openBugs(page);
  await bug(page, 'single-step-change').getByRole('checkbox').click();
  await expect(panel(page)).toContainText("This scenario doesn't trigger the bug.");

  await page.getByRole('button', { name: 'Find a run that shows it: vote-not-durable' }).click();
  await expect(bug(page, 'vote-not-durable')).toContainText('Term 2 now has two leaders.');
  await expect(panel(page).locator('.verdict')).toContainText('Election Safety fails');
  await expect(status(page)).toHaveText('Check failed');
  await status(page).click();
  await expect(failsHere(page)).toHaveAttribute('data-rule', 'Election Safety');
});

test('a search finds a run that shows an injected bug, shrinks it and opens it', async ({
  page,
}) => {
  await openBugs(page);
  await page
    .getByRole('button', { name: 'Find a run that shows it: expiry-on-local-clock' })
    .click();
  await found(page);
  await expect(panel(page)).toContainText(/Shrunk from \d+ actions? to\s+\d+/);
  await status(page).click();
  await expect(page.locator('[data-rule="Replicas agree"]')).toHaveAttribute(
    'data-standing',
    'brokenHere',
  );
  await page.keyboard.press('ArrowLeft');
  await expect(failsHere(page)).toHaveCount(0);
});

test('a search uses the bug that is on, and the longest seed', async ({ page }) => {
  await openBugs(page);
  await bug(page, 'answers-before-commit').getByRole('checkbox').click();
  await expect(status(page)).toHaveText('Injected bug is on');
  await command(page, 'Find a failure');
  await typeSeed(page, '9007199254740000');
  await panel(page).getByRole('button', { name: 'Start' }).click();
  await expect(panel(page)).toContainText(/seed 900719925474\d{4}\./, { timeout: 120_000 });
});

test('a search finds no failure in Raft without bugs, and goes on while the panel is closed', async ({
  page,
}) => {
  await open(page);
  await openSearch(page);
  const runs = async (): Promise<number> =>
    Number(await panel(page).locator('[data-runs]').getAttribute('data-runs'));
  await expect(panel(page).getByRole('checkbox')).toHaveCount(0);
  await expect(panel(page).getByRole('button', { name: 'Start' })).toBeInViewport({ ratio: 1 });
  await typeSeed(page, 'many');
  await expect(panel(page)).toContainText('A seed is a whole number');
  await expect(panel(page).getByRole('button', { name: 'Start' })).toBeDisabled();

  await panel(page).getByRole('textbox', { name: 'First seed' }).fill('0');
  await panel(page).getByRole('button', { name: 'Start' }).click();
  await expect(panel(page).locator('[data-runs]')).toBeInViewport();
  await expect.poll(runs, { timeout: 60_000 }).toBeGreaterThan(3);
  await expect(panel(page)).toContainText(/No failure in \d+ runs yet/);

  await panel(page).getByText('Situations covered').click();
  await expect(panel(page).getByRole('row', { name: /leaders elected/ })).toBeVisible();
  const before = await runs();
  await panel(page).getByRole('button', { name: 'Close' }).click();
  await expect(status(page)).toHaveText(/Searching \(\d+ runs\)/);

  await openSearch(page);
  await expect.poll(runs, { timeout: 60_000 }).toBeGreaterThan(before);
  await panel(page).getByRole('button', { name: 'Stop' }).click();
  await expect(panel(page)).toContainText(/Stopped: no failure in \d+ runs/);
});

test('a search finds a bug that was added', async ({ page }) => {
  await open(page);
  await openSearch(page);
  await panel(page).getByRole('combobox', { name: 'Add a bug' }).selectOption('votes-twice');
  await expect(panel(page)).toContainText('A server votes more than once per term');

  await typeSeed(page, '0');
  await panel(page).getByRole('button', { name: 'Start' }).click();
  await found(page);
  await expect(alertOf(page)).toHaveCount(0);
  await expect(status(page)).toHaveText('Check failed');

  await status(page).click();
  await expect(failsHere(page).first()).toBeVisible();
  await expect(panel(page).getByRole('region', { name: 'Injected bug' })).toContainText(
    'A server votes more than once per term',
  );
});

for (const width of [390, 1280]) {
  test(`axe finds nothing in these panels, in both themes, ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 844 });
    await openBugs(page);
    await bug(page, 'answers-before-commit').getByRole('checkbox').click();
    await expect(page.getByRole('button', { name: 'Show the failure' })).toBeVisible();
    await accessibleInBothThemes(page, 'injected bugs');
    await fits(page, 'injected bugs');
    await panel(page).getByRole('button', { name: 'Close' }).click();
    await openSearch(page);
    await accessibleInBothThemes(page, 'the search with a bug');
    // With the bug, the search would end at once.
    await panel(page).getByRole('button', { name: 'Remove answers-before-commit' }).click();
    await typeSeed(page, '0');
    await panel(page).getByRole('button', { name: 'Start' }).click();
    await expect(page.locator('[data-phase="hunting"]')).toBeVisible();
    await accessibleInBothThemes(page, 'the search');
    await fits(page, 'the search');
  });
}

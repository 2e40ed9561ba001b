/** The checks of a run: how each one stands at the moment shown, and where it failed. */
import type { Page } from '@playwright/test';
import {
  accessibleInBothThemes,
  atStep,
  believe,
  command,
  drop,
  expect,
  fits,
  leader,
  open,
  panel,
  SMALL,
  stepUntil,
  test,
  time,
} from './cluster';

const status = (page: Page) => page.locator('[data-status]');
const check = (page: Page, name: string) => page.locator(`[data-rule="${name}"]`);

async function openChecks(page: Page): Promise<void> {
  await status(page).click();
  await expect(panel(page).getByRole('heading', { name: 'Checks' })).toBeVisible();
}

test('a check says what it means and how often it had something to check', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await expect(status(page)).toHaveText('All checks pass');
  await openChecks(page);
  await expect(page.locator('[data-rule]')).toHaveCount(21);
  const election = check(page, 'Election Safety');
  await expect(election).toHaveAttribute('data-standing', 'nothing');
  await election.click();
  await expect(panel(page)).toContainText('At most one leader is elected in a term.');
  await expect(panel(page)).toContainText('Raft paper, section 5.2');
  await expect(panel(page)).toContainText('Nothing to check yet: no leaders elected.');

  await stepUntil(page, '[data-state="leader"]');
  await expect(leader(page)).toHaveCount(1);
  await expect(election).toHaveAttribute('data-standing', 'holds');
  await expect(panel(page)).toContainText('Checked 1 time: leaders elected.');
  await expect(check(page, 'Reads are fresh')).toHaveAttribute('data-standing', 'nothing');

  // It is the result at the moment shown, not of the whole run.
  await page.keyboard.press('Home');
  await expect(election).toHaveAttribute('data-standing', 'nothing');
});

test('a failed check says what went wrong, and Show goes there', async ({ page }) => {
  await believe(page);
  await expect(status(page)).toHaveText('Check failed');
  const end = await time(page);
  await openChecks(page);
  const complete = check(page, 'Leader Completeness');
  await expect(complete).toHaveAttribute('data-standing', 'brokenEarlier');
  await expect(complete).toContainText('lacks the committed entry');

  await complete.getByRole('button', { name: 'Show' }).click();
  await expect(complete).toHaveAttribute('data-standing', 'brokenHere');
  expect(await time(page)).toBeLessThan(end);

  // One event before, it passed.
  await page.keyboard.press('ArrowLeft');
  await expect(complete).not.toHaveAttribute('data-standing', /broken/);
  await expect(status(page)).not.toHaveText('Check failed');
});

test('a wrong reply fails a check, and Requests shows the commands that contradict each other', async ({
  page,
}) => {
  await open(page, '?scenario=lost-lock');
  await page.keyboard.press('End');
  await expect(status(page)).toHaveText('Check failed');
  await openChecks(page);
  const replies = check(page, 'Replies are right');
  await expect(replies).toContainText(/c2 gets OK for "SET lock c2.*after c1's "SET lock c1/);
  await replies.getByRole('button', { name: 'Show the requests' }).click();
  await expect(page.locator('.member[data-operation]')).toHaveCount(2);
  await expect(page.locator('[data-fate="contradicted"]')).toHaveAttribute(
    'data-tip',
    /SET lock c2/,
  );
});

test('an expectation that is not met heads the panel that it opens', async ({ page }) => {
  await open(page);
  await drop(page, 'unmet.toml', `${SMALL.replace('60s', '1s')}[expect]\nelections_at_most = 0\n`);
  await page.keyboard.press('End');
  await expect(status(page)).toHaveText('Expectation not met');
  await openChecks(page);
  await expect(panel(page).locator('header')).toHaveText('Checks 1 expectation not met');
  await expect(panel(page).locator('[data-met="false"]')).toBeInViewport();
});

test('a check says from when on it does not apply to a restored disk', async ({ page }) => {
  await open(page, '?scenario=old-volumes');
  await atStep(page, 1);
  await command(page, 'Checks');
  await expect(check(page, 'Acknowledged survives')).toHaveText('Acknowledged survives');
  await page.keyboard.press('End');
  await expect(check(page, 'Acknowledged survives')).toContainText("doesn't apply to n1, n2");
});

test('checks are read by keyboard', async ({ page }) => {
  await open(page);
  await status(page).focus();
  await page.keyboard.press('Enter');
  const election = check(page, 'Election Safety');
  for (let presses = 0; presses < 30; presses += 1) {
    if (await election.evaluate((element) => element === document.activeElement)) break;
    await page.keyboard.press('Tab');
  }
  await page.keyboard.press('Enter');
  await expect(panel(page)).toContainText('At most one leader is elected in a term.');
  await page.keyboard.press('Escape');
  await expect(panel(page)).toHaveCount(0);
  await expect(status(page)).toBeFocused();
});

for (const width of [390, 1280]) {
  test(`axe finds nothing in failed checks, in both themes, ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 844 });
    await believe(page);
    await openChecks(page);
    await check(page, 'Applied is committed').click();
    await accessibleInBothThemes(page);
    await fits(page);
  });
}

test("a scenario's text offers to turn its injected bug off", async ({ page }) => {
  await open(page);
  await drop(page, 'bug.toml', `${SMALL}mutants = ["votes-twice"]\n`);
  await command(page, 'Story of this scenario');
  await expect(status(page)).toHaveText('Injected bug is on');
  await page.getByRole('button', { name: 'Turn the injected bug off' }).click();
  await expect(status(page)).toHaveText('All checks pass');
});

test('the status of an injected bug fits the header of a phone', async ({ page }) => {
  await open(page, '?scenario=another-life-believed');
  await expect(status(page)).toHaveAccessibleName('Injected bug is on');

  // The narrowest phone shows only the icon. The text appears from 700 pixels on.
  for (const width of [320, 700]) {
    await page.setViewportSize({ width, height: 568 });
    await fits(page, `${width} pixels`);
    await expect(status(page)).toBeInViewport({ ratio: 1 });
    expect(await status(page).evaluate((button) => button.scrollWidth - button.clientWidth)).toBe(
      0,
    );
  }
});

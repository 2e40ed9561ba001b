/** Two variants side by side. The core's tests have what the runs mean, and when they differ. */
import type { Page } from '@playwright/test';
import {
  accessible,
  alertOf,
  command,
  expect,
  fits,
  holdBack,
  isolatedTest,
  leader,
  notice,
  panel,
  scenario,
  test,
} from './cluster';

const view = (page: Page) => page.getByRole('region', { name: 'Comparison of A and B' });
const headline = (page: Page) => view(page).getByRole('heading', { level: 2 });
const dots = (page: Page) =>
  view(page).getByRole('listitem', { name: 'Longest wait' }).getByRole('button');
/** On a busy machine, all runs may take longer than an assertion waits. */
const finished = (page: Page) => view(page).and(page.locator('[aria-busy="false"]')).waitFor();
const LONGER = /^With election timeout 1s to 2s, the longest wait is .* s instead of .* ms$/;

isolatedTest(
  'a comparison can be stopped, opens a run by its dot, and has a link',
  async ({ page }) => {
    await scenario(page, 'leader-crash');
    await command(page, 'Compare two variants');
    await finished(page);
    await expect(dots(page)).toHaveCount(20);
    const field = view(page).getByLabel('Election timeout in B');
    await field.fill('soon');
    await field.press('Enter');
    await expect(alertOf(page)).toContainText('such as 500ms');
    await field.fill('75ms');
    await field.press('Enter');
    await expect(view(page).getByLabel('Heartbeat interval in B')).toHaveValue('50ms');

    const release = await holdBack(page, /worker-[^/]*\.js$/);
    await field.fill('1s');
    await field.press('Enter');
    await view(page).getByRole('button', { name: 'Stop' }).click();
    await release();
    await view(page).getByRole('button', { name: 'Continue' }).click();
    await finished(page);
    await expect(headline(page)).toHaveText(LONGER);
    await expect(dots(page)).toHaveCount(40);
    await view(page).getByRole('button', { name: 'Copy as Markdown' }).click();
    await expect(view(page).getByRole('button', { name: 'Copied' })).toBeVisible();
    expect(await page.evaluate(() => navigator.clipboard.readText())).toMatch(
      /- Both: \d servers, [^\n]*\n- A: [^\n]*\n- B: .*1s to 2s.*\| A \| B \| Result \|.*\| Longest wait of a client \|.*### Verdict/s,
    );
    await accessible(page);
    const last = await dots(page).last().getAttribute('aria-label');

    await dots(page).last().click();
    await expect(notice(page)).toContainText(`This is run ${last?.split(':')[0]},`);
    await expect(leader(page)).toHaveCount(1);
    await page.getByRole('button', { name: 'Compare', exact: true }).click();
    await view(page).getByRole('button', { name: 'Copy link' }).click();
    await expect(view(page)).toContainText('Link copied');

    await page.setViewportSize({ width: 390, height: 844 });
    await page.reload();
    await finished(page);
    await expect(headline(page)).toHaveText(LONGER);
    await expect(dots(page).last()).toHaveAttribute('aria-label', last ?? '');
    await fits(page);

    await dots(page).last().click();
    await expect(notice(page)).toContainText('This is run B');
    await page.goBack();
    await expect(headline(page)).toHaveText(LONGER);
  },
);

isolatedTest(
  'a named question runs with one click, and the form goes on from it',
  async ({ page }) => {
    await scenario(page, 'leader-crash');
    await command(page, 'Compare two variants');
    // The first report may move the questions.
    await dots(page).first().waitFor();
    await view(page).getByRole('button', { name: 'What if the cache is too small?' }).click();
    await finished(page);
    await expect(headline(page)).toContainText('With cache capacity 2kb, the hit rate is');
    await expect(view(page).locator('header')).toContainText('What if the cache is too small?');
    const elections = view(page).getByRole('listitem', { name: 'Elections' });
    await expect(elections).toHaveCount(0);
    await view(page).getByText('more measures').click();
    await expect(elections).toContainText('The same');

    await view(page).getByRole('button', { name: 'Change…' }).click();
    await accessible(page);
    await view(page).getByRole('button', { name: 'Remove Cache capacity' }).click();
    await view(page).getByLabel('Fault in A').selectOption('Paused leader');
    await view(page).getByLabel('Another setting').selectOption('Scenario of B, as text');
    const text = view(page).getByRole('textbox', { name: 'Scenario of B' });
    await text.fill((await text.inputValue()).replace('nodes = 3', 'nodes = 4'));
    await view(page).getByRole('button', { name: 'Compare', exact: true }).click();
    await expect(view(page)).toContainText('The edited scenario (4 servers)');
    await expect(view(page)).toContainText('both have a paused leader');
  },
);

test('a changed setting keeps the former run, and leads to a comparison with it', async ({
  page,
}) => {
  await scenario(page, 'leader-crash');
  await command(page, 'Settings');
  const field = panel(page).locator('[data-setting="raft.election_timeout_max"] input');
  await field.fill('2s');
  await field.press('Enter');
  await page.locator('.caption').getByRole('button', { name: 'Compare' }).click();
  await expect(panel(page)).toContainText('Election timeout max is 300ms.');
  await panel(page).getByRole('button', { name: 'Compare 20 seeds each' }).click();
  await expect(view(page)).toContainText('As it is: election timeout 150ms to 300ms');
  await expect(view(page)).toContainText('Election timeout 150ms to 2s');
});

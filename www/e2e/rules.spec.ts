/** A reader writes one of Raft's rules, tests it, and runs a scenario with it. */
import type { Page } from '@playwright/test';
import {
  accessibleInBothThemes,
  command,
  drop,
  expect,
  fits,
  goTo,
  leader,
  open,
  openHome,
  panel,
  present,
  SMALL,
  test,
  title,
} from './cluster';

const field = (page: Page) => panel(page).getByRole('textbox');
const button = (page: Page, name: string) => panel(page).getByRole('button', { name, exact: true });
const status = (page: Page) => page.locator('[data-status]');
const result = (page: Page) => page.locator('[data-verdict]');
const saw = async (page: Page, name: string) =>
  Number(await page.locator(`[data-value="${name}"] dd`).textContent());

async function testRule(page: Page, text: string, verdict: string): Promise<void> {
  await field(page).fill(text);
  await button(page, 'Test my rule').click();
  await expect(result(page)).toHaveAttribute('data-verdict', verdict, { timeout: 120_000 });
}

test('a wrong rule opens at its decision, with the values that it saw', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  const name = await title(page).textContent();
  await openHome(page);
  await page.getByRole('button', { name: 'Write a rule' }).click();
  await page.getByRole('button', { name: 'Commit', exact: true }).click();
  await testRule(page, 'copies>servers/2', 'refuted');
  await expect(title(page)).toHaveText('Your rule fails');
  await expect(present(page)).toContainText(/commits entry \d+: your rule says yes, Raft says no/);
  expect(await saw(page, 'entry_term')).toBeLessThan(await saw(page, 'my_term'));
  await expect(status(page)).toHaveText('Your rule is on');
  await expect(field(page)).toHaveValue('copies>servers/2');
  await accessibleInBothThemes(page);

  await button(page, 'Show the failure').click();
  await expect(status(page)).toHaveText('Check failed');
  await expect(result(page)).toContainText(/Leader Completeness fails.*says: "A leader's log has/);

  await button(page, `Use in "${name}"`).click();
  await expect(title(page)).toHaveText(name ?? '');
  await expect(status(page)).toHaveText('Your rule is on');
});

test('a rule that is safe but blocks progress is told so, on a phone', async ({ page }) => {
  await page.setViewportSize({ width: 360, height: 740 });
  await open(page);
  await command(page, 'Write a rule');
  await testRule(page, 'false', 'blocks');
  await expect(result(page)).toContainText('the cluster has no leader');
  await fits(page);
});

test('a safe rule survives, which is no proof, and a run in which it differs can be watched', async ({
  page,
}) => {
  await open(page);
  await command(page, 'Write a rule');
  await button(page, 'Commit').click();
  await testRule(page, 'true', 'refuted');
  await expect(title(page)).toHaveText('Your rule fails');

  await testRule(
    page,
    'copies == servers || 2 * copies > servers && !(entry_term < my_term)',
    'survived',
  );
  await expect(result(page)).toContainText('survived 1000 runs');
  await expect(result(page)).toContainText('That is no proof');
  await expect(title(page), 'the failure of the first rule is closed').toHaveText('Leader crash');

  await button(page, 'Watch an example').click();
  await expect(present(page)).toContainText('your rule says yes, Raft says no');
});

test('an error names its column, and a name is inserted by a click', async ({ page }) => {
  await open(page);
  await command(page, 'Write a rule');
  await field(page).fill('my_term > <b>candidate_trem');
  await field(page).press('Enter');
  await expect(panel(page).getByRole('alert')).toHaveText(/Column 12:\s+there is no b\./);
  await expect(result(page)).toHaveCount(0);
  await field(page).fill('my_term <=');
  await button(page, 'Insert candidate_term').click();
  await expect(field(page)).toHaveValue('my_term <= candidate_term ');
  await expect(panel(page).getByRole('alert')).toHaveCount(0);
});

test("a file's rule decides the run until Raft's is restored", async ({ page }) => {
  await open(page);
  await drop(page, 'never.toml', `${SMALL}\n[rules]\nvote = "my_term<0"\n`);
  await goTo(page, 2_000_000);
  await expect(leader(page)).toHaveCount(0);
  await command(page, 'Write a rule');
  await expect(field(page)).toHaveValue('my_term < 0');
  await button(page, "Use Raft's rule").click();
  await expect(leader(page)).toHaveCount(1);
  await expect(status(page)).toHaveText('All checks pass');
});

/** A person edits a scenario as text, runs it, and gives it a story. */
import type { Page } from '@playwright/test';
import {
  accessible,
  command,
  drop,
  expect,
  goTo,
  isolatedTest,
  notice,
  open,
  panel,
  SMALL,
  server,
  test,
  time,
} from './cluster';

const field = (page: Page) => page.getByRole('textbox', { name: 'Scenario' });
const button = (page: Page, name: string) => panel(page).getByRole('button', { name, exact: true });

async function edit(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'small.toml', `# My note\n${SMALL}`);
  await command(page, 'Edit as text');
  await expect(field(page)).toBeFocused();
  await page.keyboard.press('ControlOrMeta+End');
}

test('a completed action runs as a branch, and gets a story step', async ({ page }) => {
  await edit(page);
  await page.keyboard.type('actions = [cras');
  await page.getByRole('option', { name: 'crash', exact: true }).click();
  await expect(field(page)).toContainText('[{ at = "1s", do = "crash", node = "n1" },]');
  await field(page).blur();
  await goTo(page, 1_200_000);
  await button(page, 'Add a story step at this moment').click();
  await expect(field(page)).toContainText('A new step');
  await page.keyboard.type('Down');
  await button(page, 'Run').click();
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');
  await expect(page.locator('.last-action')).toContainText('node = "n1"');
  await accessible(page);

  await button(page, 'Show the story').click();
  await expect(panel(page)).toContainText('Down');
  expect(await time(page)).toBe(1_200_000);
  await command(page, 'Align election timers');
  await command(page, 'Edit as text');
  await expect(field(page)).toContainText(/# My note.*align_timers/s);
  await command(page, 'Branches');
  await expect(panel(page)).toContainText(/Original.*Edited|Edited.*Original/s);
});

isolatedTest('an error is marked, and its text outlasts a reload', async ({ page }) => {
  await edit(page);
  await page.keyboard.insertText('actions = [{ at = "1s", do = "restrat", node = 1 }]');
  await button(page, 'Run').click();
  await expect(page.locator('.cm-lintRange-error')).toHaveText('restrat');
  await expect(panel(page).getByRole('status')).toContainText('Did you mean restart?');
  await page.reload();
  await expect(page.locator('.cm-lintRange-error')).toHaveText('restrat');
  await button(page, 'Discard changes').click();
  await expect(field(page)).not.toContainText('restrat');
});

test('an action after the end is named when its file opens, and marked', async ({ page }) => {
  const late = '{ at = "70s", do = "crash", node = 1 }';
  await open(page);
  await drop(page, 'late.toml', `${SMALL}actions = [${late}]`);
  await expect(notice(page)).toContainText('Line 7: crash at 70s');
  await command(page, 'Edit as text');
  await expect(page.locator('.cm-lintRange-warning')).toHaveText(late);
  await expect(panel(page).getByRole('status')).toContainText('Warning: crash at 70s');
});

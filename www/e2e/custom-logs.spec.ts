/** Typed logs and timeouts by hand. Native tests hold the answers and the elections. */
import type { Page } from '@playwright/test';
import {
  accessibleInBothThemes,
  card,
  command,
  drop,
  expect,
  goTo,
  open,
  panel,
  present,
  reload,
  SMALL,
  STEPS_OFF,
  server,
  settled,
  test,
} from './cluster';

test.use(STEPS_OFF);

const cells = (page: Page, id: number) =>
  page.locator(`[data-log="${id}"] [data-row="own"] [data-entry]`);

async function press(page: Page, name: string): Promise<void> {
  await page.getByRole('button', { name, exact: true }).click();
  await settled(page);
}

test('typed logs get their answers, and the loss of an entry is played', async ({ page }) => {
  await open(page);
  await command(page, 'Start from custom logs');
  await expect(cells(page, 1)).toHaveText(['term 1', 'term 2', 'term 4']);
  await expect(page.locator('[data-log="4"]')).toContainText("can't win");
  await accessibleInBothThemes(page, 'custom logs');

  const field = panel(page).getByRole('textbox');
  await field.fill('1 2\n1 x');
  await expect(panel(page)).toContainText('Line 2');
  await field.fill('1 2\n1 1 2\n1');
  await expect(panel(page)).toContainText("Raft can't produce these logs.");
  await expect(page.locator('[data-log]')).toHaveCount(5);

  await field.fill('(a) 1,1 down\n(b) 1\n(c) 1');
  await expect(page.locator('[data-log]')).toHaveCount(3);
  await press(page, 'Watch that happen');
  await press(page, 'n1 removes entry 2');
  await expect(cells(page, 1)).toHaveText(['term 1', /^term 2\s*n\d leads$/]);
  await expect(page.locator('[data-row="removed"] .differs')).toHaveText('term 1');
  await expect(page.locator('[data-log="3"]')).not.toContainText('can win');
});

test('a button adds the server that two logs need, and a doubtful line gets a warning', async ({
  page,
}) => {
  await open(page, '?logs=leader:+1+2/follower:+1+1');
  await expect(panel(page)).toContainText('with only these two servers');
  await press(page, 'Add a third server');
  await expect(panel(page)).toContainText('Raft can produce these logs.');
  await expect(page.locator('[data-log]')).toHaveCount(3);

  await panel(page).getByRole('textbox').fill('S1: 1 2\nS2: 1 2\ncommitIndex: 2');
  await expect(panel(page)).toContainText('Line 3 was read as a server');
  await accessibleInBothThemes(page, 'a warning about custom logs');
});

test("another table keeps the visitor's rule, and an impossible one a reload", async ({ page }) => {
  await open(page, '?logs=1+2/1+2/1');
  await command(page, 'Write a rule');
  await panel(page).getByRole('textbox').fill('candidate_term > 0');
  await press(page, 'Use in this run');
  await command(page, 'Start from custom logs');

  const field = panel(page).getByRole('textbox', { name: 'A line for each server' });
  await field.fill('1 2\n1 2\n1 2');
  await expect(cells(page, 3)).toHaveCount(2);
  await field.fill('1 2 3\n1 1 3\n1 2');
  await reload(page);
  await expect(field).toHaveValue('1 2 3\n1 1 3\n1 2');
  await expect(page.locator('[data-status]')).toHaveText('Your rule is on');
});

test('an address brings its logs, also impossible ones', async ({ page }) => {
  await open(page, '?logs=1+2+3/1+1+3/1+2');
  await expect(panel(page)).toContainText('That breaks Log Matching.');

  await open(page, '?logs=term+4/1+2/1+2/1+3');
  await expect(panel(page).getByRole('textbox')).toHaveValue('term 4\n1 2\n1 2\n1 3');
  await expect(cells(page, 3)).toHaveText(['term 1', 'term 3']);
});

test('a timeout waits for the promise to the leader, but not as in the paper', async ({ page }) => {
  await open(page);
  const actions = '[{ at = "1ms", do = "time_out", node = 1 }]';
  await drop(page, 'small.toml', `actions = ${actions}\n${SMALL}`);
  await goTo(page, 500_000);
  await card(page, 2);
  await expect(panel(page)).not.toContainText('to win');
  await command(page, 'Hold election timers');
  await press(page, 'Time out n2');
  await expect(present(page)).toHaveText('n2 will time out when its promise to n1 ends.');
  await expect(panel(page)).toContainText('Its log is new enough to win');

  await command(page, 'As in the paper');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'candidate');
  await settled(page);
  await goTo(page, 900_000);
  await expect(server(page, 2)).toHaveAttribute('data-state', 'leader');
});

test('an exercise shows the terms of its logs, but no answers', async ({ page }) => {
  await open(page);
  const task = '[exercise]\ntask = "Elect one."\nallow = ["time_out"]\n[expect]\nleader = true';
  await drop(page, 'exam.toml', `logs = "1 2 / 1 2 / 1"\n${SMALL}\n${task}`);
  await expect(cells(page, 1)).toHaveText(['term 1', 'term 2']);
  await expect(page.getByRole('button', { name: 'Time out n3' })).toBeVisible();
  await expect(page.getByRole('list', { name: 'Logs' })).not.toContainText(/safe|win/);
});

/** The trace of a user's own Raft: how it opens, what is drawn of it, and what the page offers. */
import type { Page } from '@playwright/test';
import { deflateSync, strToU8 } from 'fflate';
import {
  accessible,
  alertOf,
  command,
  drop,
  expect,
  home,
  notice,
  open,
  openHome,
  panel,
  present,
  server,
  step,
  test,
  title,
} from './cluster';

const NAME = '<img src=x>';
const LINES = [
  { raft_trace: 1, nodes: [NAME, 'model', 'c9'], name: '<i>mine</i>' },
  {
    at: 0,
    node: NAME,
    do: 'wake',
    term: 1,
    role: 'leader',
    send: [{ id: 7, to: 'model', body: '<p>' }],
  },
  { at: 0, node: 'model', do: 'receive', id: 7, term: 1, notes: ['**got** <b>it</b>'] },
  { at: 9, failed: '`late`', node: 'model', says: '**no** <u>answer</u>' },
].map((line) => JSON.stringify(line));

const linkTo = (text: string): string =>
  `#r1=${Buffer.from(deflateSync(strToU8(text))).toString('base64url')}`;
const next = (page: Page) => panel(page).getByRole('button', { name: 'Next', exact: true });
const currentStep = (page: Page) => panel(page).locator('[aria-current="step"]');

test("Home's example is a story that ends with the rule, and Back and a reload keep it", async ({
  page,
}) => {
  await open(page);
  await openHome(page);
  await home(page).getByRole('button', { name: 'Test your own Raft' }).click();
  await expect(currentStep(page)).toContainText('n2 leads term 1');
  await expect(page.getByRole('button', { name: 'Show the rule' })).toHaveCount(0);

  await next(page).click();
  await expect(currentStep(page)).toContainText('which is delayed');
  await page.keyboard.press('End');
  await expect(currentStep(page)).toContainText('A follower may remove only entries that conflict');
  const passage = currentStep(page).getByRole('link', { name: 'Read why in the manual.' });
  await expect(passage).toHaveAttribute('href', 'docs/how/logs.html#the-leaders-log-wins');
  await expect(page.locator('[data-printed="3"]')).toContainText('log ends at 0');
  await expect(page.locator('[data-log="3"]')).toContainText('1 removed');
  await accessible(page);

  await panel(page).getByRole('button', { name: 'Copy command to repeat' }).click();
  await expect(notice(page)).toContainText('--again failures/raft-7.jsonl -- python3 raft.py');

  const name = (await title(page).textContent()) ?? '';
  const last = await step(page);
  await command(page, 'The leader crashes');
  await expect(title(page)).not.toHaveText(name);
  await page.goBack();
  await expect(title(page)).toHaveText(name);
  await expect.poll(() => step(page)).toBe(last);
  await page.reload();
  await expect(title(page)).toHaveText(name);
});

test('a trace is found in the output of a test, and all its text stays text', async ({ page }) => {
  await open(page);
  await drop(page, 'output.txt', `\ufeff=== RUN\r\n${LINES.join('\r\nok\r\n')}\r\n`);
  await expect(title(page)).toHaveText('<i>mine</i>');
  await expect(currentStep(page)).toContainText(`${NAME} leads term 1`);
  await expect(server(page, 1)).toHaveAccessibleName(
    `${NAME}, leader of term 1, 0 of 0 entries committed`,
  );
  await next(page).click();
  await expect(page.locator('[data-printed]')).toContainText('**got** <b>it</b>');
  await next(page).click();
  await expect(currentStep(page)).toContainText('`late`: **no** <u>answer</u>');

  await page.keyboard.press('2');
  await expect(panel(page).locator('pre')).toHaveText('**got** <b>it</b>');
  await page.keyboard.press('ArrowLeft');
  await expect(present(page)).toContainText(`model gets message #7 from ${NAME}`);
  await page.locator('[data-kind="other"]').dispatchEvent('click');
  await expect(panel(page).locator('pre')).toHaveText('"<p>"');
  await command(page, 'Show Sequence');
  await expect(page.locator('[data-lane]')).toHaveCount(3);
});

test('a link opens its moment, and the page offers only what works for a trace', async ({
  page,
}) => {
  await open(page, `?view=charts${linkTo(LINES.slice(0, 3).join('\n'))}&t=2`);
  await expect.poll(() => step(page)).toBe(2);
  await expect(page.getByRole('group', { name: 'View' }).getByRole('button')).toHaveText([
    'Cluster',
    'Logs',
    'Sequence',
  ]);
  for (const key of ['c', 'r', 'b', ',', 'h']) await page.keyboard.press(key);
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Find anything' }).fill('crash the');
  await expect(page.getByRole('option').first()).toContainText('The leader crashes');
  await page.keyboard.press('Escape');
  await expect(panel(page).or(notice(page)).or(alertOf(page))).toHaveCount(0);
  await expect(present(page)).toBeVisible();

  await page.getByRole('button', { name: '2 checks pass, 13 off' }).click();
  await expect(panel(page).getByRole('region', { name: 'Off' })).toContainText('Log Matching');
  await expect(panel(page).getByRole('region', { name: 'Not covered' })).toContainText('c9');

  await drop(page, 'bad.jsonl', `${LINES[0]}\n{"at":1,"node":"c8","do":"wake"}`);
  await expect(alertOf(page)).toContainText('line 2');
  await expect(title(page)).toHaveText('<i>mine</i>');
});

test('a trace with a line in doubt opens, and has no verdict', async ({ page }) => {
  await open(page, linkTo(`${LINES[0]}\n${LINES[1]}\n{"at":1,"server":"c9","do":"wake"}`));
  // This comes first, because a notice goes away by itself.
  await expect(notice(page).locator('code')).toHaveText(['node']);
  await page.getByRole('button', { name: 'No verdict' }).click();
  const doubts = panel(page).getByRole('region', { name: 'No verdict' });
  await expect(doubts).toContainText('Line 3');
  await expect(doubts.locator('code')).toHaveText(['node']);
  await expect(panel(page).getByRole('region', { name: 'Pass' })).toHaveCount(0);
});

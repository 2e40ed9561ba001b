/** Exercises, as a student solves them and a teacher makes them. */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { EXERCISES } from '../src/state/exercises/catalogue';
import {
  accessible,
  alertOf,
  command,
  drop,
  expect,
  fits,
  notice,
  open,
  openHome,
  panel,
  server,
  settled,
  test,
  time,
  title,
} from './cluster';

declare const flotilla: {
  goTo: (time: number) => Promise<void>;
  stepForward: () => Promise<void>;
};

const task = (page: Page) => page.getByRole('region', { name: 'Task', exact: true });
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const goTo = (page: Page, moment: number) => page.evaluate((to) => flotilla.goTo(to), moment);

async function saved(page: Page, name: string): Promise<string> {
  const download = page.waitForEvent('download');
  await button(page, name).click();
  return readFile(await (await download).path(), 'utf8');
}

test('a student predicts, acts, checks, and hands in the file that the grader is tested with', async ({
  page,
}) => {
  await open(page, '?exercise=stale-read');
  await expect(task(page)).toContainText('the stale read finds no key');
  for (const key of ['Space', 'End', 'ArrowRight', 'n']) await page.keyboard.press(key);
  await command(page, 'Isolate n3');
  await expect(notice(page)).toContainText('Answer the questions first');
  expect(await time(page)).toBe(900_000);

  await goTo(page, 899_999);
  await page.evaluate(() => flotilla.stepForward());
  expect(await time(page)).toBe(900_000);
  await accessible(page);

  await page.getByLabel('No, it would wait').check();
  await button(page, 'Confirm answers').click();
  await expect(task(page)).toContainText('Your predictions');
  await expect(task(page).locator('[data-met]')).toHaveCount(0);

  await command(page, 'Crash n3');
  await expect(notice(page)).toContainText('You may only: isolate');
  await command(page, 'Isolate n3');
  await button(page, 'Check at the end').click();
  await expect(task(page)).toContainText('4 of 5 met');
  await goTo(page, 2_000_000);
  await command(page, 'Heal network');
  await button(page, 'Check at the end').click();
  await expect(task(page)).toContainText('All goals met');

  await page.reload();
  await expect(task(page).getByRole('button', { name: /^Remove: / })).toHaveCount(2);
  await button(page, 'Hand in to a teacher').click();
  await page.getByLabel('Your name').fill('Ada');
  const graded = await readFile('../tests/exercises/stale-read/right.toml', 'utf8');
  const answer = (text: string) => [
    text.match(/\{ at = .*?"\w+".*?"\w+"/g),
    text.split('[answer]')[1],
  ];
  expect(answer(await saved(page, 'Save answer'))).toEqual(answer(graded));
});

test('a teacher makes an exercise of a run, and its link has neither solution nor answers', async ({
  page,
}) => {
  await open(page, '?scenario=return-with-pre-vote');
  await expect(panel(page).getByRole('region', { name: 'About this scenario' })).toBeVisible();
  await goTo(page, 800_000);
  await command(page, 'Crash the leader');
  await command(page, 'Make an exercise');
  await page.getByLabel('Title').fill('A second leader');
  await page.getByLabel('Task', { exact: true }).fill('Get <b>another</b> "leader".');
  await button(page, 'Add a question').click();
  await page.getByRole('textbox', { name: 'Question 1' }).fill('Who wins?');
  await page.getByLabel('Choices').fill('n2\nn3\n');
  await page.getByRole('combobox', { name: 'Correct answer' }).selectOption('n3');
  await page.getByLabel('Why "n2" is wrong').fill('It asks later.');
  await expect(page.getByLabel('At least 2 terms with a leader')).toBeChecked();

  await accessible(page);
  const teachers = await saved(page, 'Save your copy');
  for (const line of [
    'right = "n3"',
    'reasons = ["It asks later.", ""]',
    'elections = 2',
    'start = "800ms"',
    'allow = ["crash"',
  ]) {
    expect(teachers).toContain(line);
  }

  await expect(panel(page)).toContainText('flotilla-tools grade a-second-leader-teacher.toml');
  expect(teachers).not.toContain('do = "crash"');
  expect(await saved(page, 'Save file')).toBe(teachers.replace(/^(right|reasons) = .*\n/gm, ''));

  await button(page, 'Copy link').click();
  await expect(page.getByText('Link copied')).toBeVisible();
  await page.setViewportSize({ width: 360, height: 740 });
  await page.goto(await page.evaluate(() => navigator.clipboard.readText()));
  await expect(task(page)).toContainText('Get <b>another</b> "leader".');
  await expect.poll(() => time(page)).toBe(800_000);
  await fits(page);
  await button(page, 'Close').click();
  await button(page, 'Task').click();
  await expect(task(page)).toContainText('Who wins?');

  await drop(page, 'wrong.toml', teachers.replace('"crash"', '"crush"'));
  await expect(alertOf(page)).toContainText('exercise.allow is crush');
});

test('Home opens each exercise, and a hidden bug is not named', async ({ page }) => {
  await open(page);
  for (const entry of EXERCISES) {
    await openHome(page);
    for (const name of ['Replication', 'Reads'])
      await page.getByRole('region', { name }).getByRole('button', { name: 'More' }).click();
    await page.locator(`[data-subject-id="${entry.id}"]`).click();
    await expect(title(page)).toHaveText(entry.title);
    await expect(task(page)).toBeVisible();
  }
  await command(page, 'Exercise: Name the bug');
  await expect.poll(() => time(page)).toBe(900_000);
  await expect(button(page, 'All checks pass')).toBeVisible();

  await command(page, 'Isolate n3');
  await goTo(page, 2_500_000);
  await command(page, 'Crash n1');
  await command(page, 'Heal network');
  await settled(page);
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');

  await button(page, 'Check at the end').click();
  await expect(task(page)).toContainText('All goals met');
  await page.getByLabel('votes more than once').check();
  await expect(task(page)).toContainText('That bug is off');

  await page.getByLabel('whose log is less up to date').check();
  await expect(task(page)).toContainText('That is the bug');
  await button(page, 'Check failed').click();
  await expect(panel(page)).not.toContainText('Injected bug');
});

test('a student tests the given rule, sees it fail, and hands in another', async ({ page }) => {
  await open(page, '?exercise=repair-the-vote');
  await button(page, 'Write the rule').click();
  await expect(button(page, 'Test my rule')).toBeVisible();
  await expect(page.getByText("Show Raft's rule")).toBeHidden();

  await button(page, 'Test my rule').click();
  await expect(title(page)).toHaveText('Your rule fails', { timeout: 60_000 });
  // What the student types while the exercise reopens is kept.
  const field = await panel(page).getByRole('textbox').elementHandle();
  await button(page, 'Task').evaluate((task: HTMLElement, typedInto) => {
    task.click();
    Object.assign(typedInto ?? {}, { value: 'candidate_term > 0' });
    typedInto?.dispatchEvent(new Event('input'));
  }, field);
  await expect(title(page)).toHaveText('Repair the vote rule');
  await settled(page);
  await expect(task(page)).toContainText('candidate_term > 0');

  // A reload during a failure returns to the exercise, with the rule as it is typed.
  await button(page, 'Write the rule').click();
  await button(page, 'Test my rule').click();
  await expect(title(page)).toHaveText('Your rule fails', { timeout: 60_000 });
  await panel(page).getByRole('textbox').fill('candidate_term > 1');
  await page.reload();
  await expect(title(page)).toHaveText('Repair the vote rule');
  await button(page, 'Write the rule').click();
  await expect(panel(page).getByRole('textbox')).toHaveValue('candidate_term > 1');
  await button(page, 'Task').click();
  await button(page, 'Hand in to a teacher').click();
  await page.getByLabel('Your name').fill('Ben');
  const answer = await saved(page, 'Save answer');
  expect(answer).toContain('vote = "candidate_term > 1"');
  expect(answer).toContain('student = "Ben"');
});

test('Break something lists only what the exercise allows', async ({ page }) => {
  await open(page, '?exercise=reorder-writes');
  await expect(task(page)).toBeVisible();
  await button(page, 'Break something').click();
  await expect(page.getByRole('menuitem').locator('.name')).toHaveText([
    'Crash',
    'Pause',
    'Isolate',
    'Partition',
    'Cut links',
    'Heal network',
  ]);
});

test('a teacher is warned of an exercise without a goal', async ({ page }) => {
  await open(page);
  await command(page, 'Make an exercise');
  await expect(page.getByRole('region', { name: 'Hand out' })).toContainText('has no goal');
});

test('a wrong prediction gets its reason at the moment that shows the answer', async ({ page }) => {
  await open(page, '?exercise=predict-a-partition');
  await expect(panel(page).getByRole('radio').first()).toBeVisible();
  await expect(page.locator('[data-part]')).toHaveCount(0);
  for (const name of ['It refuses it at once', 'One on each side', 'Red: the write is lost'])
    await page.getByRole('radio', { name }).check();
  await panel(page).getByRole('button', { name: 'Confirm' }).click();
  await expect(panel(page)).toContainText('Your predictions');

  await button(page, 'Show answer 1').click();
  await expect(panel(page)).toContainText("n1 can't know of the partition yet");
  await expect(panel(page)).not.toContainText('In the Raft paper');

  await button(page, 'Show the rest').click();
  await expect(panel(page)).toContainText('In the Raft paper');
  expect(await time(page)).toBe(3_000_000);
  await expect(page.locator('[data-part]')).toHaveCount(2);
  await expect(page.locator('[data-badge]')).toHaveCount(0);
  await expect(page.getByRole('list', { name: 'Logs' })).toContainText('terms differ');
});

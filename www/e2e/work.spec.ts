/** What a visitor has typed survives a reload, a closed tab and a visit to another subject. */
import type { Page } from '@playwright/test';
import { editLines, toQuestion } from '../src/state/exercises/draft-question';
import { stem } from '../src/state/share/files';
import { fromFragment, toFragment } from '../src/state/share/link';
import {
  accessible,
  alertOf,
  atStep,
  command,
  expect,
  isolatedTest,
  open,
  openHome,
  panel,
  reload,
  SMALL,
  settled,
  title,
} from './cluster';
import { testWithConsoleErrors as withoutPage } from './fixtures';

isolatedTest.use({ reducedMotion: 'reduce' });

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const inProgress = (page: Page) => page.getByRole('region', { name: 'In progress' });
const ruleField = (page: Page) => panel(page).getByRole('textbox');

/** Closes the tab, and opens the playground in a new one. */
async function returnLater(page: Page, address = ''): Promise<Page> {
  const next = await page.context().newPage();
  await page.close();
  await open(next, address);
  return next;
}

async function continueFromHome(page: Page, name: string): Promise<void> {
  await openHome(page);
  await inProgress(page).getByRole('button', { name }).click();
}

isolatedTest('drafts survive, and Home leads back to each in its run', async ({ page }) => {
  await open(page, '?scenario=leader-crash');
  await command(page, 'Make an exercise');
  await page.getByLabel('Title').fill('Homework 1');
  await button(page, 'Add a question').click();
  await page.getByLabel('Choices').fill('n2\nn3');
  await page.getByRole('combobox', { name: 'Correct answer' }).selectOption('n3');
  await page.getByLabel('Choices').fill('n2\nn3 wins');

  await command(page, 'Exercise: Repair the vote rule');
  await button(page, 'Write the rule').click();
  await ruleField(page).fill('candidate_term >');

  await command(page, 'Exercise: Cause a stale read');
  await page.getByLabel('No, it would wait').check();
  await reload(page);
  await expect(page.getByLabel('No, it would wait')).toBeChecked();

  const next = await returnLater(page, '?exercise=repair-the-vote');
  await button(next, 'Write the rule').click();
  await expect(ruleField(next)).toHaveValue('candidate_term >');

  await continueFromHome(next, 'Homework 1');
  await expect(next).toHaveURL(/scenario=leader-crash/);
  for (const name of ['Discard draft', 'Restore draft']) await button(next, name).click();
  await expect(next.getByRole('combobox', { name: 'Correct answer' })).toHaveValue('n3 wins');
  await button(next, 'Discard draft').click();

  await continueFromHome(next, 'Cause a stale read');
  await button(next, 'Confirm answers').click();
  await expect(panel(next)).toContainText('Your predictions');
  await expect(next.getByLabel('Your name')).toHaveCount(0);

  await openHome(next);
  await expect(inProgress(next).getByRole('button')).toHaveText([/Your vote rule/]);
  await accessible(next);
});

isolatedTest(
  'a lesson goes on at its step after a closed tab, and another subject',
  async ({ page }) => {
    const secondStep = '[data-lesson="election"][data-step="2"]';
    await open(page, '?scenario=leader-crash');
    await command(page, 'Crash n2');
    await command(page, 'Electing a leader');
    await button(page, 'Show me').click();
    await button(page, 'Next').click();
    await expect(page.locator(secondStep)).toBeVisible();
    await reload(page);
    await expect(page.locator(secondStep)).toBeVisible();

    const next = await returnLater(page);
    await expect(next.locator(secondStep)).toBeVisible();
    await expect(next).toHaveURL(/\?lesson=election$/);

    await openHome(next);
    await next.getByRole('region', { name: 'Your recent runs' }).getByRole('button').click();
    await expect(title(next)).toHaveText('Leader crash');
    await continueFromHome(next, 'Electing a leader Step 2');
    await expect(next.locator(secondStep)).toBeVisible();
  },
);

isolatedTest('a story goes on at its step after a closed tab, and from Home', async ({ page }) => {
  await open(page, '?exercise=stale-read');
  await page.getByLabel('No, it would wait').check();
  await button(page, 'Confirm answers').click();
  await command(page, 'A write is replicated');
  await atStep(page, 1);
  for (const name of ['Next', 'Skip', 'Next']) await button(page, name).click();
  await atStep(page, 3);
  await reload(page);

  const next = await returnLater(page);
  await expect(title(next)).toHaveText('A write is replicated');
  await atStep(next, 3);

  // A question stays open.
  await command(next, 'The leader crashes');
  await expect(title(next)).toHaveText('The leader crashes');
  await settled(next);
  while (await button(next, 'Skip').isHidden()) {
    await button(next, 'Next').click();
    await settled(next);
  }
  await continueFromHome(next, 'A write is replicated Step 3');
  await expect(title(next)).toHaveText('A write is replicated');
  await atStep(next, 3);
  await continueFromHome(next, 'The leader crashes');
  await expect(button(next, 'Skip')).toBeVisible();
});

isolatedTest('the texts of three tabs outlast them, each with its scenario', async ({ page }) => {
  const editor = (tab: Page) => tab.getByRole('textbox', { name: 'Scenario' });
  const drafts = [
    { id: 'leader-crash', text: '# first', tab: page },
    { id: 'leader-crash', text: '# second', tab: await page.context().newPage() },
    { id: 'wiped-disk', text: '# third', tab: await page.context().newPage() },
  ];
  for (const { id, tab } of drafts) await open(tab, `?scenario=${id}`);
  for (const { text, tab } of drafts) {
    await command(tab, 'Edit as text');
    await editor(tab).fill(text);
  }
  for (const { tab } of drafts.slice(1)) await tab.close();

  const next = await returnLater(page);
  for (const [place, { id, text }] of drafts.toReversed().entries()) {
    await openHome(next);
    await inProgress(next).getByRole('button').nth(place).click();
    await expect(editor(next)).toHaveText(text);
    await expect(next).toHaveURL(new RegExp(`scenario=${id}`));
  }
});

isolatedTest('two tabs keep their own drafts, and neither deletes the other', async ({ page }) => {
  const other = await page.context().newPage();
  for (const [tab, text] of [
    [page, 'first'],
    [other, 'second'],
  ] as const) {
    await open(tab);
    await command(tab, 'Write a rule');
    await ruleField(tab).fill(text);
  }
  await reload(page);
  await command(page, 'Write a rule');
  await expect(ruleField(page)).toHaveValue('first');

  await ruleField(other).fill('');
  await openHome(other);
  await inProgress(other).getByRole('button', { name: 'Your vote rule' }).click();
  await expect(ruleField(other)).toHaveValue('first');
});

isolatedTest('damaged work is ignored, and a full storage gets a warning', async ({ page }) => {
  await page.addInitScript(() => {
    const words = { title: 'Damaged', detail: '', at: 1 };
    for (const [name, text] of Object.entries({
      'scenario ': '{',
      'rule vote': 'null',
      'exercise ': JSON.stringify({ kind: 'exercise', ...words, value: { questions: [7] } }),
    }))
      localStorage.setItem(`flotilla.work ${location.pathname} ${name}`, text);
    Storage.prototype.setItem = () => {
      throw new DOMException('The quota is exceeded', 'QuotaExceededError');
    };
  });
  await open(page);
  await command(page, 'Make an exercise');
  await page.getByLabel('Title').fill('Homework 1');
  await expect(alertOf(page)).toContainText("Your work isn't saved");
  await openHome(page);
  await expect(inProgress(page).getByRole('button')).toHaveText([/Homework 1/]);
});

isolatedTest("a changed comparison replaces its link's", async ({ page }) => {
  const changes = [{ path: 'raft.election_timeout', value: '1s' }];
  await open(page);
  await page.goto(`./?view=compare${toFragment({ toml: SMALL, changes })}`);
  await button(page, 'Change…').click();
  const field = page.getByLabel('Election timeout in B');
  await field.fill('2s');
  await field.press('Enter');
  await expect(page.getByText('Election timeout 2s to 4s').first()).toBeVisible();
  await page.reload();
  await expect(page.getByText('Election timeout 2s to 4s').first()).toBeVisible();

  const next = await returnLater(page, '?scenario=story-write');
  await continueFromHome(next, 'Comparison');
  await expect(title(next)).toHaveText('Small');
  await expect(next.getByText('Election timeout 2s to 4s').first()).toBeVisible();
});

withoutPage('the right choice and the reasons stay with their lines during edits', () => {
  const lines = [
    { text: 'n2', isRight: false, reason: 'Too late.' },
    { text: 'n3', isRight: true, reason: '' },
  ];
  for (const [edits, right, reasons] of [
    [['n2\nn3 wins'], 'n3 wins', ['Too late.', '']],
    [['n2\n', 'n2\nx'], 'x', ['Too late.', '']],
    [['n2\nn2', 'n2\nn22'], 'n22', ['Too late.', '']],
    [['\nn2\nn3', 'n1\nn2!\nn3'], 'n3', ['', 'Too late.', '']],
    [['n3\nn2'], 'n3', ['', 'Too late.']],
    [['n2'], undefined, undefined],
  ] as const) {
    const question = toQuestion({ ask: '', lines: [...edits].reduce(editLines, lines) });
    expect([question.right, question.reasons], edits.join()).toEqual([right, reasons]);
  }
});

withoutPage("a file's name keeps the letters of every script", () => {
  const names = ['Иван Петров', '李明', 'Zoë', '../a: b'].map((name) => stem(name));
  expect(names).toEqual(['иван-петров', '李明', 'zoë', 'a-b']);
});

withoutPage("a link opens with a sentence's punctuation after it", () => {
  for (const run of [{}, { time: 5 }, { steps: 'own.4.5' }]) {
    const link = toFragment({ toml: SMALL, ...run });
    for (const end of ['.', ')', ').', ',', '%22', '”!'])
      expect(fromFragment(link + end), end).toEqual(fromFragment(link));
  }
});

/** Why? follows the data to an injected bug, and results are copied as Markdown. */
import type { Locator, Page } from '@playwright/test';
import { prose, quoting, toMarkdown } from '../src/state/share/markdown';
import { HEADER } from '../src/state/share/newest-level';
import {
  accessibleInBothThemes,
  command,
  drop,
  expect,
  fits,
  goTo,
  open,
  panel,
  STEPS_OFF,
  test,
  time,
  title,
} from './cluster';

test.use(STEPS_OFF);

const STALE_READ = `${HEADER}
name = "A stale read"
seed = 11
nodes = 3
end = "2500ms"
mutants = ["reads-without-confirming"]
actions = [
  { at = "400ms", do = "put", client = 1, key = "color", value = "red" },
  { at = "1s", do = "isolate", node = 1 },
  { at = "1500ms", do = "put", client = 2, key = "color", value = "<b>*blue*" },
  { at = "2s", do = "get", client = 1, key = "color" },
]
[raft]
check_quorum = false
[clients]
count = 2
`;

async function copied(page: Page, within: Locator): Promise<string> {
  await within.getByRole('button', { name: 'Copy as Markdown' }).click();
  await expect(within.getByRole('button', { name: 'Copied' })).toBeVisible();
  return page.evaluate(() => navigator.clipboard.readText());
}

test('a wrong reply leads from Summary to the bug, and both are copied as Markdown', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'stale.toml', STALE_READ);
  await expect(title(page)).toHaveText('A stale read');
  await page.keyboard.press('End');
  await command(page, 'Show Summary');
  const summary = page.getByRole('region', { name: 'Incidents' });
  const wrong = summary.getByRole('group', { name: '1 wrong reply' });
  await expect(wrong).toContainText(/The right answer was "<b>\*blue\*"\. .* because it answers/);
  expect(await copied(page, summary)).toMatch(
    /^## 1 wrong reply.*### Set-up.*Injected bug: reads-without-confirming.*was `"<b>\*blue\*"`/s,
  );

  await wrong.getByRole('button', { name: 'Why?' }).click();
  await expect(panel(page).getByRole('heading', { level: 2 })).toHaveText('Why did c1 get "red"?');
  await expect(panel(page).locator('[data-cause]').first()).toBeHidden();
  await fits(page);
  await accessibleInBothThemes(page);
  expect(await copied(page, panel(page))).toMatch(
    /### Key events.*n1 is isolated.*This is the injected bug.*reads `color` from.*### Verdict.*\(<http.*#s\d+=.+>\)\n$/s,
  );

  await panel(page).locator('[data-chain-link]').filter({ hasText: 'n1 is isolated' }).click();
  await expect.poll(() => time(page)).toBeLessThan(1_001_000);
  await panel(page).getByText('The messages that led here').click();
  await expect(panel(page).locator('[data-cause]').first()).toBeVisible();
});

test("a story's steps are copied as Markdown", async ({ page }) => {
  await open(page, '?scenario=story-read&step=2');
  await expect(page.locator('[data-step-count]')).toContainText('Step 2');
  await page.getByRole('button', { name: 'Share' }).click();
  expect(await copied(page, page.getByRole('region', { name: 'Steps', exact: true }))).toMatch(
    /3 servers, seed 11.*### Key events\n\n(- [\d.]+ s: \*\*[^\n]+\n){4,}\n### Verdict\n\nNo check/s,
  );
});

test("users' text stays text in Markdown", () => {
  const items = [{ title: '# a\n- [x](y)' }, { title: '1. www.a.b http://a `b` <i> &amp; @c' }];
  const blocks = [{ items }, { table: [['a|b']] }, { paragraph: prose('**a_b** `c*` d*') }];
  expect(toMarkdown('x', [{ heading: 'y', blocks }], { reason: '-' }).split('\n')).toEqual([
    '## x',
    '',
    '### y',
    '',
    '- `#` a - `[x](y)`',
    '- 1\\. `www.a.b` `http://a` `` `b` `` `<i>` `&amp`; `@c`',
    '',
    '| `a\\|b` |',
    '| --- |',
    '',
    '**`a_b`** `c*` `d*`',
    '',
    String.raw`\-`,
    '',
  ]);
});

test("users' keys and values are exact code spans in Markdown", () => {
  const phrases = (text: string) =>
    text.split('|').map((part, at) => ({ text: part, isCode: at % 2 === 1 }));
  const marked = ['|SET a 1|', '|SET a 10|', 'n1 has |a| in a cache', 'c1 got |"a`\nb"|'].map(
    phrases,
  );
  for (const [text, expected] of [
    ['n1 has a in a cache. It has a log.', 'n1 has `a` in a cache. It has a log.'],
    ['It skips SET a 10, and SET a 1.', 'It skips `SET a 10`, and `SET a 1`.'],
    ['So c1 got "a`\nb".', 'So c1 got ``"a`\\nb"``.'],
    // What the core has not marked is still exact.
    ['user:100:name is Ann  Lee, not\n  nil.', '`user:100:name` is `Ann  Lee`, not nil.'],
  ] as const)
    expect(quoting(text, marked).markup).toBe(expected);
});

test("Summary's set-up lists the reader's actions, and counts the scripted requests", async ({
  page,
}) => {
  await open(page);
  await goTo(page, 2_000_000);
  await command(page, 'Crash n2');
  await command(page, 'Show Summary');
  expect(await copied(page, page.getByRole('region', { name: 'Incidents' }))).toMatch(
    /\n- 2\.000 s: n2 crashes[^#]*\n- \d+ scripted client actions\n\n/,
  );
});

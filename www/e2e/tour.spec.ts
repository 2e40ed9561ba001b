/** The tour's order, progress and ending. Native tests hold the words of its steps. */
import type { Page } from '@playwright/test';
import {
  atStep,
  cached,
  choose,
  command,
  drop,
  expect,
  FIRST_VISIT,
  home,
  open,
  openHome,
  panel,
  reload,
  SMALL,
  settled,
  test,
} from './cluster';

declare const flotilla: { toml: () => string; goTo: (time: number) => Promise<void> };

// The window is tall enough for the list of all steps.
test.use({ ...FIRST_VISIT, reducedMotion: 'reduce', viewport: { width: 1440, height: 900 } });

const CRASH = 'Write, then crash the leader';
const offers = (page: Page) => page.getByRole('group', { name: 'Try next' });
const highlighted = (page: Page) => page.locator('[data-tour-next]');
const completed = (page: Page) => page.getByRole('list', { name: 'Tour' }).locator('.done');
const heading = (page: Page) => panel(page).getByRole('heading', { level: 2 });
const stepTitle = (page: Page) => page.locator('[aria-current="step"] h3');
const hasBug = (page: Page): Promise<boolean> =>
  page.evaluate(() => flotilla.toml().includes('recovery-ignores-identity'));

async function press(page: Page, name: string | RegExp): Promise<void> {
  await page.getByRole('button', { name, exact: true }).click();
  await settled(page);
}

/** Goes to the last step, and returns how many clicks on Next that would take. */
async function finish(page: Page): Promise<number> {
  await settled(page);
  const count = await page.locator('[data-step-count]').textContent();
  const [at, last] = count?.match(/\d+/g) ?? [];
  // The list leaves out the steps that answer an open question, so only Next leads to them.
  const forward = page.locator('[data-next-step]:enabled');
  while (await forward.isVisible()) {
    const later = page.locator('[data-phase].later h3 button').last();
    await ((await later.isVisible()) ? later : forward).click();
    await settled(page);
  }
  return Number(last) - Number(at);
}

/** Follows the highlighted experiment, which must have this name. Returns the number of clicks. */
async function follow(page: Page, name: string | RegExp): Promise<number> {
  await expect(highlighted(page)).toHaveText(name);
  await highlighted(page).click();
  return 1 + (await finish(page));
}

test('the highlighted experiments lead from a write to a skipped write', async ({ page }) => {
  await open(page);
  await press(page, 'Start the tour');
  await expect(page.locator('[data-client]')).toHaveCount(1);
  await expect(page.getByRole('button', { name: 'Resume run' })).toBeHidden();
  let clicks = 1 + (await finish(page));
  await expect(offers(page)).toContainText('Will your write survive a crash?');
  await expect(offers(page).getByRole('button')).toHaveCount(1);
  for (const [name, question, answer] of [
    [CRASH, 'Will your write survive a crash?', 'Yes: pet is still dog'],
    ['Write, then restart n1', 'How does n1 get a write that it missed?', "From the leader's log"],
    [/and take a snapshot$/, /^What if the leader drops/, 'It sends its snapshot'],
    [/another cluster's snapshot$/, /notice a wrong snapshot/, /each file names its cluster/],
    ['Inject that bug, then write', /trusted the snapshot/, /silently misses your write/],
  ] as const) {
    clicks += await follow(page, name);
    await expect(heading(page)).toHaveText(question);
    await expect(stepTitle(page)).toHaveText(answer);
  }

  expect(clicks).toBeLessThanOrEqual(33);
  await expect(cached(page, 1, 'pet')).toHaveText('bee');
  await expect(cached(page, 3, 'pet')).toHaveText('goat');
  await expect(page.locator('[data-snapshot-card="trusted"]')).toContainText('goat');

  await page.reload();
  await expect(completed(page)).toHaveCount(4);
  await expect(stepTitle(page)).toHaveText('n3 silently misses your write');
  await expect(page.locator('.solid:visible')).toHaveText('Next: How many servers can fail?');
  await press(page, 'Undo');
  await expect(completed(page)).toHaveCount(3);
  expect(await hasBug(page)).toBe(false);

  await follow(page, 'Inject that bug, then write');
  await press(page, 'Explore this run');
  await expect(page.locator('[data-ending]')).toBeHidden();
  expect(await hasBug(page)).toBe(false);
  await expect(cached(page, 3, 'pet')).toHaveText('bee');
  await expect.poll(() => page.evaluate(() => flotilla.toml())).toContain('wake_client');
  await expect(page.getByRole('button', { name: 'Pause', exact: true })).toBeVisible();

  // A finished tour counts for its four stories, and free play doesn't offer it.
  await openHome(page);
  await expect(page.locator('[data-course-progress]')).toHaveText('4 of 20 done');
  await press(page, 'A new cluster');
  await choose(page, '3 servers');
  await expect(home(page)).toBeHidden();
  await page.evaluate(() => flotilla.goTo(1_000_000));
  await command(page, 'Crash the leader');
  await finish(page);
  await expect(offers(page)).toBeVisible();
  await expect(page.getByRole('list', { name: 'Tour' })).toBeHidden();
});

test('the answer is hidden until its step, and closing the ending turns the bug off', async ({
  page,
}) => {
  await open(page);
  await press(page, 'Start the tour');
  await finish(page);
  await press(page, CRASH);
  await press(page, 'Next');
  await press(page, 'Next');
  await reload(page);
  await expect(stepTitle(page)).toHaveText('n3 wants to lead');
  const progress = await page.evaluate(() => localStorage.getItem('flotilla.lessons'));
  expect(JSON.parse(progress ?? '{}').done).toEqual(['story-write']);
  await expect(page.locator('.later h3')).toHaveCount(0);
  await press(page, 'Yes: n3 asked first');
  await expect(page.locator('[data-answer]')).toContainText(
    "The answer is: No: n3's log is behind",
  );
  await finish(page);
  await expect(page.locator('[data-majority]')).toHaveText(['stored your write', 'elected n2']);
  for (let experiment = 0; experiment < 4; experiment += 1) await follow(page, /./);
  expect(await hasBug(page)).toBe(true);

  await press(page, 'Close');
  await expect.poll(() => hasBug(page)).toBe(false);
  await expect(page.getByRole('button', { name: 'Continue the tour' })).toBeHidden();
});

test('the tour counts what the visitor does by hand, and resumes after detours', async ({
  page,
}) => {
  await open(page);
  await press(page, 'Start the tour');
  await finish(page);
  await command(page, 'Isolate n3');
  await finish(page);
  await follow(page, 'Heal the network');
  await command(page, 'Damage disk of n3: flip a bit');
  await finish(page);
  await follow(page, 'Restart n3, so it checks its disk');
  await expect(highlighted(page)).toHaveText(CRASH);

  await press(page, "Give n3 another cluster's snapshot");
  await press(page, /^n3 sets aside/);
  await press(page, 'What if it trusted the snapshot?');
  await finish(page);
  await expect(page.locator('[data-client="2"]')).toBeVisible();
  await follow(page, 'Send a write');
  await follow(page, 'Turn the bug off');

  await command(page, 'Crash n1');
  await finish(page);
  await expect(completed(page)).toHaveText(['Replication', 'Crash']);
  await press(page, 'Undo');
  await expect(completed(page)).toHaveText(['Replication']);
});

test('a closed tour continues from the stage, from Home and from Find anything', async ({
  page,
}) => {
  await open(page);
  await press(page, 'Start the tour');
  await press(page, 'Next');
  await press(page, 'Close');
  await page.reload();
  await expect(page.getByRole('button', { name: 'Type a command' })).toBeVisible();
  await press(page, 'Continue the tour');
  await atStep(page, 2);
  await finish(page);
  await follow(page, CRASH);

  await drop(page, 'small.toml', SMALL);
  await openHome(page);
  await panel(page).getByRole('button', { name: 'Continue the tour' }).click();
  await expect(heading(page)).toHaveText('Will your write survive a crash?');
  await finish(page);
  await expect(stepTitle(page)).toHaveText('Yes: pet is still dog');

  await command(page, 'Start the tour');
  await expect(heading(page)).toHaveText('How does a write reach the caches?');
  await finish(page);
  await expect(completed(page)).toHaveText(['Replication']);
});

test('an experiment shows only the step that its click leads to', async ({ page }) => {
  await open(page);
  await press(page, 'Start the tour');
  await finish(page);
  await follow(page, CRASH);
  const titles = await page.evaluateHandle(() => {
    const seen = new Set<string | undefined>();
    new MutationObserver(() => {
      seen.add(document.querySelector('[aria-current="step"] h3')?.textContent?.trim());
    }).observe(document.body, { childList: true, subtree: true, characterData: true });
    return seen;
  });

  await press(page, 'Write, then restart n1');

  const seen = await titles.evaluate((all) => [...all].filter((title) => title !== undefined));
  expect(seen.filter((title) => !title.startsWith('Yes'))).toHaveLength(1);
});

test('the crash writes again, so it has its answer after the key was deleted', async ({ page }) => {
  await open(page);
  await press(page, 'Start the tour');
  await finish(page);
  await page.getByRole('textbox', { name: 'Command' }).fill('DEL pet');
  await page.keyboard.press('Enter');
  await atStep(page, 1);
  await finish(page);
  await expect(cached(page, 1, 'pet')).not.toHaveText('cat');

  await follow(page, CRASH);
  await expect(stepTitle(page)).toHaveText(/^Yes: pet is still \w+$/);
});

test("a flat window shows two lines of an answer's reason", async ({ page }) => {
  await open(page);
  await press(page, 'Start the tour');
  await finish(page);
  await page.setViewportSize({ width: 667, height: 331 });

  const reason = page.locator('[aria-current="step"] p').first();
  const visibleLines = (text: Element): number => {
    const { top, bottom } = text.getBoundingClientRect();
    const body = text.closest('.body')?.getBoundingClientRect() ?? new DOMRect();
    const height = Math.min(bottom, body.bottom) - Math.max(top, body.top);
    return height / Number.parseFloat(getComputedStyle(text).lineHeight);
  };
  await expect.poll(() => reason.evaluate(visibleLines)).toBeGreaterThanOrEqual(2);
});

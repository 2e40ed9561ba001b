/**
 * Stories, the caches on the stage, and following a key. What is true at each step is tested in
 * `core/view`.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Locator, Page } from '@playwright/test';
import { arrangeStage } from '../src/drawing/arrangement';
import { HEADER } from '../src/state/share/newest-level';
import {
  accessibleInBothThemes,
  atStep,
  cached,
  card,
  command,
  drop,
  expect,
  goTo,
  home,
  isolatedTest,
  MOTION,
  notice,
  open,
  openHome,
  panel,
  STEPS_OFF,
  settled,
  test,
} from './cluster';
import { boxOf } from './position';

declare const scheduler: {
  postTask: (task: () => void, options: { delay: number }) => Promise<void>;
};

test.use(MOTION);
test.use(STEPS_OFF);

const button = (page: Page, name: string): Locator =>
  panel(page).getByRole('button', { name, exact: true });
const current = (page: Page): Locator => panel(page).locator('[aria-current="step"]');

async function openStory(page: Page, id: string, step?: number): Promise<void> {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await open(page, `?scenario=${id}${step ? `&step=${step}` : ''}`);
  await atStep(page, step ?? 1);
}

/** The titles of each built-in story's steps and of its "What if", by the story's id. */
const STORIES = new Map(
  readdirSync('../tests/scenarios')
    .filter((file) => file.endsWith('.toml'))
    .map((file) => {
      const text = readFileSync(`../tests/scenarios/${file}`, 'utf8');
      const lines = [...text.matchAll(/^title = (".*")$/gm)];
      const titles = lines.map(([, title = '']): string => JSON.parse(title));
      return [file.replace('.toml', ''), titles] as const;
    })
    .filter(([, titles]) => titles.length > 0),
);

/**
 * Opens a story, presses Next until there is none, and returns the title of each step that was
 * told. It runs in the page, which is many times quicker.
 */
async function readStory(id: string): Promise<string[]> {
  async function settle(): Promise<void> {
    do await scheduler.postTask(() => undefined, { delay: 5 });
    while (document.querySelector('main[aria-busy="true"]'));
  }
  history.pushState(null, '', `?scenario=${id}`);
  dispatchEvent(new PopStateEvent('popstate'));
  await settle();

  const titles: string[] = [];
  for (;;) {
    const step = document.querySelector('[data-panel] [aria-current="step"]');
    const next = document.querySelector<HTMLElement>('[data-panel] .forward:enabled');
    // At a question, the button is called Skip, and the step is told after it.
    const isTold =
      next?.textContent.trim() !== 'Skip' && !step?.textContent.includes('never comes');
    if (isTold) titles.push(step?.querySelector('h3')?.textContent.trim() ?? '');
    if (next === null) return titles;
    next.click();
    await settle();
  }
}

test('Next alone leads through every story, title by title', async ({ page }) => {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await open(page);
  expect(STORIES.size).toBeGreaterThan(30);
  for (const [id, titles] of STORIES)
    expect.soft(await page.evaluate(readStory, id), id).toEqual(titles);
});

for (const id of ['another-life', 'another-life-believed']) {
  test(`Page Down presents ${id} to its verdict`, async ({ page }) => {
    await open(page, `?scenario=${id}`);
    await atStep(page, 1);
    await page.keyboard.press('Shift+P');
    for (const title of STORIES.get(id)?.slice(1) ?? []) {
      await page.keyboard.press('PageDown');
      await expect(current(page).getByRole('heading')).toHaveText(title);
    }
    await expect(current(page)).toContainText('Verdict');
    await expect(page.locator('[data-learned]')).toBeInViewport({ ratio: 0.99 });

    await page.keyboard.press('Shift+P');
    await settled(page);
    await openHome(page);
    const chapter = page.getByRole('region', { name: 'Snapshots and recovery' });
    await chapter.getByRole('button', { name: 'More' }).click();
    const done = chapter.locator('[data-subject-id]').filter({ has: page.getByLabel('done') });
    await expect(done).toHaveAttribute('data-subject-id', id);
  });
}

test('a story from Home asks before it tells, and plays from step to step', async ({ page }) => {
  await open(page);
  await openHome(page);
  await home(page).getByRole('button', { name: 'Watch A write is replicated' }).click();
  await expect(current(page)).toContainText('Each server has its own cache');

  await button(page, 'Next').click();
  await expect(current(page)).toContainText('Does the cache of n1 change');
  await expect(current(page)).not.toContainText('stays red');

  await button(page, 'Yes, at once').click();
  await expect(current(page)).toContainText('The answer is: No, not yet.');
  await expect(page.locator('[data-log="1"] .marked')).toContainText('SET color blue');

  for (const text of ['written entry 6', 'sends OK']) {
    await button(page, 'Next').click();
    await expect(current(page)).toContainText(text);
  }
  await expect(page.locator('[data-cached="color"] .value')).toHaveText(['blue', 'red', 'red']);
  await expect(page.locator('[data-chip]')).toHaveText(['OK']);
  await accessibleInBothThemes(page);

  await button(page, 'Show the rule').click();
  await expect(page.locator('[data-source="leader_commit"] [data-numbers]')).toBeVisible();
  await expect(page.locator('[data-present]')).toBeHidden();
});

test('Page Down leads through the lost lock and into its "What if"', async ({ page }) => {
  await openStory(page, 'lost-lock');
  await page.keyboard.press('Shift+P');
  for (let turn = 0; turn < 5; turn += 1) await page.keyboard.press('PageDown');
  await expect(page.locator('[data-holders]')).toBeVisible();
  await expect(page.locator('[data-cache]')).toHaveCount(2);
  await expect(page.getByText('0 of 3')).toHaveCount(0);
  await page.keyboard.press('PageDown');
  await expect(page.locator('[data-told]')).toHaveText(['OK', 'nil']);
  await expect(page.locator('[data-lock]')).toHaveCount(1);
  await page.keyboard.press('PageUp');
  await expect(page.locator('[data-lock]')).toHaveCount(2);
});

test('what a server compared is in the panel, for a step and for Why?', async ({ page }) => {
  await openStory(page, 'story-crash', 3);
  const evidence = panel(page).locator('[data-evidence="2"]');
  await expect(evidence.locator('.compared')).toHaveText(['3', '4']);
  await expect(page.locator('[data-log="2"] .command')).toHaveText([
    'SET color red',
    'SET color blue',
  ]);

  await page.getByRole('button', { name: 'Why?' }).click();
  await expect(page.locator('[data-why]')).toBeVisible();
  await expect(evidence).toContainText('n3 gets no vote');
});

test('the "What if" is the last step, and completes its story', async ({ page }) => {
  await open(page, '?scenario=story-reconcile&step=what-if');
  await atStep(page, 7);
  await expect(page.locator('[data-log="3"] .skipped').first()).toBeVisible();
  await button(page, 'Back').click();
  await atStep(page, 6);
  await expect(cached(page, 3, 'color')).toHaveText('blue');

  await open(page, '?scenario=story-crash&step=what-if');
  await expect(current(page)).toContainText('What if');
  await settled(page);
  await openHome(page);
  await expect(page.locator('[data-subject-id="story-crash"]').getByLabel('done')).toBeVisible();
});

isolatedTest('an address with a step shows no other step first', async ({ page }) => {
  await page.addInitScript(() => {
    new MutationObserver(() => {
      const step = document.querySelector<HTMLElement>('[aria-current="step"]');
      if (step) document.body.dataset.firstStep ??= step.dataset.phase;
    }).observe(document, { childList: true, subtree: true });
  });
  await openStory(page, 'never-catches-up', 4);
  expect(await page.locator('body').getAttribute('data-first-step')).toBe('4');
});

test('an address with an unknown step says so, and shows the first', async ({ page }) => {
  await open(page, '?scenario=story-write&step=99');
  await expect(notice(page)).toContainText('names no step');
  await atStep(page, 1);
});

isolatedTest('Next leads to the second step, however early it is clicked', async ({ page }) => {
  await page.addInitScript(() => {
    new MutationObserver((_, observer) => {
      const next = document.querySelector<HTMLElement>('ol + footer .solid');
      if (next) observer.disconnect();
      next?.click();
    }).observe(document, { childList: true, subtree: true });
  });
  await page.goto('./?embed&scenario=story-crash');
  await expect(page.getByRole('heading', { level: 1 })).toContainText('step 2 of');
});

test('a phone has the chart of a lag and the answer of a client, but no alerts', async ({
  page,
}) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await openStory(page, 'never-catches-up', 4);
  await expect(page.locator('[data-lag] g')).toHaveText([/3\d\d committed/, /1\d\d on n3/]);
  await expect(page.locator('[data-client-line]')).toContainText('OK');
  await expect(page.locator('[data-status]')).toHaveAttribute('data-status', 'good');
});

test('on a phone, a question fits its sheet with all its answers', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await openStory(page, 'story-reconcile');
  const right = panel(page).getByRole('button', { name: /^No, / });
  for (const before of [1, 2]) {
    await atStep(page, before);
    await button(page, 'Next').click();
  }
  await expect(right).toBeVisible();
  const steps = panel(page).getByRole('region', { name: 'Steps of the story' });
  await expect.poll(() => steps.evaluate((all) => all.scrollHeight - all.clientHeight)).toBe(0);
});

test('a phone draws the messages and the key that a step speaks of', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await openStory(page, 'story-catch-up');
  for (const label of ['do you have 5?', 'my log ends at 3', 'entries 4 and 5']) {
    await button(page, 'Next').click();
    await expect(page.locator('[data-message]').getByText(label)).toBeVisible();
    await settled(page);
  }
  await button(page, 'Next').click();
  await atStep(page, 5);
  await expect(page.locator('[data-cached="color"] .value')).toHaveText(['blue', 'blue', 'blue']);

  await button(page, 'Next').click();
  await expect(page.locator('[data-cached] .value')).toHaveText(['3', '3']);

  await page.setViewportSize({ width: 568, height: 260 });
  await expect(page.locator('[data-key-line]')).toHaveText('visits: n1 3, n2 3');
});

test('a step that the reader has prevented says so, and offers the way back', async ({ page }) => {
  await openStory(page, 'story-write');
  await command(page, 'Crash the leader');
  await expect(current(page)).toContainText('You have changed the run');
  await page.getByRole('button', { name: 'Share' }).click();
  await button(page, 'Copy link').click();
  await expect(page).toHaveURL(/#s1=/);
  await page.reload();
  await expect(current(page)).toContainText('You have changed the run');
  await settled(page);
  await button(page, 'Next').click();
  await expect(current(page)).toContainText('this step never comes');
  await button(page, 'Back to the story').click();
  await expect(cached(page, 1, 'color')).toHaveText('red');
});

test('a story shows the text of each step, even if its event never comes', async ({ page }) => {
  const file = `${HEADER}
name = "Missed steps"
end = "2s"
nodes = 3
steps = [
  { title = "a", text = "It is elected.", event = "leader" },
  { title = "b", text = "It crashes.", event = "crashed" },
  { title = "c", text = "It commits.", event = "committed" },
  { title = "d", text = "It waits.", at = "1s" },
  { title = "e", text = "It restarts.", event = "restarted" },
]`;
  const steps = [
    ['It is elected.', 0],
    ['It crashes.', 1],
    ['It commits.', 1],
    ['It waits.', 0],
    ['It restarts.', 1],
  ] as const;
  await open(page);
  await drop(page, 'missed.toml', file);

  for (const [name, order] of [
    ['Next', steps],
    ['Back', steps.toReversed()],
  ] as const) {
    for (const [index, [text, warnings]] of order.entries()) {
      if (index > 0) await button(page, name).click();
      await expect(current(page)).toContainText(text);
      await expect(current(page).getByText('this step never comes')).toHaveCount(warnings);
      await settled(page);
    }
  }
});

test('a key is followed from the stage, from a table and by its name', async ({ page }) => {
  await openStory(page, 'story-write');
  await goTo(page, 2_900_000);
  await cached(page, 2, 'color').click();
  await expect(page.locator('[data-log="1"] .marked')).toContainText([
    'SET color red',
    'SET color blue',
  ]);
  await panel(page).getByRole('button', { name: 'n1 applied it' }).click();
  await expect(panel(page)).toContainText('n3 has not applied it.');
  await expect(cached(page, 3, 'color')).toHaveText('red');
  await accessibleInBothThemes(page, 'a key', '[data-panel]');

  await card(page, 1, 'Cache');
  await page.getByRole('searchbox', { name: 'Find a key' }).fill('sit');
  await expect(panel(page).locator('[data-key]')).toHaveCount(1);
  await button(page, 'visits').click();
  await expect(panel(page)).toContainText('INCR visits');

  await page.keyboard.press('End');
  await settled(page);
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox').fill('user');
  await page.getByRole('option', { name: 'Follow the key user' }).click();
  await expect(panel(page).getByRole('listitem')).toContainText(['SET user ada', 'expired']);
  await page.keyboard.press('Escape');
  await expect(current(page)).toBeVisible();
});

test('a key is followed from a cell of a log, and from its entry in the card', async ({ page }) => {
  await openStory(page, 'story-write');
  await page.locator('[data-log="2"] [data-follow="visits"]').click();
  await expect(panel(page).getByRole('heading')).toHaveText('visits');
  await page.locator('[data-log="2"] [data-entry="5"]').click({ position: { x: 8, y: 8 } });
  await button(page, 'Follow the key user').click();
  await expect(panel(page).getByRole('heading')).toHaveText('user');
});

test('a lesson has its steps where a story has them', async ({ page }) => {
  await openStory(page, 'story-write');
  const { x, y, width } = await boxOf(panel(page));
  await command(page, 'Electing a leader');
  const lesson = page.locator('[data-lesson]');
  await expect(lesson.locator('[aria-current="step"]')).toContainText('The first timer');
  await expect.poll(() => lesson.boundingBox()).toMatchObject({ x, y, width });
});

test("a story's recovery shows no idle client and no alert, and leads back", async ({ page }) => {
  await open(page, '?scenario=another-life&view=cluster&step=2');
  await atStep(page, 2);
  await button(page, 'Go to the recovery').click();
  await expect(current(page)).toContainText('reads its disk');
  await button(page, 'Back').click();
  await expect(current(page)).toContainText('A new cluster reaches entry 287');

  await button(page, 'Go to the recovery').click();
  await expect(current(page)).toContainText('reads its disk');
  await expect(page.locator('[data-client], [data-status="warn"]')).toHaveCount(0);
  await page.keyboard.press('Enter');
  await expect(current(page)).toContainText('another cluster');
  await page.locator('[data-phase] h3 button').last().click();
  await expect(page.locator('[data-next-step]')).toBeDisabled();
  await expect(page.locator('[data-experiment]')).toHaveCount(0);
  await button(page, 'Back to the story').click();
  await expect(current(page)).toContainText('A new cluster reaches entry 287');
  await page.keyboard.press('Escape');
  await expect(page.locator('[data-client]')).toHaveCount(5);
});

test('every server has room for a cache, on a laptop and on a phone', () => {
  const laptop = { width: 1248, height: 540, left: 0, right: 0, top: 0, bottom: 0, narrow: false };
  const areas = [
    laptop,
    { ...laptop, width: 886, panel: true },
    { ...laptop, width: 886, panel: true, notes: true },
    { ...laptop, width: 374, height: 680, narrow: true },
  ];
  for (const area of areas)
    for (const servers of [1, 2, 3, 5, 7])
      for (const clients of [1, 2, 5, 20])
        expect
          .soft(
            arrangeStage(area, servers, clients).caches,
            JSON.stringify({ area, servers, clients }),
          )
          .toHaveLength(servers);
  for (const width of [304, 344]) {
    const aboveSheet = { ...laptop, width, height: 400, bottom: 200, narrow: true };
    expect(arrangeStage(aboveSheet, 3, 2).caches, `${width} px`).toHaveLength(3);
  }
});

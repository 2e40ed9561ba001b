/**
 * The text of a lesson and the run beside it belong together: while runs load, after Back, and in
 * links.
 */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import type { Action } from '../src/engine/core';
import { lesson as advisor } from '../src/state/lessons/eviction';
import { lesson as leases } from '../src/state/lessons/leases';
import { isQuestion, type Lesson } from '../src/state/lessons/lesson';
import { lesson as partitions } from '../src/state/lessons/partitions';
import { lesson as catchUp } from '../src/state/lessons/story-catch-up';
import { toFragment } from '../src/state/share/link';
import {
  BUSY,
  command,
  drop,
  expect,
  holdBack,
  isolatedTest,
  open,
  openLesson,
  panel,
  play,
  present,
  SMALL,
  server,
  settled,
  step,
  test,
  time,
} from './cluster';

declare const flotilla: {
  speed: number;
  scenario: { name: string };
  open: (text: string) => Promise<boolean>;
  act: (action: Action) => Promise<boolean>;
  goTo: (time: number) => Promise<void>;
};

const lesson = (page: Page) => page.getByRole('region', { name: 'Lesson' });
const button = (page: Page, name: string) =>
  lesson(page).getByRole('button', { name, exact: true });
const metGoals = (page: Page) => page.locator('[data-goal="met"]');
const runName = (page: Page) => page.evaluate(() => flotilla.scenario.name);

/** Opens a lesson midway by a link, because playing the earlier goals takes long. */
async function beginAt(
  page: Page,
  { id, steps, opening }: Lesson,
  at: number,
  goal: number,
): Promise<void> {
  const opener = steps.slice(0, at + 1).findLast((earlier) => earlier.open !== undefined);
  const { scenario, at: time = 0 } = opener?.open ?? opening;
  const file = new URL(`../src/state/lessons/scenarios/${scenario}.toml`, import.meta.url);
  const toml = await readFile(file, 'utf8');
  const met = [...steps.slice(0, at).map(({ goals }) => goals.length), goal];
  // The last step of that instant.
  const moment = { time, step: 1_000_000 };
  const place = { id, at, met, answers: {}, begins: {}, runs: {}, goalStart: { ...moment, toml } };
  await open(page, toFragment({ toml, ...moment, lesson: place }));
  await settled(page);
}

/** Presses Show me for the current goal, and lets time pass faster than the step does. */
async function showGoal(page: Page): Promise<void> {
  const met = await metGoals(page).count();
  await lesson(page).evaluate((panel) => {
    flotilla.speed = Math.max(flotilla.speed, 1 / 2);
    // The goal may have been met since it was counted.
    panel.querySelector<HTMLElement>('[aria-pressed="false"]')?.click();
  });
  await expect(metGoals(page).nth(met).or(button(page, 'Next')).first()).toBeAttached();
}

async function showSteps(page: Page, count: number): Promise<void> {
  for (let done = 0; done < count; done += 1) {
    while (!(await button(page, 'Next').isVisible())) await showGoal(page);
    await button(page, 'Next').click();
  }
}

test('commands for a run that is being replaced have no effect on the next one', async ({
  page,
}) => {
  await open(page);
  await page.evaluate(
    (text) =>
      Promise.all([
        flotilla.open(text),
        flotilla.act({ do: 'crash', node: 1 }),
        flotilla.goTo(2_000_000),
      ]),
    SMALL,
  );
  expect(await time(page)).toBe(1_000);
  await expect(server(page, 1)).toHaveAttribute('data-state', 'follower');
});

isolatedTest(
  'Show me while a lesson loads shows that lesson, not the one before',
  async ({ page }) => {
    await openLesson(page, 'story-write');
    await command(page, 'Crash n2');
    await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
    const release = await holdBack(page, /lesson-five/);
    await command(page, 'How many servers can fail?');
    await expect(page.locator('[data-lesson="commit"]')).toBeVisible();
    await button(page, 'Show me').click();
    await release();
    await expect(metGoals(page).first()).toBeAttached();
    await expect(page.locator('[data-lesson="commit"]')).toBeVisible();
    expect(await runName(page)).toBe('Five servers');
  },
);

for (const [name, target, cards] of [
  ['n1', '[data-node="1"]', 1],
  ['c1', '[data-client="1"]', 1],
  ['n5', '[data-node="5"]', 0],
] as const) {
  isolatedTest(
    `the card of ${name}, opened while a lesson loads, stays only if its run has ${name}`,
    async ({ page }) => {
      await open(page);
      await drop(page, 'busy.toml', BUSY);
      const release = await holdBack(page, /lesson-crash/);
      await command(page, 'Your turn: crash two leaders');
      await expect(page.locator('[data-lesson="story-crash"]')).toBeVisible();
      await page.locator(target).click();
      const heading = panel(page).getByRole('heading', { name, exact: true });
      await expect(heading).toBeVisible();
      await release();
      expect(await time(page)).toBe(650_000);
      await expect(panel(page)).toHaveCount(cards);
      await expect(heading).toHaveCount(cards);
    },
  );
}

test('Back and Next open the run that a step belongs to, as it was left', async ({ page }) => {
  await beginAt(page, catchUp, 1, 0);
  await showGoal(page);
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');

  await button(page, 'Back').click();
  await expect.poll(() => runName(page)).toBe('Three servers');
  await expect.poll(() => time(page)).toBe(400_000);

  await showSteps(page, 1);
  await expect.poll(() => runName(page)).toBe('Short logs');
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
  await expect(metGoals(page)).toHaveCount(1);
});

isolatedTest(
  'a link that is copied in a lesson opens at the same step, goal and moment',
  async ({ page, context }) => {
    await openLesson(page, 'election');
    await showSteps(page, 1);
    const stepBegins = await time(page);
    await button(page, 'Show me').click();
    await expect(metGoals(page)).toHaveCount(1);
    // The goal needs three servers: Show me has to take this back.
    for (const name of ['Crash n2', 'Crash n3']) await command(page, name);
    await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
    await page.getByRole('button', { name: 'Share' }).click();
    await page.getByRole('button', { name: 'Copy link' }).click();
    await expect(page).toHaveURL(/#s1=/);

    const other = await context.newPage();
    await other.goto(page.url());
    await expect(server(other, 3)).toHaveAttribute('data-state', 'down');
    await expect(other.locator('[data-lesson="election"][data-step="2"]')).toBeVisible();
    await expect(metGoals(other)).toHaveCount(1);
    expect([await time(other), await step(other)]).toEqual([await time(page), await step(page)]);
    await showGoal(other);
    await button(other, 'Back').click();
    await expect.poll(() => time(other)).toBeLessThan(stepBegins);
  },
);

test('Show me names the answer to a question, and does not call it right', async ({ page }) => {
  const at = advisor.steps.findIndex(({ goals }) => goals.some(isQuestion));
  await beginAt(page, advisor, at, advisor.steps[at]?.goals.findIndex(isQuestion) ?? 0);
  const question = lesson(page).locator('[data-goal="now"] .question');
  const answer = await question.getByRole('button').last().textContent();
  await button(page, 'Show me').click();
  await expect(lesson(page).locator('.question')).toContainText(`The answer is: ${answer}`);
  await expect(lesson(page).locator('.question')).not.toContainText(/Right|No:/);
});

const goalNow = (page: Page) => page.locator('[data-goal="now"]');
const isPaused = (page: Page) => expect(play(page, 'Play')).toBeVisible();

/** Sends the request that the lesson has put into a client's command line, and plays. */
async function sendAndPlay(page: Page, client: number): Promise<void> {
  await page.locator(`[data-client="${client}"]`).click();
  await page.locator('[data-send]').click();
  await page.locator('[data-paused]').click();
}

test('the run pauses at the answer to drop, and both entries get the same number', async ({
  page,
}) => {
  await openLesson(page, 'exactly-once');
  await showSteps(page, 1);
  await sendAndPlay(page, 1);
  await expect(metGoals(page)).toHaveCount(1);
  await isPaused(page);
  await expect(page.locator('[data-client="1"]')).not.toContainText('2');

  await showSteps(page, 2);
  const writes = page.locator('[data-log="1"] [data-entry]', { hasText: 'INCR' });
  await expect(writes).toHaveText([/#1 INCR/, /#2 INCR/, /#2 INCR/]);
});

test('the highlights lead to the writes that leave a crashed follower behind', async ({ page }) => {
  await beginAt(page, catchUp, 1, 0);
  await command(page, 'Crash n3');
  await page.locator('[data-client="2"]').click();
  const writes = page.locator('[data-send].solid');
  await expect(writes).toBeInViewport({ ratio: 1 });
  await writes.click();
  await expect(writes).toHaveCount(0);
  await play(page, 'Play').click();
  await expect(metGoals(page)).toHaveCount(1);
});

isolatedTest('the way back to the last run ends with the first goal', async ({ page }) => {
  await open(page);
  await command(page, 'Crash n2');
  await command(page, 'Electing a leader');
  const wayBack = page.getByRole('button', { name: 'Go back', exact: true });
  await expect(wayBack).toBeVisible();
  await play(page, 'Play').click();
  await expect(metGoals(page)).toHaveCount(1);
  // This doesn't wait, because every notice disappears after a while.
  expect(await wayBack.count()).toBe(0);
});

test('with three servers out, the learner sees an election fail', async ({ page }) => {
  await openLesson(page, 'commit');
  await showSteps(page, 2);
  await settled(page);
  await expect(metGoals(page)).toHaveCount(0);
  await play(page, 'Play').click();
  await expect(metGoals(page)).toHaveCount(1);
  await isPaused(page);
});

test('Show me goes back to the election, and later announces no branch', async ({ page }) => {
  await openLesson(page, 'election');
  await showSteps(page, 4);
  await showGoal(page);
  await expect(present(page)).toContainText('wins the election');
  await button(page, 'Next').click();
  await button(page, 'Show me').click();
  await expect(page.locator('[data-part]').first()).toBeVisible();
  expect(await page.getByText(/is now branch/).count()).toBe(0);
});

test('a card opens on the button that adds a voter, and both lists are shown', async ({ page }) => {
  await openLesson(page, 'membership');
  await server(page, 4).click();
  await page.getByRole('button', { name: 'Make a voter' }).click();
  await button(page, 'Next').click();
  await play(page, 'Play').click();
  await button(page, 'Next').click();
  await expect(page.locator('[data-facts]')).toContainText(/Old: .*needs 2.*New: .*needs 3/s);
});

test('following the hint of the lesson on leases reads an old value', async ({ page }) => {
  await beginAt(page, leases, leases.steps.length - 1, 0);
  const actAndPlay = async (...actions: Action[]): Promise<void> => {
    await isPaused(page);
    for (const action of actions) await page.evaluate((one) => flotilla.act(one), action);
    await play(page, 'Play').click();
  };

  await actAndPlay({ do: 'redis', client: 1, command: 'SET harbor open' });
  await expect(goalNow(page)).toContainText('make the clocks wrong');
  await actAndPlay(
    { do: 'drift_clock', node: 1, ppm: -400_000 },
    { do: 'drift_clock', node: 2, ppm: 500_000 },
    { do: 'drift_clock', node: 3, ppm: 500_000 },
    { do: 'isolate', node: 1 },
  );
  await expect(goalNow(page)).toContainText('Two servers lead');
  await actAndPlay({ do: 'redis', client: 2, command: 'SET harbor closed' });
  await expect(goalNow(page)).toContainText('n1 still leads');
  await sendAndPlay(page, 1);
  await expect(metGoals(page)).toHaveCount(1);
});

test("a goal's moment has its result, and neither a caption nor other messages", async ({
  page,
}) => {
  await openLesson(page, 'exactly-once');
  await expect(page.locator('[data-client]')).toHaveCount(1);
  await expect(page.locator('[data-present]')).toHaveCount(0);
  await button(page, 'Show me').click();
  const result = page.locator('[data-result]');
  await expect(result).toContainText('has applied write #1');
  await expect(page.locator('[data-present], [data-message]')).toHaveCount(0);

  await page.keyboard.press('Home');
  await expect(result).toBeHidden();
});

test("an old link's run, in which the leader steps down, gets its own words", async ({ page }) => {
  const opening = { scenario: 'lesson-five', at: 600_000 };
  await beginAt(page, { ...partitions, opening }, 1, 0);
  await showSteps(page, 2);
  await showGoal(page);
  await showGoal(page);
  await expect(page.locator('[data-result]')).toContainText('The smaller side has none.');
});

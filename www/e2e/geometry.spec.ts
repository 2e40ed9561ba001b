/**
 * At every step, nothing is clipped, covered or overlapped, and the servers stay put. With
 * `FLOTILLA_GEOMETRY=all`, this checks five window sizes instead of two, and every story.
 */
import { readdirSync, readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';
import type { StepSubject, StoryStepView, TourSubject } from '../src/engine/core';
import { SUBJECTS } from '../src/state/tour/subjects';
import {
  atStep,
  choose,
  drop,
  expect,
  FIRST_VISIT,
  goTo,
  leader,
  open,
  panel,
  SMALL,
  settled,
  test,
} from './cluster';
import { findFlaws, findHidden } from './flaws';

declare const flotilla: {
  ask: (method: 'sequel', question: TourSubject) => Promise<{ steps: StoryStepView[] }>;
};

const CHECKS_ALL = process.env.FLOTILLA_GEOMETRY === 'all';
const LAPTOP = { width: 1280, height: 680 };
const PHONE = { width: 390, height: 664 };
const OTHER_SIZES = [
  { width: 1366, height: 650 },
  { width: 1440, height: 900 },
  { width: 1920, height: 970 },
];
const SIZES = [LAPTOP, ...(CHECKS_ALL ? OTHER_SIZES : []), PHONE];

const SCENARIOS = '../tests/scenarios';
const STORIES = readdirSync(SCENARIOS)
  .filter((file) => file.endsWith('.toml'))
  .filter((file) => readFileSync(`${SCENARIOS}/${file}`, 'utf8').includes('[[steps]]'))
  .map((file) => file.replace('.toml', ''));

const FIVE_SERVERS = `${SMALL.replace('nodes = 3', 'nodes = 5')}
actions = [
  { at = "1s", do = "put", client = 1, key = "color", value = "red" },
  { at = "1100ms", do = "put", client = 1, key = "visits", value = "3" },
  { at = "1200ms", do = "put", client = 2, key = "pet", value = "cat" },
]
[clients]
count = 2
`;

/** Returns the centers of the servers and of Next, once they have stopped moving. */
async function anchors(): Promise<string> {
  const read = (): string =>
    [...document.querySelectorAll('[data-node] > .focus, [data-next-step]')]
      .map((element) => element.getBoundingClientRect())
      .map(({ x, y, width, height }) =>
        [x + width / 2, y + height / 2].map((value) => value.toFixed(1)),
      )
      .join(' ');

  // A size reaches the stage through nested observers, each of which can take a frame.
  const frames: string[] = [];
  while (frames.length < 3 || new Set(frames.slice(-3)).size > 1) {
    await new Promise(requestAnimationFrame);
    frames.push(read());
  }
  return read();
}

/** Collects the flaws of all steps at all sizes, so that one run reports them all. */
class Survey {
  readonly flaws: string[] = [];
  /** The places where a server or Next has moved since the step before. */
  readonly moves: string[] = [];
  readonly chips: string[] = [];
  readonly #anchors = new Map<number, string>();
  readonly #sizes = [...SIZES];

  constructor(private readonly page: Page) {}

  async check(name: string, subject?: StepSubject | null): Promise<void> {
    const { page } = this;
    for (const size of this.#sizes) {
      const where = `${size.width}x${size.height}, ${name}`;
      await page.setViewportSize(size);
      const now = await page.evaluate(anchors);
      const before = this.#anchors.get(size.width) ?? now;
      if (now !== before) this.moves.push(`${where}: from ${before} to ${now}`);
      this.#anchors.set(size.width, now);

      const flaws = await page.evaluate(findFlaws);
      if (subject) flaws.push(...(await page.evaluate(findHidden, subject)));
      this.flaws.push(...flaws.map((flaw) => `${where}: ${flaw}`));
      if (flaws.length > 0)
        await page.screenshot({
          path: test.info().outputPath(`${where.replace(/\W+/g, '-')}.png`),
        });
    }
    this.chips.push(...(await page.locator('[data-chip]').allTextContents()));
    // The next step begins at the size that the window has now.
    this.#sizes.reverse();
  }

  /** Checks each step of the open walkthrough, with the subjects in `steps`, and counts them. */
  async walk(steps: readonly StoryStepView[] = []): Promise<number> {
    const { page } = this;
    const current = page.locator('[aria-current="step"]:has(p)');
    const forward = panel(page).getByRole('button', {
      name: /^(Next|Skip|Show me)$/,
      disabled: false,
    });
    await settled(page);
    for (let count = 1; ; count += 1) {
      const { number, title } = await current.evaluate((step) => ({
        number: Number(step.dataset.phase),
        title: step.querySelector('h3')?.textContent?.trim(),
      }));
      await this.check(`${number}. ${title}`, steps[number - 1]?.subject);
      if (!(await forward.isVisible())) return count;
      await forward.dispatchEvent('click');
      await settled(page);
    }
  }
}

test.use({ viewport: LAPTOP });

test.describe('on a first visit', () => {
  test.use({ ...FIRST_VISIT, reducedMotion: 'reduce' });

  test('the first screen and the tour are legible, on a still stage', async ({ page }) => {
    test.slow();
    await open(page);
    const firstScreen = new Survey(page);
    await firstScreen.check('the first screen');

    const tour = new Survey(page);
    let experiment = page.getByRole('button', { name: 'Start the tour' });
    for (const question of SUBJECTS) {
      await experiment.click();
      await settled(page);
      const { steps } = await page.evaluate((asked) => flotilla.ask('sequel', asked), question);
      await tour.walk(steps);
      experiment = page.locator('[data-tour-next]');
    }

    expect([...firstScreen.flaws, ...tour.flaws, ...tour.moves]).toEqual([]);
    expect(tour.chips.join()).toMatch(/Would you vote for me\?.*snapshot to \d+/s);
    await page.setViewportSize(LAPTOP);
    await expect(page.locator('[data-cached]')).toHaveCount(3 * 3);
  });

  test('neither the rule nor the offers of a closed tour cover the stage', async ({ page }) => {
    await open(page);
    await page.getByRole('button', { name: 'Start the tour' }).click();
    for (const _ of [2, 3, 4]) await page.locator('[data-next-step]').click();
    await atStep(page, 4);
    await page.getByRole('button', { name: 'Show the rule' }).click();
    await expect(panel(page)).toContainText('fn leader_commit');
    expect(await page.evaluate(findFlaws)).toEqual([]);

    await page.keyboard.press('Escape');
    await panel(page).getByRole('button', { name: 'Close' }).click();
    await expect(page.getByRole('button', { name: 'Continue the tour' })).toBeVisible();
    const survey = new Survey(page);
    await survey.check('the offers');
    expect(survey.flaws).toEqual([]);
  });
});

test('a partition of five servers is legible, on a still stage', async ({ page }) => {
  await open(page);
  await drop(page, 'five.toml', FIVE_SERVERS);
  await goTo(page, 2_000_000);
  const leaderId = Number(await leader(page).getAttribute('data-node'));
  await page.locator('[data-break]').click();
  await choose(page, 'Partition');
  for (const id of [leaderId, (leaderId % 5) + 1]) await page.keyboard.press(String(id));
  await page.getByRole('button', { name: 'Partition', exact: true }).click();

  const survey = new Survey(page);
  expect(await survey.walk()).toBeGreaterThan(3);
  await page
    .getByRole('group', { name: 'Try next' })
    .getByRole('button', { name: /^Heal/ })
    .click();
  await survey.walk();

  expect([...survey.flaws, ...survey.moves]).toEqual([]);
  await page.setViewportSize(LAPTOP);
  await expect(page.locator('[data-cached]')).toHaveCount(5 * 2);
});

for (const id of CHECKS_ALL ? STORIES : []) {
  test(`the story ${id} is legible`, async ({ page }) => {
    await open(page, `?scenario=${id}`);
    const survey = new Survey(page);
    expect(await survey.walk()).toBeGreaterThan(1);
    expect(survey.flaws).toEqual([]);
  });
}

/** Home, the list of all chapters. */
import type { Page } from '@playwright/test';
import { APPLICATION, TOPICS } from '../src/state/course/topics';
import { LEARNED, QUESTIONS } from '../src/state/course/words';
import { EXERCISES } from '../src/state/exercises/catalogue';
import { LESSONS } from '../src/state/lessons/catalogue';
import {
  accessible,
  choose,
  command,
  expect,
  fits,
  home,
  isolatedTest,
  open,
  openHome,
  panel,
  play,
  server,
  test,
  time,
} from './cluster';

const STORIES = Object.values(APPLICATION);
const LISTED = [...TOPICS.flatMap(({ course, more }) => [...course, ...more]), ...STORIES];
const subjects = (page: Page) => home(page).locator('[data-subject-id]');

test('the run stands still behind it, and goes on after Esc', async ({ page }) => {
  await open(page);
  await page.keyboard.press('Space');
  await expect(play(page, 'Pause')).toBeVisible();
  await openHome(page);
  await expect(server(page, 1)).toHaveCount(0);
  // No key changes what is not shown.
  await page.keyboard.press('End');
  await page.keyboard.press('c');
  await page.keyboard.press('Escape');
  await expect(home(page)).toHaveCount(0);
  await expect(play(page, 'Pause')).toBeVisible();
  await page.keyboard.press('Space');
  expect(await time(page)).toBeLessThan(1_000_000);

  await openHome(page);
  await home(page).getByRole('button', { name: 'Continue your run' }).click();
  await expect(play(page, 'Play')).toBeVisible();
});

isolatedTest(
  'a former lesson counts for its story, and each button opens what it names',
  async ({ page }) => {
    await page.addInitScript(() => {
      const done = ['leader-crash', 'election'];
      localStorage.setItem('flotilla.lessons', JSON.stringify({ done, greeted: true }));
    });
    await open(page);
    await openHome(page);
    await expect(subjects(page).filter({ has: page.getByLabel('done') })).toHaveText([
      'Watch The leader crashes',
      'Try Electing a leader',
    ]);
    await expect(home(page).locator('[data-course-progress]')).toHaveText('2 of 20 done');
    await expect(home(page).locator('.solid')).toHaveText('Next: A write is replicated');

    await page.getByRole('button', { name: 'A new cluster' }).click();
    await choose(page, '5 servers');
    await expect(home(page)).toHaveCount(0);
    await expect(page.locator('[data-node]')).toHaveCount(5);

    await openHome(page);
    await page.getByRole('button', { name: /^Find a failure/ }).click();
    await expect(page.locator('[data-panel="failure"]')).toBeVisible();
    await expect(server(page, 1)).toBeVisible();
    await panel(page).getByRole('button', { name: 'Back', exact: true }).click();
    await expect(home(page)).toBeVisible();
    // What is done by its name is shown on the stage.
    await command(page, 'Crash n2');
    await expect(server(page, 2)).toHaveAttribute('data-state', 'down');

    await openHome(page);
    await subjects(page).getByText('Count every visit once').click();
    await expect(page.locator('[data-lesson="exactly-once"]')).toBeVisible();
    await expect(home(page)).toHaveCount(0);
  },
);

for (const width of [360, 1280]) {
  test(`More shows all subjects, and axe finds nothing, ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 800 });
    await open(page);
    await openHome(page);
    for (const { name } of TOPICS.filter(({ more }) => more.length > 0))
      await page.getByRole('region', { name }).getByRole('button', { name: 'More' }).click();
    await expect(subjects(page)).toHaveCount(LISTED.length);
    await expect(home(page).locator('h3 + svg:has(*)')).toHaveCount(TOPICS.length);
    await accessible(page);
    await fits(page);
  });
}

test('the chapters and the tools fit into a small laptop window', async ({ page }) => {
  await page.setViewportSize({ width: 1280, height: 680 });
  await open(page);
  await openHome(page);
  const tools = home(page).getByRole('group', { name: 'On your own' });
  await expect(tools).toBeInViewport({ ratio: 1 });
  await expect(home(page).getByRole('heading', { level: 2 })).toBeInViewport({ ratio: 1 });
});

test('it lists each lesson and exercise once, and each subject has its words', () => {
  for (const { id } of [...LESSONS, ...EXERCISES])
    expect(
      LISTED.filter((subject) => subject.id === id),
      id,
    ).toHaveLength(1);

  const ids = (subjects: typeof LISTED) => subjects.map(({ id }) => id).sort();
  const course = TOPICS.flatMap(({ course }) => course);
  expect(Object.keys(QUESTIONS).sort()).toEqual(ids([...course, ...STORIES]));
  expect(Object.keys(LEARNED).sort()).toEqual(ids(LISTED.filter(({ kind }) => kind !== 'lesson')));
});

/** Where a reload and Back lead, and how stories, lessons and the visitor's actions combine. */
import type { Page } from '@playwright/test';
import {
  atStep,
  caption,
  command,
  expect,
  FIRST_VISIT,
  goTo,
  notice,
  open,
  openLesson,
  panel,
  play,
  present,
  reload,
  server,
  settled,
  test,
  time,
} from './cluster';

const heading = (page: Page) => panel(page).getByRole('heading', { level: 2 });
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

test.describe('in a new profile', () => {
  test.use({ ...FIRST_VISIT, reducedMotion: 'reduce' });

  test('undo returns from an action in a story to its step, after a reload', async ({ page }) => {
    await open(page);
    await command(page, 'Show Summary');
    await command(page, 'A follower catches up');
    await expect(server(page, 2)).toBeVisible();
    await button(page, 'Next').click();
    await atStep(page, 2);
    const story = (await heading(page).textContent()) ?? '';
    await command(page, 'Crash n2');
    await expect(heading(page)).toHaveText('You crashed n2');

    await reload(page);
    await expect(heading(page)).toHaveText('You crashed n2');
    await page.keyboard.press('ControlOrMeta+z');
    await expect(heading(page)).toHaveText(story);
    await atStep(page, 2);
  });

  test('typed logs outlast a reload', async ({ page }) => {
    await open(page, '?logs=1+2/1+2/1');
    await expect(panel(page).getByRole('textbox')).toHaveValue(/1 2/);
    await reload(page);
    await expect(page).toHaveTitle(/^From your logs/);
  });

  test('a workload wakes the client that rests', async ({ page }) => {
    await open(page);
    await button(page, 'Start the tour').click();
    await atStep(page, 1);
    await command(page, 'Write 10 MB');
    await expect(page.locator('[data-cached^="big"]').first()).toBeVisible({ timeout: 60_000 });
  });
});

test('after a reload, an action can be taken back, and lost branches are named', async ({
  page,
}) => {
  await open(page, '?scenario=another-life');
  await goTo(page, 1_000_000);
  await command(page, 'Crash the leader');
  await settled(page);
  await page.keyboard.press('ControlOrMeta+z');
  await command(page, 'Isolate n2');
  await reload(page);
  await expect(caption(page)).toContainText('other branches were not kept');
  await page.keyboard.press('ControlOrMeta+z');
  await expect(notice(page)).toContainText('Undone');
  await page.keyboard.press('ControlOrMeta+z');
  await expect(notice(page)).toHaveText('There is nothing to undo.');
});

test('a lesson keeps its progress over a reload, and its forward button skips heartbeats', async ({
  page,
}) => {
  await openLesson(page, 'election');
  await play(page, 'Play').click();
  await button(page, 'Next').click();
  await expect(page.locator('[data-lesson]')).toHaveAttribute('data-step', '2');
  await reload(page);
  await expect(page.locator('[data-lesson]')).toHaveAttribute('data-step', '2');

  await openLesson(page, 'partitions');
  await command(page, 'Crash the leader');
  await settled(page);
  await button(page, 'One step forward').click();
  await expect(present(page)).toContainText(/timer|times out|asks/);
});

test('a reload opens the example recording again', async ({ page }) => {
  await open(page);
  await command(page, 'A real incident');
  await expect(page).toHaveTitle(/^Recording/);
  await settled(page);
  await command(page, 'Show Cluster');
  await goTo(page, 2_000_000);
  await reload(page);
  await expect(page).toHaveTitle(/^Recording/);
  await expect(server(page, 1)).toBeVisible();
  expect(await time(page)).toBe(2_000_000);
});

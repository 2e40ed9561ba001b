/** The first visit, and lessons that are shown, answered wrongly, left and continued. */
import type { Page } from '@playwright/test';
import {
  accessible,
  atStep,
  command,
  commandField,
  expect,
  FIRST_VISIT,
  fits,
  goTo,
  home,
  isolatedTest,
  notice,
  open,
  openHome,
  openLesson,
  reload,
  server,
  settled,
  test,
  time,
} from './cluster';
import { becomesIdle } from './position';

const lesson = (page: Page) => page.getByRole('region', { name: 'Lesson' });
const complete = (page: Page) => lesson(page).getByRole('heading', { name: 'Well done' });
const first = (page: Page) => page.getByRole('region', { name: 'First steps' });
const isPlaying = (page: Page) =>
  expect(page.getByRole('button', { name: 'Pause', exact: true })).toBeVisible();

/** Presses Show me and Next until a step, or until the end. */
async function showUntil(page: Page, step?: number): Promise<void> {
  const over = complete(page);
  const next = lesson(page).getByRole('button', { name: 'Next', exact: true });
  const show = lesson(page).getByRole('button', { name: 'Show me' });
  for (let press = 0; press < 60; press += 1) {
    const now = Number(await page.locator('[data-lesson]').getAttribute('data-step'));
    if (step !== undefined ? now >= step : await over.isVisible()) return;
    const met = await page.locator('[data-goal="met"]').count();
    // The goal may be met at this very moment, and the button gone.
    if (await show.isVisible()) await show.click({ timeout: 5_000 }).catch(() => undefined);
    else if (await next.isVisible()) await next.click();
    await expect
      .poll(
        async () =>
          (await over.isVisible()) ||
          (await next.isVisible()) ||
          Number(await page.locator('[data-lesson]').getAttribute('data-step')) > now ||
          (await page.locator('[data-goal="met"]').count()) > met,
        { timeout: 90_000 },
      )
      .toBe(true);
  }
  throw new Error('the lesson does not end');
}

test.describe('on the first visit', () => {
  test.use(FIRST_VISIT);

  isolatedTest('two marks explain themselves, one after the other', async ({ page }) => {
    await page.clock.install();
    await open(page);
    const marks = ['election timer', 'not stored yet'];
    const explained = page.locator('.explains');
    for (const mark of marks) {
      await expect(explained).toHaveText(mark);
      await page.clock.fastForward(7_000);
    }
    await expect(explained).toHaveCount(0);
  });

  test('a cluster runs, a client writes, and one button says what to do @main', async ({
    page,
  }) => {
    await open(page);
    await expect(first(page)).toBeVisible();
    await isPlaying(page);
    await expect(page.locator('[data-node]')).toHaveCount(3);
    await expect(page.locator('[data-state="leader"]')).toHaveCount(1);
    const entries = page.locator('[data-log="1"] [data-entry]');
    const newest = async (): Promise<number> =>
      Number(await entries.last().getAttribute('data-entry'));
    const before = await newest();
    await expect.poll(newest).toBeGreaterThan(before);
    await expect(page.locator('.solid:visible')).toHaveText(['Start the tour']);
    await accessible(page);
  });

  test('another view closes the text beside the cluster', async ({ page }) => {
    await open(page);
    await expect(first(page)).toBeVisible();
    await isPlaying(page);
    await page.keyboard.press('v');
    await expect(first(page)).toHaveCount(0);
    await expect(page.getByRole('group', { name: 'View' })).toBeVisible();
    await page.keyboard.press('Shift+G');
    await expect(page.getByRole('table', { name: 'All servers' })).toBeVisible();
  });

  test('another scenario ends the offer, and it does not return', async ({ page }) => {
    await open(page);
    await expect(first(page)).toBeVisible();
    await command(page, 'A job disappears');
    await expect(server(page, 1)).toBeVisible();
    await expect(first(page)).toHaveCount(0);
    await open(page);
    await expect(server(page, 1)).toBeVisible();
    await expect(first(page)).toHaveCount(0);
  });
});

test('a wrong answer is explained, and the right one completes the lesson', async ({ page }) => {
  await openLesson(page, 'mistake');
  await showUntil(page, 4);
  await lesson(page).getByRole('button', { name: 'Show me' }).click();
  await lesson(page)
    .getByRole('button', { name: /^Servers vote twice/ })
    .click();
  await expect(lesson(page).getByText(/have different terms/)).toBeVisible();

  // Until then, neither Summary nor its Markdown gives the bug away.
  await command(page, 'Show Summary');
  await expect(page.locator('[data-finding]').first()).toContainText('of a newer leader.');
  await page.getByRole('button', { name: 'Copy as Markdown' }).click();
  const copied = await page.evaluate(() => navigator.clipboard.readText());
  expect(copied).toContain('of a newer leader.');
  expect(copied).not.toMatch(/without.(asking|confirming)/);
  await lesson(page)
    .getByRole('button', { name: /leader answers reads without/ })
    .click();
  await expect(complete(page)).toBeVisible();
});

test('a story counts as done at its end, and Your turn leads to the next one', async ({ page }) => {
  await open(page, '?scenario=story-write&step=4');
  await atStep(page, 4);
  // Another tab completes a lesson meanwhile.
  await page.evaluate(() => localStorage.setItem('flotilla.lessons', '{"done":["election"]}'));
  await page.locator('[data-phase="5"] button').click();
  await atStep(page, 5);
  await page.getByRole('button', { name: 'Next', exact: true }).click();
  await atStep(page, 6);
  await openHome(page);
  for (const id of ['story-write', 'election'])
    await expect(page.locator(`[data-subject-id="${id}"]`).getByLabel('done')).toBeVisible();

  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Your turn' }).click();
  await expect.poll(() => time(page)).toBe(400_000);

  await command(page, 'Isolate n3');
  await page.locator('[data-client="1"]').click();
  await page.locator('[data-send]').click();
  await page.locator('[data-paused]').click();
  await lesson(page).locator('[data-next-subject]').click();
  await expect(page).toHaveURL(/lesson=commit$/);
});

test('only a crash meets its goal, steps can be clicked, and the speed returns', async ({
  page,
}) => {
  await openLesson(page, 'story-crash');
  const second = lesson(page).getByRole('button', { name: 'A second crash' });
  await command(page, 'Isolate n1');
  await settled(page);
  await expect(page.locator('[data-goal="met"]')).toHaveCount(0);
  await expect(second).toHaveCount(0);

  await lesson(page).getByRole('button', { name: 'Try again' }).click();
  await expect(page.locator('[data-missed]')).toHaveCount(0);
  await command(page, 'Crash n1');
  await goTo(page, 2_000_000);
  await second.click();
  await expect(page.locator('.speed')).toContainText('1/10');
  await lesson(page).getByRole('button', { name: 'Close' }).click();
  await expect(page.locator('.speed')).toContainText('1/50');
});

test('the run that a lesson replaces can be opened again', async ({ page }) => {
  await open(page);
  await goTo(page, 1_000_000);
  await command(page, 'Crash n2');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
  await openHome(page);
  await page.locator('[data-subject-id="commit"]').click();
  await expect(lesson(page)).toBeVisible();
  await expect.poll(() => time(page)).toBe(600_000);
  await page.getByRole('button', { name: 'Go back' }).click();
  await expect(lesson(page)).toHaveCount(0);
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
  expect(await time(page)).toBe(1_000_000);
});

test('an open lesson goes on where it was when it is chosen again', async ({ page }) => {
  await openLesson(page, 'commit');
  await showUntil(page, 2);
  await openHome(page);
  await page.locator('[data-subject-id="commit"]').click();
  await expect(home(page)).toHaveCount(0);
  await expect(page.locator('[data-lesson][data-step="2"]')).toBeVisible();
});

test('a lesson returns to a goal if what met it is deleted, and back with the old branch', async ({
  page,
}) => {
  await openLesson(page, 'story-crash');
  await showUntil(page, 2);
  await page.keyboard.press('Control+z');
  await expect(server(page, 1)).toHaveAttribute('data-state', 'leader');
  await expect(page.locator('[data-lesson][data-step="1"]')).toBeVisible();
  await expect(page.locator('[data-goal="met"]')).toHaveCount(0);
  await page.getByRole('button', { name: 'Go back', exact: true }).click();
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');
  await expect(page.locator('[data-lesson][data-step="2"]')).toBeVisible();
});

test('Undo in a lesson returns to the moment of the action', async ({ page }) => {
  await openLesson(page, 'commit');
  await showUntil(page, 2);
  await page.getByRole('button', { name: 'Show me' }).click();
  await expect(page.locator('[data-goal="met"]')).toHaveCount(1);
  const isolatedAt = await time(page);
  await page.getByRole('button', { name: 'Show me' }).click();
  await expect(page.locator('[data-goal="met"]')).toHaveCount(2);
  await page.getByRole('button', { name: 'Play', exact: true }).click();
  await expect(page.locator('[data-goal="met"]')).toHaveCount(3);

  // The leader has stepped down by now, so it would be too late to send the write again.
  await page.keyboard.press('Control+z');
  await expect(page.locator('[data-goal="met"]')).toHaveCount(1);
  await expect.poll(() => time(page)).toBeLessThan(isolatedAt + 1_000);
  await expect(page.getByText('has stepped down before your write')).toHaveCount(0);
});

test('a jump past a goal plays up to the moment that its result describes', async ({ page }) => {
  await openLesson(page, 'election');
  await page.locator('[data-rail]').click();
  await expect(page.getByText('and n1 is a pre-candidate')).toBeVisible();
  await expect(server(page, 1)).toHaveAccessibleName(/pre-candidate/);
  // This doesn't wait, because every notice disappears after a while.
  expect(await notice(page).getByText('That jump').count()).toBe(0);
});

test("a jump far past a goal's short moment doesn't miss it", async ({ page }) => {
  await openLesson(page, 'election');
  await showUntil(page, 4);
  await lesson(page).getByRole('button', { name: 'Show me' }).click();
  await expect(page.getByText('their rings are full')).toBeVisible();
  await page.keyboard.press('End');
  await expect(page.getByText('the heartbeats are on their way')).toBeVisible();
});

isolatedTest('after a reload, Undo reopens the goal that its action had met', async ({ page }) => {
  await openLesson(page, 'story-crash');
  await showUntil(page, 2);
  await reload(page);
  await expect(page.locator('[data-lesson][data-step="2"]')).toBeVisible();
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');

  await page.keyboard.press('Control+z');
  await expect(server(page, 1)).toHaveAttribute('data-state', 'leader');
  await expect(page.locator('[data-lesson][data-step="1"]')).toBeVisible();
  await expect(page.locator('[data-goal="met"]')).toHaveCount(0);
});

isolatedTest(
  'a lesson keeps its step and goals in a closed tab and behind another subject, until Start over',
  async ({ page, context }) => {
    await openLesson(page, 'commit');
    await showUntil(page, 2);
    await command(page, 'Isolate n3');
    await expect(page.locator('[data-goal="met"]')).toHaveCount(1);
    const isThere = async (tab: Page): Promise<void> => {
      await expect(tab.locator('[data-lesson="commit"][data-step="2"]')).toBeVisible();
      await expect(tab.locator('[data-goal="met"]')).toHaveCount(1);
      await expect(server(tab, 5)).toHaveAttribute('data-state', 'down');
    };
    await reload(page);
    await isThere(page);
    await page.close();

    const tab = await context.newPage();
    await tab.goto('./');
    await isThere(tab);
    await command(tab, 'A job disappears');
    await expect(lesson(tab)).toHaveCount(0);
    await command(tab, 'How many servers can fail?');
    await isThere(tab);

    await lesson(tab).getByRole('button', { name: 'Start over' }).click();
    await expect(tab.locator('[data-lesson][data-step="1"]')).toBeVisible();
    await expect(server(tab, 5)).toHaveAttribute('data-state', 'follower');
  },
);

test('a missed goal highlights Try again, and a rebuilt run leads on', async ({ page }) => {
  const tryAgain = lesson(page).getByRole('button', { name: 'Try again' });
  await openLesson(page, 'commit');
  await showUntil(page, 2);
  await command(page, 'Isolate n3');
  await goTo(page, 2_000_000);
  await expect(page.locator('[data-missed]')).toContainText('before your write');
  await expect(page.locator('.solid:visible')).toHaveText(['Try again']);

  await tryAgain.click();
  await expect(page.locator('[data-missed]')).toHaveCount(0);
  await lesson(page).getByRole('button', { name: 'Rebuild the run' }).click();
  await expect(page.locator('[data-rebuild], [data-rebuilding]')).toHaveCount(0);
  await showUntil(page, 3);
});

test("an open card follows the lesson's goal, and leads to no lost one", async ({ page }) => {
  await openLesson(page, 'leases');
  await page.locator('[data-client="1"]').click();
  await page.locator('[data-send].solid').click();
  await page.locator('[data-paused].solid').click();
  await expect(commandField(page)).toHaveValue('GET harbor');

  await openLesson(page, 'exactly-once');
  await showUntil(page, 2);
  await page.locator('[data-client="1"]').click();
  await page.locator('[data-send].solid').click();
  await page.locator('[data-paused].solid').click();
  await expect(page.locator('[data-goal="now"]')).toContainText('drop it');
  await expect(page.locator('.solid:visible')).toHaveCount(0);
});

test('on a phone, the logs are shown beside the text while a step is about them', async ({
  page,
}) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await openLesson(page, 'story-crash');
  await expect(page.locator('[data-log]')).toHaveCount(3);
  await expect(page.locator('[data-cache]')).toHaveCount(3);
  await expect(page.locator('[data-goal="now"]')).toBeInViewport();
  await openLesson(page, 'leases');
  await expect(page.locator('[data-log]')).toHaveCount(0);
});

test('on a phone, a lesson says above a card that its step is done, and goes on from there', async ({
  page,
}) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await openLesson(page, 'exactly-once');
  await page.locator('[data-client="1"]').click();
  await page.locator('[data-send]').click();
  await page.getByRole('button', { name: 'Play', exact: true }).last().click();
  const next = lesson(page).getByRole('button', { name: 'Next', exact: true });
  await expect(next).toBeVisible();
  await expect(lesson(page).getByText('play until the counter is 1')).toBeVisible();

  const done = await time(page);
  // The next step begins where this one has ended, although time has run on.
  await goTo(page, done + 20_000);
  await expect.poll(() => time(page)).toBeGreaterThan(done);

  await next.click();
  await expect(page.locator('[data-panel]')).toHaveCount(0);
  await expect.poll(() => time(page)).toBeLessThanOrEqual(done);
});

test('on a phone, a lesson points at the button in the open card, and scrolls to it', async ({
  page,
}) => {
  await page.setViewportSize({ width: 390, height: 844 });
  const middle = async (selector: string): Promise<number[]> => {
    const box = await page.locator(selector).boundingBox();
    if (box === null) throw new Error('it is not drawn');
    return [box.x + box.width / 2, box.y + box.height / 2];
  };
  const pointsAt = async (selector: string): Promise<void> => {
    await expect(page.locator(selector)).toBeInViewport();
    await expect
      .poll(async () => {
        const [x = 0, y = 0] = await middle('[data-rings] i');
        const [toX = 0, toY = 0] = await middle(selector);
        return Math.hypot(x - toX, y - toY);
      })
      .toBeLessThan(3);
  };

  await openLesson(page, 'exactly-once');
  await page.locator('[data-client="1"]').click();
  await pointsAt('[data-send]');
  await openLesson(page, 'story-crash');
  await page.locator('[data-node="1"]').click();
  await pointsAt('[data-fault="crash"]');

  // The ring needs no frames once it has pulsed, and still follows its button.
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await page.locator('[data-rings] i').evaluate((ring) => {
    for (const pulse of ring.getAnimations()) pulse.finish();
  });
  await becomesIdle(page);
  await page.setViewportSize({ width: 430, height: 900 });
  await pointsAt('[data-fault="crash"]');
});

test('a key that is pressed while a lesson opens does not stop it on its way', async ({ page }) => {
  await page.goto('./?lesson=membership');
  await expect(lesson(page)).toBeVisible();
  await page.keyboard.press('ArrowRight');
  await expect.poll(() => time(page)).toBeGreaterThanOrEqual(1_200_000);
});

test('another scenario ends a lesson, and its speed', async ({ page }) => {
  await open(page);
  const speed = page.getByRole('button', { name: / speed$/i });
  const own = (await speed.textContent()) ?? '';
  await command(page, 'How many servers can fail?');
  await expect(speed).not.toHaveText(own);
  await command(page, 'A job disappears');
  await expect(lesson(page)).toHaveCount(0);
  await expect(speed).toHaveText(own);
  expect(new URL(page.url()).searchParams.has('lesson')).toBe(false);
});

test('a link to an unknown lesson names the lessons that exist', async ({ page }) => {
  await open(page, '?lesson=nonsense');
  await expect(page.getByRole('alert')).toContainText('election, commit');
});

for (const width of [390, 1280]) {
  test(`axe finds nothing in a lesson, ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 844 });
    await openLesson(page, 'story-write');
    await accessible(page, 'the lesson');
    await fits(page);
  });
}

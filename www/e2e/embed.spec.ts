/** The small form of the page fills the frame of an article. */
import { readFile } from 'node:fs/promises';
import type { FrameLocator, Page } from '@playwright/test';
import { CHAPTER_HEIGHT } from '../src/state/share/frame';
import { toFragment } from '../src/state/share/link';
import { ADDRESS } from './browser';
import {
  accessible,
  accessibleInBothThemes,
  expect,
  fits,
  leader,
  open,
  panel,
  SMALL,
  server,
  settled,
  isolatedTest as test,
} from './cluster';
import { boxOf } from './position';

/** Shows a long article with this code in it. */
async function article(page: Page, code: string): Promise<FrameLocator> {
  const body = `<!doctype html><body style="margin: 0 0 4000px">${code}`;
  await page.route('**/article', (route) => route.fulfill({ contentType: 'text/html', body }));
  await page.goto('./article');
  return page.frameLocator('iframe');
}
const timeIn = (page: Page): Promise<number | undefined> =>
  page.evaluate(() => frames[0] && Reflect.get(frames[0], 'flotilla')?.time);

for (const [width, height] of [
  [800, 580],
  [360, 480],
] as const) {
  test(`in a frame of ${width}x${height} a cluster runs and fills it`, async ({ page }) => {
    await page.setViewportSize({ width, height });
    await page.goto('./?embed');
    await expect(leader(page)).toBeVisible();
    const stage = await page.getByRole('main', { name: 'Cluster' }).boundingBox();
    expect((stage?.width ?? 0) * (stage?.height ?? 0)).toBeGreaterThan(0.85 * width * height);
    for (const server of await page.locator('[data-node]').all()) {
      await expect(server).toBeInViewport({ ratio: 0.99 });
    }
    const controls = page.locator('section[aria-label="Time"] :is(button, input, a)');
    await expect(controls).toHaveCount(3);
    await fits(page);
    await accessible(page);
  });
}

test('a link with a view shows that view', async ({ page }) => {
  await page.setViewportSize({ width: 800, height: 580 });
  await page.goto('./?embed&view=sequence');
  const sequence = page.getByRole('group', { name: /^Sequence, / });
  await expect
    .poll(async () => Number(await sequence.getAttribute('data-arrows')))
    .toBeGreaterThan(0);
  // The buttons are play, and the names of the rows.
  await expect(page.getByRole('button')).toHaveCount(5);
  await fits(page);
});

test.describe('a story', () => {
  test.use({ reducedMotion: 'reduce' });

  test('is whole in an article, and leaves it the keys and the wheel', async ({ page }) => {
    await open(page, '?scenario=story-reconcile');
    await panel(page).getByRole('button', { name: 'Next', exact: true }).click();
    await settled(page);
    await page.getByRole('button', { name: 'Share' }).click();
    await page.getByRole('button', { name: 'Copy code' }).click();
    await expect(page.getByText(/^Copied\./)).toBeVisible();
    const code = await page.evaluate(() => navigator.clipboard.readText());
    const frame = await article(page, code);
    await expect(frame.getByRole('heading', { level: 1 })).toContainText('reconciled, step 2 of');

    await frame.getByRole('button', { name: 'Next', exact: true }).click();
    await frame.getByRole('button', { name: /^Yes, / }).click();
    await expect(frame.locator('[data-answer]')).toContainText('The answer is');
    for (const width of [320, 560, 799, 1000]) {
      await page.setViewportSize({ width, height: 700 });
      await expect(frame.locator('[data-cache]')).toHaveCount(3);
      const parts = frame.locator('[data-cache], [data-log="3"] .name, [aria-current], footer > *');
      for (const part of await parts.all()) await expect(part).toBeInViewport({ ratio: 0.99 });
      await fits(page);
    }

    await frame.getByRole('button', { name: 'Back', exact: true }).click();
    for (const scroll of [
      () => page.keyboard.press('Space'),
      () => page.mouse.move(200, 100).then(() => page.mouse.wheel(0, 50)),
    ]) {
      await page.evaluate(() => scrollTo(0, 0));
      await scroll();
      await expect.poll(() => page.evaluate(() => scrollY)).toBeGreaterThan(0);
    }
    await expect(frame.getByRole('heading', { level: 1 })).toContainText('step 2 of');

    // This is the frame that release 0.3.0 wrote.
    const link = /src="([^"]*)"/.exec(code)?.[1];
    await article(page, `<iframe src="${link}" width="400" height="480"></iframe>`);
    await expect(frame.getByRole('button', { name: 'Play' })).toBeVisible();
    await expect(frame.getByRole('slider', { name: 'Timeline' })).not.toHaveValue('1000');
  });

  test('opens by its name, in the theme that the article chooses', async ({ page }) => {
    await page.goto('./?embed&scenario=story-write');
    await expect(page.locator('[aria-current="step"] p')).toBeVisible();
    await accessibleInBothThemes(page);
    await page.goto('./?embed&scenario=story-write&theme=dark');
    await expect(page.locator('html')).toHaveCSS('color-scheme', 'dark');
    await page.goto(`./?embed${toFragment({ toml: SMALL, time: 2_000 })}&theme=dark`);
    await expect(page.locator('html')).toHaveCSS('color-scheme', 'dark');
  });
});

test('a frame simulates only while it is in sight', async ({ page }) => {
  const code = `<iframe src="${ADDRESS}?embed" height="480" style="margin-top: 2000px"></iframe>`;
  const frame = await article(page, code);
  const standsStill = async (): Promise<boolean> => {
    const before = await timeIn(page);
    await page.waitForTimeout(500);
    return before === (await timeIn(page));
  };
  await frame.locator('main[aria-label="Cluster"]').waitFor({ state: 'attached' });
  await page.evaluate(() => Reflect.get(frames[0] ?? {}, 'flotilla').library('scenarios'));
  expect([await standsStill(), await timeIn(page)]).toEqual([true, 0]);

  await page.locator('iframe').scrollIntoViewIfNeeded();
  await expect.poll(() => timeIn(page)).toBeGreaterThan(1_000);

  await page.evaluate(() => scrollTo(0, 0));
  await expect.poll(standsStill).toBe(true);
  await expect(frame.getByRole('button', { name: 'Pause', exact: true })).toBeAttached();
});

test("in a chapter's story, a snapshot's arrow doesn't cross its server's label", async ({
  page,
}) => {
  await page.setViewportSize({ width: 720, height: CHAPTER_HEIGHT });
  await open(page, '?embed&scenario=story-reconcile&step=1');
  const arrow = await boxOf(page.locator('[data-snapshot-card="taken"] > path').first());
  const label = await boxOf(server(page, 3).getByText('n3', { exact: true }));
  expect(arrow.y + arrow.height).toBeLessThan(label.y);
});

test('a frame from before the first step shows that step, and stores nothing', async ({ page }) => {
  const toml = await readFile('../tests/scenarios/story-write.toml', 'utf8');
  await page.goto(`./?embed${toFragment({ toml, time: 2_000 })}`);
  await expect(page.getByRole('heading', { level: 1 })).toContainText('step 1 of');
  await expect(page.locator('[aria-current="step"] p').first()).toBeVisible();

  const stored = await page.evaluate(async () => [
    ...Object.keys({ ...localStorage, ...sessionStorage }),
    ...(await indexedDB.databases()),
  ]);
  // The test's browser begins with this item.
  expect(stored).toEqual(['flotilla.lessons']);
});

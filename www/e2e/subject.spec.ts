/** How the drawing shows a step. Native tests hold which messages and entries each step has. */
import type { Page } from '@playwright/test';
import {
  atStep,
  command,
  expect,
  FIRST_VISIT,
  isolatedTest,
  open,
  panel,
  pauseClock,
  settled,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

declare const flotilla: { jump: (by: number) => Promise<void> };

test.use({ ...FIRST_VISIT, reducedMotion: 'reduce' });

const current = (page: Page) => page.locator('[aria-current="step"]');
const next = (page: Page) => page.locator('[data-next-step]');
const chips = (page: Page) => page.locator('[data-chip]');

async function press(page: Page, name: string | RegExp): Promise<void> {
  await page.getByRole('button', { name, exact: true }).last().click();
  await settled(page);
}

test("a write's round trip is drawn as chips, and the rest is muted", async ({ page }) => {
  await open(page);
  await press(page, 'Start the tour');
  await expect(chips(page)).toHaveText(['SET pet cat']);
  await expect(page.locator('[data-node].muted .name')).toHaveText(['n2', 'n3']);
  await expect(page.locator('[data-present]')).toHaveCount(0);

  const append = /\d+ SET pet cat/;
  const storing = /storing \d+/;
  for (const texts of [[append, append], [storing], [/✓ stored \d+/], ['OK']]) {
    await press(page, 'Next');
    await expect(chips(page)).toContainText(texts);
  }

  await press(page, 'Next');
  await expect(page.locator('.answer[data-cached="pet"]')).toHaveCount(3);
  await expect(page.locator('[data-more]').first()).toHaveText('1 more key');
});

isolatedTest(
  'the servers clear the panel although the layout changes often in a frame',
  async ({ page }) => {
    await page.emulateMedia({ reducedMotion: 'no-preference' });
    await page.setViewportSize({ width: 1100, height: 680 });
    await page.clock.install();
    await open(page);
    const send = page.getByRole('button', { name: 'Start the tour' });
    await send.waitFor();
    await pauseClock(page);

    await send.dispatchEvent('click');
    await atStep(page, 1);
    await page.clock.runFor(500);
    await page.clock.resume();

    const server = await boxOf(page.locator('[data-node="2"] > .focus'));
    expect(server.x + server.width).toBeLessThan((await boxOf(panel(page))).x);
  },
);

test('a chip goes on from the middle of its link, and can be dropped there', async ({ page }) => {
  await open(page);
  await press(page, 'Start the tour');
  await press(page, 'Next');
  await chips(page).first().click();
  await press(page, 'Drop');
  await expect(page.locator('[data-chip="lost"]')).toContainText('SET pet cat');

  await page.keyboard.press('ControlOrMeta+z');
  await expect(page.locator('[data-chip="inFlight"]')).toHaveCount(2);
  await expect(page.locator('[data-log="1"] .marked')).toContainText('SET pet cat');
  const id = await chips(page).first().getAttribute('data-message');
  const height = async (): Promise<number> => {
    const box = await boxOf(page.locator(`[data-message="${id}"] .reach`));
    return box.y + box.height / 2;
  };
  const atRest = await height();
  await press(page, 'Close');
  await page.evaluate(() => flotilla.jump(200));
  expect(await height()).toBeGreaterThan(atRest);
});

test('a click on a vote that waits for the disk goes to the moment it leaves', async ({ page }) => {
  await open(page);
  await press(page, 'Crash the leader');
  await press(page, /votes for/);
  const decidedAt = await time(page);

  await page.locator('[data-chip="unsent"]').click();

  await expect(panel(page).getByRole('button', { name: 'Delay by' })).toBeVisible();
  expect(await time(page)).toBeGreaterThan(decidedAt);
});

test('Next never waits, an entry flies into the caches, and the focus stays', async ({ page }) => {
  await open(page);
  await press(page, 'Start the tour');
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  const targets = await page.evaluateHandle(() => {
    const seen = new Set<string | undefined>();
    new MutationObserver(() => {
      for (const flight of document.querySelectorAll<HTMLElement>('[data-flight]'))
        seen.add(flight.dataset.flight);
    }).observe(document.body, { childList: true, subtree: true });
    return seen;
  });

  await next(page).evaluate((button: HTMLElement) => {
    for (let clicks = 0; clicks < 4; clicks += 1) button.click();
  });
  await atStep(page, 5);
  await next(page).press('Enter');

  await expect(page.getByRole('group', { name: 'Try next' })).toBeVisible();
  await expect(current(page)).toBeFocused();
  await expect
    .poll(() => targets.evaluate((seen) => [...seen].join()))
    .toContain('[data-cache="3"]');
});

test("on a phone, the winner's card holds seven votes", async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page, '?logs=1/1/1/1/1/1/1');
  await command(page, 'Time out n1');
  await atStep(page, 1);
  while (!(await current(page).textContent())?.includes('n1 wins')) await press(page, 'Next');

  const card = current(page).locator('[data-evidence]');
  await expect(card.getByRole('listitem')).toHaveCount(7);
  expect((await boxOf(card)).height).toBeLessThan(100);
});

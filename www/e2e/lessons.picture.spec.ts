/** What the text of a lesson talks about is drawn, and the caption tells the same. */
import type { Page } from '@playwright/test';
import {
  cached,
  command,
  drop,
  expect,
  fasten,
  goTo,
  open,
  openLesson,
  panel,
  play,
  present,
  SMALL,
  server,
  test,
} from './cluster';
import { becomesIdle } from './position';

const button = (page: Page, name: string) =>
  page.getByRole('region', { name: 'Lesson' }).getByRole('button', { name, exact: true });

test('a step ends on the caption of its subject, although other events follow', async ({
  page,
}) => {
  await openLesson(page, 'story-catch-up');
  await button(page, 'Show me').click();
  await expect(page.locator('[data-goal="met"]').first()).toBeAttached();
  await button(page, 'Show me').click();
  await expect(button(page, 'Next')).toBeVisible();
  await expect(present(page)).toContainText(/^n\d applies/);
  await page.keyboard.press('w');
  await expect(panel(page)).toContainText(/Why did n\d apply/);
});

test('while time runs, the caption names no other request than the client does', async ({
  page,
}) => {
  await openLesson(page, 'story-crash');
  await play(page, 'Play').click();
  const pairs = await page.evaluate(async () => {
    const keyIn = (selector: string) =>
      /INCR visits|SET \w+ [a-z]{3}/.exec(document.querySelector(selector)?.textContent ?? '')?.[0];
    const seen: (string | undefined)[][] = [];
    while (new Set(seen.map(([client]) => client)).size < 4) {
      await new Promise(requestAnimationFrame);
      seen.push([keyIn('[data-client="1"]'), keyIn('[data-present="asks"]')]);
    }
    return seen;
  });
  expect(pairs.filter(([client, told]) => told !== undefined && told !== client)).toEqual([]);
});

const note = (page: Page, id: number) => page.locator(`[data-note="${id}"]`);

/** Asserts that a lesson's frame is centered on the element horizontally, within a few pixels. */
async function frames(page: Page, selector: string): Promise<void> {
  const middle = async (of: string): Promise<number> => {
    const box = await page.locator(of).first().boundingBox();
    return box === null ? Number.NaN : box.x + box.width / 2;
  };
  await expect
    .poll(async () => Math.abs((await middle('[data-marked]')) - (await middle(selector))))
    .toBeLessThan(3);
}

test('after a crash, two majorities share a server', async ({ page }) => {
  await openLesson(page, 'story-crash');
  await command(page, 'Crash n1');
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');
  await fasten(page, 3);
  await play(page, 'Play').click();
  await expect(button(page, 'Next')).toBeVisible();
  await frames(page, '[data-log="3"] [data-entry="10"]');
  await expect(page.locator('[data-majority="1 3"]')).toHaveText('first to store entry 10');
  await expect(page.locator('[data-majority="2 3"]')).toHaveText('voted for n2');
  await expect(page.locator('[data-note]')).toHaveCount(1);
  await expect(note(page, 3)).toHaveText('in both majorities');

  await becomesIdle(page);
  await page.setViewportSize({ width: 900, height: 800 });
  await frames(page, '[data-log="3"] [data-entry="10"]');
});

test('servers show their value, then a lease that ends before the others may vote', async ({
  page,
}) => {
  await openLesson(page, 'leases');
  await expect(cached(page, 1, 'harbor')).toHaveText('no key');
  await button(page, 'Show me').click();
  await expect(page.locator('[data-goal="met"]')).toHaveCount(1);
  await expect(cached(page, 1, 'harbor')).toHaveText('open');

  await button(page, 'Show me').click();
  await button(page, 'Next').click();
  await page.keyboard.press('1');
  await page.keyboard.press('i');
  await expect(page.locator('[data-part="2 3"]')).toContainText('can elect soon');
  const left = async (id: number, words: string): Promise<number> =>
    Number(
      new RegExp(`^${words} for (\\d+) ms$`).exec((await note(page, id).textContent()) ?? '')?.[1],
    );

  for (const id of [2, 3])
    expect(await left(id, 'no vote')).toBeGreaterThan(await left(1, 'lease'));
});

test('the lesson on eviction says once how full the caches are', async ({ page }) => {
  await openLesson(page, 'advisor');
  await expect(note(page, 1)).toContainText('% full');
  await expect(page.locator('[data-note]')).toHaveCount(1);
  await expect(page.locator('[data-facts]')).toContainText(/Usual rule.*Best of 9 variants/s);
});

test('a slow disk, a full disk and a wrong clock are marked on their servers', async ({ page }) => {
  await open(page);
  const actions = `actions = [
    { at = "500ms", do = "slow_disk", node = 1, factor = 20 },
    { at = "500ms", do = "resize_disk", node = 2, bytes = 1 },
    { at = "500ms", do = "drift_clock", node = 3, ppm = 50000 },
  ]`;
  await drop(page, 'faults.toml', `${SMALL}${actions}`);
  await goTo(page, 400_000);
  await expect(page.locator('[data-fault-badge]')).toHaveCount(0);

  await goTo(page, 510_000);
  for (const [at, fault] of ['disk slow', 'disk full', 'clock fast'].entries()) {
    await expect(server(page, at + 1).locator(`[data-fault-badge="${fault}"]`)).toBeVisible();
    await expect(server(page, at + 1)).toHaveAccessibleName(new RegExp(fault));
  }
});

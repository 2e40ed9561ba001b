/** A run survives a reload, a closed tab and a crash of the tab. */
import type { Page } from '@playwright/test';
import {
  alone,
  command,
  drop,
  expect,
  open,
  picture,
  SMALL,
  seed,
  server,
  step,
  stepUntil,
  test,
  time,
  title,
} from './cluster';

// Drawings are compared, so nothing may be on its way into place.
test.use({ reducedMotion: 'reduce' });

const continued = (page: Page) => page.getByText('Welcome back. Your last run is open.');

/** The event at which the browser has stored the run last. */
const kept = (page: Page) =>
  page.evaluate(async () => {
    const [known] = await indexedDB.databases();
    if (known?.name === undefined) return undefined;
    const asked = indexedDB.open(known.name);
    await new Promise((done) => asked.addEventListener('success', done));
    const store = asked.result.transaction('sessions').objectStore('sessions');
    const all = store.getAll();
    await new Promise((done) => all.addEventListener('success', done));
    asked.result.close();
    const sessions: { at: number; step: number }[] = all.result;
    return sessions.sort((one, other) => other.at - one.at)[0]?.step;
  });

async function isKept(page: Page): Promise<void> {
  await expect.poll(async () => (await kept(page)) === (await step(page))).toBe(true);
}

/** A run that no scenario has. */
async function work(page: Page): Promise<{ at: number; events: number; drawn: string }> {
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
  await page.keyboard.press('2');
  await page.keyboard.press('c');
  for (let steps = 0; steps < 5; steps += 1) await page.keyboard.press('ArrowRight');
  await page.keyboard.press('Escape');
  await isKept(page);
  return { at: await time(page), events: await step(page), drawn: await picture(page) };
}

async function isAsLeft(page: Page, left: Awaited<ReturnType<typeof work>>): Promise<void> {
  await expect(continued(page)).toBeVisible();
  await expect.poll(() => step(page)).toBe(left.events);
  expect(await time(page)).toBe(left.at);
  expect(await picture(page)).toBe(left.drawn);
}

test('a reload continues the run, and Start over begins it again', async ({ page }) => {
  await open(page);
  await expect(continued(page)).toHaveCount(0);
  const left = await work(page);
  await page.reload();
  await isAsLeft(page, left);
  await page.getByRole('button', { name: 'Start over' }).click();
  await expect(continued(page)).toHaveCount(0);
  await expect(title(page)).toHaveText('Small');
  expect(await time(page)).toBe(1_000);
});

test('Start over opens the same scenario, without what was done by hand', async ({ page }) => {
  await open(page);
  await command(page, 'New cluster of five servers');
  await expect(server(page, 5)).toBeVisible();
  await page.keyboard.press('5');
  await page.keyboard.press('c');
  await expect(server(page, 5)).toHaveAttribute('data-state', 'down');
  await page.reload();
  await page.getByRole('button', { name: 'Start over' }).click();
  await expect(title(page)).toHaveText('5 servers');
  await expect(server(page, 5)).not.toHaveAttribute('data-state', 'down');
});

test('an action right before a reload is kept', async ({ page }) => {
  await open(page);
  await work(page);
  await page.keyboard.press('3');
  await expect(server(page, 3)).not.toHaveAttribute('data-state', 'down');
  await page.keyboard.press('c');
  await page.reload();
  await expect(continued(page)).toBeVisible();
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
});

alone('the next visit continues the run of a closed tab', async ({ page, context }) => {
  await open(page);
  const left = await work(page);
  await page.close({ runBeforeUnload: false });
  const next = await context.newPage();
  await open(next);
  await isAsLeft(next, left);
});

alone('a tab that crashes loses at most a second', async ({ page, context }) => {
  await page.clock.install();
  await open(page);
  await work(page);
  await page.clock.pauseAt(await page.evaluate(() => Date.now() + 60_000));
  await page.keyboard.press('ArrowRight');
  const left = { at: await time(page), events: await step(page), drawn: await picture(page) };
  await page.clock.runFor(1_000);
  await isKept(page);
  await page.clock.resume();
  const crashed = page.waitForEvent('crash');
  const devtools = await context.newCDPSession(page);
  devtools.send('Page.crash').catch(() => undefined);
  await crashed;
  const next = await context.newPage();
  await open(next);
  await isAsLeft(next, left);
});

alone('a link opens its own run, and a reload continues that one', async ({ page, context }) => {
  await open(page);
  await work(page);
  await page.getByRole('button', { name: 'Share' }).click();
  await page.getByRole('button', { name: 'Copy link' }).click();
  await expect(page.getByText('Link copied')).toBeVisible();
  const link = await page.evaluate(() => location.href);
  const shared = await step(page);
  for (let steps = 0; steps < 3; steps += 1) await page.keyboard.press('ArrowRight');
  await isKept(page);
  await page.reload();
  await expect(continued(page)).toBeVisible();
  await expect.poll(() => step(page)).toBe(shared + 3);

  const other = await context.newPage();
  await other.goto(link);
  await expect.poll(() => step(other).catch(() => -1)).toBe(shared);
  await expect(continued(other)).toHaveCount(0);
});

alone('the next visit shows the same view', async ({ page, context }) => {
  await open(page);
  await work(page);
  await page.getByRole('button', { name: 'Sequence' }).click();
  await page.keyboard.press('ArrowRight');
  await isKept(page);
  await page.close({ runBeforeUnload: false });
  const next = await context.newPage();
  await next.goto('./');
  await expect(continued(next)).toBeVisible();
  await expect(next.getByRole('group', { name: /^Sequence, / })).toBeVisible();
});

alone('two tabs store a run each', async ({ page, context }) => {
  await open(page);
  const left = await work(page);
  const other = await context.newPage();
  await open(other);
  await expect(title(other)).toHaveText('Small');
  await other.getByRole('button', { name: 'Start over' }).click();
  await expect(continued(other)).toHaveCount(0);
  const before = await seed(other);
  await other.keyboard.press('r');
  await expect.poll(() => seed(other)).not.toBe(before);
  const another = await seed(other);
  await isKept(other);
  await page.reload();
  await isAsLeft(page, left);
  await other.reload();
  await expect(continued(other)).toBeVisible();
  expect(await seed(other)).toBe(another);
});

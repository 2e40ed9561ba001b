/** A run survives a reload, a closed tab and a crash of the tab. */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { toFragment } from '../src/state/share/link';
import {
  alertOf,
  command,
  drop,
  expect,
  isolatedTest,
  open,
  openHome,
  panel,
  pauseClock,
  picture,
  reload,
  SMALL,
  STEPS_OFF,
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
test.use(STEPS_OFF);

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

/** Makes a run that differs from every scenario. */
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
  await page.evaluate((to) => Reflect.get(window, 'flotilla').goTo(to), left.at);
  await expect(server(page, 2)).not.toHaveAttribute('data-state', 'down');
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

for (const [what, damage] of Object.entries({
  edits: { edits: { undo: [null, { name: 7 }], redo: [] } },
  'undo groups': { edits: null, groups: [null, { ids: 7 }] },
})) {
  isolatedTest(`damaged ${what} get a plain sentence, and undo still works`, async ({ page }) => {
    await open(page);
    await work(page);
    await page.addInitScript((fields) => {
      const left = JSON.parse(sessionStorage.getItem('flotilla.left') ?? '{}');
      sessionStorage.setItem('flotilla.left', JSON.stringify({ ...left, ...fields }));
    }, damage);
    await page.reload();
    await expect(page.getByText('The saved undo history is damaged')).toBeVisible();
    await page.keyboard.press('ControlOrMeta+z');
    await expect(server(page, 2)).not.toHaveAttribute('data-state', 'down');
  });
}

isolatedTest('a tab that crashes loses at most a second', async ({ page, context }) => {
  await page.clock.install();
  await open(page);
  await work(page);
  await pauseClock(page);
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

isolatedTest(
  'a link opens its own run, and a reload continues that one',
  async ({ page, context }) => {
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
  },
);

isolatedTest(
  'the next visit continues the run of a closed tab, in the same view',
  async ({ page, context }) => {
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
  },
);

isolatedTest('two tabs store a run each', async ({ page, context }) => {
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

const ownActions = (page: Page) => panel(page).getByRole('button', { name: /^Remove: / });

async function beginHomework(page: Page, address: string): Promise<void> {
  await open(page, address);
  await page.getByLabel('No, it would wait').check();
  await page.getByRole('button', { name: 'Confirm answers' }).click();
  await expect(panel(page)).toContainText('Your predictions');
  await command(page, 'Isolate n3');
  await expect(ownActions(page)).toHaveCount(1);
}

isolatedTest(
  'homework outlasts untouched runs, and two tabs keep both versions',
  async ({ page, context }) => {
    await beginHomework(page, '?exercise=stale-read');
    const other = await context.newPage();
    await other.goto('./?scenario=story-crash&step=what-if');
    await expect(other.getByRole('button', { name: 'Check failed' })).toBeVisible();
    await isKept(other);
    await other.goto('./');
    await expect(ownActions(other)).toHaveCount(1);

    await command(other, 'Isolate n2');
    await expect(ownActions(other)).toHaveCount(2);
    await command(page, 'Heal network');
    await expect(ownActions(page)).toHaveCount(2);
    await command(other, 'Start over');
    await expect(other.getByRole('button', { name: 'Confirm answers' })).toBeVisible();
    await command(other, 'Exercise: Cause a stale read');
    await expect(ownActions(other).last()).toHaveAccessibleName(/heal/i);

    await openHome(other);
    await other.getByRole('region', { name: 'Your recent runs' }).getByRole('button').click();
    await expect(ownActions(other).nth(1)).toHaveAccessibleName(/cut/);
  },
);

isolatedTest('a run that a second tab continues differently stays', async ({ page, context }) => {
  await open(page, '?scenario=leader-crash');
  await command(page, 'Crash n2');
  await reload(page);
  await command(page, 'Crash n3');
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
  await page.keyboard.press('ArrowRight');
  await isKept(page);
  await page.close();

  const other = await context.newPage();
  await open(other);
  await expect(server(other, 3)).toHaveAttribute('data-state', 'down');
  await other.keyboard.press('ControlOrMeta+z');
  await command(other, 'Isolate n1');
  await expect(server(other, 3)).not.toHaveAttribute('data-state', 'down');

  // Each tab has replaced its own earlier forms, the first one also after its reload.
  await reload(other);
  await openHome(other);
  await other.getByRole('region', { name: 'Your recent runs' }).getByRole('button').click();
  await expect(server(other, 3)).toHaveAttribute('data-state', 'down');
});

test("a teacher's link continues the exercise", async ({ page }) => {
  const toml = await readFile('src/state/exercises/files/stale-read.toml', 'utf8');
  const link = toFragment({ toml, time: 900_000, step: undefined, lesson: undefined });
  await beginHomework(page, link);
  await drop(page, 'small.toml', SMALL);
  await expect(page).toHaveURL(({ hash }) => hash === '');
  await page.goto(`./${link}`);
  await expect(ownActions(page)).toHaveCount(1);
});

isolatedTest('without storage, the page says so and offers the file', async ({ page }) => {
  await page.addInitScript(() => {
    const get = (): never => {
      throw new DOMException('Access is denied', 'SecurityError');
    };
    for (const name of ['indexedDB', 'localStorage', 'sessionStorage'])
      Object.defineProperty(window, name, { get });
  });
  await beginHomework(page, '?exercise=stale-read');
  await expect(alertOf(page)).toContainText("Your run isn't saved");
  const download = page.waitForEvent('download');
  await alertOf(page).getByRole('button', { name: 'Save file' }).click();
  expect(await readFile(await (await download).path(), 'utf8')).toContain('do = "isolate"');
});

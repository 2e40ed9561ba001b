/** How the drawing shows a step. Native tests hold which messages and entries each step has. */
import type { Page } from '@playwright/test';
import type { StepSubject, StoryStepView } from '../src/engine/core';
import {
  alone,
  atStep,
  command,
  expect,
  FIRST_VISIT,
  open,
  panel,
  pauseClock,
  settled,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

declare const flotilla: {
  ask: (method: 'sequel') => Promise<{ steps: StoryStepView[] }>;
  jump: (by: number) => Promise<void>;
};

test.use({ ...FIRST_VISIT, reducedMotion: 'reduce' });

const current = (page: Page) => page.locator('[aria-current="step"]');
const next = (page: Page) => page.locator('[data-next-step]');
const chips = (page: Page) => page.locator('[data-chip]');

async function press(page: Page, name: string | RegExp): Promise<void> {
  await page.getByRole('button', { name, exact: true }).last().click();
  await settled(page);
}

/** Reads where everything is that must stay put, and what a step's picture lacks. */
function readDrawing({ servers, entries, keys, needed }: StepSubject) {
  const all = (selector: string) => [...document.querySelectorAll<HTMLElement>(selector)];
  const places: Record<string, string> = {};
  const anchors =
    ':is([data-node], [data-client]) > .focus, [data-cached] > .ground, [data-next-step]';
  for (const element of all(anchors)) {
    const { node, client, cached } = element.parentElement?.dataset ?? {};
    const cache = element.closest<HTMLElement>('[data-cache]')?.dataset.cache;
    const { x, y, width, height } = element.getBoundingClientRect();
    const center = [x + width / 2, y + height / 2].map((value) => value.toFixed(1));
    places[JSON.stringify({ node, client, cache, cached })] = center.join();
  }

  const isUncovered = (element: Element): boolean => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  };
  const wanted = [
    ...servers.map((id) => `[data-node="${id}"]:not(.muted)`),
    ...keys.map(({ name }) => `[data-cached="${name}"]:not(.muted)`),
    ...entries.map((index) => `[data-entry="${index}"]:not(.folded), [data-snapshot="${index}"]`),
    ...needed.map(({ index }) => `[data-needed="${index}"]`),
  ];
  return {
    places,
    hidden: wanted.filter((selector) => !all(selector).some(isUncovered)),
    chips: all('[data-chip] .reach')
      .filter(isUncovered)
      .map((frame) => frame.parentElement?.textContent?.trim()),
    muted: all('[data-node].muted').map(({ dataset }) => `n${dataset.node}`),
    removed: all('[data-row="removed"] [data-entry]').at(-1)?.dataset.entry,
    hasCaption: all('[data-present]').length > 0,
  };
}

/** Starts an experiment, checks each of its steps, and returns their pictures by title. */
async function walk(page: Page, experiment: string) {
  await press(page, experiment);
  await atStep(page, 1);
  const { steps } = await page.evaluate(() => flotilla.ask('sequel'));
  const pictures: Record<string, ReturnType<typeof readDrawing>> = {};
  let places = {};

  for (const [at, { step, subject }] of steps.entries()) {
    if (at > 0) await next(page).dispatchEvent('click');
    await atStep(page, at + 1);
    // Sizes reach the layout through observers, which run once in a frame.
    for (const _ of ['measured', 'drawn'])
      await page.evaluate(() => new Promise(requestAnimationFrame));
    const picture = await page.evaluate(readDrawing, subject as StepSubject);

    places = { ...picture.places, ...places };
    expect(places, step.title).toMatchObject(picture.places);
    expect(picture, step.title).toMatchObject({ hidden: [], hasCaption: false });
    pictures[step.title] = picture;
  }
  await expect(page.getByRole('group', { name: 'Try next' })).toBeInViewport({ ratio: 0.9 });
  return pictures;
}

for (const viewport of [
  { width: 1280, height: 800 },
  { width: 390, height: 844 },
]) {
  test(`at ${viewport.width} px, the experiments show each subject on a still stage`, async ({
    page,
  }) => {
    await page.setViewportSize(viewport);
    await open(page);

    const write = Object.values(await walk(page, 'Send a write'));
    expect(write[0]).toMatchObject({ chips: ['SET pet cat'], muted: ['n2', 'n3'] });
    expect(write[1]?.chips).toEqual(['15 SET pet cat', '15 SET pet cat']);
    await expect(page.locator('.written[data-cached="pet"]')).toHaveCount(3);
    await expect(page.locator('[data-more]').first()).toHaveText(
      viewport.width > 390 ? '1 more key' : '3 more',
    );

    const crash = await walk(page, 'Crash the leader');
    expect(crash['n2 votes for n3']?.chips).toEqual(['vote for n3']);

    const byEntries = await walk(page, 'Restart n1');
    expect(byEntries['n3 sends n1 entry 16']?.chips).toEqual(['16 n3 leads']);

    await page.keyboard.press('ControlOrMeta+z');
    const bySnapshot = await walk(page, 'Take a snapshot, then restart n1');
    expect(bySnapshot['n3 drops old entries']?.removed).toBe('16');
    expect(bySnapshot['n3 sends n1 its snapshot']?.chips[0]).toMatch(/^snapshot to 16 .*cat/);

    const reconciliation = await walk(page, "Give n2 another cluster's snapshot");
    expect(reconciliation).toHaveProperty(['n2 finds that a snapshot belongs to another cluster']);
  });
}

alone(
  'the servers clear the panel although the layout changes often in a frame',
  async ({ page }) => {
    await page.emulateMedia({ reducedMotion: 'no-preference' });
    await page.setViewportSize({ width: 1100, height: 680 });
    await page.clock.install();
    await open(page);
    const send = page.getByRole('button', { name: 'Send a write' });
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
  await press(page, 'Send a write');
  await press(page, 'Next');
  await chips(page).first().click();
  await press(page, 'Drop');
  await expect(page.locator('[data-chip="lost"]')).toHaveText('15 SET pet cat');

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
  await press(page, 'Send a write');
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

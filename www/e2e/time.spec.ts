/** Someone moves through time: by steps of every size, on the timeline, and on branches. */
import type { Page } from '@playwright/test';
import {
  accessible,
  choose,
  drop,
  expect,
  fasten,
  fits,
  goTo,
  isolatedTest,
  leader,
  notice,
  open,
  panel,
  play,
  present,
  SMALL,
  STEPS_OFF,
  server,
  settled,
  step,
  stepUntil,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

test.use(STEPS_OFF);

declare const flotilla: {
  goTo: (time: number) => Promise<void>;
  branches: { switching: boolean };
};

/** A run with a crash in it. */
const CRASH = `${SMALL.replace('60s', '4s')}
actions = [
  { at = "1s", do = "put", client = 1, key = "k", value = "v" },
  { at = "2s", do = "crash", node = 2 },
  { at = "3s", do = "restart", node = 2 },
]
`;

async function begin(page: Page, text = CRASH): Promise<void> {
  await open(page);
  await drop(page, 'small.toml', text);
  expect(await time(page)).toBeLessThan(10_000);
}

/** A point on the timeline, as a part of what it shows. */
async function at(page: Page, part: number): Promise<[number, number]> {
  const rail = await boxOf(page.locator('[data-rail]'));
  return [rail.x + rail.width * part, rail.y + rail.height / 2];
}

const speed = (page: Page) => page.getByRole('button', { name: /speed$/i });

/** Waits until a search has ended. */
async function found(page: Page): Promise<void> {
  await expect(notice(page).getByText('Looking')).toHaveCount(0);
  await settled(page);
}

test('the speed menu moves by a step, to a key event and to an end', async ({ page }) => {
  await begin(page);
  const moves = page.getByLabel('Speed').locator('button .grow');
  const move = async (name: string): Promise<number> => {
    await speed(page).click();
    await expect(moves).toHaveCount(6);
    await moves.getByText(name).click();
    await found(page);
    return step(page);
  };

  const first = await move('Next key event');
  expect(await move('One step forward')).toBeGreaterThan(first);
  expect(await move('One step back')).toBe(first);
  const last = await move('Go to the end');
  expect(await time(page)).toBe(4_000_000);
  expect(await move('Previous key event')).toBeLessThan(last);
  await move('Go to the start');
  expect(await time(page)).toBeLessThan(10_000);
});

test('a click on the name of a mark goes to its moment', async ({ page }) => {
  await begin(page, SMALL);
  await stepUntil(page, '[data-state="leader"]');
  const elected = await time(page);
  await goTo(page, 900_000);
  const name = page.locator('[data-mark]').getByText(/elected/);
  // The area that takes all clicks lies above it.
  await name.click({ force: true });
  await expect.poll(() => time(page)).toBe(elected);
});

test('the slowest speed and the highest', async ({ page }) => {
  await begin(page, SMALL);
  await speed(page).click();
  const slider = page.getByRole('slider', { name: 'Speed' });
  await slider.focus();
  await page.keyboard.press('Home');
  await expect(slider).toHaveAttribute('aria-valuetext', '1/1000 speed');
  await page.keyboard.press('End');
  await expect(slider).toHaveAttribute('aria-valuetext', 'Maximum speed');
  await page.keyboard.press('Escape');
  await page.keyboard.press('Space');
  // A minute of simulated time, up to the end of the scenario, where playing stops.
  await expect(page.locator('[data-time="60000000"]')).toBeVisible();
  await expect(play(page, 'Play')).toBeVisible();
});

test('a drag on the timeline chooses the part to show, and the position can be dragged', async ({
  page,
}) => {
  await begin(page, SMALL);
  await page.keyboard.press('End');
  await expect(page.locator('[data-time="60000000"]')).toBeVisible();

  const slider = page.getByRole('slider', { name: 'Timeline' });
  const whole = Number(await slider.getAttribute('max'));
  await page.mouse.move(...(await at(page, 0.02)));
  await page.mouse.down();
  await page.mouse.move(...(await at(page, 0.05)));
  await page.mouse.move(...(await at(page, 0.1)));
  await expect(page.getByText(/^Show 1\.\d+ s to 8\.\d+ s$/)).toBeVisible();

  await page.mouse.up();
  const all = page.getByRole('button', { name: 'Show all' });
  await expect(all).toBeVisible();
  expect(await time(page)).toBe(60_000_000);

  // A click goes to its moment, in the part that is shown; a drag from there leads on.
  await page.mouse.click(...(await at(page, 0.5)));
  const middle = await time(page);
  expect(middle).toBeGreaterThan(1_000_000);
  expect(middle).toBeLessThan(8_000_000);

  await page.mouse.move(...(await at(page, 0.5)));
  await page.mouse.down();
  await page.mouse.move(...(await at(page, 0.6)));
  await page.mouse.move(...(await at(page, 0.7)));
  await page.mouse.up();
  expect(await time(page)).toBeGreaterThan(middle);
  expect(Number(await slider.getAttribute('max'))).toBeLessThan(8_100_000);

  await all.click();
  await expect(all).toHaveCount(0);
  await expect(slider).toHaveAttribute('max', String(whole));

  await page.keyboard.press('+');
  await expect(all).toBeVisible();
  await page.keyboard.press('0');
  await expect(all).toHaveCount(0);
});

test('the timeline follows the moment shown', async ({ page }) => {
  await begin(page, SMALL);
  for (let press = 0; press < 8; press += 1) await page.keyboard.press('+');
  const slider = page.getByRole('slider', { name: 'Timeline' });
  expect(Number(await slider.getAttribute('max'))).toBeLessThan(1_000_000);
  await page.keyboard.press('End');
  await expect(page.locator('[data-time="60000000"]')).toBeVisible();
  expect(Number(await slider.getAttribute('max'))).toBeGreaterThanOrEqual(60_000_000);
  expect(Number(await slider.getAttribute('min'))).toBeGreaterThan(59_000_000);
});

test('at the start of a run, no server has crashed', async ({ page }) => {
  await begin(page);
  await page.keyboard.press('Home');
  await expect(server(page, 1)).toContainText('not started');
  await expect(page.getByText('Press Play to start.')).toBeVisible();
});

test('marks stay in place while the pointer is on the timeline', async ({ page }) => {
  await begin(page);
  const slider = page.getByRole('slider', { name: 'Timeline' });
  await page.mouse.move(...(await at(page, 0.5)));
  await slider.fill('950000');
  expect(await time(page)).toBe(950_000);
  await expect(slider).toHaveAttribute('max', '1000000');
  await page.mouse.move(10, 10);
  await expect(slider).toHaveAttribute('max', '1250000');
});

test('while time runs, the caption catches up with the latest event', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await fasten(page, 5);
  await page.keyboard.press('Space');
  // A server asks, wins and commits its first entry within a moment. Then nothing happens but
  // heartbeats.
  await expect(page.locator('[data-present="committed"]')).toBeVisible();
});

test('at high speed, the caption says how the cluster stands', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await fasten(page, 20);
  await page.keyboard.press('Space');
  await expect(present(page)).toContainText(/^n\d leads term \d\. Entry \d+ is committed\.$/);
  await page.keyboard.press('Space');
  await expect(page.locator('[data-present="summary"]')).toHaveCount(0);
});

test('marks on the timeline say what happened', async ({ page }) => {
  await begin(page);
  await page.keyboard.press('End');
  await expect(page.locator('[data-time="4000000"]')).toBeVisible();
  await page.keyboard.press('1');
  await page.keyboard.press('i');
  await expect(page.locator('[data-mark="network cut"]')).toHaveCount(1);
  const crash = await boxOf(page.locator('[data-mark="n2 crashed"]'));
  await page.mouse.move(crash.x + crash.width / 2, (await at(page, 0))[1]);
  await expect(page.getByText('2.000 s: n2 crashed')).toBeVisible();
});

test('what the reader did happens again, if nothing is changed', async ({ page }) => {
  await begin(page);
  await goTo(page, 1_500_000);
  const again = page.getByText('If you change nothing: n3 crashed');
  await page.keyboard.press('3');
  await page.keyboard.press('c');
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
  await expect(again).toHaveCount(0);

  await goTo(page, 1_400_000);
  await expect(again).toBeVisible();
  await page.locator('.again').getByRole('button', { name: 'Undo' }).click();
  await expect(again).toHaveCount(0);

  await page.getByRole('button', { name: 'Compare', exact: true }).click();
  const old = panel(page).locator('[data-side="theirs"]');
  await expect(old).toContainText('1.500 s n3 crashes and loses its memory.');
  await expect(panel(page).getByRole('row', { name: 'n3 role' })).toContainText('down');

  await page.keyboard.press('Escape');
  await goTo(page, 1_600_000);
  await expect(server(page, 3)).not.toHaveAttribute('data-state', 'down');
});

test('a change in the past says what happens only in the old branch now', async ({ page }) => {
  await begin(page);
  await goTo(page, 1_500_000);
  await page.keyboard.press('3');
  await page.keyboard.press('c');
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
  await goTo(page, 1_400_000);
  await page.keyboard.press('2');
  await page.keyboard.press('i');
  await expect(notice(page)).toHaveText('"n3 crashed" now happens only in branch "Original".');
});

test.describe('an action on the timeline', () => {
  const crash = '[data-action][data-mark="n2 crashed"]';
  const branches = (page: Page) => panel(page).locator('[data-branch]');

  /** The middle of a mark, on the line. */
  async function on(page: Page, mark: string): Promise<[number, number]> {
    const box = await boxOf(page.locator(mark));
    return [box.x + box.width / 2, (await at(page, 0))[1]];
  }

  test.beforeEach(async ({ page }) => {
    await begin(page);
    await page.keyboard.press('End');
    await expect(page.locator('[data-time="4000000"]')).toBeVisible();
    await expect(page.locator(crash)).toHaveCount(1);
  });

  test('is deleted, and does not happen any more; the old run is a branch', async ({ page }) => {
    await page.mouse.click(...(await on(page, crash)));
    await choose(page, 'Remove this action');
    await expect(page.locator(crash)).toHaveCount(0);
    expect(await time(page)).toBe(4_000_000);
    await goTo(page, 2_500_000);
    await expect(server(page, 2)).not.toHaveAttribute('data-state', 'down');
    await page.keyboard.press('p');
    await expect(branches(page)).toHaveCount(2);
    await panel(page)
      .getByRole('button', { name: /^Show / })
      .click();
    await expect(page.locator(crash)).toHaveCount(1);
  });

  test.describe('by finger', () => {
    test.use({ hasTouch: true });

    isolatedTest('is deleted by a tap near it', async ({ page }) => {
      await page.setViewportSize({ width: 390, height: 844 });
      const [x, y] = await on(page, crash);
      await page.touchscreen.tap(x + 15, y);
      await expect(page.getByRole('menuitem', { name: 'Remove this action' })).toBeVisible();
      await expect(page.locator(crash)).toHaveCount(1);
      await page.getByRole('menuitem', { name: 'Remove this action' }).tap();
      await expect(page.locator(crash)).toHaveCount(0);
      await expect(notice(page)).toHaveText('Removed: "n2 crashed".');
    });

    isolatedTest('stands before later ones, if a tap is near several', async ({ page }) => {
      await page.setViewportSize({ width: 390, height: 844 });
      await goTo(page, 2_150_000);
      await page.keyboard.press('1');
      await page.keyboard.press('c');
      await expect(server(page, 1)).toHaveAttribute('data-state', 'down');
      await page.keyboard.press('Escape');
      await page.touchscreen.tap(...(await on(page, '[data-mark="n1 crashed"]')));
      const names = page.getByRole('menu').getByText(/^n\d crashed, /);
      await expect(names).toHaveText(['n2 crashed, 2.000 s', 'n1 crashed, 2.150 s']);
    });
  });

  test('is dragged to another moment', async ({ page }) => {
    await page.mouse.move(...(await on(page, crash)));
    await page.mouse.down();
    const [x, y] = await on(page, '[data-mark="n2 restarted"]');
    const [from] = await on(page, crash);
    const half = from + (x - from) / 2;
    await page.mouse.move(half, y, { steps: 5 });
    await expect(page.getByText(/^n2 crashed: move to 2\.\d+ s$/)).toBeVisible();

    await page.mouse.up();
    await settled(page);
    await goTo(page, 2_200_000);
    await expect(server(page, 2)).not.toHaveAttribute('data-state', 'down');

    await goTo(page, 2_700_000);
    await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
    await page.keyboard.press('p');
    await expect(branches(page)).toHaveCount(2);
  });
});

test('a change in the past starts a branch, which can be renamed, compared and shown', async ({
  page,
}) => {
  await begin(page, SMALL.replace('60s', '4s'));
  await page.keyboard.press('End');
  await expect(page.locator('[data-time="4000000"]')).toBeVisible();
  const lead = Number(await leader(page).getAttribute('data-node'));
  await goTo(page, 2_000_000);
  await page.keyboard.press(String(lead));
  await page.keyboard.press('c');
  await expect(notice(page)).toContainText('"Original"');
  await page.keyboard.press('End');
  await expect(page.locator('[data-time="4000000"]')).toBeVisible();
  await expect(leader(page)).not.toHaveAttribute('data-node', String(lead));

  await page.keyboard.press('p');
  const branches = panel(page);
  await expect(branches.locator('[data-branch]')).toHaveCount(2);
  await branches.getByRole('button', { name: 'Rename Original' }).click();
  const field = branches.getByRole('textbox', { name: 'Name of the branch' });
  await field.fill('   ');
  await field.press('Enter');
  await expect(branches.getByRole('alert')).toContainText('1 to 40 characters');
  await field.fill('all is well');
  await field.press('Enter');

  await branches.getByRole('button', { name: 'Compare with all is well' }).click();
  const comparison = branches.getByRole('region', { name: 'Comparison' });
  await expect(comparison.locator('[data-parted]')).toContainText('They split at 2.000 s');
  await expect(comparison.locator('[data-side="ours"]')).toContainText(
    `2.000 s n${lead} crashes and loses its memory.`,
  );
  await expect(comparison.locator('[data-side="theirs"]')).toContainText('Nothing else was done.');
  await expect(comparison.getByRole('row', { name: `n${lead} role` })).toContainText('down');

  await branches.getByRole('button', { name: 'Show all is well' }).click();
  await expect(page.locator('[data-time="2000000"]')).toBeVisible();
  await expect(server(page, lead)).toHaveAttribute('data-state', 'leader');
  await page.keyboard.press('End');
  await expect(page.locator('[data-time="4000000"]')).toBeVisible();
  await expect(leader(page)).toHaveAttribute('data-node', String(lead));
  await branches
    .locator('[data-branch="2"]')
    .getByRole('button', { name: /^Delete/ })
    .click();
  await expect(branches.locator('[data-branch]')).toHaveCount(1);
});

test('the caption offers to go back to the old branch', async ({ page }) => {
  await begin(page);
  await stepUntil(page, '[data-state="leader"]');
  const before = await step(page);
  const moment = await time(page);
  await page.keyboard.press('ArrowLeft');
  await page.keyboard.press('1');
  await page.keyboard.press('i');
  await expect(present(page)).toHaveText(/^n1 is isolated/);

  await page.getByRole('button', { name: 'Go back', exact: true }).click();
  await expect(notice(page)).toContainText('This is "Original"');
  await expect(page.locator('[data-cut]')).toHaveCount(0);

  await page.keyboard.press('ArrowRight');
  expect([await step(page), await time(page)]).toEqual([before, moment]);
  await expect(present(page)).toBeVisible();
});

test('a moment that is chosen while the old branch opens is the one shown', async ({ page }) => {
  await begin(page);
  await goTo(page, 2_500_000);
  await goTo(page, 900_000);
  await page.keyboard.press('3');
  await page.keyboard.press('c');
  await page.getByRole('button', { name: 'Go back', exact: true }).evaluate((back: HTMLElement) => {
    back.click();
    return flotilla.goTo(2_200_000);
  });
  await page.waitForFunction(() => !flotilla.branches.switching);
  expect(await time(page)).toBe(2_200_000);
  await expect(server(page, 3)).not.toHaveAttribute('data-state', 'down');
});

for (const [theme, width] of [
  ['light', 390],
  ['dark', 1280],
] as const) {
  test(`axe finds nothing about time and branches, ${theme}, ${width} px`, async ({ page }) => {
    await page.emulateMedia({ colorScheme: theme });
    await page.setViewportSize({ width, height: 844 });
    const check = async (state: string) => {
      await accessible(page, state);
      await fits(page, state);
    };
    await begin(page);
    if (width > 700) {
      await speed(page).click();
      await check('the menu of speeds');
      await page.keyboard.press('Escape');
    }

    await stepUntil(page, '[data-state="leader"]');
    await page.keyboard.press('ArrowLeft');
    await page.keyboard.press('2');
    await page.keyboard.press('c');
    await page.keyboard.press('Escape');
    await expect(page.getByRole('button', { name: 'Go back', exact: true })).toBeVisible();

    await check('a new branch');
    await page.keyboard.press('p');
    await page.getByRole('button', { name: 'Compare with Original' }).click();
    await expect(page.locator('[data-parted]')).toBeVisible();
    await check('two branches compared');
  });
}

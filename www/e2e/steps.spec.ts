/** The steps that follow an action. Native tests hold their choice and their words. */
import type { Page } from '@playwright/test';
import { toFragment } from '../src/state/share/link';
import {
  accessibleInBothThemes,
  atStep,
  cached,
  choose,
  command,
  drop,
  expect,
  FIRST_VISIT,
  fits,
  goTo,
  notice,
  open,
  panel,
  play,
  present,
  SMALL,
  server,
  settled,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

const current = (page: Page) => page.locator('[aria-current="step"]');
const figure = (page: Page) => page.locator('[data-figure]');
const heading = (page: Page) => panel(page).getByRole('heading', { level: 2 });

async function press(page: Page, name: string | RegExp): Promise<void> {
  await page.getByRole('button', { name, exact: true }).last().click();
  await settled(page);
}

async function toLastStep(page: Page): Promise<void> {
  await settled(page);
  // The list leaves out the steps that answer an open question, so only Next leads to them.
  const later = page.locator('[data-phase].later h3 button').last();
  const forward = panel(page).getByRole('button', { name: /^(Next|Skip|Show me)$/ });
  do {
    await ((await later.isVisible()) ? later : forward).click();
    await settled(page);
  } while (!/ (\d+) of \1$/.test((await page.locator('[data-step-count]').textContent()) ?? ''));
}

async function clickMark(page: Page, name: string): Promise<void> {
  const mark = await boxOf(page.locator(`[data-mark="${name}"]`));
  await page.mouse.click(mark.x + mark.width / 2, mark.y + mark.height / 2);
}

async function openLink(page: Page): Promise<void> {
  await press(page, 'Share');
  await press(page, /^Copy link/);
  const link = await page.evaluate(() => navigator.clipboard.readText());
  await drop(page, 'other.toml', SMALL);
  await page.evaluate((hash) => {
    location.hash = hash;
  }, new URL(link).hash);
}

test.describe('a first visit', () => {
  // Without motion, the first screen waits at the same moment in every test.
  test.use({ ...FIRST_VISIT, reducedMotion: 'reduce' });

  test('a write, a crash, its undoing, and a story', async ({ page }) => {
    await open(page);
    await command(page, 'Send a write');
    await expect(heading(page)).toHaveText('You sent SET pet cat');
    await atStep(page, 1);

    await press(page, /^n1 commits entry/);
    await expect(figure(page)).toContainText('So it is committed');
    await expect(cached(page, 1, 'pet')).toHaveText('cat');
    await expect(cached(page, 2, 'pet')).toHaveText('no key');
    await accessibleInBothThemes(page);
    await press(page, 'Show the rule');
    await expect(panel(page)).toContainText('fn leader_commit');
    await page.keyboard.press('Escape');

    await toLastStep(page);
    await expect(current(page)).toContainText('The caches agree.');
    await expect(cached(page, 2, 'pet')).toHaveText('cat');
    await expect(page.locator('[data-experiment]'), 'outside the tour').toHaveCount(0);

    await command(page, 'Crash the leader');
    await expect(heading(page)).toHaveText('You crashed n1');
    await toLastStep(page);
    await expect(cached(page, 2, 'pet')).toHaveText('cat');
    await expect(page.locator('[data-experiment]').first()).toHaveText('Restart n1');
    await expect(page.getByRole('list', { name: 'Tour' })).toBeHidden();

    await clickMark(page, 'n1 crashed');
    await choose(page, 'Undo');
    await expect(server(page, 1)).toHaveAttribute('data-state', 'leader');

    // The built-in client has rested all this time.
    await expect(cached(page, 1, 'visits')).toHaveText('4');
    await press(page, 'Close');
    await press(page, 'Let c1 write again');
    await expect(cached(page, 1, 'visits')).not.toHaveText('4');

    await page.keyboard.press('Control+k');
    await page.getByRole('combobox', { name: 'Find anything' }).fill('reconciliation');
    await expect(page.getByRole('option').first()).toContainText('A snapshot is reconciled');
    await page.keyboard.press('Enter');
    await expect(heading(page)).toHaveText('A snapshot is reconciled');
    await toLastStep(page);
    await expect(current(page)).toContainText('What if');
  });

  test('a second action continues the steps, and undo, reload and a link keep the step', async ({
    page,
  }) => {
    await open(page);
    await page.keyboard.press('Shift+2');
    await panel(page).getByLabel('Command', { exact: true }).fill('SET pet cat');
    await page.keyboard.press('Enter');
    await expect(heading(page)).toHaveText('You sent SET pet cat');
    await expect(play(page, 'Play')).toBeVisible();

    await press(page, /accepts? entry/);
    await command(page, 'Crash the leader');
    await expect(current(page)).toContainText('n1 crashes');
    await expect(current(page)).toContainText('c2 loses its connection');
    await toLastStep(page);
    await expect(cached(page, 2, 'pet')).toHaveText('cat');
    await page.keyboard.press('ControlOrMeta+z');
    await expect(heading(page)).toHaveText('You sent SET pet cat');
    await expect(current(page)).toContainText(/accepts? entry/);

    await press(page, 'Next');
    await expect(current(page)).toContainText('n1 commits');
    await page.reload();
    await expect(current(page)).toContainText('n1 commits');
    await openLink(page);
    await expect(current(page)).toContainText('n1 commits');
    await expect(heading(page)).toHaveText('You sent SET pet cat');
  });

  test('a link that names no steps says so', async ({ page }) => {
    await open(page);
    for (const [at, steps] of ['onw.1', 'own.99', 'recovery.9.0'].entries()) {
      const moment = 2_000 + at;
      await page.goto(
        toFragment({ toml: SMALL, time: moment, step: undefined, lesson: undefined, steps }),
      );
      await expect.poll(() => time(page)).toBe(moment);
      await expect(page.getByRole('alert')).toContainText('names no steps of this run');
    }
  });

  test('an action in a run that plays offers its steps, which may lead to a rescue', async ({
    page,
  }) => {
    await open(page);
    await command(page, 'Crash n3');
    await press(page, 'Resume run');
    await command(page, 'Crash n1');
    await expect(play(page, 'Pause')).toBeVisible();
    await press(page, 'Step by step');
    await expect(current(page)).toContainText('n1 crashes');
    await toLastStep(page);
    await expect(current(page)).toContainText("so n2 can't win. A majority needs one more.");
    await expect(page.getByRole('link', { name: 'a rescue' })).toHaveAttribute('href', /#rescue$/);
  });

  test('a server that has missed a snapshot gets it', async ({ page }) => {
    await open(page);
    await command(page, 'Crash n3');
    await atStep(page, 1);
    await goTo(page, 750_000);
    await server(page, 1).click({ button: 'right' });
    await choose(page, 'Take snapshot');
    await expect(heading(page)).toHaveText('You took a snapshot on n1');
    await toLastStep(page);
    await command(page, 'Restart n3');
    await expect(panel(page)).toContainText('n3 installs the snapshot');
  });

  test('one command makes a follower need a snapshot, and one restarts all', async ({ page }) => {
    await open(page);
    // A real server's log keeps a million entries behind its first snapshot.
    await drop(page, 'real.toml', `${SMALL}as_on_real_server = true\n`);
    await goTo(page, 1_500_000);
    await command(page, 'Make a follower need a snapshot');
    await expect(notice(page)).toContainText('it will need the snapshot');
    const [, follower] = /Restart (n\d)/.exec(await notice(page).innerText()) ?? [];
    await command(page, `Restart ${follower}`);
    await expect(panel(page)).toContainText(`${follower} installs the snapshot`);

    await toLastStep(page);
    await command(page, 'Restart all servers');
    await expect(heading(page)).toHaveText('You restarted all servers');
  });

  test('on a phone, a fault from the menu continues the steps', async ({ page }) => {
    await page.setViewportSize({ width: 390, height: 780 });
    await open(page);
    await press(page, 'Crash the leader');
    await press(page, 'Next');
    await atStep(page, 2);
    await press(page, 'Break something');
    await choose(page, 'Pause');
    await server(page, 3).click();
    await atStep(page, 3);
    await expect(current(page)).toContainText('n3 pauses');
    await fits(page);
  });
});

const RESTART = `${SMALL.replace('60s', '4s').replace('seed = 5', 'seed = 856')}
actions = [
  { at = "500ms", do = "crash", node = 3 },
  { at = "1500ms", do = "put", client = 1, key = "a", value = "1" },
  { at = "2500ms", do = "restart", node = 3 },
]`;

test('without a panel, the buttons follow a write, and N skips it', async ({ page }) => {
  await open(page);
  await drop(page, 'restart.toml', RESTART);
  await goTo(page, 1_000_000);
  await press(page, 'One step forward');
  await expect(present(page)).toHaveText('c1 sends SET a 1.');

  await page.keyboard.press('n');
  expect(await time(page)).toBe(2_500_000);
  await press(page, 'One step forward');
  await expect(figure(page)).toContainText('So I reject the message');
  await press(page, 'One step back');
  expect(await time(page)).toBe(2_500_000);

  await goTo(page, 3_000_000);
  await page.keyboard.press('n');
  await expect(notice(page)).toContainText('Nothing follows but heartbeats');
});

test("an action's mark on the timeline offers its steps", async ({ page }) => {
  await open(page);
  await drop(page, 'restart.toml', RESTART);
  await goTo(page, 3_500_000);
  await clickMark(page, 'n3 restarted');
  await choose(page, 'Show the steps');
  await expect(heading(page)).toHaveText('n3 restarted');
  await expect(current(page)).toContainText('n3 restarts, and reads its disk');
});

test('at their bound, the steps offer to look further', async ({ page }) => {
  const transfers = [...Array(6).keys()].map(
    (count) => `{ at = "${1000 + 200 * count}ms", do = "transfer_leadership" }`,
  );
  const crash = '{ at = "900ms", do = "crash", node = 3 }';
  await open(page);
  await drop(page, 'busy.toml', `${SMALL.replace('60s', '4s')}actions = [${crash}, ${transfers}]`);
  await goTo(page, 3_500_000);
  await clickMark(page, 'n3 crashed');
  await choose(page, 'Show the steps');
  await toLastStep(page);
  await expect(current(page)).toContainText('The steps look no further');

  await press(page, 'Look further ahead');
  await atStep(page, 21);
  await toLastStep(page);
  await expect(current(page)).toContainText('n3 is down until you restart it');
});

test("a recovery's stages stand among the steps, and old and new links open one", async ({
  page,
}) => {
  await open(page);
  await drop(page, 'restart.toml', RESTART);
  await goTo(page, 3_000_000);
  await command(page, 'Restart n1 with a snapshot of another cluster');
  await expect(panel(page)).toContainText('wins, and leads term');
  await press(page, /sets aside/);
  await openLink(page);
  await expect(current(page)).toContainText('sets aside');

  await page.evaluate(() => {
    location.hash = location.hash.replace(/&p=[^&]*/, '&p=recovery.1.1');
  });
  await expect(current(page)).toContainText('belongs to another cluster');
});

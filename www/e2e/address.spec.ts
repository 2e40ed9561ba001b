/**
 * The first screen leads to the stories, and the browser's address, title, Back and Forward follow
 * the page.
 */
import type { Page } from '@playwright/test';
import {
  alertOf,
  atStep,
  command,
  drop,
  expect,
  FIRST_STORIES,
  FIRST_VISIT,
  home,
  isolatedTest,
  open,
  openHome,
  panel,
  reload,
  SMALL,
  server,
  settled,
  test,
  time,
  title,
} from './cluster';

async function isAt(page: Page, query: string, name: string): Promise<void> {
  await expect(page).toHaveTitle(name === '' ? 'Flotilla' : `${name} · Flotilla`);
  await expect(page).toHaveURL(({ search }) => search === query);
  await settled(page);
}

test.describe('on the first visit', () => {
  test.use({ ...FIRST_VISIT, viewport: { width: 360, height: 640 } });

  test('a phone offers the four stories, and Back returns to them', async ({ page }) => {
    await open(page);
    for (const { id, name } of FIRST_STORIES) {
      const link = page.getByRole('link', { name });
      for (const part of [link, server(page, 3)]) await expect(part).toBeInViewport({ ratio: 1 });
      await link.click();
      await isAt(page, `?scenario=${id}`, name);
      await page.goBack();
      await isAt(page, '', '');
    }

    await page.getByRole('link', { name: 'All chapters of the course' }).click();
    await expect(home(page)).toBeVisible();
    await page.goBack();
    await page.getByRole('button', { name: 'Crash the leader', exact: true }).click();
    await atStep(page, 1);
  });
});

test('a story ends with the next subject, and with the way to Home', async ({ page }) => {
  const finish = async (name: string): Promise<void> => {
    await atStep(page, 1);
    await page.keyboard.press('End');
    await settled(page);
    await panel(page).getByRole('button', { name: 'Next', exact: true }).click();
    await panel(page).getByRole('button', { name, exact: true }).click();
  };
  await open(page, '?scenario=story-write');
  await finish('Next: How many servers can fail?');
  await isAt(page, '?lesson=commit', 'How many servers can fail?');
  await open(page, '?scenario=never-catches-up');
  await isAt(page, '?scenario=never-catches-up', 'A follower on a slow link');
  await finish('All chapters');

  await expect(home(page)).toBeVisible();
});

isolatedTest('Back and Forward open each run as it was left', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await command(page, 'Crash n2');
  await openHome(page);
  await home(page)
    .getByRole('button', { name: /^Watch The leader crashes/ })
    .click();
  await atStep(page, 1);
  await panel(page).getByRole('button', { name: 'Next', exact: true }).click();
  const step = panel(page).locator('[aria-current="step"]');
  await atStep(page, 2);
  await command(page, 'Electing a leader');
  await isAt(page, '?lesson=election', 'Electing a leader');
  await command(page, 'Cause a stale read');
  await isAt(page, '?exercise=stale-read', 'Cause a stale read');

  await page.goBack();
  await isAt(page, '?lesson=election', 'Electing a leader');
  await page.goBack();
  await isAt(page, '?scenario=story-crash', 'The leader crashes');
  await expect(step).toHaveAttribute('data-phase', '2');
  await page.goBack();
  await isAt(page, '?home', 'All chapters');
  await page.goBack();
  await isAt(page, '', 'Small');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');

  await page.evaluate(() => history.go(2));
  await expect(step).toHaveAttribute('data-phase', '2');
  await page.reload();
  await expect(step).toHaveAttribute('data-phase', '2');
  // The page has forgotten its runs, and has only the addresses.
  await page.evaluate(() => history.go(2));
  await expect(title(page)).toHaveText('Cause a stale read');
  await open(page, '?scenario=story-crash');
  await expect(step).toHaveAttribute('data-phase', '1');
});

test('an address that fails stays, and a reload tries it again', async ({ page }) => {
  for (const address of ['?scenario=later', '?lesson=later', '?exercise=later', '#s7=later']) {
    await open(page, address);
    await expect(alertOf(page)).toBeVisible();
    await expect(page).toHaveURL(({ search, hash }) => search + hash === address);
  }

  await alertOf(page).getByRole('button', { name: 'Close' }).click();
  await command(page, 'Crash n2');
  await reload(page);
  await expect(alertOf(page)).toContainText('version 7');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');

  await open(page, '?scenario=story-crash).');
  await isAt(page, '?scenario=story-crash', 'The leader crashes');
});

test('an address that is pasted into Share opens', async ({ page }) => {
  async function paste(text: string): Promise<void> {
    await page.getByRole('textbox', { name: 'A link or a scenario' }).fill(text);
    await panel(page).getByRole('button', { name: 'Open', exact: true }).click();
  }
  await open(page);
  await page.getByRole('button', { name: 'Share' }).click();
  await paste('https://example.org/flotilla/');
  await expect(alertOf(page)).toContainText('This address names no run.');

  await paste('https://example.org/flotilla/?scenario=story-crash&step=3\n');
  await isAt(page, '?scenario=story-crash', 'The leader crashes');
  await atStep(page, 3);
});

test('Back returns to the moment at which a playing run was left', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await page.keyboard.press('Space');
  await expect.poll(() => time(page)).toBeGreaterThan(10_000);
  await command(page, 'Electing a leader');
  await isAt(page, '?lesson=election', 'Electing a leader');
  await page.goBack();
  await isAt(page, '', 'Small');
  expect(await time(page)).toBeGreaterThan(10_000);
});

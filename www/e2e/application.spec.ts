/** What a Redis client sees: its connection, the fate of its command, a retry, and other crashes. */
import type { Page } from '@playwright/test';
import { HEADER } from '../src/state/share/newest-level';
import {
  accessibleInBothThemes,
  cached,
  command,
  commandField,
  drop,
  expect,
  fits,
  goTo,
  open,
  panel,
  reload,
  settled,
  test,
  title,
} from './cluster';

/** n1 leads, and c2 would connect to n2 by itself. */
const CLUSTER = `${HEADER}
name = "Three servers"
seed = 856
end = "60s"
nodes = 3
clients.count = 2
`;

const client = (page: Page) => page.locator('[data-client="2"]');
const line = (page: Page) => page.locator('[data-connection="2"]');
const heading = (page: Page) => panel(page).locator('[aria-current="step"] h3');
const button = (page: Page, name: string | RegExp) => panel(page).getByRole('button', { name });

async function begin(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'three.toml', CLUSTER);
  await expect(title(page)).toHaveText('Three servers');
  await goTo(page, 1_000_000);
  await client(page).click();
}

/** Presses Next until the step has this title, or else to the last step. */
async function goOn(page: Page, wanted?: RegExp): Promise<void> {
  const next = page.locator('[data-next-step]');
  await settled(page);
  while ((await next.isEnabled()) && !wanted?.test((await heading(page).textContent()) ?? '')) {
    await next.click();
    await settled(page);
  }
}

/** Sends a command, crashes the leader after its commit, and goes to the last step. */
async function loseReply(page: Page, text: string): Promise<void> {
  await begin(page);
  await commandField(page).fill(text);
  await commandField(page).press('Enter');
  await expect(heading(page)).toContainText('c2 sends');
  await goOn(page, /n1 commits/);
  await expect(line(page)).toHaveAttribute('data-broken', 'false');
  await page.locator('[aria-current="step"]').focus();
  await command(page, 'Crash n1');
  await goOn(page);
}

test('the card chooses the server, and the box and the line show it', async ({ page }) => {
  await begin(page);
  await expect(button(page, 'The leader')).toHaveAttribute('aria-pressed', 'true');
  await expect(line(page)).toHaveCount(0);

  await button(page, 'n3').click();
  await expect(client(page)).toContainText('Redis client, at n3');
  await button(page, 'The leader').click();
  await expect(client(page)).toContainText('Redis client, at n1');
  await accessibleInBothThemes(page);

  await button(page, 'Request').click();
  await commandField(page).fill('GET a');
  await commandField(page).press('Enter');
  await expect(client(page)).toContainText("paper's client");
});

test('a lost reply is retried as one edit, and leads to its cure', async ({ page }) => {
  await loseReply(page, 'INCR visits');
  await expect(heading(page)).toHaveText("Your write was applied, but c2 can't know that");
  await expect(line(page)).toHaveAttribute('data-broken', 'true');
  await expect(client(page)).toContainText('Redis client, no server');

  await button(page, 'Retry, as a library would').click();
  await expect(heading(page)).toContainText('c2 sends');
  await goOn(page);
  await expect(heading(page)).toHaveText('It was applied twice');
  await expect(cached(page, 2, 'visits')).toContainText('2');
  await expect(page.locator('[data-lost]')).toBeVisible();

  await command(page, 'Undo');
  await expect(button(page, 'Retry, as a library would')).toBeVisible();
  await command(page, 'Redo');
  await expect(heading(page)).toHaveText('It was applied twice');
  await reload(page);
  await button(page, 'Watch: A visit is counted twice').click();
  await expect(heading(page)).toHaveText('c1 counts a visit');
});

test('each moment of the crash opens as a branch, and Undo returns', async ({ page }) => {
  await loseReply(page, 'INCR visits');
  await button(page, /crashed earlier, or later/).click();
  await expect(panel(page).getByRole('status')).toContainText('a closed connection');
  await expect(panel(page).locator('[aria-current="true"]')).toContainText('n1 commits it');
  await accessibleInBothThemes(page);

  await button(page, /c2 sends it/).dblclick();
  await expect(heading(page)).toContainText('n1 crashes');
  await goOn(page);
  await expect(heading(page)).toContainText('never applied');
  await command(page, 'Undo');
  await expect(heading(page)).toContainText('Your write was applied');

  await page.setViewportSize({ width: 375, height: 667 });
  await fits(page);
  await button(page, /crashed earlier, or later/).click();
  await expect(panel(page).locator('[data-outcome]').last()).toHaveText('applied, replied');
  await fits(page);
});

test('Find anything leads from an application’s words to its story', async ({ page }) => {
  await open(page);
  for (const [words, story] of [
    ['pub/sub', 'A subscriber misses a message'],
    ['rate limit', 'A visit is counted twice'],
    ['job queue', 'A job disappears'],
    ['reconnect', 'A visit is counted twice'],
    ['application', 'A visit is counted twice'],
  ] as const) {
    await page.keyboard.press('ControlOrMeta+k');
    await page.keyboard.type(words);
    await expect(page.getByRole('option').first()).toContainText(story);
    await page.keyboard.press('Escape');
    await expect(page.getByRole('option')).toHaveCount(0);
  }
});

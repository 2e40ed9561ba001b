/** A scenario has at most 256 KiB: the page writes none that is larger, and reads none. */
import type { Page } from '@playwright/test';
import type { Action } from '../src/engine/core';
import { alertOf, command, drop, expect, notice, open, SMALL, test, title } from './cluster';

declare const flotilla: {
  act: (action: Action) => Promise<boolean>;
  scenario: { actions: unknown[] };
};

const TOO_LARGE = /too large.*256 KiB/;
const value = 'x'.repeat(60_000);
const put = `{ at = "1s", do = "put", client = 1, key = "k", value = "${value}" }`;

/** Opens a file that just fits, and makes the run too large with one more write. */
async function outgrow(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'large.toml', `${SMALL}actions = [${Array(4).fill(put).join(',')}]\n`);
  await expect(title(page)).toHaveText('Small');
  // The browser saves the run now, not at its next turn.
  await page.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
  await page.evaluate((long) => {
    const done = flotilla.act({ do: 'put', client: 1, key: 'k', value: long });
    // It saves again while the action waits for the core.
    document.dispatchEvent(new Event('visibilitychange'));
    return done;
  }, value);
}

test('a run that is too large to be opened is not written as a link, file or test', async ({
  page,
}) => {
  const written: string[] = [];
  page.on('download', (file) => written.push(file.suggestedFilename()));
  await outgrow(page);
  await page.getByRole('button', { name: 'Share' }).click();
  for (const [row, button] of [
    ['Embed', 'Copy code'],
    ['Scenario file', 'Save file'],
    ['Test', 'Save as test'],
    ['Link', 'Copy link'],
  ] as const) {
    const section = page.getByRole('region', { name: row, exact: true });
    await section.getByRole('button', { name: button }).click();
    await expect(section).toContainText(TOO_LARGE);
  }

  await command(page, 'Save file');
  await expect(alertOf(page).filter({ hasText: "Can't save" })).toContainText(TOO_LARGE);
  expect([written, new URL(page.url()).hash]).toEqual([[], '']);
});

test('the page says when a run becomes too large, and a reload opens the last that fits', async ({
  page,
}) => {
  await outgrow(page);
  await expect(notice(page)).toContainText(TOO_LARGE);
  await page.reload();
  await expect(title(page)).toHaveText('Small');
  expect(await page.evaluate(() => flotilla.scenario.actions.length)).toBe(4);
});

test('a pasted text of a million empty lines is refused', async ({ page }) => {
  await open(page);
  await page.evaluate((scenario) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData('text/plain', `${'\n'.repeat(1_000_000)}#\n${scenario}`);
    dispatchEvent(new ClipboardEvent('paste', { clipboardData }));
  }, SMALL);
  await expect(alertOf(page)).toContainText(TOO_LARGE);
});

/**
 * Links and files: a valid one opens, an invalid one is explained, and what was open stays open.
 */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { deflateSync, strToU8 } from 'fflate';
import {
  alertOf,
  atLevel,
  drop,
  expect,
  isolatedTest,
  open,
  picture,
  SMALL,
  STEPS_OFF,
  seed,
  step,
  stepUntil,
  test,
  time,
  title,
} from './cluster';

test.use(STEPS_OFF);

const packed = (text: string): string =>
  Buffer.from(deflateSync(strToU8(text))).toString('base64url');

/** Asserts that the problem is explained, and that the run can go on once it is closed. */
async function explains(page: Page, why: RegExp, description: string): Promise<void> {
  await expect(alertOf(page).locator('pre'), description).toHaveText(why);
  await alertOf(page).getByRole('button', { name: 'Close' }).click();
  await expect(alertOf(page)).toHaveCount(0);
  const before = await step(page);
  await page.keyboard.press('ArrowRight');
  await expect.poll(() => step(page), description).toBe(before + 1);
}

isolatedTest(
  'a shared link opens the same moment of the same run in another browser',
  async ({ page, browser }) => {
    await open(page);
    await stepUntil(page, '[data-state="leader"]');
    await page.keyboard.press('3');
    await page.keyboard.press('c');
    for (let steps = 0; steps < 7; steps += 1) await page.keyboard.press('ArrowRight');
    await page.getByRole('button', { name: 'Share' }).click();
    await page.getByRole('button', { name: 'Copy link' }).click();
    await expect(page.getByText('Link copied')).toBeVisible();
    await page.keyboard.press('Escape');
    const link = await page.evaluate(() => navigator.clipboard.readText());
    expect(link).toContain('#s1=');

    const context = await browser.newContext({ viewport: page.viewportSize() });
    const other = await context.newPage();
    await other.goto(link);
    await expect.poll(() => time(other).catch(() => -1)).toBe(await time(page));
    expect(await step(other)).toBe(await step(page));
    expect(await seed(other)).toBe(await seed(page));
    await expect.poll(async () => (await picture(other)) === (await picture(page))).toBe(true);
    await other.keyboard.press('ArrowRight');
    await page.keyboard.press('ArrowRight');
    expect(await picture(other)).toBe(await picture(page));
    await context.close();
  },
);

const whole = packed(SMALL);
const LINKS: [what: string, hash: string, why: RegExp][] = [
  ['cut off', `#s1=${whole.slice(0, whole.length / 2)}`, /damaged/],
  ['with a wrong character', `#s1=${whole.slice(0, 9)}!${whole.slice(9)}`, /character 10/],
  ['of a later version', `#s7=${whole}`, /version 7/],
  ['without a run', '#hello', /must begin with #s1=/],
  ['that is too long', `#s1=${'A'.repeat(70_000)}`, /too long/],
  ['that unpacks to too much', `#s1=${packed('# '.repeat(400_000))}`, /more than 256 KiB/],
  ['whose moment is no number', `#s1=${whole}&t=soon`, /whole number/],
  ['whose lesson has no step', `#s1=${whole}&l=${packed('{"id":"election"}')}`, /damaged/],
  ['whose scenario is invalid', `#s1=${packed('flotilla = 1\nnodes = 0\n')}`, /nodes|name|seed/],
  ['whose scenario is not TOML', `#s1=${packed('flotilla = = 1')}`, /line|expected/],
  ['of a later kind of scenario', `#s1=${packed(atLevel(99, SMALL))}`, /99/],
];
test('an invalid link is explained', async ({ page }) => {
  await open(page, LINKS[0]?.[1]);
  for (const [description, hash, why] of LINKS) {
    await page.evaluate((wrong) => {
      location.hash = wrong;
    }, hash);
    await explains(page, why, `a link ${description}`);
  }
});

const FILES: [what: string, text: string, why: RegExp][] = [
  ['that is too large', '#'.repeat(300_000), /too large/],
  ['that is no scenario', 'hello', /\S/],
  ['without servers', SMALL.replace('nodes = 3', 'nodes = 0'), /nodes/],
  ['with a negative latency', `${SMALL}[network]\nlatency = "-3ms"\n`, /latency/],
];
test('an invalid file is explained, and what was open stays open', async ({ page }) => {
  await open(page);
  const before = (await title(page).textContent()) ?? '';
  for (const [description, text, why] of FILES) {
    await drop(page, 'wrong.toml', text);
    await explains(page, why, `a file ${description}`);
    await expect(title(page)).toHaveText(before);
  }
});

test('the dialog offers any file, and one of another kind is explained', async ({ page }) => {
  page.on('filechooser', () => undefined);
  await open(page);
  const choose = async (name: string, buffer: Buffer) => {
    const asked = page.waitForEvent('filechooser');
    await page.keyboard.press('Control+o');
    const dialog = await asked;
    expect(await dialog.element().getAttribute('accept')).toBeNull();
    await dialog.setFiles({ name, mimeType: 'application/octet-stream', buffer });
  };

  for (const [name, buffer] of [
    ['photo.jpg', Buffer.alloc(300_000, 0xff)],
    ['notes.txt', Buffer.from('hello')],
    ['empty', Buffer.alloc(0)],
  ] as const) {
    await choose(name, buffer);
    await explains(page, /^This file is no scenario, recording or trace\./, name);
  }
  await choose('small.toml.txt', Buffer.from(SMALL));

  await expect(title(page)).toHaveText('Small');
});

test('a file is opened by drop or by Ctrl O, and saved by Ctrl S', async ({ page }) => {
  // Playwright needs a moment until it catches the dialog, and a key does not wait for that.
  const asked = page.waitForEvent('filechooser');
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await expect(title(page)).toHaveText('Small');
  const saved = page.waitForEvent('download');
  await page.keyboard.press('Control+s');
  const download = await saved;
  expect(download.suggestedFilename()).toBe('small.toml');
  const text = await readFile(await download.path(), 'utf8');
  expect(text).toContain('seed = 5');

  await page.keyboard.press('Control+o');
  const buffer = Buffer.from(text.replace('"Small"', '"Saved before"'));
  await (await asked).setFiles({ name: 'again.toml', mimeType: 'text/plain', buffer });
  await expect(title(page)).toHaveText('Saved before');
});

test('another seed starts another run of the same scenario', async ({ page }) => {
  await open(page);
  const before = [await title(page).textContent(), await seed(page)];
  await page.keyboard.press('ArrowRight');
  await page.keyboard.press('r');
  await expect.poll(() => time(page)).toBe(1000);
  await expect(title(page)).toHaveText(before[0] ?? '');
  expect(await seed(page)).not.toBe(before[1]);
});

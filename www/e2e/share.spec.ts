/** Share: the link, the small page for articles, pictures, and the field to paste into. */
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Page } from '@playwright/test';
import {
  accessible,
  alertOf,
  command,
  drop,
  expect,
  fits,
  isolatedTest,
  open,
  picture,
  SMALL,
  step,
  stepUntil,
  test,
  time,
  title,
} from './cluster';
import { boxOf } from './position';

const share = (page: Page) => page.getByRole('button', { name: 'Share' }).click();
const clipboard = (page: Page) => page.evaluate(() => navigator.clipboard.readText());

async function copyLink(page: Page): Promise<string> {
  await page.getByRole('button', { name: 'Copy link' }).click();
  await expect(page.getByText('Link copied')).toBeVisible();
  return clipboard(page);
}

async function copyCode(page: Page): Promise<void> {
  await page.getByRole('button', { name: 'Copy code' }).click();
  await expect(page.getByText(/^Copied.*host the playground first/)).toBeVisible();
}

async function savedPicture(page: Page): Promise<{ name: string; content: Buffer }> {
  const saved = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save picture' }).click();
  const file = await saved;
  return { name: file.suggestedFilename(), content: await readFile(await file.path()) };
}

isolatedTest(
  'the code for articles shows the cluster in a frame, with a link to the full page',
  async ({ page, context }) => {
    await open(page);
    await stepUntil(page, '[data-state="leader"]');
    await stepUntil(page, '.message');
    await share(page);
    await copyCode(page);
    const code = await clipboard(page);
    expect(code).toContain('width="100%" height="480"');
    const shared = await step(page);

    const article = await context.newPage();
    const blog = createServer((_, response) => {
      response.setHeader('Content-Type', 'text/html');
      response.end(`<!doctype html><title>An article</title><p>Look:</p>${code}`);
    });
    await new Promise<void>((ready) => blog.listen(0, '127.0.0.1', ready));
    await article.goto(`http://127.0.0.1:${(blog.address() as AddressInfo).port}/`);
    const frame = article.frameLocator('iframe');
    await expect(frame.locator('[data-state="leader"]')).toBeVisible();
    await expect(frame.getByRole('banner')).toHaveCount(0);
    await expect(frame.getByRole('button', { name: 'Share' })).toHaveCount(0);

    const inside = article.frames()[1];
    const size = await inside?.evaluate(() => [
      document.documentElement.scrollWidth,
      document.documentElement.scrollHeight,
    ]);
    expect(size).toEqual([998, 478]);

    await frame.getByRole('button', { name: 'Play' }).click();
    await frame.getByRole('button', { name: 'Pause', exact: true }).click();
    const moment = frame.getByRole('slider', { name: 'Timeline' });
    // The last frame may arrive after the pause.
    let before = -1;
    await expect
      .poll(async () => {
        const last = before;
        before = Number(await moment.inputValue());
        return before === last;
      })
      .toBe(true);

    await moment.press('ArrowLeft');
    await expect.poll(async () => Number(await moment.inputValue())).toBeLessThan(before);

    const arrives = context.waitForEvent('page');
    await frame.getByRole('link', { name: 'Open in Flotilla' }).click();
    const full = await arrives;
    await expect(full.getByRole('button', { name: 'Share' })).toBeVisible();
    await expect.poll(() => time(full)).toBe(Number(await moment.inputValue()));
    expect(await step(full)).toBeGreaterThanOrEqual(shared);
    blog.closeAllConnections();
    blog.close();
  },
);

test('a link or a scenario can be pasted, and a problem with it is explained', async ({ page }) => {
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await share(page);
  const link = await copyLink(page);
  const at = await step(page);
  const drawn = await picture(page);
  const field = page.getByRole('textbox', { name: 'A link or a scenario' });
  const go = page.getByRole('button', { name: 'Open', exact: true });

  await field.fill(SMALL);
  await go.click();
  await expect(title(page)).toHaveText('Small');
  await field.fill(`Look at this: ${link} (a crash)`);
  await go.click();
  await expect.poll(() => step(page)).toBe(at);
  await expect.poll(() => picture(page)).toBe(drawn);

  await field.fill('flotilla = 1\nnodes = 0');
  await go.click();
  await expect(alertOf(page)).toBeVisible();
  await expect(field).toHaveValue(/nodes = 0/);
  await alertOf(page).getByRole('button', { name: 'Close' }).click();

  // The same works anywhere else on the page.
  const another = SMALL.replace('Small', 'Pasted');
  await page.evaluate((text) => navigator.clipboard.writeText(text), another);
  await page.locator('svg[aria-label="The cluster"]').click({ position: { x: 5, y: 5 } });
  await page.keyboard.press('ControlOrMeta+v');
  await expect(title(page)).toHaveText('Pasted');
});

type Box = Record<'x' | 'y' | 'width' | 'height', number>;

/** The most frequent colors of a part of a picture. */
function colors(page: Page, picture: Buffer, part: Box): Promise<string[]> {
  return page.evaluate(
    async ([data, { x, y, width, height }]) => {
      const image = new Image();
      image.src = `data:image/png;base64,${data}`;
      await image.decode();
      const pen = new OffscreenCanvas(image.width, image.height).getContext('2d');
      pen?.drawImage(image, 0, 0);
      const pixels = pen?.getImageData(x, y, width, height).data ?? [];
      const seen = new Map<string, number>();
      for (let at = 0; at < pixels.length; at += 4) {
        const color = `rgb(${pixels[at]}, ${pixels[at + 1]}, ${pixels[at + 2]})`;
        seen.set(color, (seen.get(color) ?? 0) + 1);
      }
      const sorted = [...seen].sort((one, other) => other[1] - one[1]);
      return sorted.slice(0, 12).map(([color]) => color);
    },
    [picture.toString('base64'), part] as const,
  );
}

/** A style of an element, as the theme sets it. */
const style = (page: Page, selector: string, name: string) =>
  page
    .locator(selector)
    .evaluate((element, wanted) => getComputedStyle(element).getPropertyValue(wanted), name);

/** The size of a PNG, from its header. */
const sizeOf = (png: Buffer): Box => {
  expect(png.subarray(1, 4).toString()).toBe('PNG');
  return { x: 0, y: 0, width: png.readUInt32BE(16), height: png.readUInt32BE(20) };
};
/** Returns where an element is in a picture, which has a margin at its sides. */
async function partOf(page: Page, selector: string): Promise<Box> {
  const stage = await boxOf(page.locator('main'));
  const { x, y, width, height } = await boxOf(page.locator(selector).first());
  const twice = (length: number): number => Math.round(2 * length);
  return {
    x: twice(x - stage.x + 8),
    y: twice(y - stage.y),
    width: twice(width),
    height: twice(height),
  };
}
const colorsAt = async (page: Page, picture: Buffer, selector: string): Promise<string[]> =>
  colors(page, picture, await partOf(page, selector));

for (const theme of ['light', 'dark'] as const) {
  test(`the cluster is saved as a picture, in the colors of the ${theme} theme`, async ({
    page,
  }) => {
    await page.emulateMedia({ colorScheme: theme, reducedMotion: 'reduce' });
    await open(page);
    await stepUntil(page, '[data-state="leader"]');
    await share(page);
    const { name, content } = await savedPicture(page);
    expect(name).toBe('leader-crash.png');
    const size = sizeOf(content);
    const found = await colors(page, content, size);
    const ground = await style(page, 'main', 'background-color');
    expect(found[0]).toBe(ground);
    expect(found).toContain(await style(page, 'circle.leader', 'fill'));

    const label = '[data-state="leader"] .name';
    expect(await colorsAt(page, content, label)).toContain(await style(page, label, 'fill'));
    const ink = await style(page, 'main', 'color');
    for (const text of ['[data-present]', '[data-log="1"] .name'])
      expect(await colorsAt(page, content, text), text).toContain(ink);

    // The leader's glow is lighter than the stage, or invisible.
    const disk = await partOf(page, 'circle.leader');
    const beside = { x: disk.x - 8, y: disk.y + disk.height / 2 - 40, width: 4, height: 4 };
    const [glow = ''] = await colors(page, content, beside);
    const blueOf = (color: string): number => Number(/(\d+)\)/.exec(color)?.[1]);
    expect(blueOf(glow)).toBeGreaterThanOrEqual(blueOf(ground));
  });
}

test('the panel works with a keyboard, with a screen reader and on a phone', async ({ page }) => {
  for (const width of [1280, 360]) {
    await page.setViewportSize({ width, height: 800 });
    await open(page);
    await page.getByRole('button', { name: width === 360 ? 'More' : 'Share' }).focus();
    await page.keyboard.press('Enter');
    if (width === 360) await page.getByRole('menuitem', { name: 'Share' }).press('Enter');
    await expect(page.getByRole('button', { name: 'Copy link' })).toBeVisible();
    await accessible(page);
    await fits(page);
    await page.keyboard.press('Escape');
    await expect(page.getByRole('button', { name: 'Copy link' })).toHaveCount(0);
  }
});

test('requests and charts are saved as a picture, too', async ({ page }) => {
  await open(page);
  await page.keyboard.press('End');
  for (const [view, text] of [
    ['Requests', '.rows .name'],
    ['Charts', 'figure b'],
  ] as const) {
    await page.getByRole('button', { name: view }).click();
    await expect(page.locator(text).first()).toBeVisible();
    await share(page);
    const { content } = await savedPicture(page);
    const size = sizeOf(content);
    expect(size.width).toBeGreaterThan(1000);
    const found = await colors(page, content, size);
    expect(found[0]).toBe(await style(page, 'main', 'background-color'));
    expect(found).toContain(await style(page, 'main', 'color'));
    await page.keyboard.press('Escape');
  }
});

test('a comparison is saved as a picture, with its dots', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL.replace('60s', '1s'));
  await command(page, 'Compare two variants');
  await share(page);
  const dot = page.locator('section[aria-busy="false"] .dot').first();
  await dot.evaluate((element) => element.scrollIntoView({ block: 'center' }));
  const { content } = await savedPicture(page);

  const ground = await style(page, 'main', 'background-color');
  const [color] = await colorsAt(page, content, 'main .dot');
  // Black is what lies outside the picture.
  expect([ground, 'rgb(0, 0, 0)']).not.toContain(color);
});

test('a link opens the same view, and a sequence is saved as a picture, too', async ({ page }) => {
  const sequence = page.getByRole('group', { name: /^Sequence, / });
  // The name that older links use.
  await page.goto('./?view=space-time');
  await expect(sequence).toBeVisible();
  await page.goto('./');
  await page.getByRole('button', { name: 'Sequence' }).click();
  for (let steps = 0; steps < 60; steps += 1) await page.keyboard.press('ArrowRight');
  await expect(sequence).not.toHaveAttribute('data-arrows', '0');
  await share(page);
  expect(await copyLink(page)).toContain('?view=sequence#s1=');
  await copyCode(page);
  expect(await clipboard(page)).toContain('?embed&view=sequence#s1=');

  const { content } = await savedPicture(page);
  const found = await colorsAt(page, content, 'main canvas');
  expect(found[0]).toBe(await style(page, 'main', 'background-color'));
  // The other colors are those of text, lines, and the arrows of each term.
  expect(found.length).toBe(12);
});

/** Nothing floats over a view's text or controls, at any window size from a phone up. */
import type { Page } from '@playwright/test';
import {
  command,
  drop,
  expect,
  FIRST_VISIT,
  goTo,
  isolatedTest,
  notice,
  open,
  present,
  SMALL,
  STEPS_OFF,
  settled,
  stepUntil,
  test,
} from './cluster';
import { findFlaws } from './flaws';
import { boxOf } from './position';

const SIZES = [
  { width: 360, height: 640 },
  { width: 390, height: 844 },
  { width: 667, height: 375 },
  { width: 844, height: 390 },
  { width: 720, height: 960 },
  { width: 1280, height: 680 },
];
const VIEWS = ['Cluster', 'Logs', 'Sequence', 'Requests', 'Charts', 'Summary'];

/** Five servers with some entries, and a client that rests, which brings two offers. */
const RESTING = `${SMALL.replace('nodes = 3', 'nodes = 5')}
actions = [
  { at = "1s", do = "put", client = 1, key = "color", value = "red" },
  { at = "1200ms", do = "put", client = 1, key = "color", value = "blue" },
  { at = "1200ms", do = "put", client = 1, key = "color", value = "green" },
  { at = "1200ms", do = "rest_client", client = 1 },
]
`;

/** Lists what is covered or overlapped. A view may scroll, so it may clip its text. */
async function overlaps(page: Page): Promise<string[]> {
  const flaws = await page.evaluate(findFlaws);
  return flaws.filter((flaw) => !flaw.endsWith('is clipped'));
}

async function nothingOverlaps(page: Page, state: string): Promise<void> {
  for (const size of SIZES) {
    await page.setViewportSize(size);
    const message = `${size.width}x${size.height}, ${state}`;
    await expect.poll(() => overlaps(page), { message }).toEqual([]);
  }
}

test.describe('with five servers, offers and a notice', () => {
  test.use(STEPS_OFF);

  for (const view of VIEWS)
    test(`nothing covers the view ${view}`, async ({ page }) => {
      await open(page);
      await drop(page, 'resting.toml', RESTING);
      await goTo(page, 1_500_000);
      await command(page, 'Isolate n1');
      await command(page, `Show ${view}`);
      await settled(page);
      for (const name of ['Type a command', 'Step by step', 'Let c1 write again'])
        await expect(page.getByRole('button', { name })).toBeVisible();
      await nothingOverlaps(page, 'with offers');

      await page.keyboard.press('ControlOrMeta+z');
      await page.keyboard.press('ControlOrMeta+Shift+z');
      await expect(notice(page)).toContainText('Redone');
      await nothingOverlaps(page, 'with a notice');

      await page.keyboard.press('e');
      await nothingOverlaps(page, 'with a panel');
    });
});

isolatedTest.describe('with a doubled font size', () => {
  isolatedTest.use({
    ...FIRST_VISIT,
    reducedMotion: 'reduce',
    viewport: { width: 1280, height: 680 },
  });

  isolatedTest('the caption covers no server on the first screen', async ({ page }) => {
    const browser = await page.context().newCDPSession(page);
    await browser.send('Page.setFontSizes', { fontSizes: { standard: 32 } });
    await open(page);
    await stepUntil(page, '[data-present="committed"]');
    await expect(async () => {
      const { y } = await boxOf(present(page));
      for (const badge of await page.locator('[data-node] .badge').all()) {
        const box = await boxOf(badge);
        expect(box.y + box.height).toBeLessThanOrEqual(y);
      }
    }).toPass();
  });

  isolatedTest("no message's label touches the hint", async ({ page }) => {
    const browser = await page.context().newCDPSession(page);
    await browser.send('Page.setFontSizes', { fontSizes: { standard: 32 } });
    // The hint stays until an interval ends it.
    await page.addInitScript(() => Object.assign(window, { setInterval: () => 0 }));
    await open(page);
    await expect(page.getByText('election timer')).toBeVisible();
    const touching = await page.evaluate(async () => {
      const found = new Set<string | null>();
      for (let frame = 0; frame < 240; frame += 1) {
        await new Promise(requestAnimationFrame);
        const hint = document.querySelector('text.explains')?.getBoundingClientRect();
        for (const label of document.querySelectorAll('[data-message] text')) {
          const { left, right, top, bottom } = label.getBoundingClientRect();
          const isBeside = !hint || right < hint.left || left > hint.right;
          if (!isBeside && bottom > hint.top && top < hint.bottom) found.add(label.textContent);
        }
      }
      return [...found];
    });
    expect(touching).toEqual([]);
  });
});

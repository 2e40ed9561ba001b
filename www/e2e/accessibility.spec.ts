/** The playground passes axe's audit in both themes, and its text and targets are large enough. */
import type { Page } from '@playwright/test';
import {
  accessible,
  accessibleInBothThemes,
  alertOf,
  card,
  command,
  drop,
  expect,
  FULL,
  fits,
  isolatedTest,
  open,
  panel,
  play,
  stepUntil,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

interface State {
  what: string;
  arrive: (page: Page) => Promise<unknown>;
  /** The selector of an element that appears once the state has loaded. */
  shows: string;
  /** Axe looks at this part alone. */
  part?: string;
}
/** What axe looks at in each width, besides the drawing with a leader. */
const STATES: Record<number, State[]> = {
  390: [
    { what: 'a card', arrive: (page) => card(page, 1), shows: '[data-fault="crash"]' },
    {
      what: 'a menu',
      arrive: (page) => page.getByRole('button', { name: 'More' }).click(),
      shows: '[role="menuitem"]',
      part: '[role="menu"]',
    },
  ],
  1280: [
    {
      what: 'a section of a card',
      arrive: (page) => card(page, 1, 'Cache'),
      shows: '[data-policy]',
    },
    { what: 'Why?', arrive: (page) => page.keyboard.press('w'), shows: '[data-why]' },
    {
      what: 'Find anything',
      arrive: (page) => page.keyboard.press('Control+k'),
      shows: '[role="option"]',
    },
  ],
  2560: [
    {
      what: 'the workload',
      arrive: (page) => command(page, 'c1: Workload'),
      shows: 'button:text-is("Start")',
    },
    { what: 'settings', arrive: (page) => page.keyboard.press(','), shows: '[data-setting]' },
    {
      what: 'shortcuts and legend',
      arrive: (page) => page.keyboard.press('?'),
      shows: '[role="dialog"]',
    },
  ],
};
for (const [width, states] of Object.entries(STATES)) {
  test(`axe finds nothing, in both themes, ${width} px`, async ({ page }) => {
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await page.setViewportSize({ width: Number(width), height: 844 });
    await open(page);
    await drop(page, 'full.toml', FULL);
    await stepUntil(page, '[data-state="leader"]');
    await accessibleInBothThemes(page, 'a leader');
    for (const { what, arrive, shows, part } of states) {
      await page.keyboard.press('Escape');
      await arrive(page);
      await expect(page.locator(shows).first(), what).toBeVisible();
      await accessibleInBothThemes(page, what, part);
    }
  });
}

/** Finds text below 12 px, and what is too small to be hit. */
const tooSmall = (page: Page, target: number) =>
  page.evaluate((least) => {
    const shown = [...document.querySelectorAll('body *')].filter((element) =>
      element.checkVisibility(),
    );
    const texts = shown
      .filter((element) =>
        [...element.childNodes].some((child) => child instanceof Text && child.data.trim()),
      )
      .filter((element) => Number.parseFloat(getComputedStyle(element).fontSize) < 12);
    const known =
      'a[href], button, input, select, textarea, summary, [role=button], [role=menuitem]';
    const targets = shown
      // Messages and links are drawn to scale.
      .filter((element) => element.matches(known) && !element.closest('svg'))
      // A label can be clicked in place of its field, and a rail in place of the timeline.
      .map(
        (element) =>
          element.closest('label') ??
          (element.matches('[data-timeline]') ? element.nextElementSibling : element) ??
          element,
      )
      .filter((element) => {
        const { width, height } = element.getBoundingClientRect();
        return Math.min(width, height) < least - 0.5;
      });
    return [...texts, ...targets].map((element) => element.outerHTML.slice(0, 200));
  }, target);

/** Goes through the surfaces with the most text and controls. */
async function sizes(page: Page, target: number): Promise<void> {
  const check = async (state: string) => {
    expect(await tooSmall(page, target), state).toEqual([]);
    await page.keyboard.press('Escape');
  };
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await check('the cluster');
  for (const section of ['Cache', 'Disk', 'Clock']) {
    await card(page, 1, section);
    await check(section);
  }
  await page.keyboard.press('Shift+1');
  await page.getByRole('button', { name: 'Workload', exact: true }).click();
  await check('a workload');

  for (const [key, heading] of Object.entries({
    ',': 'Settings',
    e: 'Events',
    f: 'Find a failure',
  })) {
    await page.keyboard.press(key);
    await expect(panel(page).getByRole('heading', { name: heading, exact: true })).toBeVisible();
    await check(heading);
  }

  await page.locator('[data-break]').click();
  await expect(page.getByRole('menu')).toBeVisible();
  await check('a menu');
}

test('no text is smaller than 12 px, and no target than 32 px', async ({ page }) => {
  await sizes(page, 32);
});
test.describe('with fingers', () => {
  test.use({ hasTouch: true, isMobile: true, viewport: { width: 390, height: 844 } });
  isolatedTest('no target is smaller than 44 px', async ({ page }) => {
    await sizes(page, 44);
  });
});

isolatedTest(
  "the page follows the browser's font size, and so does the pointer",
  async ({ page }) => {
    const browser = await page.context().newCDPSession(page);
    await browser.send('Page.setFontSizes', { fontSizes: { standard: 32 } });
    await open(page);
    // The layout is that of a window of half the size, which has no room for Share.
    await expect(page.getByRole('button', { name: 'Share' })).toBeHidden();
    await expect.poll(async () => (await boxOf(play(page, 'Play'))).height).toBeGreaterThan(80);
    await fits(page);

    const end = Number(await page.getByRole('slider', { name: 'Timeline' }).getAttribute('max'));
    const rail = await boxOf(page.locator('[data-rail]'));
    await page.mouse.click(rail.x + 0.3 * rail.width, rail.y + 0.7 * rail.height);
    await expect.poll(async () => (await time(page)) / end).toBeCloseTo(0.3, 1);
  },
);

isolatedTest('a contrast theme draws the timeline and the main button', async ({ page }) => {
  await page.emulateMedia({ forcedColors: 'active' });
  await open(page, '?scenario=story-write');
  const fillOf = (selector: string): Promise<string> =>
    page.locator(selector).evaluate((element) => getComputedStyle(element).backgroundColor);
  const ground = await fillOf('body');
  for (const selector of ['.rail .all', '.rail .done', '.rail .knob', 'button.solid.forward'])
    expect(await fillOf(selector), selector).not.toBe(ground);
});

test('the theme can be chosen and is remembered', async ({ page }) => {
  await open(page);
  for (const theme of ['system', 'light']) {
    await page.getByRole('button', { name: 'More' }).click();
    await page.getByRole('menuitem', { name: `Theme: ${theme}` }).click();
  }
  await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');
  await page.reload();
  await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');
});

test('a problem is accessible, and fits on a phone', async ({ page }) => {
  await open(page, '#s9=x');
  await expect(alertOf(page)).toBeVisible();
  await accessible(page);
  await page.setViewportSize({ width: 360, height: 640 });
  await fits(page);
});

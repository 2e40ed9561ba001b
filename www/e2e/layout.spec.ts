/** The layout fits every screen, and leaves most of it to the stage. */
import type { Page } from '@playwright/test';
import {
  card,
  drop,
  expect,
  FIRST_VISIT,
  fits,
  isolatedTest,
  open,
  openLesson,
  panel,
  SMALL,
  server,
  settled,
  stepUntil,
  test,
} from './cluster';
import { boxOf } from './position';

const cluster = (servers: number): string =>
  SMALL.replace('nodes = 3', `nodes = ${servers}`).replace('Small', `${servers} servers`);

test('the stage has at least 65% of the window with three, five and seven servers', async ({
  page,
}) => {
  await open(page);
  for (const servers of [3, 5, 7]) {
    await drop(page, 'cluster.toml', cluster(servers));
    await expect(page.locator('[data-node]')).toHaveCount(servers);
    const stage = await page.getByRole('main').boundingBox();
    const share = ((stage?.width ?? 0) * (stage?.height ?? 0)) / (1280 * 800);
    expect(share, `${servers} servers`).toBeGreaterThanOrEqual(0.65);
  }
});

/** The controls that can be seen, but for those that belong to the drawing. */
const controls = (page: Page) =>
  page.evaluate(() => {
    const known =
      'a[href], button, input, select, textarea, summary, [role=button], [role=switch], [role=tab]';
    const seen = [...document.querySelectorAll(known)].filter((element) => {
      const { width, height } = element.getBoundingClientRect();
      const isVisible = element.checkVisibility({ visibilityProperty: true });
      return width > 3 && height > 3 && isVisible && !element.closest('svg');
    });
    const beside = seen.filter((element) => element.closest('main') === null).length;
    return { beside, on: seen.length - beside };
  });

test.describe('a first visit', () => {
  test.use(FIRST_VISIT);
  test('shows at most 12 controls beside the stage, and eight on it', async ({ page }) => {
    await open(page);
    await expect(page.getByRole('button', { name: 'Crash the leader' })).toBeVisible();
    await expect(page.getByRole('button', { name: 'Why?' })).toBeVisible();
    const { beside, on } = await controls(page);
    expect(beside).toBeLessThanOrEqual(12);
    // Start the tour, Crash the leader, four stories, the way to Home, and Why?
    expect(on).toBeLessThanOrEqual(8);
  });
});

interface Shape {
  name: string;
  x: number;
  y: number;
  /** Half its size; a circle has a radius. */
  w: number;
  h: number;
  round: boolean;
}

/** What must not cover each other on the stage. */
const shapes = (page: Page): Promise<Shape[]> =>
  page.evaluate(() => {
    const box = (name: string, element: Element | null, round = false) => {
      if (element === null) return [];
      const { x, y, width, height } = element.getBoundingClientRect();
      return [{ name, x: x + width / 2, y: y + height / 2, w: width / 2, h: height / 2, round }];
    };
    const all = (selector: string) => [...document.querySelectorAll(selector)];
    return [
      ...all('[data-node]').flatMap((element) =>
        box(
          `n${element.getAttribute('data-node')}`,
          element.querySelector('.leader, .body, .gone'),
          true,
        ),
      ),
      ...all('[data-client] .box').flatMap((element) => box('the client', element)),
      ...box('the lesson', document.querySelector('[data-lesson]')),
      ...box('the panel', document.querySelector('[data-panel]')),
      ...all('.caption > *').flatMap((element) => box(`"${element.textContent?.trim()}"`, element)),
    ];
  });

function overlap(one: Shape, other: Shape): boolean {
  const x = Math.abs(one.x - other.x);
  const y = Math.abs(one.y - other.y);
  if (one.round && other.round) return Math.hypot(x, y) < one.w + other.w - 1;
  if (other.round) return overlap(other, one);
  if (!one.round) return x < one.w + other.w - 1 && y < one.h + other.h - 1;
  // Measure from the middle of the circle to the nearest point of the box.
  return Math.hypot(Math.max(0, x - other.w), Math.max(0, y - other.h)) < one.w - 1;
}

async function nothingOverlaps(page: Page, leastShapes: number): Promise<void> {
  const found = await shapes(page);
  expect(found.length).toBeGreaterThanOrEqual(leastShapes);
  const overlaps = found.flatMap((shape, at) =>
    found
      .slice(at + 1)
      .flatMap((other) => (overlap(shape, other) ? `${shape.name}, ${other.name}` : [])),
  );
  expect(overlaps).toEqual([]);
}

for (const servers of [3, 5, 7, 9]) {
  isolatedTest(
    `nothing overlaps beside a lesson and a card, with ${servers} servers`,
    async ({ page }) => {
      // The lesson has three servers; here it gets more.
      await page.route('**/lesson-crash-*.js', async (route) => {
        const response = await route.fetch();
        const text = (await response.text()).replace('nodes = 3', `nodes = ${servers}`);
        await route.fulfill({ response, body: text });
      });
      await page.emulateMedia({ reducedMotion: 'reduce' });
      await openLesson(page, 'story-crash');
      await expect(page.locator('[data-node]')).toHaveCount(servers);

      await page.keyboard.press('1');
      await expect(panel(page)).toBeVisible();
      await nothingOverlaps(page, servers + 4);
      // Here the lesson is one line above the cluster.
      await page.setViewportSize({ width: 1000, height: 700 });
      await expect(() => nothingOverlaps(page, servers + 4)).toPass();
    },
  );
}

for (const [width, height] of [
  [844, 390],
  [667, 375],
] as const) {
  test(`on a phone held sideways, ${width} px wide, the drawing is the largest part`, async ({
    page,
  }) => {
    await page.emulateMedia({ reducedMotion: 'reduce' });
    await page.setViewportSize({ width, height });
    await open(page);
    for (const servers of [3, 5, 7]) {
      await drop(page, 'some.toml', cluster(servers));
      await stepUntil(page, '[data-state="leader"]');
      await nothingOverlaps(page, servers + 2);
      const stage = await page.locator('main').boundingBox();
      expect(stage?.height).toBeGreaterThan(height * 0.7);
      await page.keyboard.press('1');
      await expect(panel(page)).toBeVisible();
      await nothingOverlaps(page, servers + 3);
      await page.keyboard.press('Escape');
      await expect(panel(page)).toHaveCount(0);
    }
    for (const _ of ['logs', 'sequence', 'requests', 'charts']) {
      await page.keyboard.press('v');
      await settled(page);
      const tall = await page.evaluate(() => document.documentElement.scrollHeight);
      expect(tall).toBe(height);
      await fits(page);
    }
  });
}

test('on a small screen, a step keeps its logs, its card and the ring', async ({ page }) => {
  await open(page, '?scenario=story-crash&step=3');
  await expect(page.locator('[data-evidence]')).toBeVisible();
  await expect(page.getByRole('region', { name: 'Time', exact: true })).toContainText('n1 crashed');
  // The first is a laptop at 200% zoom.
  for (const [width, height] of [
    [640, 400],
    [844, 340],
    [390, 664],
  ] as const) {
    await page.setViewportSize({ width, height });
    await expect(page.locator('main [data-log="3"] .name')).toBeInViewport({ ratio: 0.99 });
    const card = panel(page).locator('[data-evidence]');
    await boxOf(card);
    await card.evaluate((element) => element.scrollIntoView({ block: 'center' }));
    await expect(card).toBeInViewport({ ratio: 0.99 });
    await expect(async () => {
      const crashed = await server(page, 1).boundingBox();
      const refusal = await page.locator('.message').last().boundingBox();
      expect(refusal?.y).toBeGreaterThan((crashed?.y ?? 0) + (crashed?.height ?? 0) / 2);
    }).toPass();
  }
});

test('a stale answer is not drawn as a success', async ({ page }) => {
  await open(page, '?scenario=story-read&step=what-if');
  await expect(page.locator('[data-client="1"] [data-told]')).toHaveAttribute('style', /--bad/);
  await expect(page.locator('[data-client="2"] [data-told]')).toHaveAttribute('style', /--good/);
});

test('the page never scrolls, from 360 by 640 to 2560 by 1440', async ({ page }) => {
  await open(page);
  for (const [width, height] of [
    [360, 640],
    [390, 844],
    [700, 500],
    [1000, 700],
    [1280, 800],
    [2560, 1440],
  ] as const) {
    await page.setViewportSize({ width, height });
    for (const state of ['alone', 'with a card']) {
      if (state !== 'alone') await card(page, 1);
      await fits(page, `${width} px, ${state}`);
      const tall = await page.evaluate(() => document.documentElement.scrollHeight);
      expect(tall, `${height} px, ${state}`).toBe(height);
      await page.keyboard.press('Escape');
    }
  }
});

test('on a phone the list of events shows the present one', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await page.keyboard.press('e');
  await expect(page.locator('[data-event][aria-current]')).toBeInViewport({ ratio: 1 });
});

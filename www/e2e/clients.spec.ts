/**
 * The view Requests: what clients asked, from request to answer, and answers that contradict each
 * other.
 */
import type { Page } from '@playwright/test';
import { HEADER } from '../src/state/share/newest-level';
import {
  accessible,
  believe,
  choose,
  drop,
  expect,
  fits,
  goTo,
  open,
  panel,
  SMALL,
  settled,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

const requests = (page: Page) => page.getByRole('region', { name: 'Requests', exact: true });
const bars = (page: Page) => page.locator('[data-operation]');
/** The last request of `MANY`. */
const lastBar = (page: Page) => page.locator('[data-operation][data-tip*="GET k7"]');
const menu = (page: Page) => requests(page).locator('button[aria-haspopup="menu"]');

const MANY = `${SMALL.replace('60s', '5s')}actions = [
  { at = "1s", do = "write", client = 1, keys = 90, prefix = "k" },
  { at = "1s", do = "write", client = 2, keys = 20, prefix = "m" },
  { at = "4s", do = "get", client = 2, key = "k7" },
]
[clients]
count = 2
`;

/** The old leader answers a read although another leader has changed the key. */
const STALE = `${HEADER}
name = "Stale read"
seed = 1
end = "1200ms"
nodes = 5
mutants = ["reads-without-confirming"]
actions = [
  { at = "350ms", do = "put", client = 1, key = "color", value = "red" },
  { at = "392ms", do = "get", client = 2, key = "color" },
  { at = "484ms", do = "partition", groups = [[3, 1], [2, 4, 5]] },
  { at = "660ms", do = "put", client = 4, key = "color", value = "blue" },
  { at = "713200us", do = "get", client = 1, key = "color", node = 3 },
]
[clients]
count = 4
`;

async function openRequests(page: Page): Promise<void> {
  await page.getByRole('group', { name: 'View' }).getByRole('button', { name: 'Requests' }).click();
  await expect(requests(page)).toBeVisible();
}

async function openMany(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'many.toml', MANY);
  await openRequests(page);
  await expect(requests(page)).toContainText('No requests yet');
  await requests(page).getByRole('button', { name: 'Send a request' }).click();
  await expect(panel(page).getByRole('heading', { name: 'c1', exact: true })).toBeVisible();
  await page.keyboard.press('Escape');
  await page.keyboard.press('End');
  await expect.poll(() => time(page)).toBe(5_000_000);
  // The requests come after the moment, and until then the view has those of a moment on the way.
  await expect(lastBar(page)).toBeVisible();
}

const edge = async (bar: ReturnType<typeof bars>, side: 'left' | 'right'): Promise<number> => {
  const { x, width } = await boxOf(bar);
  return side === 'left' ? x : x + width;
};

test('no order is drawn before a request has taken effect', async ({ page }) => {
  await open(page);
  await drop(page, 'stale.toml', STALE);
  await goTo(page, 350_100);
  await openRequests(page);
  await expect(bars(page)).toHaveCount(1);
  await expect(requests(page).locator('.order')).toHaveCount(0);
});

test('a bar reaches from a request to its answer, and a click goes there', async ({ page }) => {
  await openMany(page);
  await menu(page).click();
  await choose(page, 'k7 (2)');
  await expect(bars(page)).toHaveCount(2);
  await expect(requests(page)).toContainText('GET k7: v7');
  await expect(page.locator('[data-points="2"]')).toBeAttached();
  await expect(page.locator('[data-fate="explained"]')).toHaveCount(2);
  await expect(menu(page)).toHaveText('k7');

  const write = bars(page).first();
  await write.hover();
  await expect(page.locator('.tip')).toHaveText(
    /^c1 asked at 1\.\d+ s: SET k7 v7\. Answered after [\d.]+ ms: OK\. This answer fits the order found\.$/,
  );
  await write.click();
  await expect.poll(() => time(page)).toBeLessThan(2_000_000);
  // The moment shown is a line at the end of the bar. The later request stays visible.
  const now = await requests(page).locator('.now').boundingBox();
  expect(Math.abs((now?.x ?? 0) - (await edge(write, 'right')))).toBeLessThan(8);
  await expect(bars(page)).toHaveCount(2);
});

test('a click between requests goes to that moment', async ({ page }) => {
  await open(page);
  await drop(page, 'stale.toml', STALE);
  await openRequests(page);
  await page.keyboard.press('End');
  await expect(bars(page)).toHaveCount(4);
  const before = bars(page).nth(1);
  const after = bars(page).nth(2);
  const x = ((await edge(before, 'right')) + (await edge(after, 'left'))) / 2;
  const { y } = await boxOf(before);
  await page.mouse.click(x, y - 60);
  await expect.poll(() => time(page)).toBeGreaterThan(410_000);
  expect(await time(page)).toBeLessThan(630_000);
});

test('dragging and keys show earlier requests', async ({ page }) => {
  await openMany(page);
  const drawing = requests(page).locator('[data-from]');
  const from = async (): Promise<number> => Number(await drawing.getAttribute('data-from'));
  const newest = await from();
  const box = await boxOf(drawing);
  const x = box.x + 300;
  const y = box.y + 40;
  const end = await time(page);
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(x + 700, y, { steps: 4 });
  await page.mouse.up();
  expect(await from()).toBeLessThan(newest);
  expect(await time(page), 'a drag is no click').toBe(end);

  await requests(page).getByRole('group').focus();
  for (let press = 0; press < 8; press += 1) await page.keyboard.press('PageUp');
  await expect(lastBar(page)).toHaveCount(0);

  await menu(page).click();
  await choose(page, 'Newest requests');
  await expect(lastBar(page)).toHaveCount(1);
});

test('earlier requests stay while time goes on', async ({ page }) => {
  await openMany(page);
  await menu(page).click();
  await choose(page, 'Earlier requests');
  await expect(lastBar(page)).toHaveCount(0);
  const end = await time(page);
  await page.keyboard.press('ArrowLeft');
  await expect.poll(() => time(page)).toBeLessThan(end);
  await expect(lastBar(page)).toHaveCount(0);
});

test('all requests stand in a list', async ({ page }) => {
  await openMany(page);
  await page.getByRole('button', { name: 'As a list' }).click();
  const list = requests(page).getByRole('region', { name: 'List of requests' });
  await expect(list.getByRole('row')).toHaveCount(112);
  await expect(list.getByRole('row').last()).toContainText('GET k7');
  await list.getByRole('button', { name: 'SET k3 v3', exact: true }).click();
  await expect.poll(() => time(page)).toBeLessThan(2_000_000);
});

test('a contradiction says why, and can be shown alone', async ({ page }) => {
  await open(page);
  await drop(page, 'stale.toml', STALE);
  await openRequests(page);
  await page.keyboard.press('End');
  await expect(page.locator('main')).toContainText('These answers contradict each other.');
  await expect(requests(page)).toContainText('asked 10 ms after blue was written');
  await expect(page.locator('[data-fate="contradicted"]')).toHaveCount(1);
  await expect(bars(page)).toHaveCount(4);

  await page.getByRole('button', { name: 'Show only these two' }).click();
  await expect(bars(page)).toHaveCount(2);
  await page.locator('[data-fate="contradicted"]').click();
  await settled(page);
  await page.locator('[data-status]').click();
  await expect(panel(page).locator('[data-rule="Linearizable"]')).toHaveAttribute(
    'data-standing',
    'brokenHere',
  );

  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'Show all', exact: true }).click();
  await expect(bars(page)).toHaveCount(4);
});

test('64 clients have a row each', async ({ page }) => {
  await open(page);
  await drop(
    page,
    'crowd.toml',
    `${SMALL}actions = [{ at = "500ms", do = "workload", rate = 400, keys = 50, for = "1s" }]
[clients]
count = 64
`,
  );

  await openRequests(page);
  await page.getByRole('slider', { name: 'Timeline' }).fill('900000');
  const names = requests(page).locator('.name');
  await expect(names).toHaveCount(64);
  const tops = await names.evaluateAll((all) =>
    all.map((element) => element.getBoundingClientRect().top),
  );
  const gaps = tops.slice(1).map((top, at) => Math.round(top - (tops[at] ?? 0)));
  expect(new Set(gaps)).toEqual(new Set([14]));

  // Only what is scrolled into view is drawn.
  const rows = async (): Promise<number> =>
    new Set(await bars(page).evaluateAll((all) => all.map((element) => element.getAttribute('y'))))
      .size;
  expect(await rows()).toBeLessThan(40);
  const last = bars(page).and(page.locator('[data-tip^="c64 "]'));
  await expect(last).toHaveCount(0);

  await names.last().scrollIntoViewIfNeeded();
  await expect(last.first()).toBeVisible();
});

for (const [theme, width] of [
  ['light', 390],
  ['dark', 1280],
] as const) {
  test(`axe finds nothing in the requests, ${theme}, ${width} px`, async ({ page }) => {
    await page.emulateMedia({ colorScheme: theme });
    await believe(page);
    await openRequests(page);
    await page.setViewportSize({ width, height: 844 });
    await expect(page.locator('[data-fate="contradicted"]').first()).toBeVisible();
    const check = async (): Promise<void> => {
      await accessible(page);
      await fits(page);
    };
    await check();
    await page.getByRole('button', { name: 'As a list' }).click();
    await check();
  });
}

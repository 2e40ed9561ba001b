/**
 * Someone breaks things: by dragging, drawing and clicking on the stage, by menus, keys and
 * fingers.
 */
import type { Locator, Page } from '@playwright/test';
import {
  accessible,
  CROWD,
  choose,
  command,
  cuts,
  drop,
  expect,
  fits,
  goTo,
  inFlight,
  isolatedTest,
  leader,
  open,
  panel,
  play,
  present,
  SMALL,
  STEPS_OFF,
  server,
  settled,
  step,
  stepUntil,
  test,
} from './cluster';
import { boxOf } from './position';

interface Point {
  x: number;
  y: number;
}

async function middle(locator: Locator): Promise<Point> {
  // The stage moves when the steps of an action open.
  await settled(locator.page());
  const box = await boxOf(locator);
  return { x: box.x + box.width / 2, y: box.y + box.height / 2 };
}
/** The middle of a server; the invisible circle for the focus is always there. */
const center = (page: Page, id: number): Promise<Point> =>
  middle(server(page, id).locator('.focus'));
const part = (a: Point, b: Point, share: number): Point => ({
  x: a.x + (b.x - a.x) * share,
  y: a.y + (b.y - a.y) * share,
});
/** The text that says what releasing the pointer would do. */
const told = (page: Page): Locator => page.locator('p.told');
/** Returns the caption of the last action, which is hidden until its steps are closed. */
async function outcome(page: Page): Promise<Locator> {
  await closeSteps(page);
  return present(page);
}
const happened = async (page: Page, kind: string): Promise<void> =>
  expect(await outcome(page)).toHaveAttribute('data-present', kind);
/** Asserts that the list of messages has this time of arrival. */
async function arrives(page: Page, moment: string | RegExp): Promise<void> {
  await command(page, 'Messages');
  await expect(panel(page).getByRole('button').filter({ hasText: moment })).toBeVisible();
}

/** Closes the steps that an action has opened, which puts the drawing back where it was. */
async function closeSteps(page: Page): Promise<void> {
  await settled(page);
  await page.locator('[data-panel="story"]').getByRole('button', { name: 'Close' }).click();
  await center(page, 1);
}

/** Holds the mouse down, and goes from one point to the others. */
async function drag(page: Page, from: Point, ...to: Point[]): Promise<void> {
  await page.mouse.move(from.x, from.y);
  await page.mouse.down();
  for (const { x, y } of to) await page.mouse.move(x, y, { steps: 6 });
}

/** The two ends of a line across the link of two servers. */
async function across(page: Page, a: number, b: number): Promise<[Point, Point]> {
  const from = await center(page, a);
  const to = await center(page, b);
  const at = part(from, to, 0.4);
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const beside = { x: (-(to.y - from.y) / length) * 34, y: ((to.x - from.x) / length) * 34 };
  return [
    { x: at.x - beside.x, y: at.y - beside.y },
    { x: at.x + beside.x, y: at.y + beside.y },
  ];
}

/** A vote request in flight, where it is, and the direction in which it moves. */
async function moving(page: Page): Promise<{ message: Locator; at: Point; along: Point }> {
  const message = await inFlight(page);
  const says = (await message.getAttribute('aria-label')) ?? '';
  const [, from, to] = /from n(\d+) to n(\d+)/.exec(says) ?? [];
  const a = await center(page, Number(from));
  const b = await center(page, Number(to));
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  return {
    message,
    at: await middle(message.locator('.reach')),
    along: { x: (b.x - a.x) / length, y: (b.y - a.y) / length },
  };
}

test.beforeEach(async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
});

test.describe('a message', () => {
  test('dragged back arrives later', async ({ page }) => {
    const { at, along } = await moving(page);
    await drag(page, at, { x: at.x - along.x * 60, y: at.y - along.y * 60 });
    await expect(told(page)).toContainText(/^Delay by [\d.]+ ms: arrives at \d/);
    await expect(page.locator('[data-ghost="delay"]')).toBeVisible();
    const [, moment = 'none'] = /at ([\d.]+) s/.exec((await told(page).textContent()) ?? '') ?? [];
    await page.mouse.up();
    await expect(told(page)).toHaveCount(0);
    await happened(page, 'delayed');
    await arrives(page, moment);
  });

  test('dragged onto the timeline arrives at that moment', async ({ page }) => {
    const { at } = await moving(page);
    const rail = await boxOf(page.locator('[data-rail]'));
    const over = { x: rail.x + rail.width / 2, y: rail.y + rail.height / 2 };
    await drag(page, at, over);
    await expect(page.locator('[data-aim]')).toBeVisible();
    // The timeline shows one second, and this is its middle.
    await expect(told(page)).toContainText(/arrives at 0\.(499|50)\d* s/);

    await page.mouse.move(rail.x, over.y, { steps: 4 });
    await expect(page.locator('[data-ghost="nothing"]')).toBeVisible();
    await page.mouse.move(over.x, over.y, { steps: 4 });
    await page.mouse.up();
    await expect(page.locator('[data-aim]')).toHaveCount(0);

    await happened(page, 'delayed');
    await arrives(page, /0\.(499|50\d) s/);
  });

  test('dragged aside is dropped, and Esc cancels the drag', async ({ page }) => {
    const { message, at, along } = await moving(page);
    const aside = { x: at.x - along.y * 90, y: at.y + along.x * 90 };
    await drag(page, at, aside);
    await expect(told(page)).toHaveText('Drop');
    await page.keyboard.press('Escape');
    await expect(told(page)).toHaveCount(0);
    await page.mouse.up();
    await expect(message).toHaveCount(1);

    await drag(page, at, aside);
    await page.mouse.up();
    await expect(message).toHaveCount(0);
    await happened(page, 'dropped');
  });

  test('dragged forward arrives at once', async ({ page }) => {
    const { message, at, along } = await moving(page);
    await drag(page, at, { x: at.x + along.x * 40, y: at.y + along.y * 40 });
    await expect(told(page)).toHaveText('Deliver now');
    await page.mouse.up();
    await happened(page, 'delivered-now');
    await page.keyboard.press('ArrowRight');
    await expect(message).toHaveCount(0);
  });

  test('dragged with Alt is duplicated', async ({ page }) => {
    const { at } = await moving(page);
    const before = await page.locator('[data-message]').count();
    await page.keyboard.down('Alt');
    await drag(page, at, { x: at.x + 20, y: at.y + 20 });
    await expect(told(page)).toHaveText('Duplicate');
    await page.mouse.up();
    await page.keyboard.up('Alt');
    await expect(page.locator('[data-message]')).toHaveCount(before + 1);
  });

  test('stops time while it is dragged or its card is open', async ({ page }) => {
    const { message, at } = await moving(page);
    const plays = (name: 'Play' | 'Pause') => expect(play(page, name)).toBeVisible();
    // Play so slow that the message is still there when the mouse comes.
    await page.getByRole('button', { name: / speed$/ }).click();
    await page.getByRole('slider', { name: 'Speed' }).press('Home');
    await page.keyboard.press('Escape');
    await page.mouse.move(at.x, at.y);
    await page.mouse.down();
    await page.keyboard.press('Space');
    await plays('Pause');
    await page.mouse.move(at.x + 9, at.y + 9, { steps: 3 });
    await plays('Play');
    await page.mouse.up();
    // A visitor's first action pauses the run for its steps.
    await closeSteps(page);
    await play(page, 'Play').click();
    await plays('Pause');
    // Without `force`, the click would wait for the message to stop.
    await message.locator('.reach').click({ force: true });
    await plays('Play');
    await page.keyboard.press('Escape');
    await plays('Pause');
  });

  test('is duplicated by a fault that was picked, and delayed by its menu', async ({ page }) => {
    const { at } = await moving(page);
    const messages = page.locator('[data-message]');
    const before = await messages.count();
    await command(page, 'Duplicate');
    await expect(page.getByText('Click a message.')).toBeVisible();
    await page.mouse.click(at.x, at.y);
    await expect(messages).toHaveCount(before + 1);
    await closeSteps(page);
    await page.mouse.click(at.x, at.y, { button: 'right' });
    await choose(page, 'Delay', 'by 100 ms');
    await happened(page, 'delayed');
  });
});

test.describe('a message in a busy run', () => {
  // Finding the steps of each action would take most of this test's time.
  test.use(STEPS_OFF);

  test('is found, opened, dragged and dropped among hundreds', async ({ page }) => {
    await drop(page, 'crowd.toml', CROWD);
    await goTo(page, 2_000_000);
    const crowd = page.locator('[data-crowd]');
    await expect(crowd).toHaveAttribute('data-crowd', /^\d{3}$/);
    await expect(page.locator('[data-message]')).toHaveCount(0);

    const count = Number(await crowd.getAttribute('data-crowd'));
    /** A ring is drawn around the message under the pointer, and the open one. */
    const ring = page.locator('.ring').last();
    const painted = await crowd.evaluate((canvas: HTMLCanvasElement) => {
      const { width, height } = canvas;
      const pixels = canvas.getContext('2d')?.getImageData(0, 0, width, height).data;
      const isPainted = (pixel: number): boolean => (pixels?.[4 * pixel + 3] ?? 0) > 0;
      const all = [...Array(width * height).keys()].filter(isPainted);
      const median = all[all.length >> 1] ?? 0;
      const { x, y } = canvas.getBoundingClientRect();
      return { x: x + (median % width), y: y + Math.floor(median / width) };
    });
    await page.mouse.move(painted.x, painted.y);
    const before = await middle(ring);
    await page.mouse.click(before.x, before.y);
    const sentence = page.locator('[data-sentence]');
    const says = await sentence.textContent();
    await expect.poll(async () => (await middle(ring)).x).not.toBe(before.x);

    const at = await middle(ring);
    await page.keyboard.down('Alt');
    await drag(page, at, { x: at.x + 20, y: at.y + 20 });
    await expect(told(page)).toHaveText('Duplicate');
    await page.mouse.up();
    await page.keyboard.up('Alt');
    await expect(crowd).toHaveAttribute('data-crowd', String(count + 1));
    await expect(sentence).toHaveText(says ?? '');
    await page.keyboard.press('o');
    await expect(crowd).toHaveAttribute('data-crowd', String(count));
  });
});

test.describe('a line', () => {
  test('across a link cuts it, and the same line heals it', async ({ page }) => {
    const [from, to] = await across(page, 1, 2);
    await drag(page, from, to);
    await expect(told(page)).toHaveText('Cut n1–n2');
    await page.mouse.up();
    await expect(page.locator('[data-cut="1<>2"]')).toHaveCount(1);
    await drag(page, ...(await across(page, 1, 2)));
    await expect(told(page)).toHaveText('Heal n1–n2');
    await page.mouse.up();
    await expect(cuts(page)).toHaveCount(0);
  });

  test('that separates a server is one partition, and H heals it', async ({ page }) => {
    const [a] = await across(page, 1, 2);
    const [, b] = await across(page, 1, 3);
    await drag(page, a, b);
    await expect(told(page)).toHaveText('Partition n1 | n2 n3');
    await page.mouse.up();
    await expect(cuts(page)).toHaveCount(2);
    const saved = page.waitForEvent('download');
    await page.keyboard.press('Control+s');
    const stream = await (await saved).createReadStream();
    const text = (await stream.toArray()).join('');
    expect(text).toContain('do = "partition", groups = [[1], [2, 3]]');
    await page.keyboard.press('h');
    await expect(cuts(page)).toHaveCount(0);
  });

  test('around servers partitions them', async ({ page }) => {
    const two = await center(page, 2);
    const three = await center(page, 3);
    const left = Math.min(two.x, three.x) - 90;
    const right = Math.max(two.x, three.x) + 90;
    const top = two.y - 100;
    const bottom = two.y + 85;
    const start = { x: left, y: top };
    const round = [
      { x: right, y: top },
      { x: right, y: bottom },
      { x: left, y: bottom },
    ];

    await drag(page, start, ...round);
    await page.mouse.move(left, top + 20, { steps: 6 });
    await expect(told(page)).toHaveText('Partition n1 | n2 n3');

    await page.mouse.up();
    await expect(cuts(page)).toHaveCount(2);
    await expect(page.locator('[data-part="2 3"]')).toContainText('2 of 3');

    await closeSteps(page);
    await drag(page, start, ...round, start);
    await expect(told(page)).toHaveText('Heal n1–n2, n1–n3');
    await page.mouse.up();
    await expect(cuts(page)).toHaveCount(0);
  });
});

test('a link has a button for each direction, a menu and a card', async ({ page }) => {
  const onLink = async (): Promise<[number, number]> => {
    const { x, y } = part(await center(page, 1), await center(page, 3), 0.5);
    return [x, y];
  };
  await page.mouse.move(...(await onLink()));
  await page.locator('[data-way="1>3"]').click();
  await expect(cuts(page)).toHaveCount(1);
  await expect(page.locator('[data-cut="1>3"]')).toBeVisible();

  await page.mouse.move(...(await onLink()));
  await page.locator('[data-way="1>3"]').click();
  await expect(cuts(page)).toHaveCount(0);
  await page.mouse.click(...(await onLink()), { button: 'right' });
  await choose(page, 'Cut both ways');
  await expect(page.locator('[data-cut="1<>3"]')).toHaveCount(1);

  await page.mouse.click(...(await onLink()), { button: 'right' });
  await choose(page, 'Heal n3 to n1');
  await expect(page.locator('[data-cut="1>3"]')).toBeVisible();

  await page.mouse.click(...(await onLink()));
  await panel(page).getByRole('button', { name: 'Heal', exact: true }).click();
  await expect(cuts(page)).toHaveCount(0);
});

test('the stage has a menu: partition, heal, election timers, messages', async ({ page }) => {
  await stepUntil(page, '[data-message]');
  const stage = await boxOf(page.locator('svg[aria-label="The cluster"]'));
  const pick = async (name: string) => {
    await page.mouse.click(stage.x + 30, stage.y + 120, { button: 'right' });
    await choose(page, name);
  };
  await pick('Partition');
  await page.keyboard.press('3');
  await page.getByRole('button', { name: 'Partition', exact: true }).click();
  await expect(page.locator('[data-part="3"]')).toBeVisible();

  await pick('Heal network');
  await expect(cuts(page)).toHaveCount(0);

  await pick('Align election timers');
  await expect(await outcome(page)).toContainText('run out together');
  await pick('Spread election timers');
  await expect(await outcome(page)).toContainText('run out one after the other');

  await pick('Messages');
  await expect(panel(page).getByRole('listitem')).not.toHaveCount(0);
});

test('a fault is picked, a server is clicked, and Esc puts the fault down', async ({ page }) => {
  const asks = page.getByText('Click a server or press its number.');
  await page.getByRole('button', { name: 'Break something' }).click();
  await choose(page, 'Crash');
  await expect(asks).toBeVisible();

  await server(page, 1).click();
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');
  await expect(asks).toHaveCount(0);

  await page.keyboard.press('c');
  await page.keyboard.press('2');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');

  await page.keyboard.press('c');
  await page.locator('[data-log="1"]').click();
  await expect(server(page, 1)).not.toHaveAttribute('data-state', 'down');

  await page.keyboard.press('c');
  await page.keyboard.press('Escape');
  await page.keyboard.press('3');
  await expect(server(page, 3)).toHaveAttribute('aria-pressed', 'true');
  await expect(server(page, 3)).not.toHaveAttribute('data-state', 'down');

  // This fault has a choice beside its instruction.
  await page.keyboard.press('Escape');
  await command(page, 'Slow down');
  await page.getByRole('combobox', { name: 'Slow down' }).selectOption('20 ms per message');
  await page.keyboard.press('3');
  await expect(await outcome(page)).toContainText('it needs 20 ms for each message');
  await expect(server(page, 3).locator('[data-pace="slow"]')).toBeVisible();
  await server(page, 3).click({ button: 'right' });
  await choose(page, 'More', 'Slow down', 'normal speed');
  await expect(server(page, 3).locator('[data-pace]')).toHaveCount(0);
});

test('a right click on a server offers five faults, and the others under More', async ({
  page,
}) => {
  await goTo(page, 500_000);
  const id = (Number(await leader(page).getAttribute('data-node')) % 3) + 1;
  const use = async (names: string[], says: string | RegExp) => {
    const before = await step(page);
    await server(page, id).click({ button: 'right' });
    await choose(page, ...names);
    // What an earlier fault has shown says nothing about this one.
    await expect.poll(() => step(page)).toBeGreaterThan(before);
    await expect(await outcome(page), names.join()).toContainText(says);
  };

  await server(page, id).click({ button: 'right' });
  const common = ['Crash', 'Pause', 'Isolate', 'Time out', 'Take snapshot', 'More'];
  await expect(page.getByRole('menuitem').locator('.name')).toHaveText(common);
  await page.keyboard.press('Escape');

  await use(['Isolate'], 'isolated');
  await use(['Heal its links'], 'healed');
  await use(['More', 'Change clock', '5% fast'], 'gains 50 ms per second');
  await use(['More', 'Change clock', '400 ms back'], 'set back by 400 ms');
  await use(['Take snapshot'], 'snapshot');
  await use(['Crash'], 'crashes');
  await use(['Restart'], 'restarts');
  await use(['More', 'Kill'], 'killed');
  await expect(server(page, id)).toHaveAttribute('data-state', 'down');

  await use(['Restart'], 'restarts');
  const first = Number(await leader(page).getAttribute('data-node'));
  await server(page, 6 - id - first).click({ button: 'right' });
  await choose(page, 'More', 'Make leader');
  await closeSteps(page);
  await expect(page.getByRole('status', { name: 'Changes in progress' })).toContainText(
    `n${first} hands over leadership`,
  );

  await use(['More', 'Damage disk', 'slow'], 'times as long');
  await use(['More', 'Damage disk', 'flip a bit'], 'A bit flips');
  await use(['More', 'Damage disk', 'full'], /full|bytes|kB/);
  await use(['More', 'Damage disk', 'next fsync fails'], 'fsync');
});

test('a paused server handles nothing until it resumes', async ({ page }) => {
  await goTo(page, 500_000);
  const id = Number(await leader(page).getAttribute('data-node'));
  await leader(page).click();
  await page.keyboard.press('z');
  await expect(await outcome(page)).toContainText(`n${id} pauses`);
  await expect(server(page, id).locator('[data-pace="paused"]')).toBeVisible();
  await expect(server(page, id)).toHaveAccessibleName(/leader of term \d+, paused/);
  // Another one is elected meanwhile; messages to the paused one wait.
  await stepUntil(page, `[data-state="leader"]:not([data-node="${id}"])`);
  await server(page, id).click();
  await panel(page).getByRole('button', { name: 'Resume', exact: true }).click();
  await expect(await outcome(page)).toContainText(/resumes and handles .+ waiting message/);
  await expect(server(page, id).locator('[data-pace]')).toHaveCount(0);
  await stepUntil(page, `[data-node="${id}"]:not([data-state="leader"])`);
});

test.describe('with fingers', () => {
  test.use({ viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true });

  /** A finger goes from one point to another, or rests until a menu opens. */
  async function finger(page: Page, from: Point, to?: Point): Promise<void> {
    const client = await page.context().newCDPSession(page);
    const touch = (type: 'touchStart' | 'touchMove' | 'touchEnd', at?: Point) =>
      client.send('Input.dispatchTouchEvent', { type, touchPoints: at ? [at] : [] });
    await touch('touchStart', from);
    for (let at = 1; to && at <= 8; at += 1) await touch('touchMove', part(from, to, at / 8));
    if (to === undefined) await expect(page.getByRole('menu')).toBeVisible();
    await touch('touchEnd');
    await client.detach();
  }

  isolatedTest(
    'a fault is tapped onto a server, links are cut, and a long press opens a menu',
    async ({ page }) => {
      await page.getByRole('button', { name: 'Break something' }).tap();
      await page.getByRole('menuitem', { name: 'Isolate' }).tap();
      await server(page, 2).tap();
      await expect(cuts(page)).toHaveCount(2);
      await finger(page, await center(page, 2));
      await page.getByRole('menuitem', { name: 'Heal its links' }).tap();
      await expect(cuts(page)).toHaveCount(0);
      const [from, to] = await across(page, 2, 3);
      await finger(page, from, to);
      await expect(page.locator('[data-cut="2<>3"]')).toHaveCount(1);
    },
  );

  isolatedTest(
    'a tap beside a menu only closes it, and a fault to place closes the sheet',
    async ({ page }) => {
      const menu = page.getByRole('menu');
      const button = page.getByRole('button', { name: 'Break something' });
      await button.tap();
      await expect(menu).toBeVisible();

      const { x, y } = await center(page, 1);
      await page.touchscreen.tap(x, y);
      await expect(menu).toHaveCount(0);
      await expect(panel(page)).toHaveCount(0);

      await page.locator('[data-client="1"]').tap();
      await expect(panel(page)).toBeVisible();
      await button.tap();
      await page.getByRole('menuitem', { name: 'Crash' }).tap();
      await expect(panel(page)).toHaveCount(0);
      await expect(page.getByText('Tap a server.')).toBeVisible();

      await server(page, 2).tap();
      await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
      await expect(panel(page)).toHaveAttribute('data-panel', 'story');
    },
  );

  isolatedTest('a message is dragged aside', async ({ page }) => {
    const { message, at, along } = await moving(page);
    await finger(page, at, { x: at.x - along.y * 80, y: at.y + along.x * 80 });
    await expect(message).toHaveCount(0);
  });
});

for (const [theme, width] of [
  ['light', 390],
  ['dark', 1280],
] as const) {
  test(`axe finds nothing in menus and gestures, ${theme}, ${width} px`, async ({ page }) => {
    await page.emulateMedia({ colorScheme: theme });
    await page.setViewportSize({ width, height: 844 });
    await stepUntil(page, '[data-state="leader"]');
    await page.getByRole('button', { name: 'Break something' }).click();
    await accessible(page, 'the menu', '[role="menu"]');
    await expect(page.getByRole('menuitem'), 'six faults, and the way to all').toHaveCount(7);
    await choose(page, 'All faults', 'Damage disk');
    await accessible(page, 'a fault that was picked');
    await page.keyboard.press('Escape');
    await drag(page, ...(await across(page, 1, 2)));
    await accessible(page, 'a line across a link');
    await page.mouse.up();
    await fits(page);
  });
}

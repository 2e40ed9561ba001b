/** The run as a sequence diagram: zoomed, pointed at and read as a table. */
import type { Page } from '@playwright/test';
import { layoutDiagram } from '../src/drawing/sequence';
import {
  accessible,
  CROWD,
  drop,
  expect,
  fits,
  leader,
  open,
  SMALL,
  step,
  stepUntil,
  test,
} from './cluster';
import { boxOf } from './position';

const field = (page: Page) => page.locator('[data-drawn]');
const number = async (page: Page, name: string): Promise<number> =>
  Number(await field(page).getAttribute(`data-${name}`));
const length = async (page: Page): Promise<number> =>
  (await number(page, 'to')) - (await number(page, 'from'));

const view = (page: Page, name: string) =>
  page.getByRole('group', { name: 'View' }).getByRole('button', { name });
/** Chooses from the view's menu; a path leads to a submenu. */
async function choose(page: Page, ...path: (string | RegExp)[]): Promise<void> {
  await page.getByRole('button', { name: /messages$|^Without / }).click();
  for (const name of path) await page.getByRole('menuitem', { name }).click();
}
const current = (page: Page) => page.locator('[data-event][aria-current]');

async function openSequence(page: Page): Promise<void> {
  await view(page, 'Sequence').click();
  await expect(field(page)).toBeVisible();
  await expect.poll(() => number(page, 'arrows')).toBeGreaterThan(0);
}

/** Opens a cluster of its own that has just elected its first leader. */
async function elect(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
}

/**
 * Moves the pointer to where the tip says what is wanted. The search runs in the page, which is
 * many times quicker.
 */
async function findOn(page: Page, tip: string, says = /^/): Promise<{ x: number; y: number }> {
  const at = await field(page)
    .locator('canvas')
    .evaluate(
      async (canvas, [selector, text]) => {
        const box = canvas.getBoundingClientRect();
        for (let row = 0.1; row < 1; row += 0.06) {
          for (let part = 0.15; part < 0.98; part += 0.02) {
            const x = Math.round(box.x + box.width * part);
            const y = Math.round(box.y + box.height * row);
            canvas.dispatchEvent(
              new PointerEvent('pointermove', { clientX: x, clientY: y, bubbles: true }),
            );
            // The tip is drawn after the event.
            await Promise.resolve();
            const found = [...document.querySelectorAll(selector)];
            if (found.some((element) => text.test(element.textContent?.trim() ?? '')))
              return { x, y };
          }
        }
        throw new Error(`nothing shows ${selector}`);
      },
      [tip, says] as const,
    );
  await page.mouse.move(at.x, at.y);
  return at;
}

test('the view stays in the address, also under its old name', async ({ page }) => {
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await openSequence(page);
  expect(new URL(page.url()).searchParams.get('view')).toBe('sequence');
  await page.reload();
  await expect(field(page)).toBeVisible();
  await view(page, 'Cluster').click();
  await expect(page.locator('[data-node="1"]')).toBeVisible();
  expect(new URL(page.url()).searchParams.get('view')).toBe('cluster');
  await page.goto('./?view=space-time');
  await expect(field(page)).toBeVisible();
});

test('wheel, keys and a drag on the axis zoom, and Back returns', async ({ page }) => {
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await openSequence(page);
  const whole = await length(page);
  const box = await boxOf(field(page));
  await page.mouse.move(box.x + box.width / 2, box.y + box.height / 2);
  await page.mouse.wheel(0, -400);
  await expect.poll(() => length(page)).toBeLessThan(whole * 0.7);

  await field(page).focus();
  const before = await length(page);
  await page.keyboard.press('+');
  await expect.poll(() => length(page)).toBeLessThan(before * 0.6);
  await page.keyboard.press('Backspace');
  await expect.poll(() => length(page)).toBe(before);

  // A drag on the axis shows that part.
  const axis = box.y + box.height - 36;
  await page.mouse.move(box.x + box.width * 0.4, axis);
  await page.mouse.down();
  await page.mouse.move(box.x + box.width * 0.5, axis, { steps: 4 });
  await page.mouse.up();
  await expect.poll(() => length(page)).toBeLessThan(before * 0.2);
  await choose(page, /^Back/);
  await expect.poll(() => length(page)).toBe(before);
  await choose(page, /^Show all/);
  await expect.poll(() => number(page, 'from')).toBe(0);

  // A drag elsewhere moves what is shown.
  await field(page).focus();
  for (const _ of [1, 2]) await page.keyboard.press('+');
  await expect.poll(() => number(page, 'from')).toBeGreaterThan(0);
  const from = await number(page, 'from');
  await page.mouse.move(box.x + box.width * 0.5, box.y + box.height * 0.5);
  await page.mouse.down();
  await page.mouse.move(box.x + box.width * 0.7, box.y + box.height * 0.5, { steps: 4 });
  await page.mouse.up();
  await expect.poll(() => number(page, 'from')).toBeLessThan(from);
});

test('a tip says when a message was sent and arrived, and a click goes there', async ({ page }) => {
  await elect(page);
  await openSequence(page);
  const end = await step(page);
  const at = await findOn(page, '.tip *', /^Vote request, n\d to n\d$/);
  await expect(page.locator('.tip')).toContainText(/sent 0\.\d{3} s/);
  await expect(page.locator('.tip')).toContainText(/arrived 0\.\d{3} s, after [\d.]+ ms/);
  await page.mouse.click(at.x, at.y);
  await expect.poll(() => step(page)).toBeLessThan(end);
  const now = await step(page);
  await page.keyboard.press('e');
  await page.getByRole('button', { name: 'All', exact: true }).click();
  await expect(current(page)).toHaveAttribute('data-step', String(now));
  await expect(current(page)).toHaveAttribute('data-kind', 'delivered');
});

test('a click next to everything goes to that moment', async ({ page }) => {
  await elect(page);
  await openSequence(page);
  const time = async () => Number(await page.locator('[data-timeline]').inputValue());
  const before = await time();
  const box = await boxOf(field(page));
  await page.mouse.click(box.x + 160, box.y + 76);
  await expect.poll(time).toBeLessThan(before);
  await expect(page.locator('.tip')).toHaveCount(0);
});

test('a click on a mark goes to its event', async ({ page }) => {
  await elect(page);
  const end = await step(page);
  for (const _ of [1, 2, 3]) await page.keyboard.press('ArrowRight');
  await expect.poll(() => step(page)).toBe(end + 3);
  await openSequence(page);
  const at = await findOn(page, '.tip [data-mark="leader"]');
  await expect(page.locator('.tip [data-kind="leader"]')).toBeVisible();
  await page.mouse.click(at.x, at.y);
  await expect.poll(() => step(page)).toBe(end);
  await page.keyboard.press('e');
  await expect(current(page)).toHaveAttribute('data-kind', 'leader');
});

test('rows and kinds of messages can be hidden, and a table has the same', async ({ page }) => {
  await elect(page);
  const first = Number(await leader(page).getAttribute('data-node'));
  const [hidden, other] = [1, 2, 3].filter((id) => id !== first);
  await openSequence(page);
  await expect(page.locator(`[data-lane="n${hidden}"]`)).toBeVisible();
  await choose(page, 'Rows', `n${hidden}`);
  await expect(page.locator(`[data-lane="n${hidden}"]`)).toHaveCount(0);

  await choose(page, 'As a table');
  const table = page.getByRole('region', { name: 'Sequence as a table' });
  await expect(
    table.getByRole('row', { name: new RegExp(`Vote request #\\d+ n${first} to n${other}`) }),
  ).toBeVisible();
  await expect(table.getByText(new RegExp(`n${hidden} to|to n${hidden}`))).toHaveCount(0);
  const requests = table.getByRole('cell', { name: /^Vote.*#\d+$/ });
  expect(await requests.count()).toBeGreaterThan(0);
  await choose(page, 'Messages', 'Elections');
  await expect(requests).toHaveCount(0);

  const row = table
    .getByRole('row', { name: /leader/ })
    .getByRole('button')
    .first();
  await row.click();
  await expect(page.locator('[data-present="leader"]')).toBeVisible();
});

test('in a busy run, near arrows become one', async ({ page }) => {
  await open(page);
  await drop(page, 'crowd.toml', CROWD.replace('600s', '3s'));
  await page.keyboard.press('End');
  await view(page, 'Sequence').click();
  await choose(page, /^Disk writes/);
  await choose(page, /^Show all/);
  await expect.poll(() => number(page, 'messages')).toBeGreaterThan(4_000);
  expect(await number(page, 'marks')).toBeGreaterThan(0);
  expect(await number(page, 'arrows')).toBeLessThanOrEqual(4_000);
});

// An enlarged sheet leaves about 100 px of a phone, and a canvas throws on a negative radius.
test('the bands have a positive thickness, however little room there is', () => {
  const cluster = { lanes: ['n1', 'n2', 'n3', 'c1'], servers: 3 };
  for (const size of [
    { width: 374, height: 107, vertical: false },
    { width: 374, height: 0, vertical: false },
    { width: 80, height: 600, vertical: true },
  ]) {
    const { band } = layoutDiagram(size, { from: 0, to: 1_000 }, cluster, new Set());
    expect(band, JSON.stringify(size)).toBeGreaterThan(0);
  }
});

for (const width of [390, 1280]) {
  test(`axe finds nothing in the drawing and its table, ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 844 });
    await open(page);
    await stepUntil(page, '[data-state="leader"]');
    for (const _ of ['logs', 'sequence']) await page.keyboard.press('v');
    await expect.poll(() => number(page, 'arrows')).toBeGreaterThan(0);

    for (const state of ['the drawing', 'the table']) {
      await accessible(page, state);
      await fits(page, state);
      if (width > 700) await choose(page, 'As a table');
      else {
        await page.getByRole('button', { name: 'More' }).click();
        await page.getByRole('menuitem', { name: 'As a table' }).click();
      }
    }
  });
}

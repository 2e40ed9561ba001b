/** A person asks why something happened and goes back from effect to cause. */
import type { Page } from '@playwright/test';
import {
  BUSY,
  card,
  command,
  drop,
  expect,
  goTo,
  leader,
  open,
  openLesson,
  panel,
  SMALL,
  STEPS_OFF,
  server,
  step,
  stepUntil,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

test.use(STEPS_OFF);

const why = (page: Page) => page.locator('[data-panel="why"]');
const answer = (page: Page) => why(page).locator('[data-why]');
const cause = (page: Page, text: string | RegExp) =>
  why(page).locator('[data-cause]').filter({ hasText: text });

async function elect(page: Page): Promise<void> {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
}

test('an election leads back to the votes and to the crash, each a moment to go to', async ({
  page,
}) => {
  await elect(page);
  const old = await leader(page).getAttribute('data-node');
  await page.keyboard.press(old ?? '');
  await page.keyboard.press('c');
  const crashedAt = await step(page);
  await stepUntil(page, '[data-state="leader"]');
  await expect(page.locator('[data-present="leader"]')).toBeVisible();
  await page.getByRole('button', { name: 'Why?', exact: true }).click();

  await expect(answer(page)).toContainText('Raft paper, section 5.2');
  const crash = cause(page, `n${old} crashed`);
  for (let more = 0; more < 4 && (await crash.count()) === 0; more += 1) {
    const before = await why(page).locator('[data-cause]').count();
    await why(page).getByRole('button', { name: 'Show earlier' }).click();
    await expect.poll(() => why(page).locator('[data-cause]').count()).toBeGreaterThan(before);
  }
  await expect(cause(page, /voted for/).first()).toBeVisible();
  await expect(cause(page, /asked n\d for a pre-vote/).first()).toBeVisible();
  await expect(crash).toHaveAttribute('data-cause', String(crashedAt));

  // The newest stands first, and each one leads to its moment.
  const steps = await why(page)
    .locator('[data-cause]')
    .evaluateAll((all) => all.map((element) => Number(element.getAttribute('data-cause'))));
  expect(steps).toEqual([...steps].sort((a, b) => b - a));

  await crash.click();
  await expect.poll(() => step(page)).toBe(crashedAt);
  await expect(page.locator('[data-present="crashed"]')).toBeVisible();
  // The chosen one says how it led on.
  await expect(crash.locator('[data-way="silence"]')).toContainText(`n${old}`);
  // The answer stays open on the way back, and explains what was chosen.
  await expect(crash).toHaveAttribute('aria-current', 'step');
  await expect(panel(page).getByRole('heading', { level: 2 })).toHaveText(`n${old} crashed`);
  await expect(answer(page)).toHaveAttribute('data-kind', 'crashed');

  await why(page)
    .getByRole('button', { name: /^Why did n\d win the election/ })
    .click();
  await expect(answer(page)).toHaveAttribute('data-kind', 'leader');

  await page.keyboard.press('Escape');
  await expect(panel(page)).toHaveCount(0);
});

test('any event of the list can be asked about: by W, or by a double click', async ({ page }) => {
  await elect(page);
  await page.keyboard.press('w');
  await expect(answer(page)).toHaveAttribute('data-kind', 'leader');

  await page.keyboard.press('e');
  await page.getByRole('button', { name: 'Detail', exact: true }).click();
  await page.locator('[data-event][data-kind="candidate"]').last().focus();
  await page.keyboard.press('w');
  await expect(answer(page)).toHaveAttribute('data-kind', 'candidate');

  await page.keyboard.press('e');
  await page.getByRole('button', { name: 'Detail', exact: true }).click();
  await page.locator('[data-event][data-kind="vote-granted"]').last().dblclick();
  await expect(answer(page)).toHaveAttribute('data-kind', 'vote-granted');
  await expect(answer(page)).toContainText('Raft paper, section 5.4.1');
  await expect(cause(page, /asked n\d for its vote/).first()).toBeVisible();
});

test('after other events, an earlier key event is one click away', async ({ page }) => {
  await elect(page);
  const first = await leader(page).getAttribute('data-node');
  await command(page, `Crash n${first}`);
  await stepUntil(page, '[data-state="leader"]');
  await stepUntil(page, '[data-present="committed"]');
  await page.keyboard.press('w');
  await expect(answer(page)).toHaveAttribute('data-kind', 'committed');

  const moment = await step(page);
  const keyEvents = why(page).getByRole('group', { name: 'Other key events' });
  await keyEvents.getByRole('button', { name: 'elected' }).last().click();
  await expect(answer(page)).toHaveAttribute('data-kind', 'leader');

  await keyEvents.getByRole('button', { name: `n${first} crashed` }).click();
  await expect(answer(page)).toHaveAttribute('data-kind', 'crashed');
  expect(await step(page)).toBe(moment);

  // The caption still asks about what it says.
  await page.getByRole('button', { name: 'Why?', exact: true }).click();
  await expect(answer(page)).toHaveAttribute('data-kind', 'committed');
});

test('while time runs, the list of events stands still under the pointer', async ({ page }) => {
  await open(page);
  await drop(page, 'busy.toml', BUSY);
  await page.keyboard.press('e');
  await page.keyboard.press('Space');
  await panel(page).getByRole('button', { name: 'All' }).click();
  const rows = panel(page).locator('[data-event]');
  await expect(rows).toHaveCount(30);

  const last = (): Promise<string | null> => rows.last().getAttribute('data-event');
  const list = await boxOf(panel(page).getByRole('list', { name: 'Events' }));
  await page.mouse.move(list.x + list.width / 2, list.y + list.height / 2);
  const aimedAt = await last();
  const moment = await time(page);
  await expect.poll(() => time(page)).toBeGreaterThan(moment + 10_000);
  expect(await last()).toBe(aimedAt);

  await page.mouse.move(10, 10);
  await expect.poll(last).not.toBe(aimedAt);
});

test('another run closes the answer, also below a card', async ({ page }) => {
  await elect(page);
  await page.keyboard.press('w');
  await expect(answer(page)).toBeVisible();
  await card(page, 1);
  await drop(page, 'small.toml', SMALL);
  await expect(panel(page)).toHaveCount(0);
});

test('on a phone the answer is a sheet', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await elect(page);
  await page.getByRole('button', { name: 'Why?', exact: true }).click();
  await expect(why(page).locator('[data-cause]').first()).toBeVisible();
  await why(page).getByRole('button', { name: 'Close' }).click();
  await expect(panel(page)).toHaveCount(0);
});

test('on a phone a sheet is enlarged by a press on its handle, and dragged away', async ({
  page,
}) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page);
  await page.keyboard.press('e');
  const height = async (): Promise<number> => (await panel(page).boundingBox())?.height ?? 0;
  await expect.poll(height).toBeLessThan(450);

  await panel(page).getByRole('button', { name: 'Enlarge' }).click();
  await expect.poll(height).toBeGreaterThan(500);
  const drag = async (): Promise<void> => {
    const box = await boxOf(panel(page).getByRole('button').first());
    await page.mouse.move(box.x + 40, box.y + 10);
    await page.mouse.down();
    await page.mouse.move(box.x + 40, box.y + 90);
    await page.mouse.up();
  };

  await drag();
  await expect.poll(height).toBeLessThan(450);
  await drag();
  await expect(panel(page)).toHaveCount(0);
});

test('an event of another branch is said to be gone', async ({ page }) => {
  await elect(page);
  await page.keyboard.press('w');
  await expect(answer(page)).toBeVisible();
  const end = await step(page);
  for (let back = 0; back < 10; back += 1) await page.keyboard.press('ArrowLeft');
  await expect.poll(() => step(page)).toBe(end - 10);
  await command(page, 'Crash n1');
  await expect(why(page)).toContainText('This event belongs to another branch.');
});

test('an action says that it was one, and is taken back from there or by its name', async ({
  page,
}) => {
  await elect(page);
  await command(page, 'Crash n2');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');

  await page.keyboard.press('w');
  await expect(why(page)).toContainText('Why did n2 crash?');
  await command(page, 'Crash n3');
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Find anything' }).fill('undo');
  const found = page.getByRole('option');
  await expect(found.first()).toContainText('Undo: n3 crashed');

  await found.first().click();
  await expect(server(page, 3)).not.toHaveAttribute('data-state', 'down');
  await why(page).getByRole('button', { name: 'Undo: n2 crashed' }).click();
  await expect(server(page, 2)).not.toHaveAttribute('data-state', 'down');
  await expect(why(page)).toHaveCount(0);
});

test('a committed entry leads to the answer why it is committed', async ({ page }) => {
  await elect(page);
  await stepUntil(page, '[data-log="1"] .committed');
  await page.locator('[data-log="1"] [data-entry="1"]').click();
  await panel(page).getByRole('button', { name: 'Why is it committed?' }).click();
  await expect(answer(page)).toHaveAttribute('data-kind', 'committed');
  await expect(answer(page)).toContainText('majority');
  await panel(page).getByRole('button', { name: 'Close' }).click();
  await card(page, 1, 'Log');
  await panel(page).locator('[data-entry="1"]').getByRole('button').first().click();
  await expect(panel(page).getByRole('button', { name: 'Why is it committed?' })).toHaveCount(0);
  await panel(page).locator('[data-entry="1"]').getByRole('button').first().click();
  await expect(panel(page).getByRole('button', { name: 'Why is it committed?' })).toBeVisible();
});

test('new entries do not move the open one while time runs', async ({ page }) => {
  await openLesson(page, 'story-crash');
  await card(page, 1, 'Log');
  const question = panel(page).getByRole('button', { name: 'Why is it committed?' });
  const before = await question.boundingBox();
  await page.keyboard.press('Space');
  const newer = panel(page).getByRole('button', { name: 'newer' });
  await expect(newer).toBeVisible();
  expect(await question.boundingBox()).toEqual(before);
  await newer.click();
  await expect.poll(() => question.boundingBox()).not.toEqual(before);
});

test('a click on Why? that comes just after the sentence has changed means the one before', async ({
  page,
}) => {
  await openLesson(page, 'story-crash');
  await page.getByRole('button', { name: 'Play', exact: true }).click();
  const read = await page.evaluate(
    () =>
      new Promise<string>((resolve) => {
        let before = '';
        const watch = new MutationObserver(() => {
          const now = document.querySelector('[data-present]')?.textContent ?? '';
          if (before.includes('commits entry') && now !== before) {
            watch.disconnect();
            const buttons = [...document.querySelectorAll('button')];
            buttons.find((button) => button.textContent?.trim() === 'Why?')?.click();
            resolve(before);
          }
          before = now;
        });
        watch.observe(document.body, { subtree: true, childList: true, characterData: true });
      }),
  );
  const entry = /entry \d+/.exec(read)?.[0] ?? '';
  await expect(panel(page)).toContainText(new RegExp(`Why did n\\d commit ${entry}\\?`));
});

test('repetitions are one row, and the fault that started them stands above the list', async ({
  page,
}) => {
  await open(page);
  // So many events lie in between that the chain of timers is not followed back to the fault.
  await drop(page, 'busy.toml', BUSY.replace('"4s"', '"20s"').replace('for = "3s"', 'for = "19s"'));
  await goTo(page, 19_000_000);
  await stepUntil(page, '[data-present="pre-candidate"]');
  await page.keyboard.press('w');
  await expect(cause(page, 'n2 set its election timer')).toHaveText([/\d\d times since/]);
  const faults = why(page).getByRole('list', { name: 'Faults' }).getByRole('button');
  await expect(faults).toHaveText([/n2/, /n3/]);
  await faults.first().click();
  await expect(page.locator('[data-present="cut"]')).toBeVisible();
});

test('the chain is drawn in Sequence only while the answer is open', async ({ page }) => {
  await elect(page);
  for (const _ of ['logs', 'sequence']) await page.keyboard.press('v');
  await expect(page.locator('[data-drawn]')).toHaveAttribute('data-arrows', /^[1-9]/);

  const drawn = (): Promise<string> =>
    page.locator('canvas').evaluate(async (canvas: HTMLCanvasElement) => {
      await new Promise(requestAnimationFrame);
      return canvas.toDataURL();
    });
  const without = await drawn();
  await page.keyboard.press('w');
  await expect(answer(page)).toBeVisible();
  await expect.poll(async () => (await drawn()) === without).toBe(false);

  await page.keyboard.press('Escape');
  await expect.poll(async () => (await drawn()) === without).toBe(true);
});

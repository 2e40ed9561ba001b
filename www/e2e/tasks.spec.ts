/** Tasks as a person does them, with mouse or keyboard alone, in few clicks and keys. */
import type { Locator, Page } from '@playwright/test';
import {
  choose,
  command,
  commandField,
  drop,
  expect,
  FIRST_VISIT,
  goTo,
  leader,
  open,
  panel,
  SMALL,
  STEPS_OFF,
  server,
  stepUntil,
  test,
} from './cluster';

test.use(STEPS_OFF);

/** Counts every click and key that reaches the page. */
async function count(page: Page): Promise<(what: string) => Promise<Record<string, number>>> {
  await page.evaluate(() => {
    const counts = { clicks: 0, keys: 0 };
    Object.assign(window, { counts });
    addEventListener('pointerdown', () => (counts.clicks += 1), { capture: true });
    addEventListener('keydown', () => (counts.keys += 1), { capture: true });
  });
  const begun = Date.now();
  return async (task) => {
    const counts = await page.evaluate(() => Reflect.get(window, 'counts'));
    console.log(`${task}: ${counts.clicks} clicks, ${counts.keys} keys, ${Date.now() - begun} ms`);
    return counts;
  };
}

const item = (page: Page, name: string): Locator => page.getByRole('menuitem', { name });

test.describe('on the first visit', () => {
  test.use(FIRST_VISIT);

  test('the leader is crashed, the next one is named, and Why? explains a commit', async ({
    page,
  }) => {
    await open(page);
    const counted = await count(page);

    await page.getByRole('button', { name: 'Crash the leader' }).click();
    await expect(panel(page)).toContainText(/n[23] wins/);
    expect(await counted('Crash the leader')).toEqual({ clicks: 1, keys: 0 });

    // If the crash has interrupted a write, the step names that write.
    await panel(page)
      .getByRole('button', { name: /^n[23] commits/ })
      .first()
      .click();
    await expect(page.locator('[aria-current="step"] h3')).toContainText('commits');
    await page.getByRole('button', { name: 'Why?', exact: true }).click();
    await expect(panel(page).locator('[data-why]')).toContainText('majority');
    expect(await counted('Say why an entry was committed')).toEqual({ clicks: 3, keys: 0 });
  });
});

test('a key is read from a certain server', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  // A follower answers reads once it has measured the leader's time.
  await goTo(page, 5_000_000);
  const counted = await count(page);

  await page.locator('[data-client="1"]').click();
  await page.getByRole('button', { name: 'Request', exact: true }).click();
  await commandField(page).fill('GET color');
  // A native select counts no clicks in a test.
  await page.getByRole('combobox', { name: 'Server to ask' }).selectOption('n3');
  await page.getByRole('button', { name: 'Send', exact: true }).click();
  await expect(page.locator('[data-client="1"]')).toHaveAccessibleName(/GET color from n3/);
  await page.getByRole('button', { name: 'Play to get the answer' }).click();

  await expect(page.locator('[data-reply]')).toHaveText('(nil)');
  expect(await counted('Read from n3')).toEqual({ clicks: 4, keys: 0 });
});

test('the leader of five is put on the smaller side of a partition', async ({ page }) => {
  await open(page);
  // A server that is down still counts as one of five.
  const crash = 'actions = [{ at = "10ms", do = "crash", node = 1 }]\n';
  await drop(page, 'five.toml', SMALL.replace('nodes = 3', 'nodes = 5') + crash);
  await stepUntil(page, '[data-state="leader"]');
  const id = Number(await leader(page).getAttribute('data-node'));
  const other = (id % 5) + 1;
  const counted = await count(page);

  await page.getByRole('button', { name: 'Break something' }).click();
  await item(page, 'Partition').click();
  await server(page, id).click();
  await server(page, other).click();
  await page.getByRole('button', { name: 'Partition', exact: true }).click();

  const side = [id, other].sort().join(' ');
  await expect(page.locator(`[data-part="${side}"]`)).toHaveText('2 of 5: no majority');
  expect(await counted('Partition')).toEqual({ clicks: 5, keys: 0 });
});

test('an expert flips a bit on the disk of n3, restarts it, and reads what it found', async ({
  page,
}) => {
  await open(page);
  // Damage to the last write alone looks like a crash during it, so the log needs several.
  await goTo(page, 800_000);
  const counted = await count(page);

  await server(page, 3).click({ button: 'right' });
  await item(page, 'More').click();
  await item(page, 'Damage disk').click();
  await item(page, 'flip a bit').click();
  await server(page, 3).click();
  await panel(page).getByRole('button', { name: 'Crash' }).click();
  await panel(page).getByRole('button', { name: 'Restart' }).click();
  await panel(page).getByRole('button', { name: 'Recovery' }).click();

  await expect(panel(page).locator('[data-outcome]')).toContainText('may have lost data');
  const { clicks, keys } = await counted('Flip a bit');
  expect(clicks).toBeLessThanOrEqual(8);
  expect(keys).toBe(0);
});

test('an expert changes the heartbeat interval without a mouse', async ({ page }) => {
  await open(page);
  const counted = await count(page);

  await page.keyboard.press('Control+k');
  await page.keyboard.type('heartbeat');
  await page.keyboard.press('Enter');
  const field = panel(page).getByRole('textbox', { name: 'Heartbeat interval' });
  await expect(field).toBeFocused();
  await page.keyboard.type('20ms');
  await page.keyboard.press('Enter');

  await expect(panel(page).getByText('1 changed')).toBeVisible();
  // Ctrl and K count as two keys.
  expect(await counted('Heartbeat interval')).toEqual({ clicks: 0, keys: 17 });
});

test('on a phone, the speed, the legend and why a read gets no answer can be found', async ({
  page,
}) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page);
  await page.getByRole('button', { name: '1/50 speed' }).click();
  await page.getByRole('slider', { name: 'Speed' }).fill('0');
  await page.keyboard.press('Escape');
  await page.getByRole('button', { name: 'More' }).click();
  await choose(page, 'Shortcuts and legend');
  await expect(page.getByText('I still lead.')).toBeInViewport();
  await expect(page.getByRole('dialog').locator('kbd')).toHaveCount(0);
  await page.getByRole('button', { name: 'Close' }).click();

  await command(page, 'New cluster of three servers');
  await command(page, 'Isolate n3');
  await page.locator('[data-client="2"]').click();
  await page.getByRole('button', { name: 'Request', exact: true }).click();
  await commandField(page).fill('GET fruit');
  await page.getByRole('combobox', { name: 'Server to ask' }).selectOption('n3');
  await page.getByRole('button', { name: 'Play', exact: true }).click();
  await page.getByRole('button', { name: 'Send', exact: true }).click();
  await expect(page.getByText('n3 reaches no leader')).toBeInViewport({ ratio: 1 });
});

/** Someone watches the cluster, breaks it, and sees it recover. */
import {
  card,
  choose,
  command,
  commandField,
  cuts,
  drop,
  expect,
  fasten,
  goTo,
  inFlight,
  isolatedTest,
  leader,
  notice,
  open,
  panel,
  picture,
  play,
  playUntil,
  present,
  SMALL,
  STEPS_OFF,
  server,
  settled,
  step,
  stepUntil,
  test,
  time,
  typeRequest,
} from './cluster';

test.use(STEPS_OFF);

declare const flotilla: {
  endTime: number;
  library(name: 'scenarios'): Promise<{ id: string }[]>;
  library(name: 'scenarioText', id: string): Promise<string>;
  open: (text: Promise<string>) => Promise<boolean>;
  goTo: (time: number) => Promise<void>;
};

test('a leader is elected while time runs', async ({ page }) => {
  await open(page);
  await fasten(page, 12);
  await playUntil(page, async () => {
    await expect(leader(page)).toHaveCount(1);
  });
  await expect(page.locator('[data-status]')).toHaveAccessibleName('All checks pass');
  expect(await time(page)).toBeGreaterThan(100_000);
});

test('one event back returns to the same picture', async ({ page }) => {
  await open(page);
  await stepUntil(page, '[data-message]');
  const before = await step(page);
  const at = await time(page);
  const drawn = await picture(page);
  for (let steps = 0; steps < 5; steps += 1) await page.keyboard.press('ArrowRight');
  expect(await step(page)).toBe(before + 5);
  expect(await time(page)).toBeGreaterThan(at);
  for (let steps = 0; steps < 5; steps += 1) await page.keyboard.press('ArrowLeft');
  expect(await step(page)).toBe(before);
  expect(await time(page)).toBe(at);
  expect(await picture(page)).toBe(drawn);
});

test('a click on an event goes to its moment, and later events stay in the list', async ({
  page,
}) => {
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  const end = await step(page);
  await page.keyboard.press('e');
  const event = panel(page).locator('[data-event]').nth(1);
  const wanted = Number(await event.getAttribute('data-step'));
  expect(wanted).toBeLessThan(end);
  await event.click();
  expect(await step(page)).toBe(wanted);
  await expect(panel(page).locator(`[data-step="${end}"].coming`).first()).toBeVisible();
});

test('after a crash by key there is a new leader, and the old one recovers @main', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
  const first = Number(await leader(page).getAttribute('data-node'));
  await page.keyboard.press(String(first));
  await page.keyboard.press('c');
  await expect(server(page, first)).toHaveAttribute('data-state', 'down');
  await stepUntil(page, '[data-state="leader"]');
  expect(Number(await leader(page).getAttribute('data-node'))).not.toBe(first);

  await panel(page).getByRole('button', { name: 'Restart' }).click();
  await expect(server(page, first)).toHaveAttribute('data-state', 'follower');
  await panel(page).getByRole('button', { name: 'Recovery' }).click();
  await expect(page.locator('[data-outcome]')).toContainText('found no damage');
});

test('after a click on a server, its card crashes it, and Space plays', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
  const first = Number(await leader(page).getAttribute('data-node'));
  await fasten(page, 16);
  await leader(page).click();
  await expect(server(page, first)).toHaveAttribute('aria-pressed', 'true');
  const before = await time(page);
  await playUntil(page, () => expect.poll(() => time(page)).toBeGreaterThan(before));
  await expect(server(page, first)).toHaveAttribute('aria-pressed', 'true');

  await panel(page).getByRole('button', { name: 'Crash', exact: true }).click();
  await expect(server(page, first)).toHaveAttribute('data-state', 'down');
  await playUntil(page, async () => {
    await expect(leader(page)).toHaveCount(1);
  });
  expect(Number(await leader(page).getAttribute('data-node'))).not.toBe(first);
});

test('a double click crashes a server and does not restart it; healing tells its name', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 500_000);
  await card(page, 3);
  const isolate = panel(page).locator('[data-fault="isolate"]');
  await isolate.click();
  await expect(isolate).toHaveText('Heal');
  await isolate.click();
  await expect(notice(page)).toHaveText('n3 is connected again.');
  await panel(page).locator('[data-fault="crash"]').dblclick({ delay: 60 });
  await settled(page);
  await expect(server(page, 3)).toHaveAttribute('data-state', 'down');
});

test('after a cut, one click shows what clients get, also when other events have passed', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 500_000);
  await fasten(page, 16);
  const client = page.locator('[data-client="1"]');
  const old = await leader(page).getAttribute('data-node');
  await command(page, `Isolate n${old}`);
  const write = page.getByRole('button', { name: 'Send a write' });
  const place = await write.boundingBox();
  await page.keyboard.press('Space');
  await expect(page.locator(`[data-state="leader"]:not([data-node="${old}"])`)).toHaveCount(1);
  expect(await write.boundingBox()).toEqual(place);

  await write.click();
  await expect(write).toHaveCount(0);
  await expect(client).toHaveAccessibleName(/waiting for: SET color/);
  await expect(client).toHaveAccessibleName('c1, client');
  await expect(client.locator('[data-told]')).toHaveText('OK');
});

test('a client sets a key and reads it @main', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 500_000);
  await fasten(page, 16);
  await typeRequest(page, 'SET fruit "red  pear"');
  await page.keyboard.press('Enter');
  await page.getByRole('button', { name: 'Play to get the answer' }).click();
  await expect(page.locator('[data-reply]')).toHaveText(['OK']);

  await commandField(page).fill('get fruit');
  await commandField(page).press('Enter');
  await expect(page.locator('[data-reply]')).toHaveText(['OK', '"red  pear"']);
  await expect(page.locator('[data-input]').last()).toHaveText('c1> get fruit');
  await play(page, 'Pause').click();
  await card(page, Number(await leader(page).getAttribute('data-node')), 'Cache');
  // Unlike the matchers, `innerText` has the spaces that are drawn.
  await expect.poll(() => page.locator('[data-key="fruit"]').innerText()).toContain('red  pear');

  // A section stays open only on the way from server to server.
  await server(page, 2).click();
  await expect(page.locator('[data-key="fruit"]')).toContainText('pear');
  await page.locator('[data-client="1"]').click();
  await server(page, 2).click();
  await expect(panel(page).locator('[data-fault="crash"]')).toBeVisible();

  // Both requests belong to the story of the run.
  await page.keyboard.press('e');
  await expect(panel(page).locator('[data-kind="answered"]')).toHaveCount(2);
});

isolatedTest(
  'a tip opens when the pointer moves, not when a button comes under it',
  async ({ page }) => {
    await open(page);
    await card(page, 1);
    const close = panel(page).getByRole('button', { name: 'Close' });
    await close.hover();
    await expect(page.locator('.tip')).toHaveText('Close (Esc)');
    await page.keyboard.press('Escape');
    await card(page, 1);
    // Longer than a tip takes to open.
    await page.waitForTimeout(700);
    await expect(page.locator('.tip')).toHaveCount(0);
    await close.hover({ position: { x: 12, y: 12 } });
    await expect(page.locator('.tip')).toHaveText('Close (Esc)');
  },
);

test('the card of a message says what it is, delays it, duplicates it and drops it', async ({
  page,
}) => {
  await open(page);
  const message = await inFlight(page);
  await message.locator('.reach').click();
  await expect(page.locator('[data-sentence]')).toBeVisible();

  const arrives = panel(page).locator('dt:text("arrives") + dd');
  const before = await arrives.textContent();
  await panel(page).getByRole('button', { name: 'Delay by' }).click();
  await expect(arrives).not.toHaveText(before ?? '');

  await panel(page).getByRole('button', { name: 'Duplicate' }).click();
  await expect(present(page)).toHaveAttribute('data-present', 'duplicated');
  await panel(page).getByRole('button', { name: 'Drop' }).click();
  await expect(message).toHaveCount(0);
  await expect(present(page)).toHaveAttribute('data-present', 'dropped');
  await expect(panel(page)).toContainText('This message was dropped, so it never arrives.');
});

test('isolating, partitioning and healing are drawn', async ({ page }) => {
  await open(page);
  await page.keyboard.press('2');
  await page.keyboard.press('i');
  await expect(cuts(page)).toHaveCount(2);
  await expect(page.locator('[data-part="1 3"]')).toContainText('2 of 3');
  await page.keyboard.press('h');
  await expect(cuts(page)).toHaveCount(0);

  await page.getByRole('button', { name: 'Break something' }).click();
  await choose(page, 'Partition');
  const partition = page.getByRole('button', { name: 'Partition', exact: true });
  await expect(partition).toBeDisabled();
  await server(page, 1).click();
  await partition.click();
  await expect(cuts(page)).toHaveCount(2);
  await expect(page.locator('[data-part="1"]')).toContainText('1 of 3');
  await page.keyboard.press('h');
  await expect(cuts(page)).toHaveCount(0);
  await expect(page.locator('[data-part]')).toHaveCount(0);
});

test('on a phone, what each side of a partition can do covers no server', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page);
  for (const servers of [3, 5]) {
    await command(page, `New cluster of ${servers === 3 ? 'three' : 'five'} servers`);
    await expect(page.locator('[data-node]')).toHaveCount(servers);
    await page.locator('[data-client="1"]').click();
    await expect(panel(page)).toBeVisible();
    for (let id = 1; id <= servers; id += 1) {
      await command(page, `Isolate n${id}`);
      await expect(page.locator('[data-part]')).toHaveCount(2);
      const covered = (): Promise<string[]> =>
        page.evaluate(() => {
          const boxes = (selector: string) =>
            [...document.querySelectorAll(selector)].map((element) =>
              element.getBoundingClientRect(),
            );
          const labels = boxes('[data-part]');
          const nodes = boxes('[data-node] .focus');
          return labels.flatMap((label) => {
            const out = label.left < 0 || label.right > innerWidth ? ['the edge'] : [];
            const over = nodes.flatMap((node, at) => {
              const x = Math.max(label.left, Math.min(label.right, node.x + node.width / 2));
              const y = Math.max(label.top, Math.min(label.bottom, node.y + node.height / 2));
              const away = Math.hypot(x - node.x - node.width / 2, y - node.y - node.height / 2);
              return away < node.width / 2 - 16 ? [`n${at + 1}`] : [];
            });
            return [...out, ...over];
          });
        });
      await expect.poll(covered, { message: `n${id} of ${servers} is isolated` }).toEqual([]);

      await command(page, 'Heal network');
      await expect(page.locator('[data-part]')).toHaveCount(0);
    }
  }
});

test('every scenario runs to its end and meets what it expects', async ({ page }) => {
  await open(page);
  const all = await page.evaluate(() => flotilla.library('scenarios'));
  expect(all.length).toBeGreaterThanOrEqual(20);

  const status = page.locator('[data-status]');
  await status.click();
  for (const { id } of all) {
    await page.evaluate(async (name) => {
      await flotilla.open(flotilla.library('scenarioText', name));
      await flotilla.goTo(flotilla.endTime);
    }, id);
    await expect(page.locator('[data-met="true"]'), id).not.toHaveCount(0);
    await expect(page.locator('[data-met="false"]'), id).toHaveCount(0);
    // An injected bug fails a check, unless it only stops progress. So does a majority's data loss.
    const fails = /-believed$|^lost-lock$|^longest-log-wins$|^old-volumes$/.test(id)
      ? /Check failed/
      : /pass|alert/;
    const says = id === 'retry-storm' ? /Injected bug is on/ : fails;
    await expect(status, id).toHaveAccessibleName(says);
  }
});

test('the keyboard reaches everything, opens a card, and closes it', async ({ page }) => {
  await open(page);
  await page.keyboard.press('?');
  await expect(page.getByRole('dialog')).toBeVisible();

  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toHaveCount(0);
  const seen = new Set<string>();
  for (let press = 0; press < 40; press += 1) {
    await page.keyboard.press('Tab');
    seen.add(
      await page.evaluate(
        () =>
          document.activeElement?.parentElement
            ?.closest('[aria-label]')
            ?.getAttribute('aria-label') ?? '',
      ),
    );
  }

  for (const place of ['The cluster', 'View', 'Logs', 'Time']) expect([...seen]).toContain(place);
  await server(page, 1).focus();
  await page.keyboard.press('ArrowRight');
  await expect(server(page, 2)).toBeFocused();

  await page.keyboard.press('Enter');
  await expect(panel(page).getByRole('button', { name: 'Crash', exact: true })).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(panel(page)).toHaveCount(0);
  await expect(server(page, 2)).toBeFocused();
});

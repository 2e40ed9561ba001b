/** One gesture is one undo, and clicks and keys take effect in the order given. */
import type { Page } from '@playwright/test';
import {
  atStep,
  burst,
  CROWD,
  command,
  cuts,
  drop,
  expect,
  FIRST_VISIT,
  goTo,
  isolatedTest,
  notice,
  open,
  openLesson,
  panel,
  pauseClock,
  SMALL,
  server,
  settled,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

declare const flotilla: { toml: () => string };

const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });
const heading = (page: Page) => panel(page).getByRole('heading', { level: 2 });
const current = (page: Page) => page.locator('[aria-current="step"]');
const scenarioText = (page: Page) => page.evaluate(() => flotilla.toml());

async function pressKeys(page: Page, ...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
}

async function reload(page: Page): Promise<void> {
  await settled(page);
  await page.reload();
  await current(page).waitFor();
  await settled(page);
}

/** Starts the tour, and goes to the last step of its write. */
async function write(page: Page): Promise<void> {
  await open(page);
  await expect(button(page, 'Undo')).toBeHidden();
  await button(page, 'Start the tour').click();
  await atStep(page, 1);
  await burst(page, () => pressKeys(page, ...Array<string>(12).fill('Enter')));
  await expect(button(page, 'Write, then crash the leader')).toBeVisible();
}

test.describe('on a first visit', () => {
  test.use(FIRST_VISIT);

  test('a visitor writes, crashes the leader, undoes that at once and types on', async ({
    page,
  }) => {
    await write(page);
    await burst(page, async () => {
      await button(page, 'Write, then crash the leader').click();
      await page.keyboard.press('ControlOrMeta+z');
      await page.keyboard.type(':get pet\nget');
    });
    await expect(heading(page)).toHaveText(/get pet/i);
    expect(await scenarioText(page)).toContain('cat');
    expect(await scenarioText(page)).not.toContain('do = "crash"');

    // Ctrl Z belongs to the command line for as long as that has text, or was just emptied.
    const field = page.getByRole('textbox', { name: 'Command' });
    await expect(field).toHaveValue('get');
    await burst(page, () => page.keyboard.press('ControlOrMeta+z'));
    await expect(heading(page)).toHaveText(/get pet/i);
    await field.fill('get color');
    await field.clear();
    await page.keyboard.press('ControlOrMeta+z');
    await expect(field).toHaveValue('get color');
    await expect(heading(page)).toHaveText(/get pet/i);

    // A command that was sent is the run's to undo.
    await field.press('Enter');
    await expect(heading(page)).toHaveText(/get color/i);
    for (const _ of ['get color', 'get pet']) await page.keyboard.press('ControlOrMeta+z');
    await expect(heading(page)).toHaveText('How does a write reach the caches?');
  });

  test('an experiment is one undo, which returns to the earlier step after a reload', async ({
    page,
  }) => {
    await write(page);
    const state = async () => [
      await time(page),
      await scenarioText(page),
      await current(page).textContent(),
    ];
    const before = await state();
    await button(page, 'Write, then crash the leader').click();
    await reload(page);
    await button(page, 'Undo').click();
    expect(await state()).toEqual(before);

    await button(page, 'Undo').click();
    await expect(button(page, 'Undo')).toBeHidden();
    expect(await scenarioText(page)).not.toContain('rest_client');
  });

  test('the second click of a double-click on an experiment does nothing', async ({ page }) => {
    await write(page);
    await button(page, 'Write, then crash the leader').click();
    await atStep(page, 1);
    // Whatever has taken the experiment's place, Undo stands for it here.
    const { x, y } = await boxOf(button(page, 'Undo'));
    await page.mouse.move(x + 10, y + 10);
    await page.mouse.down({ clickCount: 2 });
    await page.mouse.up({ clickCount: 2 });
    await settled(page);
    expect(await scenarioText(page)).toContain('do = "crash"');
  });
});

test("quick undos revert the visitor's actions, the last one first, but no others", async ({
  page,
}) => {
  await open(page);
  await drop(page, 'small.toml', `${SMALL}actions = [{ at = "100ms", do = "heal" }]`);
  await goTo(page, 500_000);
  const before = await scenarioText(page);
  await burst(page, () => pressKeys(page, ...'c3z2c1i2', 'Control+z'));
  await expect(cuts(page)).toHaveCount(0);
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');

  await burst(page, () => pressKeys(page, 'Control+z', 'Control+z', 'Control+z'));
  await expect(notice(page)).toHaveText('Undone: "n3 crashed".');
  await page.keyboard.press('Control+z');
  await expect(notice(page)).toHaveText('There is nothing to undo.');
  expect(await scenarioText(page)).toBe(before);

  await burst(page, () => pressKeys(page, 'c', '3'));
  await expect(notice(page)).toHaveCount(0);
});

test('undo leaves a What if for its story, and each quick click on Back counts', async ({
  page,
}) => {
  await open(page, '?scenario=story-write&step=4');
  await atStep(page, 4);
  const story = await scenarioText(page);
  await burst(page, () => button(page, 'Back').click({ clickCount: 3 }));
  await atStep(page, 1);

  await open(page, '?scenario=story-write&step=what-if');
  await expect(current(page)).toContainText('What if');
  await page.keyboard.press('Control+z');
  await expect(button(page, 'Undo')).toBeHidden();
  await expect(current(page)).not.toContainText('What if');
  expect(await scenarioText(page)).toBe(story);
});

test("a reload and an undo return to a story's question", async ({ page }) => {
  await open(page, '?scenario=story-write');
  await button(page, 'Next').click();
  await reload(page);
  await atStep(page, 2);
  await expect(button(page, 'Skip')).toBeVisible();

  await burst(page, () => pressKeys(page, 'c', '2', 'Control+z'));
  await atStep(page, 2);
  await expect(button(page, 'Skip')).toBeVisible();
});

test('opening a run cancels the fault that waits for its target', async ({ page }) => {
  await open(page);
  await page.keyboard.press('c');
  await command(page, 'A follower catches up');
  await atStep(page, 1);
  await server(page, 1).click();
  await expect(heading(page)).toHaveText('n1');
});

test('a long seek holds up input only for a while, and Esc cancels it', async ({ page }) => {
  await open(page);
  await drop(page, 'crowd.toml', CROWD);
  await pressKeys(page, 'End', '1');
  await expect(heading(page)).toHaveText('n1');
  await page.keyboard.press('Escape');
  expect(await time(page)).toBeLessThan(600_000_000);
});

test('a form keeps the focus after Enter, and its steps are only offered', async ({ page }) => {
  await open(page);
  await command(page, 'c1: Workload');
  const field = panel(page).getByRole('spinbutton').first();
  await field.press('Enter');
  await expect(button(page, 'Step by step')).toBeVisible();
  await expect(field).toBeFocused();
});

isolatedTest('a field that opens takes typing before any timer or frame runs', async ({ page }) => {
  await page.clock.install();
  await openLesson(page, 'story-write');
  await command(page, 'Isolate n3');
  await expect(page.locator('[data-goal="met"]')).toHaveCount(1);
  await pauseClock(page);

  async function typeInto(name: string, text: string): Promise<void> {
    const field = page.getByRole('textbox', { name });
    await field.waitFor();
    await page.keyboard.type(text);
    await expect.soft(field).toHaveValue(text);
    await page.keyboard.press('Escape');
  }
  await page.keyboard.press('Shift+1');
  await typeInto('Command', 'SET fruit fig');
  await command(page, 'Type a Redis command');
  await typeInto('Command', 'GET fruit');
  await command(page, 'Setting: Heartbeat interval');
  await typeInto('Heartbeat interval', '20ms');
});

/** Whole lessons, each step done by the learner: with keys only, or with the mouse. */
import type { Locator, Page } from '@playwright/test';
import { commandField, expect, leader, open, settled, test } from './cluster';

const lesson = (page: Page) => page.getByRole('region', { name: 'Lesson' });
const playButton = (page: Page) => page.getByRole('button', { name: 'Play', exact: true });
/**
 * Waits for an element. The run pauses at each goal, so this presses Space if the next one only
 * asks to play.
 */
async function playUntil(page: Page, wanted: Locator): Promise<void> {
  const asksToPlay = lesson(page).locator('[data-goal="now"]', { hasText: /^\s*Play/ });
  await expect(async () => {
    if ((await playButton(page).isVisible()) && (await asksToPlay.isVisible())) {
      await playButton(page).press('Space');
      await page.locator(':focus').evaluateAll((all) => all.map((element) => element.blur()));
    }
    await expect(wanted).toBeVisible({ timeout: 1_000 });
  }).toPass({ timeout: 90_000, intervals: [0] });
}
/** Goes on to a step once the one before is done. */
async function at(page: Page, number: number): Promise<void> {
  const next = lesson(page).getByRole('button', { name: 'Next', exact: true });
  if (number > 1) {
    await playUntil(page, next);
    await page.keyboard.press('Enter');
  }
  await expect(page.locator(`[data-lesson][data-step="${number}"]`)).toBeVisible();
}
const complete = (page: Page) =>
  playUntil(page, lesson(page).getByRole('heading', { name: 'Well done' }));
/** Waits until the goal at this place of the current step is met. */
const met = (page: Page, place: number) =>
  expect(lesson(page).locator('[data-goal]').nth(place)).toHaveAttribute('data-goal', 'met', {
    timeout: 60_000,
  });

async function leads(page: Page): Promise<number> {
  await expect(leader(page)).toHaveCount(1, { timeout: 60_000 });
  return Number(await leader(page).getAttribute('data-node'));
}

test.describe('with keys only', () => {
  const press = async (page: Page, ...keys: (string | number)[]): Promise<void> => {
    for (const key of keys) await page.keyboard.press(String(key));
  };

  async function play(page: Page): Promise<void> {
    if (await playButton(page).isVisible()) await press(page, 'Space');
  }

  async function begin(page: Page, title: string): Promise<void> {
    await open(page);
    await press(page, 'Control+k');
    await expect(page.getByRole('combobox', { name: 'Find anything' })).toBeFocused();
    await page.keyboard.type(title);
    await press(page, 'Enter');
    await at(page, 1);
    await settled(page);
    await expect(playButton(page)).toBeVisible();
  }

  /** Types a command in a client's card, closes the card and plays. */
  async function send(page: Page, client: number, line: string): Promise<void> {
    await press(page, `Shift+${client}`);
    await expect(commandField(page)).toBeFocused();
    await page.keyboard.type(line);
    await press(page, 'Enter', 'Escape');
    await settled(page);
    await play(page);
  }

  test('two crashes', async ({ page }) => {
    await begin(page, 'Your turn: crash two leaders');
    await press(page, await leads(page), 'c');
    await met(page, 0);
    await play(page);
    await at(page, 2);
    const second = await leads(page);
    await press(page, second, 'c');
    await met(page, 0);
    await play(page);
    await met(page, 1);
    await press(page, second, 'c');
    await met(page, 2);
    await send(page, 2, 'GET color');
    await complete(page);
  });

  test('elections', async ({ page }) => {
    await begin(page, 'Electing a leader');
    await play(page);
    await at(page, 2);
    for (const step of [3, 4, 5]) {
      await play(page);
      await at(page, step);
    }
    await press(page, 'ArrowLeft');
    await at(page, 6);
    // The same moment in every run: the first leader has just been elected.
    await press(page, 'Home');

    for (let events = 0; events < 20; events += 1) {
      if ((await page.locator('[data-present="leader"]').count()) > 0) break;
      await press(page, 'n');
      await settled(page);
    }
    await press(page, await leads(page), 'i');
    await play(page);
    await complete(page);
  });

  test('majorities', async ({ page }) => {
    await begin(page, 'How many servers can fail?');
    const first = await leads(page);
    const [one = 0, two = 0, three = 0] = [1, 2, 3, 4, 5].filter((node) => node !== first);
    await press(page, one, 'c', two, 'i');
    await met(page, 0);
    await send(page, 1, 'SET lamp on');
    await at(page, 2);
    await press(page, three, 'i');
    await met(page, 0);
    await send(page, 1, 'set lamp off');
    await at(page, 3);
    await play(page);
    await met(page, 0);
    await press(page, 'h', one, 'c');
    await at(page, 4);
    await play(page);
    await at(page, 5);
    const now = await leads(page);
    const other = [1, 2, 3, 4, 5].find((node) => node !== now) ?? 0;
    await press(page, now, 'c', other, 'c');
    await met(page, 0);
    await send(page, 1, 'SET lamp "on again"');
    await complete(page);
  });
});

test('a leader on the smaller side, with the mouse', async ({ page }) => {
  const play = async (): Promise<void> => {
    if (await playButton(page).isVisible()) await playButton(page).click();
  };
  const breakSomething = async (name: string): Promise<void> => {
    await page.getByRole('button', { name: 'Break something' }).click();
    await page.getByRole('menuitem', { name }).click();
  };
  const partition = async (...side: number[]): Promise<void> => {
    await breakSomething('Partition');
    for (const node of side) await page.locator(`[data-node="${node}"]`).click();
    await page.getByRole('button', { name: 'Partition', exact: true }).click();
  };
  const ask = async (client: number, line: string, server?: string): Promise<void> => {
    await page.locator(`[data-client="${client}"]`).click();
    await commandField(page).fill(line);
    if (server) await page.getByRole('combobox', { name: 'Server to ask' }).selectOption(server);
    await page.getByRole('button', { name: 'Send', exact: true }).click();
    await play();
  };

  await open(page);
  await page.getByRole('button', { name: /^Flotilla/ }).click();
  await page.locator('[data-subject-id="partitions"]').click();
  await at(page, 1);
  await ask(1, 'SET color red');
  await at(page, 2);
  const old = await leads(page);
  const [beside = 0, ...majority] = [1, 2, 3, 4, 5].filter((node) => node !== old);
  await partition(old, beside);
  await at(page, 3);
  await play();
  await met(page, 0);
  await ask(3, 'SET color blue');
  await at(page, 4);
  await ask(1, 'GET color', `n${old}`);
  await playUntil(page, lesson(page).getByRole('button', { name: 'Next', exact: true }));
  await expect(page.locator(`[data-node="${old}"]`)).toHaveAttribute('data-state', 'leader');
  await at(page, 5);
  await breakSomething('Heal network');
  await play();
  await at(page, 6);
  // Two, two and one: no side has a majority.
  await settled(page);
  await partition(old, beside);
  await partition(...majority.slice(0, 1));
  await met(page, 0);

  for (const node of majority) {
    await expect(page.locator(`[data-node="${node}"]`)).not.toHaveAttribute('data-state', 'down');
  }
  await play();
  await complete(page);
});

/** Undo and Redo in the playground. `edits.history.spec.ts` tests that they restore each edit. */
import type { Page } from '@playwright/test';
import {
  atStep,
  choose,
  command,
  expect,
  goTo,
  notice,
  open,
  panel,
  reload,
  server,
  settled,
  test,
  time,
  title,
} from './cluster';
import { boxOf } from './position';

declare const flotilla: { toml: () => string };

async function scenarioText(page: Page): Promise<string> {
  await settled(page);
  return page.evaluate(() => flotilla.toml());
}

async function toLastStep(page: Page): Promise<void> {
  await settled(page);
  await panel(page).locator('[data-phase]').last().locator('h3 button').click();
  await settled(page);
}

async function dragMark(page: Page, name: string, pixels: number): Promise<void> {
  const before = await scenarioText(page);
  const { x, y, width, height } = await boxOf(page.locator(`[data-mark="${name}"]`));
  await page.mouse.move(x + width / 2, y + height / 2);
  await page.mouse.down();
  await page.mouse.move(x + width / 2 + pixels, y + height / 2, { steps: 3 });
  await page.mouse.up();
  expect(await scenarioText(page)).not.toBe(before);
}

test('Undo and Redo name each edit, and outlast a reload', async ({ page }) => {
  await open(page, '?scenario=leader-crash');
  await goTo(page, 2_000_000);
  const texts = [await scenarioText(page)];
  for (const edit of [
    () => command(page, 'Crash n2'),
    () => goTo(page, 3_000_000).then(() => dragMark(page, 'n2 crashed', -40)),
    () => command(page, 'Run with another seed'),
  ]) {
    await edit();
    texts.push(await scenarioText(page));
  }
  await command(page, 'Branches');
  await expect(panel(page).locator('[data-branch]')).toHaveCount(3);

  await page.keyboard.press('ControlOrMeta+z');
  await expect(notice(page)).toHaveText('Undone: changing the seed.');
  await reload(page);
  await page.keyboard.press('ControlOrMeta+z');
  await expect(notice(page)).toHaveText('Undone: moving "n2 crashed".');
  expect(await scenarioText(page)).toBe(texts[1]);
  await page.keyboard.press('ControlOrMeta+z');
  expect(await scenarioText(page)).toBe(texts[0]);

  await page.keyboard.press('ControlOrMeta+Shift+z');
  await expect(notice(page)).toHaveText('Redone: "n2 crashed".');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
  await page.keyboard.press('Control+y');
  expect(await scenarioText(page)).toBe(texts[2]);
  await title(page).click();
  await choose(page, 'Redo: changing the seed');
  expect(await scenarioText(page)).toBe(texts[3]);
});

test("an action in a story replaces the story's later actions, as one edit", async ({ page }) => {
  await open(page, '?scenario=story-figure-8&step=5');
  await atStep(page, 5);
  const story = await scenarioText(page);
  await command(page, 'Time out n2');
  await expect(notice(page)).toContainText("the story's later actions won't happen");
  await toLastStep(page);
  await expect(server(page, 2)).toHaveAttribute('data-state', 'leader');

  await page.keyboard.press('ControlOrMeta+z');
  await atStep(page, 5);
  expect(await scenarioText(page)).toBe(story);
});

test('the current step follows an action that is moved', async ({ page }) => {
  await open(page, '?scenario=leader-crash');
  await goTo(page, 700_000);
  await page.keyboard.press('1');
  await command(page, 'Take snapshot');
  await toLastStep(page);
  await dragMark(page, 'n1 took a snapshot', -15);

  // The moment shown is the last step's own, so leaving that step and returning leads to it again.
  const shown = await time(page);
  await expect(panel(page).locator('[data-phase]').last()).toHaveAttribute('aria-current', 'step');
  await panel(page).getByRole('button', { name: 'Back', exact: true }).click();
  await toLastStep(page);
  expect(await time(page)).toBe(shown);
});

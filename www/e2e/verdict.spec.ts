/** A run has one verdict: for its sender and its receiver, and in every panel. */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { EDITING_TEXT } from '../src/state/session/edit-history';
import { withoutOutdatedExpect } from '../src/state/session/legacy';
import { toFragment } from '../src/state/share/link';
import { command, drop, expect, open, panel, SMALL, server, test } from './cluster';

declare const flotilla: { toml: () => string };

const status = (page: Page) => page.locator('[data-status]');
const file = (page: Page) => page.evaluate(() => flotilla.toml());
const EXPECT = '\n[expect]\nequal = true\n';

test('an action drops the expectations, and only typed ones count again', async ({ page }) => {
  await open(page);
  await drop(page, 'equal.toml', SMALL.replace('60s', '2s') + EXPECT);
  await command(page, 'Crash n2');
  await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
  expect(await file(page)).not.toContain('[expect]');

  await command(page, 'Edit as text');
  await expect(page.getByRole('textbox', { name: 'Scenario' })).toBeFocused();
  await page.keyboard.press('ControlOrMeta+End');
  await page.keyboard.insertText(EXPECT);
  await panel(page).getByRole('button', { name: 'Run', exact: true }).click();
  await expect.poll(() => file(page)).toContain('[expect]');
  await panel(page).getByRole('button', { name: 'Close' }).click();
  await command(page, 'Go to the end');
  await expect(status(page)).toHaveText('Expectation not met');
});

test('the slow check that a scenario names fails like any other', async ({ page }) => {
  const path = new URL('../../tests/seeds/acknowledges-whole-snapshot.toml', import.meta.url);
  await open(page);
  await drop(page, 'slow.toml', await readFile(path, 'utf8'));
  await page.keyboard.press('End');
  await expect(status(page)).toHaveText('Check failed');

  await status(page).click();
  await page
    .locator('[data-rule="Stored before OK"]')
    .getByRole('button', { name: 'Why?' })
    .click();
  await expect(panel(page)).toContainText('Why did the check "Stored before OK" fail?');
});

test('a changed run of an earlier release loses its expectations, unless they were typed', () => {
  const toml = SMALL + EXPECT;
  const edit = (name: string, byHand: number[]) => ({
    name,
    added: 1,
    version: { toml, byHand, time: 0 },
  });
  const undo = [edit('n1 crashed', []), edit('n2 crashed', [1])];
  const saved = { toml, changed: true, edits: { undo, redo: [] } };

  const opened = withoutOutdatedExpect(saved);
  expect(opened.toml).toBe(SMALL);
  expect(opened.edits.undo.map(({ version }) => version.toml)).toEqual([toml, SMALL]);

  for (const kept of [
    { ...saved, changed: false },
    { ...saved, toml: `${toml}\n[exercise]\n` },
    { ...saved, edits: { undo: [edit(EDITING_TEXT, [])], redo: [] } },
  ])
    expect(withoutOutdatedExpect(kept)).toEqual(kept);
});

test("an old link from the first screen doesn't blame its sender's crash", async ({ page }) => {
  const path = new URL('../../tests/released/0.10.0/tours.json', import.meta.url);
  const [stored = ''] = (await readFile(path, 'utf8')).match(/(?<="flotilla.left": )".*"/) ?? [];
  const { toml }: { toml: string } = JSON.parse(JSON.parse(stored));
  const changed = toml
    .replace('end = "30s"', 'end = "1s"')
    .replace('actions = [\n', '$&  { at = "300ms", do = "crash", node = 1 },\n');
  expect(changed).toContain('[expect]');

  await open(page, toFragment({ toml: changed, time: 1_000_000 }));
  await expect(server(page, 1)).toHaveAttribute('data-state', 'down');
  expect(await file(page)).not.toContain('[expect]');
  await expect(status(page)).not.toContainText('Expectation');
});

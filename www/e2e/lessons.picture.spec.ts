/** What the text of a lesson talks about is drawn, and the caption tells the same. */
import type { Page } from '@playwright/test';
import { expect, open, panel, play, present, settled, test } from './cluster';

const button = (page: Page, name: string) =>
  page.getByRole('region', { name: 'Lesson' }).getByRole('button', { name, exact: true });

async function begin(page: Page, id: string): Promise<void> {
  await open(page, `?lesson=${id}`);
  await expect(page.locator('[data-rings] i').first()).toBeVisible();
  await settled(page);
}

test('a step ends on the caption of its subject, although clients go on writing', async ({
  page,
}) => {
  await begin(page, 'snapshots');
  await button(page, 'Show me').click();
  await button(page, 'Next').click();
  await expect(present(page)).toContainText(/^n\d drops \d+ old entries/);
  await page.getByRole('button', { name: 'Why?' }).click();
  await expect(panel(page)).toContainText(/Why did n\d drop \d+ old entries\?/);
  await page.keyboard.press('ArrowRight');
  await expect(present(page)).not.toContainText('drops');
});

test('while time runs, the caption names no other request than the client does', async ({
  page,
}) => {
  await begin(page, 'leader-crash');
  await play(page, 'Play').click();
  const pairs = await page.evaluate(async () => {
    const keyIn = (selector: string) =>
      /key-\d+/.exec(document.querySelector(selector)?.textContent ?? '')?.[0];
    const seen: (string | undefined)[][] = [];
    while (new Set(seen.map(([client]) => client)).size < 4) {
      await new Promise(requestAnimationFrame);
      seen.push([keyIn('[data-client="1"]'), keyIn('[data-present="asks"]')]);
    }
    return seen;
  });
  expect(pairs.filter(([client, told]) => told !== undefined && told !== client)).toEqual([]);
});

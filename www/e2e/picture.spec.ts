/** Which messages a step draws. The core's oracle checks their states and their content. */
import type { Page } from '@playwright/test';
import { chipForms } from '../src/drawing/chips';
import type { MessageView, StepMessage } from '../src/engine/core';
import { command, expect, FIRST_VISIT, open, settled, test } from './cluster';

declare const flotilla: { messages: MessageView[]; goTo: (time: number) => Promise<void> };

test.use({ ...FIRST_VISIT, reducedMotion: 'reduce' });

/** Clicks Next until the current step has this text. */
async function goToStep(page: Page, text: string): Promise<void> {
  await settled(page);
  while (!(await page.locator('[aria-current="step"]').textContent())?.includes(text)) {
    await page.locator('[data-next-step]').click();
    await settled(page);
  }
}

test('a step leaves out the heartbeats that it is not about', async ({ page }) => {
  await open(page);
  await command(page, 'Send a write');

  await goToStep(page, 'caches have applied');

  const kinds = await page.evaluate(() => flotilla.messages.map(({ kind }) => kind));
  expect(kinds).toContain('heartbeatResponse');
  await expect(page.locator('[data-message][data-kind^="heartbeat"]')).toHaveCount(0);
});

test("a snapshot's chunk says which part it is", () => {
  const snapshot = { last: 9, bytes: 10e6, chunk: { offset: 0, end: 4096 } };

  const [fullest] = chipForms({ snapshot } as StepMessage, undefined);

  expect(fullest?.at(-1)?.text).toBe('first 4.1 kB of 10.0 MB');
});

test('a blocked message goes on once its link is healed', async ({ page }) => {
  await open(page);
  await command(page, 'Isolate n1');
  await goToStep(page, 'pre-vote');
  const id = await page.locator('[data-chip="blocked"]').first().getAttribute('data-message');

  await command(page, 'Heal network');
  await settled(page);
  const messages = await page.evaluate(() => flotilla.messages);
  const arrival = messages.find((message) => message.id === Number(id))?.arrivesAt ?? 0;
  await page.evaluate((time) => flotilla.goTo(time), arrival - 1);
  await settled(page);

  await expect(page.locator(`[data-message="${id}"]:not(.blocked)`)).toBeVisible();
});

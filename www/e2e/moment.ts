/** Compares the open run with a moment that an earlier release has recorded. */
import type { Page } from '@playwright/test';
import { expect, settled } from './cluster';

/** The files also have a step number and a fingerprint, which hold only within their release. */
export interface Moment {
  time: number;
}

declare const flotilla: { time: number };

/**
 * Waits for the moment's time, and for the notice that another release has made the run. It reads
 * `window.flotilla`, which is stable, unlike the layout.
 */
export async function isAt(page: Page, moment: Moment): Promise<void> {
  // The notice needs the whole run, which takes the unoptimized core long on a busy machine.
  const notice = page.locator('[data-notice]');
  await expect(notice).toContainText(/Flotilla 0\.\d+\.0/, { timeout: 60_000 });
  await settled(page);
  await expect.poll(() => page.evaluate(() => flotilla.time)).toBe(moment.time);
}

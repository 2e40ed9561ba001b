/** Compares the open run with a moment that an earlier release has recorded. */
import type { Page } from '@playwright/test';
import { expect, settled } from './cluster';

export interface Moment {
  time: number;
  step: number;
  fingerprint: string;
}

declare const flotilla: {
  time: number;
  step: number;
  ask: (query: 'fingerprint') => Promise<string>;
};

/** Waits for the moment. It reads `window.flotilla`, which is stable, unlike the layout. */
export async function isAt(page: Page, moment: Moment): Promise<void> {
  await settled(page);
  const shown = (): Promise<Moment> =>
    page.evaluate(async () => ({
      fingerprint: await flotilla.ask('fingerprint'),
      time: flotilla.time,
      step: flotilla.step,
    }));
  await expect.poll(shown).toEqual(moment);
}

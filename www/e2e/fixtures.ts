/** The three kinds of tests in Chromium. */
import { test as base, expect, type Page } from '@playwright/test';
import { Tab } from './tab';

/** A test with a browser context of its own, whose page may tell errors to the console. */
export const loud = base.extend<object, { tab: () => Promise<Tab> }>({
  // All three kinds have it, so that one worker runs them all.
  tab: [
    async ({ browser }, use) => {
      let tab: Promise<Tab> | undefined;
      await use(() => {
        tab ??= Tab.open(browser);
        return tab;
      });
    },
    { scope: 'worker' },
  ],
});

/**
 * A test with a browser context of its own, whose page must tell no error. For what can't be taken back in a
 * shared tab: routes, scripts that run first, a clock, touch, or more tabs.
 */
export const alone = loud.extend<{ quiet: undefined }>({
  quiet: [
    async ({ page }, use) => {
      const errors: string[] = [];
      page.on('console', (message) => {
        if (message.type() === 'error') errors.push(message.text());
      });
      page.on('pageerror', (error) => errors.push(error.message));
      await use(undefined);
      expect(errors, 'errors told to the console').toEqual([]);
    },
    { auto: true },
  ],
});

/** The usual test: the same in its worker's shared tab. Panels open at once, unless it asks for `MOTION`. */
export const test = alone.extend<{ page: Page }>({
  reducedMotion: 'reduce',
  page: async ({ tab, viewport, colorScheme, reducedMotion, storageState, hasTouch }, use) => {
    if (hasTouch) throw new Error('the shared tab has no touch: use `alone` in place of `test`');
    const shared = await tab();
    await shared.receive({ viewport, colorScheme, reducedMotion, storageState });
    await use(shared.page);
    await shared.clear();
  },
});

/** Options for `test.use`. */
export const MOTION = { reducedMotion: 'no-preference' } as const;
export const FIRST_VISIT = { ...MOTION, storageState: { cookies: [], origins: [] } };

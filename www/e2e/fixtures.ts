/** The three kinds of tests in Chromium. */
import { test as base, expect, type Page } from '@playwright/test';
import { storageWith } from './browser';
import { Tab } from './tab';

/** A test with a browser context of its own, whose page may log errors to the console. */
export const testWithConsoleErrors = base.extend<object, { tab: () => Promise<Tab> }>({
  // All three kinds have this fixture, so that one worker runs them all.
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
 * A test with a browser context of its own, whose page must log no error. Use it for what can't be
 * undone in a shared tab: routes, init scripts, a clock, touch, or more tabs.
 */
export const isolatedTest = testWithConsoleErrors.extend<{ quiet: undefined }>({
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

/**
 * The usual test, which is like `isolatedTest` but runs in its worker's shared tab. Panels animate
 * only with `MOTION`.
 */
export const test = isolatedTest.extend<{ page: Page }>({
  reducedMotion: 'reduce',
  page: async ({ tab, viewport, colorScheme, reducedMotion, storageState, hasTouch }, use) => {
    if (hasTouch)
      throw new Error('the shared tab has no touch: use `isolatedTest` in place of `test`');
    const shared = await tab();
    await shared.receive({ viewport, colorScheme, reducedMotion, storageState });
    await use(shared.page);
    await shared.clear();
  },
});

/** Options for `test.use`. */
export const MOTION = { reducedMotion: 'no-preference' } as const;
export const FIRST_VISIT = { ...MOTION, storageState: { cookies: [], origins: [] } };
/** Keeps the steps closed, for tests that go on in a card or panel after an action. */
export const STEPS_OFF = { storageState: storageWith({ 'flotilla.steps': 'off' }) };

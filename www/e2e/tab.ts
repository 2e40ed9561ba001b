/**
 * The tab that the tests of one worker share. Loading the page takes longer than most tests, so its
 * scripts and its compiled core stay. All else is new for each test: components, stores, workers
 * and what the browser stores.
 */
import type { Browser, CDPSession, Page, PlaywrightTestOptions } from '@playwright/test';
import { ADDRESS } from './browser';

declare const flotillaApp: { unmount: () => Promise<void>; mount: () => void } | undefined;
declare const flotillaStop: () => void;

/** The options of a test that a tab can change. */
export type Visitor = Pick<
  PlaywrightTestOptions,
  'viewport' | 'colorScheme' | 'reducedMotion' | 'storageState'
>;

/** Runs in the page, before its scripts. */
function prepare(): void {
  // The page leaves it to the browser to end these.
  let stops: (() => void)[] = [];
  window.Worker = class extends Worker {
    constructor(...given: ConstructorParameters<typeof Worker>) {
      super(...given);
      stops.push(() => this.terminate());
    }
  };
  const repeat = window.setInterval.bind(window);
  const setInterval = (task: () => void, every: number): number => {
    const timer = repeat(task, every);
    stops.push(() => clearInterval(timer));
    return timer;
  };

  for (const target of [window, document] as EventTarget[]) {
    const listen = target.addEventListener.bind(target);
    target.addEventListener = (type, listener, options) => {
      listen(type, listener, options);
      if (type === 'pagehide' || type === 'visibilitychange')
        stops.push(() => target.removeEventListener(type, listener, options));
    };
  }
  const flotillaStop = (): void => {
    for (const stop of stops) stop();
    stops = [];
  };
  Object.assign(window, { setInterval, flotillaStop });
}

/**
 * Runs in the page. A run plays at its usual speed, but in 15 frames a second, as each is drawn in
 * software.
 */
function drawLess(): void {
  const session = Reflect.get(window, 'flotilla');
  const tick = session.tick.bind(session);
  let last = 0;
  session.tick = (now: number): void => {
    if (now - last < 60) return;
    last = now;
    tick(now);
  };
}

/** Runs in the page. Returns whether the body is as empty as before the page was shown. */
async function clear(): Promise<boolean> {
  if (typeof flotillaApp === 'undefined') return false;
  flotillaStop();
  await flotillaApp.unmount();
  localStorage.clear();
  sessionStorage.clear();
  // From this address, `goto` loads the page even if it is given only a fragment.
  history.replaceState(null, '', './?cleared');
  if (document.fullscreenElement) await document.exitFullscreen();
  const { body } = document;
  return body.style.length === 0 && body.querySelector(':not(#page, script, link)') === null;
}

export class Tab {
  /** The tabs that show nothing, by their pages. */
  static readonly #empty = new WeakSet<Page>();

  private constructor(
    readonly page: Page,
    private readonly devtools: CDPSession,
  ) {}

  static async open(browser: Browser): Promise<Tab> {
    const page = await browser.newPage();
    await page.addInitScript(prepare);
    for (const lasting of ['route', 'addInitScript'] as const) {
      page[lasting] = () => {
        throw new Error(
          `${lasting} would change later tests: use \`isolatedTest\` in place of \`test\``,
        );
      };
    }
    page.on('domcontentloaded', () => Tab.#empty.delete(page));
    const tab = new Tab(page, await page.context().newCDPSession(page));
    await tab.clear();
    return tab;
  }

  /** Shows the page at an address. Only a shared tab that is empty needs no load for that. */
  static async show(page: Page, address: string): Promise<void> {
    if (!Tab.#empty.delete(page)) {
      await page.goto(address);
      return;
    }
    await page.evaluate((to) => {
      history.replaceState(null, '', to);
      flotillaApp?.mount();
    }, address);
    await page.evaluate(drawLess);
  }

  async receive({ viewport, colorScheme, reducedMotion, storageState }: Visitor): Promise<void> {
    const { page } = this;
    if (viewport) await page.setViewportSize(viewport);
    await page.emulateMedia({ colorScheme, reducedMotion });
    const origins = typeof storageState === 'object' ? storageState.origins : [];
    await page.evaluate(
      (stored) => {
        for (const { name, value } of stored) localStorage.setItem(name, value);
      },
      origins.flatMap(({ localStorage }) => localStorage),
    );
  }

  async clear(): Promise<void> {
    const { page } = this;
    for (const event of ['console', 'pageerror', 'download', 'filechooser'])
      page.removeAllListeners(event);
    if (!(await page.evaluate(clear))) {
      await page.goto(ADDRESS);
      await page.locator('[data-node="1"]').waitFor({ timeout: 20_000 });
      if (!(await page.evaluate(clear))) throw new Error('the page leaves something behind');
    }
    await Promise.all([
      this.devtools.send('Storage.clearDataForOrigin', {
        origin: new URL(ADDRESS).origin,
        storageTypes: 'indexeddb',
      }),
      // Reset the pointer, and the place where the key Tab begins.
      page.mouse.click(0, 0),
    ]);
    Tab.#empty.add(page);
  }
}

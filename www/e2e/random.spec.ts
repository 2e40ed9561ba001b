/**
 * Random actions of a reader: none of them may lead to a script error, an empty panel or another
 * location, and their speed must not matter.
 */
import type { Page } from '@playwright/test';
import {
  burst,
  command,
  expect,
  FIRST_VISIT,
  MOTION,
  open,
  openLesson,
  panel,
  settled,
  test,
  testWithConsoleErrors,
} from './cluster';
import { generator } from './generator';
import { boxOf } from './position';

declare const flotilla: {
  playing: boolean;
  togglePlay: () => void;
  tick: () => void;
  reseed: (seed: number) => Promise<void>;
  settings: unknown[];
  toml: () => string;
  time: number;
  step: number;
  playsTo?: number;
  open: (toml: string, at: { time: number }) => Promise<boolean>;
  lastByHand?: { label: string };
};
declare const flotillaCommands: Map<string, () => unknown>;

test.use(MOTION);

/** For a longer search: `FLOTILLA_ACTIONS=1000 FLOTILLA_SEED=7`. */
const ACTIONS = Number(process.env.FLOTILLA_ACTIONS ?? 80);
const SEED = Number(process.env.FLOTILLA_SEED ?? 1);
/** The commands that leave the page or the run, or keep all processors busy. */
const LEFT_OUT = /^(open|save|find|help|home|failure|rule|bugs|fastest|reopen|cluster-\d)$/;
const CLICKABLE = `:is([data-panel]:not([data-panel="share"]), [data-lesson], .caption) button:enabled, [data-node], [data-client], [data-cached], [data-follow]`;

/** Runs a command, or without one clicks something. Returns what it did. */
const act = (page: Page, id: string | undefined, draw: number): Promise<string> =>
  page.evaluate(
    ([name, number, selector]) => {
      if (name !== undefined) {
        // Present inside the window, because the browser refuses to resize one in full screen.
        const root = document.documentElement;
        root.requestFullscreen = () => Promise.resolve();
        // The command itself would take a seed from the system.
        if (name === 'reseed') void flotilla.reseed(number);
        else flotillaCommands.get(name)?.();
        Reflect.deleteProperty(root, 'requestFullscreen');
        return name;
      }
      const all = document.querySelectorAll(selector);
      const chosen = all[number % all.length];
      chosen?.dispatchEvent(new MouseEvent('click', { bubbles: true }));
      return `"${chosen?.ariaLabel ?? chosen?.textContent?.trim()}"`;
    },
    [id, draw, CLICKABLE] as const,
  );

/** Reads where the visitor is. A link doesn't keep which action can be undone. */
const locationOf = (page: Page, isLinked = false) =>
  page.evaluate((linked) => {
    const lesson = document.querySelector<HTMLElement>('[data-lesson]');
    const steps = document.querySelector('[data-panel="story"] [aria-current="step"] h3');
    return {
      toml: flotilla.toml(),
      moment: [flotilla.time, flotilla.step],
      lesson: [lesson?.dataset.lesson, lesson?.dataset.step],
      view: new URLSearchParams(location.search).get('view'),
      step: steps?.textContent?.replace(/\(scripted\)|step \d+ of \d+/g, '').trim(),
      undo: linked ? undefined : flotilla.lastByHand?.label,
    };
  }, isLinked);

/** Keeps time still, because how far it would play depends on the machine. */
const holdTime = (page: Page): Promise<void> =>
  page.evaluate(() => {
    flotilla.tick = () => undefined;
  });

/** Leaves the page by `leave`, which must come back to the same location. */
async function comesBack(
  page: Page,
  leave: () => Promise<unknown>,
  isLinked = false,
): Promise<void> {
  const { step, ...before } = await locationOf(page, isLinked);
  await leave();
  // Another panel may have covered the steps before.
  const expected = { ...before, ...(step && { step }) };
  // A long search reaches runs of minutes, which the page has to simulate again.
  await expect(async () => {
    expect(await locationOf(page, isLinked)).toMatchObject(expected);
  }).toPass({ timeout: 120_000, intervals: [100] });
  await holdTime(page);
}

const run = (page: Page, id: string) => act(page, id, 0);

const LINES = ['set a 1', 'get a', 'incr c', 'rpush q z', 'multi', 'exec', 'oops'];

/** Types two commands key by key. The command line must get every key, and keep the focus. */
async function typeCommands(page: Page, draw: () => number): Promise<void> {
  if (await page.getByRole('menu').isVisible()) await page.keyboard.press('Escape');
  await run(page, 'prompt');
  const field = page.getByRole('textbox', { name: 'Command', exact: true });
  await field.clear();

  const [first = '', second = ''] = [0, 1].map(() => LINES[draw() % LINES.length]);
  await page.keyboard.type(`${first}\n${second}`);
  // A command that is refused stays in the field.
  await expect(field).toHaveValue(new RegExp(`^(${first})?${second}$`));
  await page.keyboard.press('Enter');
  await settled(page);
  await expect(field).toBeFocused();
  await field.blur();
}

/** Pauses the run, waits for the core, and lists what is visibly broken. */
const defectsOf = (page: Page): Promise<string[]> =>
  page.evaluate(async () => {
    const hasEmptyPanel = () => document.querySelector('[data-panel]:not([inert], :has(h1, h2))');
    if (flotilla.playing) flotilla.togglePlay();
    for (let looks = 0; looks < 5_000; looks += 1) {
      if (!document.querySelector('main[aria-busy="true"]') && !hasEmptyPanel()) {
        const text = document.body.textContent ?? '';
        return text.match(/The simulation stopped|must be an action of this run/g) ?? [];
      }
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
    return [hasEmptyPanel() ? 'an empty panel' : 'no end of work'];
  });

/** What leaves the run for a moment, or changes the page around it. */
const DETOURS: Record<string, (page: Page) => Promise<unknown>> = {
  reload: (page) => comesBack(page, () => page.reload()),
  link: (page) =>
    comesBack(
      page,
      async () => {
        // The link of a comparison has its settings in the place of a moment.
        if (page.url().includes('view=compare')) return;
        if ((await page.locator('[data-panel="share"]').count()) === 0) await run(page, 'share');
        await page.getByRole('button', { name: /^Copy link/ }).dispatchEvent('click');
        await page.waitForURL(/#s1=/);
        const link = page.url();
        await page.evaluate(() => addEventListener('pagehide', () => sessionStorage.clear()));
        await page.goto('about:blank');
        await page.goto(link);
      },
      true,
    ),
  'Home and Back': (page) =>
    comesBack(page, async () => {
      await run(page, 'home');
      await page.waitForURL(/home/);
      await page.goBack();
    }),
  'another story and Back': (page) =>
    comesBack(page, async () => {
      await command(page, 'The leader crashes');
      await page.waitForURL(/story-crash/);
      await settled(page);
      await page.goBack();
    }),
  phone: (page) => page.setViewportSize({ width: 390, height: 780 }),
  desktop: (page) => page.setViewportSize({ width: 1280, height: 800 }),
};
/** One action in so many is a detour, and another one is typing. */
const DETOUR_EVERY = 16;

async function trustTheSnapshot(page: Page): Promise<void> {
  await open(page, '?scenario=another-life');
  for (const name of ['Go to the recovery', 'Next', 'Next', 'What if it trusted the snapshot?']) {
    await panel(page).getByRole('button', { name }).click();
    await settled(page);
  }
  await expect(page.getByText('The injected bug is on in this branch.')).toBeVisible();
}

const STARTS: Record<string, (page: Page) => Promise<void>> = {
  'a lesson': (page) => openLesson(page, 'story-write'),
  'a story': (page) => open(page, '?scenario=lost-lock'),
  'a branch': trustTheSnapshot,
};

for (const [place, [name, start]] of Object.entries(STARTS).entries()) {
  test(`random actions in ${name} lead to no error, and keep the location`, async ({ page }) => {
    test.setTimeout(ACTIONS * 2_000);
    const errors: string[] = [];
    page.on('pageerror', (error) => errors.push(error.message));
    await start(page);
    await holdTime(page);
    const all = await page.evaluate(() => [...flotillaCommands.keys()]);
    const ids = all.filter((id) => !LEFT_OUT.test(id));
    const draw = generator(SEED * 1_000 + place);
    const done = [] as string[];
    while (done.length < ACTIONS) {
      // Why? reads the most of a run, so it is asked more often.
      const choices = [
        'why',
        undefined,
        undefined,
        ...[0, 1, 2].map(() => ids[draw() % ids.length]),
      ];
      if ((done.length + 1) % DETOUR_EVERY === 0) {
        const detours = Object.entries(DETOURS);
        const [name = '', detour] = detours[draw() % detours.length] ?? [];
        done.push(name);
        await test.step(`after ${done.slice(-DETOUR_EVERY).join(', ')}`, async () =>
          detour?.(page));
      } else if (done.length % DETOUR_EVERY === DETOUR_EVERY / 2) {
        done.push('typing');
        await test.step(`after ${done.slice(-DETOUR_EVERY).join(', ')}`, () =>
          typeCommands(page, draw));
      } else done.push(await act(page, choices[draw() % choices.length], draw()));

      const defects = [...(await defectsOf(page)), ...errors];
      expect(defects, `after ${done.slice(-2 * DETOUR_EVERY).join(', ')}`).toEqual([]);
    }
  });
}

/** Where the gestures of a burst click. A click on the clock only leaves the command line. */
const TARGETS: Record<string, string> = {
  Next: '[data-next-step]',
  Back: '[data-panel="story"] footer button:text-is("Back")',
  Undo: 'button[aria-label="Undo"]',
  n2: '[data-node="2"] .focus',
  clock: 'output[data-time]',
};
/** Each gesture is a list of keys and names of `TARGETS`. */
const GESTURES: readonly (readonly string[])[] = [
  ...['Next', 'Next Next', 'Back', 'Undo', 'Control+z', 'Enter', '>', '<', 'ArrowRight'],
  ...['c 1', 'c n2', 'i 1', 'z 3', 'h', ': s e t Space a Space 1 Enter clock'],
  ': i n c r Space c Enter g e t Space c Enter clock',
].map((gesture) => gesture.split(' '));
const GESTURES_PER_BURST = 8;

/** Presses a key, or clicks a target if it is there, without waiting for it to be enabled. */
async function give(page: Page, input: string): Promise<void> {
  const selector = TARGETS[input];
  if (selector === undefined) return page.keyboard.press(input);
  const [target] = await page.locator(selector).all();
  if (target === undefined) return;
  const { x, y, width, height } = await boxOf(target);
  await page.mouse.click(x + width / 2, y + height / 2);
}

test.describe('on a first visit', () => {
  test.use({ ...FIRST_VISIT, reducedMotion: 'reduce' });

  test('a burst of input ends in the same state as the same input given slowly', async ({
    page,
  }) => {
    test.setTimeout(ACTIONS * 2_000);
    await open(page);
    await holdTime(page);
    const start = await page.evaluate(() => ({ toml: flotilla.toml(), time: flotilla.time }));

    async function giveSlowly(inputs: readonly string[]): Promise<void> {
      for (const input of inputs) {
        await give(page, input);
        await settled(page);
      }
    }
    async function stateAfter(giveAll: () => Promise<void>): Promise<object> {
      await page.evaluate(({ toml, time }) => flotilla.open(toml, { time }), start);
      await command(page, 'Send a write');
      await settled(page);
      await expect(page.locator('[data-next-step]')).toBeVisible();
      await giveAll();
      const moment = await page.evaluate(() => flotilla.playsTo ?? flotilla.time);
      return { ...(await locationOf(page)), moment };
    }

    const draw = generator(SEED);
    for (let given = 0; given < ACTIONS / 5; given += GESTURES_PER_BURST) {
      const inputs = Array.from(
        { length: GESTURES_PER_BURST },
        () => GESTURES[draw() % GESTURES.length] ?? [],
      ).flat();
      // Without motion, each step is reached at once, as for a visitor who waits for it.
      await page.emulateMedia({ reducedMotion: 'reduce' });
      const slow = await stateAfter(() => giveSlowly(inputs));
      await page.emulateMedia(MOTION);
      const fast = await stateAfter(() =>
        burst(page, async () => {
          for (const input of inputs) await give(page, input);
        }),
      );
      expect(fast, inputs.join(' ')).toEqual(slow);
    }
  });
});

test('Why? explains a moment that has two marks', async ({ page }) => {
  await trustTheSnapshot(page);
  await panel(page).getByRole('button', { name: 'Next' }).click();
  await settled(page);
  await page.keyboard.press('w');
  await expect(page.locator('[data-why]')).toBeVisible();
});

testWithConsoleErrors('a panel that fails says so, and can be closed', async ({ page }) => {
  await open(page);
  await settled(page);
  await page.evaluate(() => {
    flotilla.settings = [null];
  });
  await page.keyboard.press(',');
  await expect(panel(page).getByRole('alert')).toContainText('Your run is safe');
  await panel(page).getByRole('button', { name: 'Close' }).click();
  await page.locator('[data-status]').click();
  await expect(panel(page)).toContainText('Election Safety');
});

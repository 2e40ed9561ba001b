/** Random actions of a reader: none of them may lead to a script error or to an empty panel. */
import type { Page } from '@playwright/test';
import { expect, loud, MOTION, open, openLesson, panel, settled, test } from './cluster';

declare const flotilla: {
  playing: boolean;
  togglePlay: () => void;
  tick: () => void;
  reseed: (seed: number) => Promise<void>;
  settings: unknown[];
};
declare const flotillaCommands: Map<string, () => unknown>;

test.use(MOTION);

const ACTIONS = 120;
/** For a longer search: `FLOTILLA_SEED=7`. */
const SEED = Number(process.env.FLOTILLA_SEED ?? 1);
/** The commands that leave the page or the run, or keep all processors busy. */
const LEFT_OUT = /^(open|save|find|help|home|failure|rule|bugs|fastest|reopen|cluster-\d)$/;
const CLICKABLE = `:is([data-panel]:not([data-panel="share"]), [data-lesson], .caption) button:enabled, [data-node], [data-client], [data-cached], [data-follow]`;

/** Park and Miller's generator. */
function generator(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state;
  };
}

/** Runs a command, or without one clicks something. Returns what it did. */
const act = (page: Page, id: string | undefined, draw: number): Promise<string> =>
  page.evaluate(
    ([name, number, selector]) => {
      if (name !== undefined) {
        // The command itself would take a seed from the system.
        if (name === 'reseed') void flotilla.reseed(number);
        else flotillaCommands.get(name)?.();
        return name;
      }
      const all = document.querySelectorAll(selector);
      const chosen = all[number % all.length];
      chosen?.dispatchEvent(new MouseEvent('click', { bubbles: true }));
      return `"${chosen?.ariaLabel ?? chosen?.textContent?.trim()}"`;
    },
    [id, draw, CLICKABLE] as const,
  );

async function trustTheSnapshot(page: Page): Promise<void> {
  await open(page, '?scenario=another-life');
  for (const name of ['Go to the recovery', 'Next', 'Next', 'What if it trusted the snapshot?']) {
    await panel(page).getByRole('button', { name }).click();
    await settled(page);
  }
  await expect(page.getByText('The known bug is on in this branch.')).toBeVisible();
}

const STARTS: Record<string, (page: Page) => Promise<void>> = {
  'a lesson': (page) => openLesson(page, 'story-write'),
  'a story': (page) => open(page, '?scenario=lost-lock'),
  'a branch': trustTheSnapshot,
};

for (const [place, [name, start]] of Object.entries(STARTS).entries()) {
  test(`random actions in ${name} lead to no error and no empty panel`, async ({ page }) => {
    const errors: string[] = [];
    page.on('pageerror', (error) => errors.push(error.message));
    await start(page);
    // How far it would play depends on the machine.
    await page.evaluate(() => {
      flotilla.tick = () => undefined;
    });
    const all = await page.evaluate(() => [...flotillaCommands.keys()]);
    const ids = all.filter((id) => !LEFT_OUT.test(id));
    const [draw, done] = [generator(SEED * 1_000 + place), [] as string[]];
    while (done.length < ACTIONS) {
      // Why? reads the most of a run, so it is asked more often.
      const choices = [
        'why',
        undefined,
        undefined,
        ...[0, 1, 2].map(() => ids[draw() % ids.length]),
      ];
      done.push(await act(page, choices[draw() % choices.length], draw()));
      await page.evaluate(() => flotilla.playing && flotilla.togglePlay());
      await settled(page);
      const after = `after ${done.join(', ')}`;
      await expect(page.locator('[data-panel]:not([inert], :has(h1, h2))'), after).toHaveCount(0);
      await expect(page.getByText('The simulation stopped'), after).toHaveCount(0);
      expect(errors, after).toEqual([]);
    }
  });
}

test('Why? explains a moment that has two marks', async ({ page }) => {
  await trustTheSnapshot(page);
  await panel(page).getByRole('button', { name: 'Next' }).click();
  await expect(panel(page).getByRole('button', { name: 'Done' })).toBeVisible();
  await page.keyboard.press('w');
  await expect(page.locator('[data-why]')).toBeVisible();
});

loud('a panel that fails says so, and can be closed', async ({ page }) => {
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

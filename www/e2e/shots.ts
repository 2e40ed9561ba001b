/**
 * Pictures of the built page. `npm run shots` makes those of the documents. `npm run shots:all`
 * writes the main states at three widths in both themes into SHOTS_FOLDER, for a review.
 */
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, type Page, test } from '@playwright/test';
import { CHAPTER_HEIGHT } from '../src/state/share/frame';
import { encode, recordMotion } from './animation';
import {
  atStep,
  card,
  command,
  FIRST_VISIT,
  leader,
  open,
  openHome,
  pauseClock,
  server,
  settled,
  stepUntil,
} from './cluster';
import { boxOf } from './position';

const SIZES = [
  { width: 390, height: 844 },
  { width: 1280, height: 800 },
  { width: 2560, height: 1440 },
];
type Size = (typeof SIZES)[number];

async function visit(browser: Browser, size: Size, theme: 'light' | 'dark'): Promise<Page> {
  const page = await browser.newPage({
    viewport: size,
    colorScheme: theme,
    reducedMotion: 'reduce',
  });
  await open(page);
  return page;
}

/** Goes on until the leader has crashed and the next one commits entries. */
async function nextLeader(page: Page): Promise<void> {
  await stepUntil(page, '[data-node="1"][data-state="down"]');
  await stepUntil(page, '[data-state="leader"]');
  await stepUntil(page, '[data-present="answered"]');
}

/** The states to look at, each reached from the one before. */
const STATES: Record<string, (page: Page) => Promise<unknown>> = {
  start: async () => undefined,
  election: (page) => stepUntil(page, '[data-state="candidate"]'),
  leader: nextLeader,
  server: async (page) => card(page, Number(await leader(page).getAttribute('data-node'))),
  disk: (page) => card(page, 3, 'Disk'),
  isolated: (page) => page.keyboard.press('i'),
  why: (page) => page.keyboard.press('w'),
  checks: (page) => page.locator('[data-status]').click(),
  client: (page) => page.keyboard.press('Shift+1'),
  logs: async (page) => {
    await page.keyboard.press('Escape');
    await page.keyboard.press('v');
  },
  sequence: (page) => page.keyboard.press('v'),
  requests: (page) => page.keyboard.press('v'),
  charts: (page) => page.keyboard.press('v'),
  summary: (page) => page.keyboard.press('v'),
  find: async (page) => {
    await page.keyboard.press('v');
    await page.keyboard.press('Control+k');
  },
  keys: async (page) => {
    await page.keyboard.press('Escape');
    await page.keyboard.press('?');
  },
  problem: async (page) => {
    await page.keyboard.press('Escape');
    await page.evaluate(() => {
      location.hash = '#s9=abc';
    });
    await page.getByRole('alert').waitFor();
  },
};

/** Pictures of the manual that begin with a plain run. */
const GUIDE: Record<string, (page: Page) => Promise<unknown>> = {
  story: async (page) => {
    await open(page, '?scenario=lost-lock');
    await page.getByText('SET with NX').waitFor();
    for (const name of ['Next', 'Next', 'Next', 'Next', 'Both']) {
      await page.getByRole('button', { name, exact: true }).click();
      await settled(page);
    }
  },
  logs: async (page) => {
    await open(page, '?scenario=story-figure-7&step=4');
    await atStep(page, 4);
    await page.locator('[data-log="5"] [data-row="removed"]').first().waitFor();
  },
  recording: async (page) => {
    await openHome(page);
    await page.getByRole('button', { name: 'A real incident' }).click();
    await page.locator('[data-mark$="restarted"]').waitFor({ state: 'attached' });
    await settled(page);
    await command(page, 'Show Cluster');
    await command(page, 'Go to a mark on the timeline');
    await page
      .getByRole('option', { name: /elected/ })
      .last()
      .click();
    await settled(page);
    await page.keyboard.press('w');
    await page.getByText('What led here').waitFor();
  },
  sequence: async (page) => {
    await nextLeader(page);
    for (const _ of ['logs', 'sequence']) await page.keyboard.press('v');
  },
};

for (const [name, arrive] of Object.entries(GUIDE)) {
  test(`docs, ${name}`, async ({ browser }) => {
    const page = await visit(browser, { width: 1280, height: 800 }, 'light');
    await arrive(page);
    await settled(page);
    // Panels and views load their code when they are first shown.
    await page.waitForTimeout(300);
    await page.screenshot({ path: `../docs/guide-${name}.png` });
    await page.close();
  });
}

/** Clicks the highlighted button until the present step has this text. */
async function followUntil(page: Page, text: string | RegExp): Promise<void> {
  await settled(page);
  while (await page.locator('[aria-current="step"]', { hasText: text }).isHidden()) {
    await page.locator('.floats .solid:enabled:visible').first().click();
    await settled(page);
  }
}

/** Clicks Next until the last step. */
async function followSteps(page: Page): Promise<void> {
  await atStep(page, 1);
  while (await page.locator('[data-next-step]').isEnabled()) {
    await page.locator('[data-next-step]').click();
    await settled(page);
  }
}

/** Drags the mouse once around a server. */
async function encircle(page: Page, id: number): Promise<void> {
  const { x, y, width, height } = await boxOf(server(page, id));
  const centerX = x + width / 2;
  const centerY = y + height / 2;
  for (let degrees = 0; degrees <= 360; degrees += 15) {
    const angle = (degrees * Math.PI) / 180;
    await page.mouse.move(centerX - 90 * Math.cos(angle), centerY + 90 * Math.sin(angle));
    if (degrees === 0) await page.mouse.down();
  }
  await page.mouse.up();
}

/** Follows `docs/start/page.md`, so that its pictures show the reader's own run. */
test('docs, tutorial', async ({ browser }) => {
  const page = await browser.newPage({ ...FIRST_VISIT, reducedMotion: 'reduce' });
  const click = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const shoot = async (name: string): Promise<void> => {
    await page.mouse.move(0, 0);
    await settled(page);
    await page.screenshot({ path: `../docs/guide-${name}.png` });
  };

  await open(page);
  await click('Start the tour');
  await followUntil(page, 'wins, and leads');
  await page.keyboard.press('w');
  await page.getByText('What led here').waitFor();
  await shoot('why');

  await page.keyboard.press('Control+z');
  await settled(page);
  await page.locator('[data-client="2"]').click();
  await page.keyboard.type('SET pet dog\n');
  await followSteps(page);
  await card(page, 3, 'Disk');
  await page.getByText('wal-00000001.log').first().waitFor();
  await shoot('disk');

  await encircle(page, 1);
  await followSteps(page);
  await shoot('partition');

  await followUntil(page, /sets? it aside/);
  await shoot('recovery');
  await page.close();
});

/** On GitHub, a picture stands in for each story of a chapter. It shows this step. */
const STORIES = {
  'story-write': 4,
  'story-crash': 3,
  'story-conflict': 4,
  'two-data-centers': 4,
  'story-catch-up': 3,
  'story-reconcile': 3,
  'story-read': 4,
  'paused-lock-holder': 3,
};

for (const [id, step] of Object.entries(STORIES)) {
  test(`docs, chapter with ${id}`, async ({ browser }) => {
    const viewport = { width: 720, height: CHAPTER_HEIGHT };
    const page = await browser.newPage({ viewport, reducedMotion: 'reduce' });
    await page.goto(`?embed&scenario=${id}&step=${step}`);
    await page.getByText(`step ${step} of`).waitFor();
    await settled(page);
    await page.screenshot({ path: `../docs/how/${id}.png` });
    await page.close();
  });
}

/** How long README's animation rests on each step, in milliseconds. */
const STEP_TIME = 1_400;

test('docs, README', async ({ browser }) => {
  test.slow();
  const viewport = { width: 1280, height: 800 };
  const page = await browser.newPage({ ...FIRST_VISIT, viewport });
  await page.clock.install();
  await open(page);
  await page.getByRole('button', { name: 'Start the tour' }).waitFor();
  await pauseClock(page);

  const steps = [];
  for (const name of ['Start the tour', 'Write, then crash the leader']) {
    await page.getByRole('button', { name, exact: true }).last().dispatchEvent('click');
    await atStep(page, 1);
    steps.push(await recordMotion(page, STEP_TIME));
    while (await page.getByRole('group', { name: 'Try next' }).isHidden()) {
      await page.locator('[data-next-step]').dispatchEvent('click');
      steps.push(await recordMotion(page, STEP_TIME));
    }
  }

  writeFileSync('../docs/write-and-crash.png', encode(steps.flat(), viewport));
  await page.close();
});

for (const theme of ['light', 'dark'] as const) {
  for (const size of SIZES) {
    test(`review, ${size.width} ${theme}`, async ({ browser }) => {
      const folder = process.env.SHOTS_FOLDER ?? join(tmpdir(), 'flotilla-shots');
      const page = await visit(browser, size, theme);
      for (const [at, [state, arrive]] of Object.entries(STATES).entries()) {
        await arrive(page);
        await settled(page);
        // Panels and charts load their code when they are first shown.
        await page.waitForTimeout(300);
        const name = `${String(at + 1).padStart(2, '0')}-${state}-${size.width}-${theme}.png`;
        await page.screenshot({ path: join(folder, name) });
      }
      await page.close();
    });
  }
}

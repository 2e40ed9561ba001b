/** What an earlier release has left in a browser still opens. */
import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import { ADDRESS } from './browser';
import { command, expect, isolatedTest, open, openHome, panel, settled, title } from './cluster';
import { isAt, type Moment } from './moment';

declare const flotilla: {
  scenario?: { actions: { time: number; byHand: boolean }[]; mutants: string[] };
  toml: () => string;
  undo: () => Promise<void>;
};

isolatedTest.use({ reducedMotion: 'reduce' });

const draft = (page: Page) => page.getByRole('textbox', { name: 'Scenario' });

async function readReleased(release: string, name: string) {
  const file = new URL(`../../tests/released/${release}/${name}`, import.meta.url);
  return JSON.parse(await readFile(file, 'utf8'));
}

/** The origin's storage, in Playwright's form. */
interface OriginStorage {
  localStorage: { name: string; value: string }[];
}

const stateWith = (storage: OriginStorage) => ({
  cookies: [],
  origins: [{ origin: new URL(ADDRESS).origin, ...storage }],
});

for (const release of ['0.5.0', '0.6.0', '0.7.0', '0.8.0', '0.9.0', '0.10.0']) {
  const stored = await readReleased(release, 'browser.json');
  const { moment, recent = [], sessionStorage: ofTab, ...ofOrigin } = stored;

  isolatedTest.describe(`the storage of ${release}`, () => {
    isolatedTest.use({ storageState: stateWith(ofOrigin) });

    isolatedTest('a new tab has the run, the settings and the draft', async ({ page }) => {
      await open(page);
      await isAt(page, moment);
      await expect(page.locator('html')).toHaveAttribute('data-theme', 'dark');

      await command(page, 'Shortcuts and legend');
      await expect(page.getByLabel('Use single-letter shortcuts')).not.toBeChecked();
      await page.keyboard.press('Escape');

      await command(page, 'Edit as text');
      await expect(draft(page)).toContainText('# Not run yet');
    });

    isolatedTest('a tab that is reloaded has its run and its draft', async ({ page }) => {
      await page.addInitScript((items: { name: string; value: string }[]) => {
        for (const { name, value } of items) sessionStorage.setItem(name, value);
      }, ofTab);
      await open(page);
      await expect(draft(page)).toContainText('# Not run yet');
      await isAt(page, moment);
    });

    if (recent.length === 0) return;
    isolatedTest('Home opens each saved run', async ({ page }) => {
      await open(page);
      for (const run of recent as { name: string; moment: Moment }[]) {
        await openHome(page);
        await page.getByRole('region', { name: 'Your recent runs' }).getByText(run.name).click();
        await expect(title(page)).toHaveText(run.name);
        await isAt(page, run.moment);
      }

      // This release writes the runs differently, which must not make copies of them.
      await openHome(page);
      const listed = page.getByRole('region', { name: 'Your recent runs' }).getByRole('button');
      await expect(listed).toHaveCount(recent.length);
    });
  });
}

/** What a tab has stored before a reload. */
interface SavedTab {
  address: string;
  historyState: number;
  sessionStorage: Record<string, string>;
}

/** Loads the page as a reload of that tab would, or in a new tab if there is none. */
async function load(page: Page, tab: SavedTab | undefined): Promise<void> {
  if (tab) {
    await page.addInitScript(({ historyState, sessionStorage: items }) => {
      history.replaceState(historyState, '');
      for (const [name, value] of Object.entries(items)) sessionStorage.setItem(name, value);
    }, tab);
  }
  await page.goto(`./${tab?.address ?? ''}`);
  await page.waitForFunction(() => typeof flotilla !== 'undefined' && !!flotilla.scenario);
}

/** A saved tab, and where its reload leads. */
interface SavedLocation extends SavedTab {
  what: string;
  moment: Moment;
  hasOpenSteps: boolean;
  lesson?: { id: string; step: string };
  view?: string;
  /** How many actions the run has after the visitor's last one is undone. */
  actionsAfterUndo?: number;
}

for (const release of ['0.7.0', '0.8.0', '0.9.0', '0.10.0']) {
  const locations: SavedLocation[] = await readReleased(release, 'locations.json');
  for (const saved of locations) {
    isolatedTest(`a reload restores a location of ${release} ${saved.what}`, async ({ page }) => {
      await load(page, saved);
      await isAt(page, saved.moment);

      const { lesson, view, actionsAfterUndo } = saved;
      const currentStep = page.locator('[aria-current="step"][data-phase]');
      await expect(currentStep).toHaveCount(saved.hasOpenSteps ? 1 : 0);
      if (view) await expect(page).toHaveURL(new RegExp(`[?&]view=${view}`));
      if (lesson) {
        const shown = page.locator(`[data-lesson="${lesson.id}"]`);
        await expect(shown).toHaveAttribute('data-step', lesson.step);
      }

      if (actionsAfterUndo === undefined) return;
      await page.evaluate(() => flotilla.undo());
      await expect
        .poll(() => page.evaluate(() => flotilla.scenario?.actions.length))
        .toBe(actionsAfterUndo);
    });
  }
}

/** What the visitor has changed in a run: the times of their actions, and the injected bugs. */
interface Changes {
  actionTimes: number[];
  bugs: string[];
}

/** A stored run with undo groups, and perhaps with progress in the tour. */
interface SavedProgress {
  what: string;
  moment: Moment;
  changes: Changes;
  /** The subject that the tour's next experiment completes. */
  nextSubject?: string;
  afterEachUndo: Changes[];
  /** The tab's saved state. Without it, the run continues in a new tab, from IndexedDB. */
  tab?: SavedTab;
  storage: OriginStorage;
}

async function hasChanges(page: Page, expected: Changes): Promise<void> {
  const changes = (): Promise<Changes> =>
    page.evaluate(() => {
      const { actions = [], mutants = [] } = flotilla.scenario ?? {};
      const actionTimes = actions.filter(({ byHand }) => byHand).map(({ time }) => time);
      return { actionTimes, bugs: [...mutants] };
    });
  await expect.poll(changes).toEqual(expected);
}

/** Returns the tour's completed subjects. Their stored names are stable, unlike their labels. */
const completedSubjects = (page: Page): Promise<string[]> =>
  page.evaluate(() => {
    const { tour = [] } = JSON.parse(sessionStorage.getItem('flotilla.left') ?? '{}');
    return tour.map(({ subject }: { subject: string }) => subject);
  });

/** Goes to the last step, and starts the experiment that it offers, which must be of `subject`. */
async function startNextExperiment(page: Page, subject: string): Promise<void> {
  const offer = page.locator('[data-tour-next]');
  if (!(await offer.isVisible())) await page.keyboard.press('End');
  await offer.click();
  await expect.poll(async () => (await completedSubjects(page)).at(-1)).toBe(subject);
  await settled(page);
}

for (const release of ['0.8.0', '0.9.0', '0.10.0']) {
  const progress: SavedProgress[] = await readReleased(release, 'progress.json');
  for (const { what, moment, changes, nextSubject, afterEachUndo, tab, storage } of progress) {
    isolatedTest.describe(`the progress of ${release}`, () => {
      isolatedTest.use({ storageState: stateWith(storage) });

      isolatedTest(what, async ({ page }) => {
        await load(page, tab);
        await isAt(page, moment);
        await hasChanges(page, changes);

        if (nextSubject) {
          await startNextExperiment(page, nextSubject);
          await page.evaluate(() => flotilla.undo());
          await hasChanges(page, changes);
        }

        for (const remaining of afterEachUndo) {
          await page.evaluate(() => flotilla.undo());
          await hasChanges(page, remaining);
        }
      });
    });
  }
}

/** A tour that the visitor has left at one of its experiments. */
interface SavedTour extends Omit<SavedProgress, 'afterEachUndo'> {
  /** The experiment's number, from 1, as links have it. */
  experiment: number;
  /** The subjects up to that experiment's. */
  completed: string[];
  /** Whether its steps were left open. Otherwise the visitor asks to continue the tour. */
  hasOpenSteps: boolean;
}

/** Returns the number of the open experiment. It reads a link, which is stable, unlike headings. */
async function openExperiment(page: Page): Promise<number> {
  await settled(page);
  await page.getByRole('button', { name: 'Share' }).click();
  await page.getByRole('button', { name: 'Copy link' }).click();
  await expect(page.getByText('Link copied')).toBeVisible();
  const link = await page.evaluate(() => navigator.clipboard.readText());
  await page.keyboard.press('Escape');
  return Number(/&p=tour\.(\d+)/.exec(link)?.[1]);
}

for (const release of ['0.9.0', '0.10.0']) {
  const tours: SavedTour[] = await readReleased(release, 'tours.json');
  for (const tour of tours) {
    isolatedTest.describe(`a saved tour of ${release}`, () => {
      isolatedTest.use({ storageState: stateWith(tour.storage) });

      isolatedTest(tour.what, async ({ page }) => {
        await load(page, tour.tab);
        await isAt(page, tour.moment);
        if (!tour.hasOpenSteps) await command(page, 'Continue the tour');
        await hasChanges(page, tour.changes);
        expect(await openExperiment(page)).toBe(tour.experiment);

        const { completed, nextSubject } = tour;
        if (nextSubject) await startNextExperiment(page, nextSubject);
        await expect
          .poll(() => completedSubjects(page))
          .toEqual(nextSubject ? [...completed, nextSubject] : completed);
      });
    });
  }
}

/** The storage of a visitor who has completed these subjects of the course. */
const course: { done: string[]; storage: OriginStorage } = await readReleased(
  '0.10.0',
  'course.json',
);

isolatedTest.describe('the course progress of 0.10.0', () => {
  isolatedTest.use({ storageState: stateWith(course.storage) });

  isolatedTest('Home marks the completed subjects, and no others', async ({ page }) => {
    await open(page);
    await openHome(page);
    const done = page.locator('[data-subject-id]').filter({ has: page.getByLabel('done') });
    await expect(done).toHaveCount(course.done.length);
    for (const id of course.done)
      await expect(done.and(page.locator(`[data-subject-id="${id}"]`))).toBeVisible();
  });
});

/** A run's seed, and what the visitor has changed in it. */
interface Version {
  seed: number;
  changes: Changes;
}

/** A run with edits to undo and to redo, and the version to which each step leads. */
const edits: {
  opened: Version;
  steps: (Version & { direction: 'undo' | 'redo' })[];
  tab: SavedTab;
  storage: OriginStorage;
} = await readReleased('0.11.0', 'edits.json');

async function isVersion(page: Page, { seed, changes }: Version): Promise<void> {
  await expect.poll(() => page.evaluate(() => flotilla.toml())).toContain(`seed = ${seed}\n`);
  await hasChanges(page, changes);
  await settled(page);
}

isolatedTest.describe('the edit history of 0.11.0', () => {
  isolatedTest.use({ storageState: stateWith(edits.storage) });

  for (const [where, tab] of [
    ['after a reload', edits.tab],
    ['in a new tab', undefined],
  ] as const) {
    isolatedTest(`Undo and Redo reach each version ${where}`, async ({ page }) => {
      await load(page, tab);
      await isVersion(page, edits.opened);
      for (const step of edits.steps) {
        await page.keyboard.press(`ControlOrMeta+${step.direction === 'undo' ? 'z' : 'Shift+z'}`);
        await isVersion(page, step);
      }
    });
  }
});

const work: OriginStorage = await readReleased('0.11.0', 'work.json');

isolatedTest.describe('the work in progress of 0.11.0', () => {
  isolatedTest.use({ storageState: stateWith(work) });

  isolatedTest('Home leads back to each piece', async ({ page }) => {
    async function continueWith(name: string): Promise<void> {
      await openHome(page);
      const list = page.getByRole('region', { name: 'In progress' });
      await list.getByRole('button', { name: /^All \d+ items$/ }).click();
      await list.getByRole('button', { name }).click();
    }
    await open(page, '?scenario=story-write');

    await continueWith('Electing a leader');
    await expect(page.locator('[data-lesson="election"][data-step="2"]')).toBeVisible();
    await continueWith('Homework 1');
    await expect(page.getByRole('combobox', { name: 'Correct answer' })).toHaveValue('n3');
    await continueWith('Edited text');
    await expect(draft(page)).toContainText('# Not run yet');
    await continueWith('Your vote rule');
    await expect(panel(page).getByRole('textbox')).toHaveValue('candidate_term >');
    await continueWith('Cause a stale read');
    await expect(page.getByLabel('No, it would wait')).toBeChecked();
    await continueWith('Comparison');
    await expect(page.getByText('Election timeout 2s to 4s').first()).toBeVisible();
  });
});

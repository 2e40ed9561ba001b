/** The whole course, from empty storage. Other tests hold what each subject says and shows. */
import type { Page } from '@playwright/test';
import { APPLICATION, type Subject, TOPICS } from '../src/state/course/topics';
import { command, expect, FIRST_VISIT, goTo, home, open, panel, settled, test } from './cluster';

test.use({ ...FIRST_VISIT, reducedMotion: 'reduce', viewport: { width: 1280, height: 680 } });

const COURSE = TOPICS.flatMap(({ course }) => course).flatMap((subject) =>
  subject.id === 'exactly-once' ? [subject, ...Object.values(APPLICATION)] : [subject],
);
const TOLD_BY_TOUR = ['story-write', 'story-crash', 'story-catch-up', 'story-reconcile'];
const VOTE_RULE = `candidate_term >= my_term and (voted_for == none or voted_for == candidate)
  and (candidate_last_term > my_last_term
    or candidate_last_term == my_last_term and candidate_last_index >= my_last_index)`;

const ending = (page: Page) => page.locator('[data-ending]');
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

/** Presses the highlighted button until the ending. Where there is none, it asks to be shown. */
async function readToEnd(page: Page): Promise<void> {
  const highlighted = page.locator('.floats .solid:enabled:visible');
  const help = page.getByRole('button', { name: /^(Skip|Show me)$/, pressed: false });
  const way = highlighted.or(help).first();
  for (;;) {
    await expect(way).toBeVisible({ timeout: 90_000 });
    await settled(page);
    if (await ending(page).isVisible()) return;
    // A lesson's goal may be met at this very moment, and its button gone.
    await way.evaluateAll(([found]) => (found as HTMLElement | undefined)?.click());
  }
}

/** What a student must do in each exercise, beyond pressing the highlighted button. */
const SOLUTIONS: Record<string, (page: Page) => Promise<void>> = {
  'repair-the-vote': async (page) => {
    await button(page, 'Write the rule').click();
    await panel(page).getByRole('textbox').fill(VOTE_RULE.replace(/\s+/g, ' '));
    await button(page, 'Test my rule').click();
    await expect(ending(page)).toBeVisible({ timeout: 120_000 });
  },
  'predict-a-partition': async (page) => {
    const choose = async (place: number): Promise<void> => {
      await expect(button(page, 'Confirm answers')).toBeVisible();
      for (const question of await panel(page).getByRole('group').all())
        await question.getByRole('radio').nth(place).check();
    };
    // The first choices are wrong, and the second ones right.
    await choose(0);
    await readToEnd(page);
    expect(await page.evaluate(() => localStorage['flotilla.lessons'])).not.toContain('predict');
    await page.getByRole('button', { name: 'answer again' }).click();
    await choose(1);
  },
  'stale-read': async (page) => {
    await page.getByRole('radio').first().check();
    await button(page, 'Confirm answers').click();
    await command(page, 'Isolate n3');
    await goTo(page, 2_000_000);
    await command(page, 'Heal network');
  },
};

async function begin(page: Page, { kind, id }: Subject): Promise<void> {
  await expect(page.locator('.solid:visible')).toHaveText(/^Next: /);
  await page.locator('.solid:visible').click();
  await expect(page).toHaveURL(new RegExp(`${kind}=${id}`));
  await expect(ending(page)).toBeHidden();
  await settled(page);
}

test('the highlighted buttons lead through the tour, and then through every subject', async ({
  page,
}) => {
  test.slow();
  await open(page);
  await button(page, 'Start the tour').click();
  await readToEnd(page);

  for (const subject of COURSE.filter(({ id }) => !TOLD_BY_TOUR.includes(id))) {
    await test.step(subject.id, async () => {
      await begin(page, subject);
      await SOLUTIONS[subject.id]?.(page);
      await readToEnd(page);
    });
  }

  await expect(ending(page)).toContainText('You have finished the course.');
  await page.locator('.solid:visible').click();
  await expect(home(page).locator('[data-course-progress]')).toHaveText('20 of 20 done');
});

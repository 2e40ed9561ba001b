/** Present: the page for a projector. */
import {
  accessible,
  command,
  cuts,
  drop,
  expect,
  goTo,
  open,
  openLesson,
  present,
  SMALL,
  STEPS_OFF,
  server,
  test,
  time,
} from './cluster';
import { boxOf } from './position';

test.use({ ...STEPS_OFF, viewport: { width: 1920, height: 1080 } });

test('Present enlarges the run, hides the controls, and turns from step to step', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'crash.toml', `${SMALL}actions = [{ at = "1s", do = "crash", node = 1 }]\n`);
  await goTo(page, 21_000);
  const height = async (selector: string): Promise<number> =>
    (await page.locator(selector).first().boundingBox())?.height ?? 0;
  const parts = ['[data-log]', '[data-present]', '[data-client] text'];
  const before = await Promise.all(parts.map(height));

  await command(page, 'Present');
  await expect(page.getByRole('button', { name: 'Break something' })).toHaveCount(0);
  await expect(page.getByRole('group', { name: 'View' })).toHaveCount(0);
  for (const [place, part] of parts.entries())
    await expect.poll(() => height(part), part).toBeGreaterThan(1.2 * (before[place] ?? 0));
  await expect(page.locator('[data-log]').last()).toBeInViewport({ ratio: 0.99 });

  await page.keyboard.press('PageDown');
  const election = await time(page);
  await expect(present(page)).toContainText('asks for pre-votes');
  // A quick second press is not lost.
  await page.keyboard.press('PageDown');
  await page.keyboard.press('PageDown');
  expect(await time(page)).toBeGreaterThan(election);
  await expect(present(page)).toHaveText('n1 and n3 vote for n2.');
  await page.keyboard.press('PageUp');
  await page.keyboard.press('PageUp');
  await expect.poll(() => time(page)).toBe(election);
  await accessible(page, 'presenting');

  // A line that is drawn around the first server still finds its links.
  const { x, y, width, height: tall } = await boxOf(server(page, 1).locator('.focus'));
  await page.mouse.move(x - 2 * width, y + 1.25 * tall);
  await page.mouse.down();
  await page.mouse.move(x + 3 * width, y + 1.25 * tall, { steps: 8 });
  await page.mouse.up();
  await expect(cuts(page).first()).toBeAttached();

  await page.keyboard.press('Escape');
  await expect(page.getByRole('button', { name: 'Break something' })).toBeVisible();
  await expect.poll(() => height('[data-log]')).toBe(before[0]);
});

test("a story's last step shows its conclusion, and nothing that leads elsewhere", async ({
  page,
}) => {
  await open(page, '?scenario=story-figure-8&step=9');
  await command(page, 'Present');
  await page.keyboard.press('PageDown');
  await expect(page.locator('[data-learned]')).toBeInViewport({ ratio: 0.99 });
  await expect(page.getByText('These two runs are figure 8')).toBeInViewport({ ratio: 0.99 });
  await expect(page.locator('[data-ending] button')).toHaveCount(0);
  await expect(page.getByRole('textbox', { name: 'Command' })).toHaveCount(0);
});

test('a lesson opens with the cluster, and Page Down goes through its steps', async ({ page }) => {
  await page.goto('./?view=sequence&lesson=election');
  const lesson = page.locator('[data-lesson]');
  await expect(lesson).toBeVisible();
  await expect(server(page, 1)).toBeVisible();

  await command(page, 'Present');
  await page.keyboard.press('PageDown');
  await expect(lesson.getByRole('button', { name: 'Next' })).toBeVisible();

  await page.keyboard.press('PageDown');
  await expect(lesson).toHaveAttribute('data-step', '2');
  await page.keyboard.press('PageDown');
  await expect(lesson.locator('[data-goal="met"]')).toHaveCount(1);

  await page.keyboard.press('PageDown');
  await expect(lesson.getByRole('button', { name: 'Next' })).toBeVisible();
  // After a late frame, the step ends with the votes in flight, and not their requests.
  const message = page.locator('[data-kind="voteRequest"], [data-kind="voteResponse"]').first();
  await expect(message).toContainText(/my log is empty|vote, term 1/);

  await page.keyboard.press('PageUp');
  await expect(lesson).toHaveAttribute('data-step', '1');
});

test('beside a panel, a lesson shows only its goal, and leaves the cluster its room', async ({
  page,
}) => {
  await openLesson(page, 'story-write');
  await command(page, 'Present');
  await page.keyboard.press('w');
  await expect(page.locator('[data-why]')).toBeVisible();
  await expect(page.locator('[data-goal]:visible')).toHaveCount(1);
  await expect(page.locator('main')).toHaveCSS('--left', '0px');
});

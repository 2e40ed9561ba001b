/** Lessons and scenarios, from which a run is chosen. */
import {
  accessible,
  alone,
  choose,
  command,
  expect,
  fits,
  home,
  open,
  openHome,
  panel,
  play,
  server,
  test,
  time,
  title,
} from './cluster';

test('the run stands still behind it, and goes on after Esc', async ({ page }) => {
  await open(page);
  await page.keyboard.press('Space');
  await expect(play(page, 'Pause')).toBeVisible();
  await openHome(page);
  await expect(server(page, 1)).toHaveCount(0);
  // No key changes what is not shown.
  await page.keyboard.press('End');
  await page.keyboard.press('c');
  await page.keyboard.press('Escape');
  await expect(home(page)).toHaveCount(0);
  await expect(play(page, 'Pause')).toBeVisible();
  await page.keyboard.press('Space');
  expect(await time(page)).toBeLessThan(1_000_000);

  await openHome(page);
  const before = await title(page).textContent();
  await home(page)
    .getByRole('button', { name: `Continue: ${before}` })
    .click();
  await expect(play(page, 'Play')).toBeVisible();
});

alone(
  'it offers lessons that are not done, clusters of three sizes and a search',
  async ({ page }) => {
    await page.addInitScript(() => {
      const done = ['leader-crash', 'election'];
      localStorage.setItem('flotilla.lessons', JSON.stringify({ done, greeted: true }));
    });
    await open(page);
    await openHome(page);
    const lessons = page.locator('[data-entry-lesson]');
    await expect(lessons).toHaveCount(4);
    await expect(lessons.first()).toContainText('How a write is stored');

    await page.getByRole('button', { name: 'Empty cluster of 5 servers' }).click();
    await expect(home(page)).toHaveCount(0);
    await expect(page.locator('[data-node]')).toHaveCount(5);

    await openHome(page);
    await page.getByRole('button', { name: /^Find a failure/ }).click();
    await expect(page.locator('[data-panel="failure"]')).toBeVisible();
    await expect(server(page, 1)).toBeVisible();
    await panel(page).getByRole('button', { name: 'Back', exact: true }).click();
    await expect(home(page)).toBeVisible();
    // What is done by its name is shown on the stage.
    await command(page, 'Crash n2');
    await expect(server(page, 2)).toHaveAttribute('data-state', 'down');

    await openHome(page);
    await lessons.first().click();
    await expect(page.locator('[data-lesson="replication"]')).toBeVisible();
    await expect(home(page)).toHaveCount(0);
  },
);

for (const width of [360, 1280]) {
  test(`axe finds nothing, ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 800 });
    await open(page);
    await openHome(page);
    await page.getByRole('button', { name: 'All 15 lessons' }).click();
    await page.getByRole('button', { name: 'All scenarios' }).click();
    await expect(page.locator('[data-entry-lesson]')).toHaveCount(15);
    // Each lesson has a drawing.
    await expect(page.locator('[data-entry-lesson] > svg:not(:has(*))')).toHaveCount(0);
    await accessible(page);
    await fits(page);
  });
}

test('the list of all scenarios leads to the lessons', async ({ page }) => {
  await open(page);
  await page.getByRole('button', { name: /^Run: / }).click();
  await choose(page, 'Other scenarios');
  const lessons = page.getByRole('region', { name: 'Learn' });
  await expect(lessons).toHaveCount(0);
  await command(page, 'Lessons and scenarios');
  await expect(lessons).toBeVisible();
});

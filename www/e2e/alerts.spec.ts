/** Alerts are seen without opening anything, and lead to their server and its numbers. */
import {
  accessible,
  drop,
  expect,
  fits,
  leader,
  open,
  panel,
  SMALL,
  STEPS_OFF,
  server,
  stepUntil,
  test,
} from './cluster';

test.use(STEPS_OFF);

const badge = (name: string) => `[data-badge="${name}"]`;

for (const [theme, width] of [
  ['light', 390],
  ['dark', 1280],
] as const) {
  test(`crashes of two servers cause alerts, ${theme}, ${width} px`, async ({ page }) => {
    await page.emulateMedia({ colorScheme: theme });
    await page.setViewportSize({ width, height: 844 });
    await open(page);
    await drop(page, 'small.toml', SMALL);
    const status = page.locator('[data-status]');
    const alert = (name: string) => panel(page).locator(`[data-alert="${name}"]`);
    const check = async (state: string) => {
      // Keep the mouse from opening a tooltip.
      await page.mouse.move(0, 0);
      await accessible(page, state);
      await fits(page, state);
    };

    await stepUntil(page, '[data-state="leader"]');
    await expect(status).toHaveAccessibleName('All checks pass');
    const first = Number(await leader(page).getAttribute('data-node'));
    const [second, third] = [1, 2, 3].filter((id) => id !== first) as [number, number];

    await page.keyboard.press(String(second));
    await page.keyboard.press('c');
    await page.keyboard.press('Escape');
    await stepUntil(page, badge('quorum-at-risk'));
    await expect(server(page, first).locator(badge('quorum-at-risk'))).toBeVisible();
    await expect(status).toHaveAccessibleName('2 alerts');

    await status.click();
    await expect(alert('quorum-at-risk')).toContainText(`n${first}`);
    await check('alerts');
    await alert('quorum-at-risk').click();
    await panel(page).getByRole('button', { name: 'Metrics' }).click();
    const metric = (name: string) => panel(page).locator(`[data-metric="${name}"]`);
    await expect(metric('Leadership: Role')).toContainText('leader');
    await expect(metric('Leadership: Elections won')).toContainText('1');
    await expect(metric(`Follower n${third}: Behind`)).toContainText('entries');
    await check('the metrics of a leader');

    await page.keyboard.press('c');
    await page.keyboard.press('Escape');
    await stepUntil(page, badge('no-leader'));
    await expect(status).toHaveAccessibleName('1 alert');
    await status.click();
    await expect(alert('no-leader')).toContainText(`n${third}`);
    await expect(alert('no-leader')).toHaveClass(/critical/);
    await page.keyboard.press('Escape');

    await page.keyboard.press(String(first));
    await page.keyboard.press('c');
    await stepUntil(page, '[data-state="leader"]');
    await expect(page.locator(badge('no-leader'))).toHaveCount(0);
  });
}

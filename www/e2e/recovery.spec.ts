/** The log strip, and the steps of a recovery. `core/view` tests what each case draws and says. */
import type { Page } from '@playwright/test';
import {
  accessible,
  caption,
  card,
  choose,
  command,
  drop,
  expect,
  fits,
  goTo,
  MOTION,
  open,
  panel,
  play,
  SMALL,
  scenario,
  server,
  settled,
  test,
  time,
} from './cluster';

test.use(MOTION);

const row = (page: Page, kind: string) => page.locator(`[data-log="3"] [data-row="${kind}"]`);
const phase = (page: Page) => page.locator('[data-phase][aria-current="step"]');
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true });

test('a recovery has three stages, and each changes the picture', async ({ page }) => {
  await open(page, '?scenario=another-life');
  await button(page, 'Go to the recovery').click();
  await expect(phase(page)).toContainText('n3 restarts, and reads its disk');
  await expect(row(page, 'own').locator('[data-snapshot="1119"]')).toContainText(
    /of cluster \w{4}/,
  );
  await expect(page.locator('[data-log="1"] [data-entry="287"]')).toBeVisible();
  await expect(server(page, 3)).toHaveAttribute('data-state', 'recovering');
  await expect(page.locator('[data-mark="n3 recovers"]')).toHaveText('n3 recovers');
  await expect(page.locator('[data-log] .differs')).toHaveCount(0);

  await page.keyboard.press('ArrowRight');
  await expect(phase(page)).toContainText('n3 finds that its snapshot belongs to another cluster');
  await expect(row(page, 'own').locator('[data-snapshot="1119"].differs')).toBeVisible();
  await expect(panel(page).locator('tr.differs')).toContainText('cluster');
  await accessible(page, 'the comparison');
  await button(page, 'Show the rule').click();
  await expect(page.locator('[data-source] .answer')).toHaveText('return Owner::OtherCluster;');
  await expect(page.locator('[data-numbers]')).toContainText('snapshot to 1119 is from n3');
  await panel(page).getByRole('button', { name: 'Back' }).click();

  await button(page, 'Next').click();
  await expect(row(page, 'setAside').locator('[data-snapshot="1119"]')).toBeVisible();
  await expect(row(page, 'own')).toHaveText('no entries yet');
  await expect(page.locator('[data-head="3"]')).toHaveText(/^vote on\s*hold/);
  expect(await time(page)).toBe(12_500_000);

  await button(page, 'What if it trusted the snapshot?').click();
  await expect(row(page, 'cache').locator('[data-snapshot="1119"]')).toBeVisible();
  expect(await time(page)).toBe(12_500_000);
  await settled(page);
  await page.locator('[data-phase] h3 button').last().click();
  await expect(row(page, 'own').locator('.skipped[data-entry="287"]')).toBeVisible();
  await expect(phase(page)).toContainText("n3's cache is wrong");
  await card(page, 3);
  await expect(panel(page).locator('dl')).toContainText(/1119\s*Applied/);
  await page.keyboard.press('p');
  await expect(panel(page)).toContainText(
    /Trusts the snapshot.*Original|Original.*Trusts the snapshot/s,
  );
});

test('a scenario about recovery pauses there, at any speed', async ({ page }) => {
  await scenario(page, 'log-lost');
  await command(page, 'Maximum speed');
  await expect(phase(page)).toContainText('n3 restarts, and reads its disk');
  await expect(play(page, 'Play')).toBeVisible();
  expect(await time(page)).toBe(4_000_000);
  await expect(page.locator('[data-log="2"]'), 'a crashed server').toContainText('62 on its disk');
});

test('in any other run, the caption offers the steps, but not for an ordinary restart', async ({
  page,
}) => {
  await open(page);
  const actions = `actions = [
    { at = "1s", do = "crash", node = 3 }, { at = "1100ms", do = "restart", node = 3 },
    { at = "2s", do = "crash", node = 3 }, { at = "2s", do = "wipe_disk", node = 3 },
    { at = "2100ms", do = "restart", node = 3 },
  ]`;
  await drop(page, 'wiped.toml', SMALL + actions);
  await goTo(page, 1_100_000);
  await expect(caption(page).getByRole('button')).toHaveText(['Why?']);

  await goTo(page, 2_050_000);
  await page.keyboard.press('n');
  expect(await time(page)).toBe(2_100_000);
  await expect(panel(page)).toHaveCount(0);

  await button(page, 'Show the steps').click();
  await expect(phase(page)).toContainText('no log');
  await expect(panel(page), 'it has none').not.toContainText('trusted the snapshot');
});

test('on a phone, any server restarts with a snapshot of another cluster', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 1_000_000);
  await button(page, 'Break something').click();
  await choose(page, 'Restart with a snapshot of another cluster');
  await server(page, 3).click();
  await expect(row(page, 'disk').locator('[data-look="foreign"]')).toBeInViewport();
  await button(page, 'Next').click();
  await button(page, 'Next').click();
  await expect(row(page, 'setAside')).toContainText('nothing deleted');
  await settled(page);
  await fits(page);
});

/** The log strip while servers fail and catch up. `log-axis.spec.ts` tests its arithmetic. */
import { command, drop, expect, open, SMALL, settled, test, title } from './cluster';

const CATCH_UP = `${SMALL.replace('nodes = 3', 'nodes = 5')}actions = [
  { at = "400ms", do = "write", client = 1, keys = 50, prefix = "k" },
  { at = "520ms", do = "crash", node = 3 },
  { at = "1300ms", do = "restart", node = 3 },
]
[snapshot]
entries = 20
[raft]
trailing_entries = 0
`;

for (const width of [1280, 390]) {
  test(`the logs keep their commands during a catch-up, at ${width} px`, async ({ page }) => {
    await page.setViewportSize({ width, height: 800 });
    await open(page);
    await drop(page, 'small.toml', CATCH_UP);
    await expect(title(page)).toHaveText('Small');
    if (width === 390) await command(page, 'Show Logs');

    // At first, the logs are too short to fold, and a phone has room only for their terms.
    const begin = width === 390 ? [] : [510];
    // A phone shows the command of the newest entry, which n1 may not have yet.
    const log = width === 390 ? '[data-log]' : '[data-log="1"] .command';
    for (const millis of [...begin, 700, 1_000, 1_301, 1_350, 1_600]) {
      await page.evaluate(`flotilla.goTo(${millis * 1_000})`);
      await settled(page);
      await expect(
        page
          .locator(log)
          .filter({ hasText: /SET\s*k/ })
          .first(),
      ).toBeVisible();
    }
    await expect(page.locator('[data-log="3"] [data-snapshot]')).toBeVisible();
  });
}

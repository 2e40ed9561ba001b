/** Errors in the summary, on the timeline and in the list of commands. */

import { HEADER } from '../src/state/share/newest-level';
import { accessibleInBothThemes, command, drop, expect, fits, open, test, title } from './cluster';

const FULL_CACHE = `${HEADER}
name = "Full cache"
seed = 11
nodes = 3
end = "2s"
actions = [
  { at = "600ms", do = "send", client = 1, lines = ["RPUSH mail job:1", "SET page ${'x'.repeat(3000)}"] },
  { at = "900ms", do = "send", client = 1, lines = ["SET order ${'y'.repeat(900)}"] },
  { at = "1200ms", do = "send", client = 1, lines = ["SET order ${'y'.repeat(900)}"] },
]
[cache]
policy = "noeviction"
maxmemory = 4400
`;

test('errors stand in the chart and on the timeline, and lead to their commands', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'full.toml', FULL_CACHE);
  await expect(title(page)).toHaveText('Full cache');
  await page.keyboard.press('End');
  await command(page, 'Show Summary');
  const summary = page.getByRole('region', { name: 'Incidents' });
  await expect(summary.getByRole('heading', { level: 2 })).toContainText('2 commands failed');
  await expect(summary.locator('rect.failed')).toHaveCount(2);
  await expect(page.locator('[data-mark="2 errors"]')).toHaveText('2 errors');
  await fits(page);
  await accessibleInBothThemes(page);

  await summary.getByRole('button', { name: '2 commands failed' }).click();
  await expect(page.locator('tbody tr')).toHaveText([/SET order.*OOM/s, /SET order.*OOM/s]);
  await page.getByRole('button', { name: '2 commands failed' }).click();
  await page.getByRole('searchbox').fill('job:1');
  await expect(page.getByText('At the end, job:1 is in the list mail.')).toBeVisible();
});

/** The event log, for other programs. */
import { readFile } from 'node:fs/promises';
import { drop, expect, open, SMALL, step, stepUntil, test } from './cluster';

test('the event log is saved as lines of JSON, with the causes of each event', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await stepUntil(page, '[data-state="leader"]');
  await page.getByRole('button', { name: 'Share' }).click();
  const saved = page.waitForEvent('download');
  await page.getByRole('button', { name: 'Save log' }).click();
  const download = await saved;
  expect(download.suggestedFilename()).toBe('small.jsonl');

  const lines = (await readFile(await download.path(), 'utf8')).trimEnd().split('\n');
  const events = lines.map((line) => JSON.parse(line) as Record<string, unknown>);
  expect(events.at(-1)?.step).toBe(await step(page));
  const elected = events.find((event) => event.kind === 'leader');
  expect(elected?.rule).toEqual({
    name: 'Election by majority',
    source: 'Raft paper, section 5.2',
  });
  expect(events.some((event) => Array.isArray(event.causes) && event.causes.length > 1)).toBe(true);
});

/** A run becomes a test. `core/view` tests that such a file passes. */
import { readFile } from 'node:fs/promises';
import { HEADER } from '../src/state/share/newest-level';
import {
  alertOf,
  card,
  drop,
  expect,
  leader,
  open,
  STEPS_OFF,
  stepUntil,
  test,
  title,
  typeRequest,
} from './cluster';

test.use(STEPS_OFF);

const START = `${HEADER}
name = "Saved from the page"
about = """
A run that was played in the page and saved as a test: the leader crashes, a client writes to the next one,
and the first restarts."""
seed = 5
end = "6s"
nodes = 3
`;

test('a run is saved as a test with its actions, and with what is true at its end', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'begun.toml', START);
  await expect(title(page)).toHaveText('Saved from the page');

  await stepUntil(page, '[data-state="leader"]');
  const first = (await leader(page).getAttribute('data-node')) ?? '';
  await page.keyboard.press(first);
  await page.keyboard.press('c');
  await expect(leader(page)).toHaveCount(0);

  await stepUntil(page, '[data-state="leader"]');
  await typeRequest(page, 'SET colour blue');
  await page.keyboard.press('Enter');
  await page.keyboard.press('Escape');
  await card(page, Number(first));
  for (let steps = 0; steps < 30; steps += 1) await page.keyboard.press('ArrowRight');
  await page.keyboard.press('c');
  await expect(page.locator(`[data-node="${first}"][data-state="down"]`)).toHaveCount(0);

  await page.getByRole('button', { name: 'Share' }).click();
  await page.getByRole('button', { name: 'Save as test' }).click();
  const panel = page.getByRole('region', { name: 'Test' });
  await expect(panel.getByText('one leader in the highest term')).toBeVisible();
  await expect(panel.getByText('colour = blue on every running member')).toBeVisible();
  await expect(panel.getByText('tests/scenarios/')).toBeVisible();
  await expect(panel.getByText('"saved-from-the-page",')).toBeVisible();
  await expect(panel.getByText('cargo xtask bless')).toBeVisible();
  const saved = page.waitForEvent('download');
  await panel.getByRole('button', { name: 'Save saved-from-the-page.toml' }).click();
  const download = await saved;
  expect(download.suggestedFilename()).toBe('saved-from-the-page.toml');
  const text = await readFile(await download.path(), 'utf8');
  expect(text).toContain(`${HEADER}\nname = "Saved from the page"`);
  expect(text.match(/(?<=do = ")\w+/g)).toEqual(['crash', 'redis', 'restart']);
  const expected = text.split('[expect]')[1];
  for (const line of ['leader = true', 'answered = true', 'equal = true', 'colour = "blue"'])
    expect(expected).toContain(line);
});

test('the page explains that a run is too long for a test', async ({ page }) => {
  await open(page);
  const endless = START.replace('"6s"', '"604800s"');
  await drop(page, 'endless.toml', endless);
  await page.getByRole('button', { name: 'Share' }).click();
  await page.getByRole('button', { name: 'Save as test' }).click();
  await expect(alertOf(page)).toHaveText(/end .* within 200000 steps/, { timeout: 100_000 });
});

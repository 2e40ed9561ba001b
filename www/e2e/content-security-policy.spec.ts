/** The page loads nothing but its own files, under a strict content policy. */
import type { Page } from '@playwright/test';
import {
  card,
  drop,
  expect,
  isolatedTest,
  open,
  SMALL,
  server,
  stepUntil,
  test,
  testWithConsoleErrors,
} from './cluster';
import { Host } from './host';

/** What the policy has refused, as the browser reports it. */
async function watch(page: Page): Promise<() => Promise<string[]>> {
  await page.addInitScript(() => {
    const refused: string[] = [];
    Object.assign(window, { refused });
    document.addEventListener('securitypolicyviolation', (event) => {
      refused.push(`${event.effectiveDirective} ${event.blockedURI} ${event.sourceFile}`);
    });
  });
  return () => page.evaluate(() => (window as Window & { refused?: string[] }).refused ?? []);
}

test('the policy allows no inline code or style, and no other origin', async ({ page }) => {
  await open(page);
  const policy = await page
    .locator('meta[http-equiv="Content-Security-Policy"]')
    .getAttribute('content');
  expect(policy).toContain("default-src 'none'");
  expect(policy).toContain("script-src 'self' 'wasm-unsafe-eval';");
  expect(policy).not.toContain('unsafe-inline');
  expect(policy).not.toContain("'unsafe-eval'");
  expect(policy).not.toMatch(/https?:|\*/);
});

isolatedTest(
  'the policy refuses nothing that the page does, and no other origin is asked',
  async ({ page, baseURL }) => {
    const asked: string[] = [];
    page.on('request', (request) => asked.push(request.url()));
    const refused = await watch(page);
    await open(page);
    await stepUntil(page, '[data-state="leader"]');
    for (const section of ['Log', 'Cache', 'Disk', 'Members']) {
      await card(page, 1, section);
      await page.getByRole('button', { name: 'Back', exact: true }).click();
    }
    await page.keyboard.press(',');
    await expect(page.getByRole('searchbox', { name: 'Find a setting' })).toBeVisible();

    await page.keyboard.press('Escape');
    await page.keyboard.press('?');
    await expect(page.getByRole('dialog', { name: 'Shortcuts and legend' })).toBeVisible();

    await page.keyboard.press('Escape');
    await server(page, 1).click({ button: 'right' });
    await page.getByRole('menuitem', { name: 'More' }).click();
    await page.getByRole('menuitem', { name: 'Change clock' }).hover();
    await expect(page.getByRole('menuitem', { name: '5% fast' })).toBeVisible();

    await page.keyboard.press('Escape');
    await page.keyboard.press('Escape');
    await page.getByRole('button', { name: 'Share' }).click();
    const saved = page.waitForEvent('download');
    await page.getByRole('button', { name: 'Save picture' }).click();
    await saved;
    await page.getByRole('button', { name: 'Copy link' }).click();
    await expect(page.getByText('Link copied')).toBeVisible();

    await drop(page, 'small.toml', SMALL);
    await page.keyboard.press('Space');
    await stepUntil(page, '.message');
    await page.goto('./?embed');
    await expect(page.getByRole('button', { name: 'Pause', exact: true })).toBeVisible();
    expect(await refused()).toEqual([]);
    const { origin } = new URL(baseURL ?? '');
    const foreign = asked.filter((url) => /^\w+:\/\//.test(url) && new URL(url).origin !== origin);
    expect(foreign).toEqual([]);
  },
);

// The browser reports a refusal to the console, where all other tests allow no error.
testWithConsoleErrors(
  'an inline style, an inline script and another origin are refused',
  async ({ page }) => {
    await page.goto('./');
    await expect(page.locator('[data-node="1"]')).toBeVisible();
    const other = await Host.open('/');
    const refused = await page.evaluate(async (address) => {
      const seen: string[] = [];
      document.addEventListener('securitypolicyviolation', (event) => {
        seen.push(event.effectiveDirective);
      });
      const style = document.createElement('style');
      style.textContent = 'body { color: red }';
      const script = document.createElement('script');
      script.textContent = 'window.bad = 1';
      document.head.append(style, script);
      await fetch(address).catch(() => undefined);
      while (seen.length < 3) await new Promise((next) => setTimeout(next, 5));
      return { seen, bad: 'bad' in window };
    }, other.address);

    other.close();
    expect(other.asked).toEqual([]);
    expect(refused.seen.sort()).toEqual(['connect-src', 'script-src-elem', 'style-src-elem']);
    expect(refused.bad).toBe(false);
  },
);

/** Where the page can't run, it says what it needs. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AS_FILE } from './browser';
import { expect, isolatedTest, testWithConsoleErrors } from './cluster';
import { Host } from './host';

isolatedTest('a browser that is too old is told what it lacks', async ({ page }) => {
  await page.addInitScript(() => {
    Reflect.deleteProperty(Array.prototype, 'toSorted');
    WebAssembly.validate = () => false;
    CSS.supports = (condition: string) => !condition.includes(':has(');
  });
  await page.goto('./');
  await expect(page.getByRole('status')).toHaveText(
    /^Flotilla can't run in this browser: it has no WebAssembly SIMD, no ECMAScript 2023, no :has\(\) in CSS\. Use Chrome or Edge \d+/,
  );
  await expect(page.locator('[data-node]')).toHaveCount(0);
});

// The browser reports to the console that it loads no modules.
testWithConsoleErrors('a page that is opened as a file asks for a web server', async ({ page }) => {
  await page.goto(AS_FILE);
  await expect(page.getByRole('status')).toHaveText(/it needs a web server\. Run "flotilla play"/);
  await expect(page.getByRole('status')).toHaveCSS('text-align', 'center');
});

testWithConsoleErrors(
  'a frame in a sandbox names what it must be allowed, and runs with that',
  async ({ page }) => {
    const host = await Host.open('/');
    try {
      const frames = ['', 'allow-scripts', 'allow-scripts allow-same-origin'].map(
        (allowed) =>
          `<iframe src="./?embed" sandbox="${allowed}" width="400" height="480"></iframe>`,
      );
      writeFileSync(join(host.folder, 'article.html'), `<!doctype html>${frames.join('')}`);
      await page.goto(`${host.address}article.html`);
      const frame = (at: number) => page.locator('iframe').nth(at).contentFrame();
      await expect(frame(0).locator('main')).toHaveText(
        /^Flotilla can't run without JavaScript\..*"allow-scripts" and "allow-same-origin"/,
        { useInnerText: true },
      );
      await expect(frame(1).getByRole('status')).toHaveText(
        /^Flotilla can't run in this frame: .* Add "allow-same-origin"/,
      );
      await expect(frame(2).locator('[data-node="1"]')).toBeVisible();
    } finally {
      host.close();
    }
  },
);

/** The core runs in a worker: in order, and interruptible. If it stops, the run can continue. */

import { readFile } from 'node:fs/promises';
import type { Page } from '@playwright/test';
import type { CommandQueue } from '../src/state/session/command-queue.svelte';
import {
  drop,
  expect,
  open,
  pauseClock,
  SMALL,
  server,
  step,
  stepUntil,
  test,
  testWithConsoleErrors,
  time,
} from './cluster';

/** Presses a key often, before the core can answer once. */
const press = (page: Page, key: string, times: number) =>
  page.evaluate(
    ([pressed, count]) => {
      for (let at = 0; at < count; at += 1)
        document.body.dispatchEvent(new KeyboardEvent('keydown', { key: pressed, bubbles: true }));
    },
    [key, times] as const,
  );

test('keys that are pressed faster than the core answers are all obeyed, in order', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  const before = await step(page);
  await press(page, 'ArrowRight', 25);
  expect(await step(page)).toBe(before + 25);
  await press(page, 'ArrowLeft', 10);
  expect(await step(page)).toBe(before + 15);
});

test('going far ahead shows its progress, and any other command interrupts it', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'small.toml', SMALL.replace('60s', '80000s'));
  await page.keyboard.press('End');
  await expect(page.getByText('Going to 80000')).toBeVisible();
  await expect.poll(() => page.locator('[data-time]').getAttribute('data-time')).not.toBe('1000');
  await page.keyboard.press('ArrowRight');
  await expect(page.getByText('Going to')).toHaveCount(0);
  const reached = await time(page);
  expect(reached).toBeGreaterThan(1_000);
  expect(reached).toBeLessThan(80_000_000_000);
  await page.keyboard.press('ArrowLeft');
  expect(await time(page)).toBeLessThan(reached);
});

/** Makes the real core stop at the second action, as it does in a panic. */
async function breakTheSecondAction(page: Page): Promise<void> {
  const breaking = `
    const instantiate = WebAssembly.instantiate;
    let left = 1;
    WebAssembly.instantiate = async (module, imports) => {
      const instance = await instantiate(module, imports);
      const act = (...given) => {
        if (left-- > 0) return instance.exports.playground_act(...given);
        console.error('flotilla: panicked at raft: the commit index went back from 9 to 7');
        throw new WebAssembly.RuntimeError('unreachable');
      };
      return { module, instance: { exports: { ...instance.exports, playground_act: act } } };
    };`;
  await page.route('**/worker-*.js', async (route) => {
    const response = await route.fetch();
    await route.fulfill({ response, body: `${breaking}\n${await response.text()}` });
  });
}

/** The scenario, as the dialog or Ctrl S saves it. */
async function savedBy(page: Page): Promise<string> {
  const saved = page.waitForEvent('download');
  const button = page.getByRole('alertdialog').getByRole('button', { name: 'Save file' });
  if (await button.isVisible()) await button.click();
  else await page.keyboard.press('Control+s');
  return readFile(await (await saved).path(), 'utf8');
}

testWithConsoleErrors(
  'if the core panics, what broke it can be saved, and the run continues before it',
  async ({ page }) => {
    await breakTheSecondAction(page);
    await open(page);
    await drop(page, 'small.toml', SMALL);
    await stepUntil(page, '[data-state="leader"]');
    await page.keyboard.press('2');
    await page.keyboard.press('c');
    await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
    const at = await time(page);
    const shown = await step(page);
    await page.keyboard.press('3');
    await page.keyboard.press('i');

    const dialog = page.getByRole('alertdialog');
    await expect(dialog).toContainText('the commit index went back from 9 to 7');
    expect(await savedBy(page)).toMatch(/do = "crash", node = 2 .*\n.*do = "isolate", node = 3/);

    await dialog.getByRole('button', { name: 'Continue from' }).click();
    await expect(dialog).toHaveCount(0);
    await expect.poll(() => time(page)).toBe(at);
    expect(await step(page)).toBe(shown);
    await expect(server(page, 2)).toHaveAttribute('data-state', 'down');
    const kept = await savedBy(page);
    expect(kept).toContain('do = "crash", node = 2');
    expect(kept).not.toContain('isolate');
    await page.keyboard.press('ArrowRight');
    expect(await step(page)).toBe(shown + 1);
  },
);

testWithConsoleErrors('after a panic, everything can start over', async ({ page }) => {
  await breakTheSecondAction(page);
  await open(page);
  await page.keyboard.press('h');
  await page.keyboard.press('h');
  await page.getByRole('alertdialog').getByRole('button', { name: 'Start over' }).click();
  await expect(page.getByRole('alertdialog')).toHaveCount(0);
  await expect(server(page, 1)).toBeVisible();
});

testWithConsoleErrors(
  'if the worker stops answering, the run continues in another',
  async ({ page }) => {
    await page.clock.install();
    await open(page);
    await stepUntil(page, '.message');
    // Otherwise the time that the test itself takes would count, too.
    await pauseClock(page);
    const shown = await step(page);
    await page.workers()[0]?.evaluate(() => self.close());
    await page.keyboard.press('ArrowRight');
    await page.clock.runFor(9_000);
    await expect(page.getByRole('alertdialog')).toHaveCount(0);

    await page.clock.runFor(2_000);
    await expect(page.getByRole('alertdialog')).toContainText(
      'Nothing was heard from it for 10 seconds',
    );

    await page.clock.resume();
    await page.getByRole('button', { name: 'Continue from' }).click();
    await expect(page.getByRole('alertdialog')).toHaveCount(0);

    await page.clock.runFor(1_000);
    await expect.poll(() => step(page)).toBe(shown);
    await page.keyboard.press('ArrowRight');
    await expect.poll(() => step(page)).toBe(shown + 1);
  },
);

testWithConsoleErrors('if the worker fails, the page says so at once', async ({ page }) => {
  await open(page);
  await page.workers()[0]?.evaluate(() => {
    setTimeout(() => {
      throw new Error('out of memory');
    });
  });
  await expect(page.getByRole('alertdialog')).toContainText('out of memory');
  await page.getByRole('button', { name: 'Continue from' }).click();
  await expect(page.getByRole('alertdialog')).toHaveCount(0);
  await page.keyboard.press('ArrowRight');
  await expect.poll(() => step(page)).toBeGreaterThan(0);
});

test('only a page that plays asks for animation frames', async ({ page }) => {
  await open(page);
  /** Counts the animation frames that the page requests while ten go by. */
  const asked = (): Promise<number> =>
    page.evaluate(async () => {
      const ask = window.requestAnimationFrame;
      let count = 0;
      window.requestAnimationFrame = (draw) => {
        count += 1;
        return ask(draw);
      };
      for (let frame = 0; frame < 10; frame += 1) await new Promise(ask);
      window.requestAnimationFrame = ask;
      return count;
    });

  await page.keyboard.press('Space');
  await expect.poll(asked).toBeGreaterThanOrEqual(9);
  await page.keyboard.press('Space');
  await expect.poll(asked).toBe(0);
});

test('a question about a run that is replaced meanwhile gets that as its answer', async ({
  page,
}) => {
  await open(page);
  await time(page);
  const answer = await page.evaluate(async () => {
    const session = (globalThis as unknown as { flotilla: CommandQueue & { run: number } })
      .flotilla;
    const asked = session.ask('fingerprint');
    session.run += 1;
    return String(await asked);
  });
  expect(answer).toBe('Symbol(replaced)');
});

/** The tests' shared vocabulary: what a person does on the page, and sees there. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { expect, type Locator, type Page } from '@playwright/test';
import type Axe from 'axe-core';
import { HEADER } from '../src/state/share/newest-level';
import { Tab } from './tab';

declare const flotilla: { stepForward: () => Promise<void> };
declare const scheduler: {
  yield: () => Promise<void>;
  postTask: (task: () => void, options: { delay: number }) => Promise<void>;
};
declare const axe: typeof Axe;

export {
  FIRST_VISIT,
  isolatedTest,
  MOTION,
  STEPS_OFF,
  test,
  testWithConsoleErrors,
} from './fixtures';
export { expect };

/**
 * Waits for an element, and returns its `data-` attributes. The loop runs in the page, because
 * Playwright looks again only after up to half a second.
 */
function until(page: Page, selector: string): Promise<DOMStringMap> {
  return page.evaluate(async (wanted) => {
    for (let looks = 0; looks < 5_000; looks += 1) {
      const found = document.querySelector<HTMLElement>(wanted);
      if (found) return { ...found.dataset };
      // Unlike a timer, it also runs while a test has stopped the page's clock.
      await scheduler.postTask(() => undefined, { delay: 5 });
    }
    throw new Error(`nothing matches ${wanted}`);
  }, selector);
}

const SETTLED = 'html:not(:has(main[aria-label="Cluster"][aria-busy="true"]))';

export async function open(page: Page, hash = ''): Promise<void> {
  await Tab.show(page, `./${hash}`);
  await until(page, `${SETTLED} [data-node="1"]`);
}

/**
 * Holds back a file of the site. The returned function lets it through, once the page has asked for
 * it.
 */
export async function holdBack(page: Page, file: RegExp): Promise<() => Promise<void>> {
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  await page.route(file, (route) => released.then(() => route.continue()));
  const asked = page.waitForRequest(file);
  return () => asked.then(release);
}

export const leader = (page: Page) => page.locator('[data-node][data-state="leader"]');
export const server = (page: Page, id: number) => page.locator(`[data-node="${id}"]`);
/** The value that a server's cache on the stage shows for a key. */
export const cached = (page: Page, id: number, key: string): Locator =>
  page.locator(`[data-cache="${id}"] [data-cached="${key}"] .value`);
export const alertOf = (page: Page) => page.getByRole('alert');

/** Waits until everything asked of the core is done and drawn. */
export async function settled(page: Page): Promise<void> {
  await until(page, SETTLED);
}

/** Reloads the page once it has settled, and waits until it shows its run again. */
export async function reload(page: Page): Promise<void> {
  await settled(page);
  await page.reload();
  await page.locator('[data-status]').waitFor();
  await settled(page);
}

/** Gives input as fast as is possible: the core gets no request until all of it is given. */
export async function burst(page: Page, give: () => Promise<unknown>): Promise<void> {
  await settled(page);
  const release = await page.evaluateHandle(() => {
    const { postMessage } = Worker.prototype;
    const held: { worker: Worker; message: unknown }[] = [];
    Worker.prototype.postMessage = function (message: unknown) {
      held.push({ worker: this, message });
    };
    // The page gives up on a worker that stays silent.
    const keepAlive = setInterval(() => {
      held[0]?.worker.dispatchEvent(new MessageEvent('message', { data: { ready: true } }));
    }, 1_000);

    return () => {
      Worker.prototype.postMessage = postMessage;
      clearInterval(keepAlive);
      for (const { worker, message } of held) worker.postMessage(message);
    };
  });
  await give().finally(() => release.evaluate((sendAll) => sendAll()));
  await settled(page);
}

/**
 * Stops the clock that `page.clock.install` has set up. It first jumps a minute ahead, because
 * Playwright can only pause at a time that hasn't passed yet.
 */
export async function pauseClock(page: Page): Promise<void> {
  await page.clock.pauseAt(await page.evaluate(() => Date.now() + 60_000));
}

/** Opens a lesson by its address, and waits until its run has reached the lesson's moment. */
export async function openLesson(page: Page, id: string): Promise<void> {
  await Tab.show(page, `./?lesson=${id}`);
  await until(page, `${SETTLED} [data-lesson="${id}"]`);
}

const clock = (page: Page): Promise<DOMStringMap> => until(page, `${SETTLED} output[data-time]`);
export const time = async (page: Page): Promise<number> => Number((await clock(page)).time);
export const step = async (page: Page): Promise<number> => Number((await clock(page)).step);

/** What the caption says about the moment shown. */
export const present = (page: Page) => page.locator('[data-present]');
/** All of the caption, also notices. */
export const caption = (page: Page) => page.locator('.caption');
export const notice = (page: Page) => page.locator('[data-notice]');
export const cuts = (page: Page) => page.locator('[data-cut]');

/** Clicks an item of the open menu, and then one of those that it opens. */
export async function choose(page: Page, ...names: string[]): Promise<void> {
  for (const name of names) {
    const text = page.getByText(name, { exact: true });
    await page.getByRole('menuitem').filter({ has: text }).click();
  }
}

/** The name of the run. */
export const title = (page: Page) => page.locator('[data-title]');

/** The seed of the run, which its menu tells. */
export async function seed(page: Page): Promise<string> {
  await page.getByRole('button', { name: /^Run: / }).click();
  const text = await page
    .getByRole('menu')
    .getByText(/^Seed /)
    .textContent();
  await page.keyboard.press('Escape');
  return text?.slice('Seed '.length) ?? '';
}

/** The panel or card at the right. */
export const panel = (page: Page) => page.locator('[data-panel]');

/** Waits until a story is at this step, from 1, and shows its text or its question. */
export async function atStep(page: Page, number: number): Promise<void> {
  await until(page, `${SETTLED} [aria-current="step"][data-phase="${number}"] p`);
}

/** Does something by its name in Find anything. */
export async function command(page: Page, name: string): Promise<void> {
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Find anything' }).fill(name);
  // The story of a topic comes before a command that is named like it.
  const names = page.getByRole('option').locator('.grow');
  const exact = names.getByText(name, { exact: true });
  await ((await exact.count()) > 0 ? exact : names.getByText(name)).first().click();
}

/** Opens the card of a server, and one of its sections. */
export async function card(page: Page, id: number, section?: string): Promise<void> {
  await page.keyboard.press(String(id));
  await expect(panel(page).getByRole('heading', { name: `n${id}`, exact: true })).toBeVisible();
  if (section) await panel(page).getByRole('button', { name: section }).click();
}

/** The list of all chapters. */
export const home = (page: Page) => page.locator('[data-panel="home"]');

export async function openHome(page: Page): Promise<void> {
  await page.getByRole('button', { name: /^Flotilla/ }).click();
  await expect(home(page)).toBeVisible();
}

/** Opens a built-in scenario by its address, and closes its text. */
export async function scenario(page: Page, id: string): Promise<void> {
  await open(page, `?scenario=${id}`);
  await expect(
    panel(page).getByRole('region', { name: /^(About this scenario|Steps of the story)$/ }),
  ).toBeVisible();
  await panel(page).getByRole('button', { name: 'Close' }).click();
  await expect(panel(page)).toHaveCount(0);
  await settled(page);
}

/** Goes to a moment, in microseconds, as far as the scenario lasts. */
export async function goTo(page: Page, moment: number): Promise<void> {
  await page.keyboard.press('0');
  await settled(page);
  await page.getByRole('slider', { name: 'Timeline' }).fill(String(moment));
  await page.keyboard.press('0');
  await settled(page);
}

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/**
 * Asserts that axe finds no violation on the page, or in a part of it. With `rule`, it checks only
 * that rule.
 */
export async function accessible(
  page: Page,
  state?: string,
  part = 'html',
  rule?: string,
): Promise<void> {
  if (!(await page.evaluate(() => 'axe' in window))) await page.evaluate(`${AXE};undefined`);
  await until(page, `:is(${SETTLED}, ${SETTLED} *):is(${part})`);
  const told = await page.evaluate(
    async ([selector, only]) => {
      // Colors count as they are when all has faded in. Svelte begins that after a first, empty
      // animation.
      for (const _ of ['empty', 'real']) {
        for (const change of document.getAnimations())
          if (change.effect?.getTiming().iterations === 1) change.finish();
        await new Promise(requestAnimationFrame);
      }
      // The text in a drawn server or message is a part of the picture, and not its label.
      axe.configure({ rules: [{ id: 'label-content-name-mismatch', selector: ':not(svg *)' }] });
      // Only violations are read, which saves much of the time of a scan.
      const { violations } = await axe.run(selector === 'html' ? document : selector, {
        resultTypes: ['violations'],
        ...(only && { runOnly: [only] }),
      });
      return violations.map((violation) => `${violation.id}: ${violation.nodes[0]?.html}`);
    },
    [part, rule] as const,
  );
  expect(told, state).toEqual([]);
}

/** Checks accessibility in both themes, which differ only in their colors. */
export async function accessibleInBothThemes(
  page: Page,
  state?: string,
  part?: string,
): Promise<void> {
  await accessible(page, state, part);
  await page.emulateMedia({ colorScheme: 'dark' });
  await accessible(page, `${state ?? ''}, dark`, part, 'color-contrast');
  await page.emulateMedia({ colorScheme: 'light' });
}

/** Asserts that nothing is wider than the screen, once the drawing has followed its size. */
export async function fits(page: Page, state?: string): Promise<void> {
  await expect
    .poll(() => page.evaluate(() => document.documentElement.scrollWidth), { message: state })
    .toBeLessThanOrEqual(page.viewportSize()?.width ?? 0);
}

/** Returns the drawing as it stands, for comparing one moment with another. */
export async function picture(page: Page): Promise<string> {
  await settled(page);
  return page.locator('svg[aria-label="The cluster"]').evaluate((drawing) => drawing.outerHTML);
}

/** Moves the speed slider up by so many notches. */
export async function fasten(page: Page, times: number): Promise<void> {
  await page.getByRole('button', { name: / speed$/i }).click();
  await page
    .getByRole('slider', { name: 'Speed' })
    .evaluate((slider: HTMLInputElement, notches) => {
      slider.stepUp(notches);
      slider.dispatchEvent(new Event('input', { bubbles: true }));
    }, times);
  await page.keyboard.press('Escape');
}

/**
 * Goes event by event until something is seen. The loop runs in the page, which is many times
 * quicker.
 */
export async function stepUntil(page: Page, selector: string, most = 600): Promise<void> {
  await settled(page);
  const isSeen = await page.evaluate(
    async ([wanted, limit]) => {
      for (let steps = 0; steps < limit; steps += 1) {
        if (document.querySelector(wanted)) return true;
        await flotilla.stepForward();
        // The page is drawn after the command is done.
        await scheduler.yield();
      }
      return false;
    },
    [selector, most] as const,
  );
  expect(isSeen, `${selector} is seen within ${most} steps`).toBe(true);
}

/** Finds a vote request that has left its sender, so that its `.reach` can be clicked. */
export async function inFlight(page: Page): Promise<Locator> {
  const kind = '[data-message][data-kind="voteRequest"]';
  await stepUntil(page, kind);
  // The one drawn last lies on top.
  const id = await page.locator(kind).last().getAttribute('data-message');
  const message = page.locator(`[data-message="${id}"]`);
  const seen = (): Promise<boolean> =>
    message.locator('.reach').evaluate((reach) => {
      const { x, y, width, height } = reach.getBoundingClientRect();
      const top = document.elementFromPoint(x + width / 2, y + height / 2);
      return reach.parentElement?.contains(top) ?? false;
    });

  while (!(await seen())) {
    const next = (await time(page)) + 500;
    await page.getByRole('slider', { name: 'Timeline' }).fill(String(next));
    await settled(page);
  }
  return message;
}

/** The button of the time bar, which is called Play or Pause. */
export const play = (page: Page, name: 'Play' | 'Pause') =>
  page.getByRole('region', { name: 'Time' }).getByRole('button', { name, exact: true });

/** Plays until something is seen, then pauses. */
export async function playUntil(page: Page, seen: () => Promise<void>): Promise<void> {
  await page.keyboard.press('Space');
  await expect(play(page, 'Pause')).toBeVisible();
  await seen();
  await page.keyboard.press('Space');
  await expect(play(page, 'Play')).toBeVisible();
  // A frame that was asked for before the pause may still change the picture.
  await settled(page);
}

/**
 * Returns the same scenario as a file that names only this level, as those of earlier releases do.
 */
export const atLevel = (level: number, file: string): string =>
  file.replace(HEADER, `flotilla = ${level}`);

/** A scenario of the test's own: nothing happens in it but what the test does. */
export const SMALL = `${HEADER}
name = "Small"
seed = 5
end = "60s"
nodes = 3
`;

/** A cluster at work, one of whose servers is cut off. */
export const BUSY = `${HEADER}
name = "Busy"
seed = 11
end = "4s"
nodes = 5
actions = [
  { at = "400ms", do = "workload", rate = 60, keys = 40, reads_percent = 50, for = "3s" },
  { at = "2s", do = "crash", node = 3 },
  { at = "3s", do = "isolate", node = 2 },
]
`;

/** A small cache that a model advises. */
export const FULL = `${SMALL.replace('60s', '600s')}
[clients]
count = 2
[cache]
capacity_bytes = 4000
policy = "learned"
[model]
warm_up = 60
pause = "2s"
`;

/** Five servers far apart and eight busy clients: about two hundred messages are on their way. */
export const CROWD = `${HEADER}
name = "Crowd"
seed = 7
end = "600s"
nodes = 5
actions = [{ at = "500ms", do = "workload", rate = 400, keys = 500, for = "590s" }]
[network]
latency = { uniform = ["40ms", "60ms"] }
client_latency = { uniform = ["40ms", "60ms"] }
[clients]
count = 8
window = 64
`;

export async function drop(page: Page, name: string, text: string): Promise<void> {
  await page.evaluate(
    ([file, content]) => {
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([content], file, { type: 'application/toml' }));
      const event = new DragEvent('drop', { dataTransfer, bubbles: true, cancelable: true });
      document.querySelector('main')?.dispatchEvent(event);
    },
    [name, text] as const,
  );
  await settled(page);
}

/** Goes to the end of a run in which a server has trusted a snapshot of another cluster. */
export async function believe(page: Page): Promise<void> {
  await scenario(page, 'log-lost-believed');
  await page.keyboard.press('End');
  await expect(page.locator('[data-status="bad"]')).toBeVisible();
}

export const commandField = (page: Page) =>
  page.getByRole('textbox', { name: 'Command', exact: true });

/** Opens the tab Request in the card of c1, and types a command without sending it. */
export async function typeRequest(page: Page, line: string): Promise<void> {
  await page.keyboard.press('Shift+1');
  await panel(page).getByRole('button', { name: 'Request', exact: true }).click();
  await commandField(page).fill(line);
}

/** The stories that the first card links to. */
export const FIRST_STORIES = [
  { id: 'story-write', name: 'A write is replicated' },
  { id: 'story-crash', name: 'The leader crashes' },
  { id: 'story-catch-up', name: 'A follower catches up' },
  { id: 'story-reconcile', name: 'A snapshot is reconciled' },
];

/**
 * Firefox runs the page, too: the first cluster, a lesson, a link, and a message that is dragged.
 */
import { expect, test } from '@playwright/test';
import puppeteer, { type Browser, type Page } from 'puppeteer-core';
import { ADDRESS, AS_FILE } from './browser';
import { stopsMoving } from './position';

/** What the page offers to the console. */
declare const flotilla: {
  playing: boolean;
  messages: { id: number; kind: string; sentAt: number; arrivesAt: number }[];
  togglePlay: () => void;
  stepForward: () => Promise<void>;
  goTo: (time: number) => Promise<void>;
};

let firefox: Browser;
let page: Page;

// One worker runs them all, so that Firefox starts once.
test.describe.configure({ mode: 'default' });
test.beforeAll(async () => {
  const executablePath = process.env.FIREFOX_PATH ?? '/usr/bin/firefox-esr';
  const args = ['--width=1280', '--height=885'];
  const options = { executablePath, args, defaultViewport: null };
  firefox = await puppeteer.launch({ browser: 'firefox', ...options });
});
test.afterAll(() => firefox?.close());
test.beforeEach(async () => {
  const context = await firefox.createBrowserContext();
  page = await context.newPage();
  page.setDefaultTimeout(20_000);
});
// A page that stayed open would go on playing.
test.afterEach(() => page.browserContext().close());

const text = (selector: string) =>
  page
    .locator(selector)
    .map((found) => found.textContent?.trim())
    .wait();
const moment = () =>
  page
    .locator('output[data-time]')
    .map((clock) => [clock.dataset.time, clock.dataset.step])
    .wait();
const pause = () =>
  page.evaluate(() => {
    if (flotilla.playing) flotilla.togglePlay();
  });
/**
 * Clicks a button once it is enabled and stands still. Don't use Puppeteer's `::-p-aria` here: it
 * queries Firefox's accessibility tree from another process in every frame of a wait, which on a
 * busy machine delays the core's answers by many seconds.
 */
const press = (name: string): Promise<void> =>
  page
    .locator(`::-p-xpath(//button[@aria-label="${name}" or normalize-space()="${name}"])`)
    .click();

test('a first visit shows a running cluster, and its button opens the steps of a crash', async () => {
  await page.goto(ADDRESS);
  await page.locator('[data-node="1"]').wait();
  const [begun] = await moment();
  await expect.poll(async () => (await moment())[0]).not.toBe(begun);
  await press('Crash the leader');
  await page.locator('[aria-current="step"]').wait();
  await page.locator('[data-node="1"][data-state="down"]').wait();
});

test('a link opens the moment at which it was made', async () => {
  await page.goto(ADDRESS);
  await press('Crash the leader');
  await press('Resume run');
  await page.locator('[data-node][data-state="leader"]:not([data-node="1"])').wait();
  await pause();
  await press('Share');
  await press('Copy link');
  await expect.poll(() => page.evaluate(() => location.hash)).toMatch(/^#s\d+=/);

  const link = await page.evaluate(() => location.href);
  const shown = await moment();
  await page.browserContext().close();
  const other = await firefox.createBrowserContext();
  page = await other.newPage();
  await page.goto(link);
  await expect.poll(moment).toEqual(shown);
});

test('a message that is dragged aside is dropped', async () => {
  await page.goto(ADDRESS);
  await press('Crash the leader');
  await page.locator('[aria-current="step"]').wait();
  await press('Close');
  const id = await page.evaluate(async () => {
    const vote = () => flotilla.messages.find(({ kind }) => kind === 'voteRequest');
    while (vote() === undefined) await flotilla.stepForward();
    const { id = 0, sentAt = 0, arrivesAt = 0 } = vote() ?? {};
    await flotilla.goTo((sentAt + arrivesAt) / 2);
    return id;
  });

  const message = await page.waitForSelector(`[data-message="${id}"] .reach`);
  await message?.evaluate(stopsMoving);
  const box = await message?.boundingBox();
  if (!box) throw new Error('the message has no place');
  const x = box.x + box.width / 2;
  const y = box.y + box.height / 2;
  await page.mouse.move(x, y);
  await page.mouse.down();
  await page.mouse.move(x, y + 100, { steps: 6 });
  await expect.poll(() => text('p.told')).toBe('Drop');

  await page.mouse.up();
  await page.locator(`[data-message="${id}"][data-chip="lost"]`).wait();
  expect(await text('[aria-current="step"]')).toContain(`Message #${id} is dropped`);
});

test('a page that is opened as a file asks for a web server', async () => {
  await page.goto(AS_FILE);
  expect(await text('#starting')).toContain('it needs a web server');
});

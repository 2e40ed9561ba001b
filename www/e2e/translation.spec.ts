/** The page under a browser's translation. */
import type { Page } from '@playwright/test';
import { splitLiterals } from '../src/ui/literals';
import { command, expect, goTo, isolatedTest, open, settled, title } from './cluster';

/**
 * Runs in the page. As Chrome does, it replaces each text node outside SVG by two nested fonts, and
 * soon does so for new nodes. Its language is English with brackets.
 */
function translate(): void {
  const replaceAll = (): void => {
    const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
    const nodes: Node[] = [];
    while (walker.nextNode()) nodes.push(walker.currentNode);
    for (const node of nodes) {
      const parent = node.parentElement;
      if (!parent?.translate || parent.closest('svg, font') || !node.nodeValue?.trim()) continue;
      const outer = document.createElement('font');
      const inner = document.createElement('font');
      inner.textContent = `«${node.nodeValue}»`;
      outer.append(inner);
      parent.insertBefore(outer, node);
      parent.removeChild(node);
    }
  };

  let timer = 0;
  const observer = new MutationObserver(() => {
    clearTimeout(timer);
    timer = window.setTimeout(replaceAll);
  });
  observer.observe(document.body, { subtree: true, childList: true });
  replaceAll();
  document.addEventListener('show-original', () => {
    observer.disconnect();
    clearTimeout(timer);
    for (const font of document.querySelectorAll('font:has(font)'))
      font.replaceWith(font.textContent?.slice(1, -1) ?? '');
  });
}

const textOf = (page: Page): Promise<string> =>
  page.evaluate(() => document.body.textContent?.replace(/[«»]/g, '').replace(/\s+/g, ' ') ?? '');

const click = (page: Page, name: string): Promise<void> =>
  page
    .getByRole('button', { name: new RegExp(`^«?\\s*${name}\\s*»?$`) })
    .first()
    .click();

/**
 * Does the same in a translated page and in another, and after each action expects the same text in
 * both.
 */
async function expectSameTexts(
  [page, original]: [Page, Page],
  address: string,
  actions: ((page: Page) => Promise<unknown>)[],
): Promise<void> {
  for (const tab of [original, page]) await open(tab, address);
  await page.evaluate(translate);
  for (const action of actions) {
    const before = await textOf(original);
    for (const tab of [original, page]) {
      await action(tab);
      await settled(tab);
    }
    await expect.poll(() => textOf(original)).not.toBe(before);
    await expect(async () => expect(await textOf(page)).toBe(await textOf(original))).toPass({
      timeout: 10_000,
    });
  }

  await expect(page.locator('[data-status]')).toContainText('«');
  const wronglyTranslated = page.locator('font font', { hasText: /\b([nc]\d|SET|GET)\b/ });
  await expect(wronglyTranslated).toHaveText([]);
}

const nextStep = (page: Page): Promise<void> => click(page, 'Next');

/** `original` has a context of its own, because tabs of one context continue each other's run. */
const test = isolatedTest.extend<{ original: Page }>({
  reducedMotion: 'reduce',
  original: async ({ browser }, use) => {
    const original = await browser.newPage({ reducedMotion: 'reduce' });
    await use(original);
    await original.close();
  },
});

test('a translated story stays true, and so does the next one', async ({ page, original }) => {
  await expectSameTexts([page, original], '?scenario=story-crash', [
    nextStep,
    (tab) => tab.keyboard.press('End'),
    async (tab) => {
      await tab.keyboard.press('Control+k');
      await tab.getByRole('combobox').fill('Two clients want one lock');
      await expect(tab.getByRole('option').first()).toContainText('Two clients want one lock');
      await tab.keyboard.press('Enter');
      await expect(title(tab)).toContainText('Two clients want one lock');
    },
    (tab) => tab.keyboard.press('End'),
  ]);
  await expect(page.locator('[data-status]')).toHaveText('«Check failed»');
  await page.evaluate(() => document.dispatchEvent(new Event('show-original')));
  await goTo(page, 0);
  await expect(page.locator('[data-status]')).toHaveText('Injected bug is on');
});

test('a translated lesson stays true, and its sentences are whole', async ({ page, original }) => {
  await expectSameTexts([page, original], '?lesson=election', [
    async (tab) => {
      await click(tab, 'Show me');
      await nextStep(tab);
    },
    (tab) => click(tab, 'Hint'),
  ]);
  await expect(
    page.locator('font font', { hasText: /needs one yes besides its own/ }),
  ).toBeVisible();
});

test('a translated summary stays true', async ({ page, original }) => {
  await expectSameTexts([page, original], '?scenario=leader-failure-under-load', [
    (tab) => tab.keyboard.press('End'),
    (tab) => command(tab, 'Summary'),
    (tab) => click(tab, 'Show the steps'),
    nextStep,
  ]);
});

isolatedTest('the comments of a rule are translated, and its code is not', async ({ page }) => {
  await open(page);
  await command(page, 'The rule for a lease');
  await page.evaluate(translate);
  await expect(page.locator('[data-source]')).toContainText('«// A majority');
  await expect(page.locator('[data-source] code font')).toHaveCount(0);
});

test('names and commands are told from the words around them', () => {
  const literals = (text: string): string[] =>
    splitLiterals(text).flatMap((part) => (part.isLiteral ? [part.text] : []));
  expect(literals('c1 sends SET color blue to n12.')).toEqual(['c1', 'SET color blue', 'n12']);
  expect(literals('It gets OK for GET job:in, then SET a "b c".')).toEqual([
    'OK',
    'GET job:in',
    'SET a "b c"',
  ]);
  expect(literals('The TTL ends in 5 ms.')).toEqual([]);
  expect(literals('1.250 s')).toEqual(['1.250 s']);
});

/** The manual beside the page. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '../manual/address';
import { ENTRIES, PARTS } from '../manual/contents';
import { find, indexOf } from '../manual/ranking';
import { TOPICS } from '../src/state/course/topics';
import { lessonEntry } from '../src/state/lessons/catalogue';
import { RECOVERY, SOURCE_RULES } from '../src/state/source/catalogue';
import { chapterOf } from '../src/state/source/chapters';
import { CODE_MAP, MANUAL } from '../src/ui/external-links';
import { command, expect, isolatedTest, open, testWithConsoleErrors } from './cluster';

const SITE = pathToFileURL(join(ROOT, 'dist/'));

const BUILT_IN = readFileSync(join(ROOT, 'web/src/scenarios.rs'), 'utf8');

/** Whether the page has this scenario, with steps that lead the reader to what a link promises. */
const isStory = (id: string): boolean =>
  BUILT_IN.includes(`"${id}"`) &&
  readFileSync(join(ROOT, `tests/scenarios/${id}.toml`), 'utf8').includes('[[steps]]');

function exists(link: URL): boolean {
  if (link.protocol !== 'file:') return true;
  if (!existsSync(link)) return false;
  if (link.pathname !== SITE.pathname) {
    const anchor = decodeURIComponent(link.hash.slice(1));
    return anchor === '' || readFileSync(link, 'utf8').includes(` id="${anchor}"`);
  }
  return [...link.searchParams].every(([name, id]) => {
    if (name === 'scenario') return isStory(id);
    if (name === 'lesson') return lessonEntry(id) !== undefined;
    return (
      name !== 'exercise' || existsSync(join(ROOT, `www/src/state/exercises/files/${id}.toml`))
    );
  });
}

testWithConsoleErrors('every link, anchor and picture of the manual exists', () => {
  const broken = ENTRIES.flatMap(({ file, path }) => {
    const page = new URL(`docs/${path}`, SITE);
    const tags = readFileSync(page, 'utf8').replaceAll('&amp;', '&');
    return [...tags.matchAll(/ (href|src|data-file)="(.*?)"/g)]
      .filter(([, kind, link = '']) =>
        kind === 'data-file' ? !existsSync(join(ROOT, link)) : !exists(new URL(link, page)),
      )
      .map(([, , link]) => `${file}: ${link}`);
  });
  expect(broken).toEqual([]);
});

testWithConsoleErrors(
  'the contents list every page, and every rule and topic has a chapter',
  () => {
    const unlisted = readdirSync(join(ROOT, 'docs'), { recursive: true, encoding: 'utf8' })
      .map((name) => `docs/${name.replaceAll('\\', '/')}`)
      .filter((name) => name.endsWith('.md') && !ENTRIES.some(({ file }) => file === name));
    expect(unlisted).toEqual(['docs/SUMMARY.md']);
    const rules = [...Object.keys(SOURCE_RULES), RECOVERY];
    const chapters = TOPICS.map(({ chapter }) => `docs/how/${chapter}.html`);
    const links = [MANUAL, CODE_MAP, ...rules.map(chapterOf), ...chapters];
    expect(links.filter((link) => !exists(new URL(link, SITE)))).toEqual([]);
  },
);

testWithConsoleErrors(
  'the first page of a part links to its other pages, because GitHub has no menu',
  () => {
    const unlinked = PARTS.flatMap(({ entries: [first, ...others] }) => {
      if (!first?.file.endsWith('README.md')) return [];
      const text = readFileSync(join(ROOT, first.file), 'utf8');
      const folder = posix.dirname(first.file);
      return others.filter(({ file }) => !text.includes(`](${posix.relative(folder, file)}`));
    });
    expect(unlinked).toEqual([]);
  },
);

testWithConsoleErrors('indented commands are code, as on GitHub', () => {
  const page = readFileSync(new URL('docs/start/install.html', SITE), 'utf8');
  expect(page).toMatch(/<pre[^>]*><code[^>]*>cargo install/);
});

testWithConsoleErrors('the offline cache leaves the manual out', () => {
  const worker = readFileSync(new URL('sw.js', SITE), 'utf8');
  expect(worker).toContain('"index.html"');
  expect(worker).not.toContain('"docs/');
});

isolatedTest(
  'a rule leads to its chapter, whose story is live and follows the theme',
  async ({ page }) => {
    await open(page);
    await command(page, 'The rule for a vote');
    const opened = page.context().waitForEvent('page');
    await page.getByRole('link', { name: 'Read why' }).click();
    const chapter = await opened;
    await expect(chapter.getByRole('heading', { name: 'The rule for a vote' })).toBeInViewport();
    await chapter.locator('iframe').scrollIntoViewIfNeeded();
    const story = chapter.frameLocator('iframe');
    await story.getByRole('button', { name: 'Next' }).click();
    await expect(story.getByText(/step 2 of/i)).toBeVisible();
    await chapter.getByRole('button', { name: 'Theme' }).dblclick();
    await expect(story.locator('html')).toHaveAttribute('data-theme', 'dark');
  },
);

isolatedTest(
  'on a phone, a search leads to a section, and that to what breaks',
  async ({ page }) => {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.goto('docs/');
    await page.getByRole('button', { name: 'Contents and search' }).click();
    await page.getByRole('searchbox').fill('<qqqq>');
    await expect(page.getByRole('status')).toHaveText('Nothing found for "<qqqq>".');
    await page.getByRole('searchbox').fill('a snapshot of another clus');
    await page.keyboard.press('Enter');
    await expect(page).toHaveURL(/how\/snapshots.html#a-snapshot-of-another-cluster$/);
    expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(390);
    await page.getByRole('link', { name: 'Watch that happen' }).first().click();
    await expect(page.getByRole('button', { name: 'Check failed' })).toBeVisible();
  },
);

testWithConsoleErrors('a search ranks the page about a subject above mentions of it', () => {
  const index = indexOf(JSON.parse(readFileSync(new URL('docs/search.json', SITE), 'utf8')));
  const expected = {
    backup: 'operate/backup.html',
    backups: 'operate/backup.html',
    'client failover': 'use/failover.html',
    evict: 'reference/eviction.html',
    failover: 'use/failover.html',
    'feature level': 'operate/upgrade.html',
    'how to back up': 'operate/backup.html',
    install: 'start/install.html',
    kubernetes: 'deploy/index.html',
    lock: 'use/patterns.html',
    metrics: 'reference/metrics.html',
    monitoring: 'operate/monitoring.html',
    'no-leader': 'reference/alerts.html#no-leader',
    tls: 'operate/security.html',
    upgrade: 'operate/upgrade.html',
  };
  const first = Object.keys(expected).map((query) => [query, find(index, query)[0]?.id]);
  expect(Object.fromEntries(first)).toEqual(expected);
});

isolatedTest(
  "Find anything leads to the manual's search, which knows the same words",
  async ({ page }) => {
    await open(page);
    await page.keyboard.press('Control+k');
    await page.getByRole('combobox').fill('reconciliation');
    const opened = page.context().waitForEvent('page');
    await page.getByRole('option', { name: 'Search the manual' }).click();
    const manual = await opened;
    const topThree = (): Promise<string> =>
      manual
        .locator('li:nth-child(-n + 3) a:has(mark)')
        .evaluateAll((links) => links.map((link) => link.getAttribute('href')).join(' '));
    await expect.poll(topThree).toMatch(/how\/snapshots/);

    for (const [words, chapter] of Object.entries({
      AppendEntries: /how\/yourself/,
      nextIndex: /how\/yourself/,
      RequestVote: /how\/yourself/,
      InstallSnapshot: /how\/yourself/,
      'split vote': /how\/election/,
      'log compaction': /how\/(catch-up|yourself)/,
      'stale snapshot': /recovery.html#stale-snapshots/,
      'file descriptors': /limits.html#connections/,
      fsync: /^(?!.*reference).*design\//,
      fallback: /cache.html#eviction-fallback/,
    })) {
      await manual.getByRole('searchbox').fill(words);
      await expect.poll(topThree, words).toMatch(chapter);
    }
  },
);

isolatedTest("the manual follows the browser's font size", async ({ page }) => {
  const browser = await page.context().newCDPSession(page);
  await browser.send('Page.setFontSizes', { fontSizes: { standard: 32 } });
  await page.goto('docs/operate/backup.html');
  await expect(page.locator('main > p').first()).toHaveCSS('font-size', '34px');
  // The layout is that of a window of half the size, whose menu is behind a button.
  await expect(page.getByRole('button', { name: 'Contents and search' })).toBeVisible();
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(1280);
});

isolatedTest(
  'on a phone, a long page lists its sections, and a table of text fits',
  async ({ page }) => {
    await page.setViewportSize({ width: 390, height: 844 });
    await page.goto('docs/reference/scenario-settings.html');
    await page.getByLabel('On this page').getByRole('link', { name: '[disk]' }).click();
    await expect(page.getByRole('row', { name: /^sync_latency default:/ })).toBeInViewport({
      ratio: 1,
    });
  },
);

isolatedTest(
  'what a server compared has a line to it, also after the story was hidden',
  async ({ page }) => {
    await page.setViewportSize({ width: 718, height: 638 });
    for (const step of [2, 4]) {
      await page.goto(`?scenario=story-conflict&embed&view=cluster&step=${step}`);
      await expect(page.locator('svg[stroke] + [data-figure]')).toBeVisible();
    }
    await page.locator('main').evaluate(({ style }) => style.setProperty('display', 'none'));
    await expect(page.locator('svg[aria-label="The cluster"]')).toHaveCount(0);
    await page.locator('main').evaluate(({ style }) => style.removeProperty('display'));
    await expect(page.locator('svg[stroke] + [data-figure]')).toBeVisible();
  },
);

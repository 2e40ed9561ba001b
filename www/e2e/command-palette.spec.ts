/** Find anything leads to every function of the page, by words that a person may try. */
import type { Page } from '@playwright/test';
import {
  command,
  drop,
  expect,
  holdBack,
  isolatedTest,
  leader,
  open,
  panel,
  SMALL,
  server,
  stepUntil,
  test,
  time,
} from './cluster';

declare const flotilla: { toml: () => string };

const FUNCTIONS: Record<string, string> = {
  // Runs and files.
  'other scenarios': 'All chapters',
  'lost log': 'A lost log',
  'new seed': 'Run with another seed',
  'redis-cli': 'Type a Redis command',
  projector: 'Present',
  'paste a link': 'Open file',
  'save toml': 'Save file',
  embed: 'Share',
  'reset all': 'Settings',
  'heartbeat interval': 'Setting: Heartbeat interval',
  'start over': 'Start over',
  dark: 'Theme',
  shortcuts: 'Shortcuts and legend',
  docs: 'Manual',
  github: 'Source code',
  // Time.
  play: 'Play or pause',
  'event back': 'One event back',
  'to the end': 'Go to the end',
  'next key event': 'Next key event',
  'previous key event': 'Previous key event',
  slower: 'Slower',
  'highest speed': 'Maximum speed',
  'skip idle': 'Skip idle time',
  zoom: 'Zoom in on the timeline',
  'whole run': 'Show all of the timeline',
  'compare branches': 'Branches',
  'go back old branch': 'Branches',
  undo: 'Undo',
  // What happened.
  source: 'Why?',
  causes: 'Why?',
  'event log': 'Events',
  invariants: 'Checks and alerts',
  expectations: 'Checks and alerts',
  alerts: 'Checks and alerts',
  'turn off bug': 'Injected bugs',
  'test my rule': 'Write a rule',
  // Servers.
  n2: 'Select n2',
  'vote n2': 'Select n2',
  'crash n2': 'Crash n2',
  'kill n2': 'Kill n2',
  'pause n2': 'Pause n2',
  'isolate n2': 'Isolate n2',
  'take snapshot': 'Take snapshot',
  'slow down n2': 'Slow down n2',
  'clock n2 fast': 'Change clock of n2: 5% fast',
  'damage disk n2': 'Damage disk of n2',
  'hand over': 'Make a server leader',
  'shut down n2': 'Shut down n2',
  'followers n2': 'n2: Other servers',
  'older entries n2': 'n2: Log',
  'evictions n2': 'n2: Cache',
  'wipe n2': 'n2: Disk',
  'report n2': 'n2: Recovery',
  'learner n2': 'n2: Members',
  'metrics n2': 'n2: Metrics',
  'clock offset n2': 'n2: Clock',
  charts: 'Charts over time',
  differences: 'Compare servers',
  // Network, messages, clients.
  links: 'Cut links',
  'partition network': 'Partition',
  heal: 'Heal network',
  'align timers': 'Align election timers',
  'spread timers': 'Spread election timers',
  drop: 'Drop',
  duplicate: 'Duplicate',
  delay: 'Delay',
  deliver: 'Deliver now',
  'in flight': 'Messages',
  'membership change': 'Server: Members',
  increment: 'Client: Send a request',
  'hit rate': 'Client: Workload',
  'hit ratio': 'Show Charts',
  flap: 'Cut links',
  'entries between': 'Setting: Entries between snapshots',
  'message loss': 'Setting: Message loss',
  'snapshot interval': 'Settings',
  'crash the primary': 'Crash the leader',
  model: 'Model',
  // Views, lessons, tests.
  'space-time': 'Show Sequence',
  contradictions: 'Show Requests',
  'lesson timers': 'Electing a leader',
  'votes twice': 'Injected bug: votes twice',
  'known bug': 'Injected bugs',
  'known bug votes twice': 'Injected bug: votes twice',
  bugs: 'Injected bugs',
  shrink: 'Find a failure',
};

test('every function is found by a few words', async ({ page }) => {
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await page.keyboard.press('Control+k');
  const field = page.getByRole('combobox', { name: 'Find anything' });
  const found = () => page.getByRole('option').locator('.grow').allTextContents();
  for (const [words, name] of Object.entries(FUNCTIONS)) {
    await field.fill(words);
    await expect.poll(found, { message: words }).toContain(name);
  }
});

/** The first result, and the searches that must have it. */
const SUBJECTS: Record<string, readonly string[]> = {
  'A write is replicated': ['replication', 'AppendEntries', 'lastApplied', 'commitIndex'],
  'The leader crashes': ['elections', 'RequestVote', 'What happens when the master dies?'],
  'Electing a leader': ['split vote'],
  'A follower catches up': ['catching up', 'log compaction', 'InstallSnapshot', 'nextIndex'],
  'Follower recovery': ['follower recovery', '30 keys'],
  '50 concurrent writes': ['50 concurrent writes'],
  'Restart all servers': ['restart all'],
  'A follower on a slow link': ['slow follower'],
  'A snapshot is reconciled': ['reconciliation', 'recovery', 'snapshot', 'stale snapshot'],
  'Count every visit once': ['retry', 'retries'],
  'Concurrent writes': ['concurrent writes'],
  'Model: down': ['ML eviction', 'ML eviction falling back when the model is down', 'fallback'],
  'Rolling restart': ['graceful shutdown'],
  'Four ways to read': ['read latency'],
  'Figure 10: two majorities': ['figure 10', 'fig. 10'],
  'Two data centers': ['datacenter'],
  'Crash the leader': ['crash the leader'],
  'Start from custom logs': ['enter my own logs', 'Start from these logs'],
  'Shortcuts and legend': ['Keys and shapes'],
  'Play or pause': ['Play on'],
};

test('the words of learners find their subject first', async ({ page }) => {
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await page.keyboard.press('Control+k');
  for (const [name, searches] of Object.entries(SUBJECTS))
    for (const words of searches) {
      await page.getByRole('combobox', { name: 'Find anything' }).fill(words);
      await expect(page.getByRole('option').locator('.grow').first(), words).toHaveText(name);
    }
});

test('one search finds all runs of the incident', async ({ page }) => {
  await open(page);
  await page.keyboard.press('Control+k');
  const found = () => page.getByRole('option').locator('.grow').allTextContents();
  const runs = [
    'Snapshot from the future',
    'Snapshot from the future, with the bug',
    'Both followers are stale',
    '50 concurrent writes',
    'Follower recovery',
  ];
  for (const words of ['1119', '30 keys', 'stale snapshot', 'incident']) {
    await page.getByRole('combobox', { name: 'Find anything' }).fill(words);
    await expect.poll(found, { message: words }).toEqual(expect.arrayContaining(runs));
  }
});

const shows = (id: string) => (page: Page) =>
  expect(page.locator(`[data-panel="${id}"]`)).toBeVisible();
const section = (name: string) => (page: Page) => expect(panel(page)).toContainText(name);
const RESULTS: Record<string, (page: Page) => Promise<unknown>> = {
  Settings: shows('settings'),
  'Checks and alerts': shows('checks'),
  'All chapters': shows('home'),
  'n2: Disk': section('Damage the disk'),
  'c1: Workload': section('Start'),
  Model: section('Model'),
  'Next key event': (page) => expect.poll(() => time(page)).toBeGreaterThan(1_000),
  'Injected bug: watch is blind': (page) =>
    expect(page.locator('[data-mutant="watch-is-blind"]')).toBeInViewport(),
  'Compare servers': (page) => expect(page.getByRole('table')).toBeVisible(),
  'Show Cluster': (page) => expect(server(page, 1)).toBeVisible(),
  'Crash n2': (page) => expect(server(page, 2)).toHaveAttribute('data-state', 'down'),
  'Figure 10: two majorities': (page) => expect(leader(page)).toHaveCount(2),
  'Electing a leader': (page) => expect(page.getByRole('region', { name: 'Lesson' })).toBeVisible(),
};

test('what was found works when it is chosen', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  for (const [name, works] of Object.entries(RESULTS)) {
    await command(page, name);
    await works(page);
  }
});

test('a fault is listed once, and then asks for its server and its variant', async ({ page }) => {
  await open(page);
  await stepUntil(page, '[data-state="leader"]');
  await page.keyboard.press('Control+k');
  const field = page.getByRole('combobox', { name: 'Find anything' });
  const hangs = page
    .getByRole('option')
    .locator('.grow')
    .filter({ hasText: /^Hang disk/ });
  await field.fill('hang');
  await expect(hangs).toHaveText(['Hang disk']);

  // Words that name the server leave only the variant to ask for. Backspace returns to them.
  await field.fill('hang n2');
  await expect(hangs).toHaveText(['Hang disk of n2']);
  await field.press('Enter');
  await expect(hangs).toHaveCount(4);
  await field.press('Backspace');
  await expect(field).toHaveValue('hang n2');

  await field.fill('hang disk log writes');
  await hangs.click();
  await expect(hangs).toHaveText([1, 2, 3].map((id) => `Hang disk of n${id}: only log writes`));
  await page.keyboard.type('n3\n');
  await expect.poll(() => page.evaluate(() => flotilla.toml())).toContain('node = 3, part = "log"');
});

/** Menus load only when the function that this returns is called. */
const holdMenus = (page: Page) => holdBack(page, /Floating-.*\.js/);

isolatedTest('what is typed before the field is there is in it', async ({ page }) => {
  const load = await holdMenus(page);
  await open(page);
  await page.keyboard.press('Control+k');
  await page.keyboard.type('crash');
  await load();
  const field = page.getByRole('combobox', { name: 'Find anything' });
  await expect(field).toHaveValue('crash');
  await expect(field).toBeFocused();
});

isolatedTest('so is Enter', async ({ page }) => {
  const load = await holdMenus(page);
  await open(page);
  await page.keyboard.press('Control+k');
  await page.keyboard.type('heartbeat');
  await page.keyboard.press('Enter');
  await load();
  await expect(panel(page).getByRole('textbox', { name: 'Heartbeat interval' })).toBeFocused();
});

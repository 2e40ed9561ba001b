/** A client's prompt. */
import type { Page } from '@playwright/test';
import { commandsIn } from '../src/state/prompt/lines';
import { replyText } from '../src/state/prompt/reply';
import {
  accessible,
  accessibleInBothThemes,
  atLevel,
  card,
  command,
  drop,
  expect,
  FIRST_VISIT,
  commandField as field,
  fits,
  goTo,
  isolatedTest,
  leader,
  open,
  panel,
  play,
  present,
  reload,
  SMALL,
  STEPS_OFF,
  settled,
  test,
  title,
  typeRequest,
} from './cluster';

declare const flotilla: {
  speed: number;
  toml: () => string;
  act: (action: object) => Promise<boolean>;
};

const replies = (page: Page) => page.locator('[data-reply]');
const inputs = (page: Page) => page.locator('[data-input]');
const waiting = (page: Page) => page.locator('[data-waiting]');
const client = (page: Page, id: number) => page.locator(`[data-client="${id}"]`);
const button = (page: Page, name: string) => panel(page).getByRole('button', { name });

async function enter(page: Page, line: string): Promise<void> {
  await field(page).fill(line);
  await field(page).press('Enter');
}
/** Sends a line, and goes to its reply if its steps have opened. */
async function type(page: Page, line: string, reply: string | RegExp): Promise<void> {
  await enter(page, line);
  await expect(inputs(page).last()).toContainText(line);
  await settled(page);
  if (await button(page, 'Skip to reply').isVisible()) await button(page, 'Skip to reply').click();
  await expect(panel(page).locator('.line').last().locator('[data-reply]')).toHaveText(reply);
}
/** Sends a line, and goes to the last of its steps. */
async function enterAndFollow(page: Page, line: string): Promise<void> {
  await enter(page, line);
  await expect(inputs(page).last()).toContainText(line);
  await settled(page);
  await page.locator('[data-phase] h3 button').last().click();
}
const useRealSpeed = (page: Page) =>
  page.evaluate(() => {
    flotilla.speed = 1;
  });

test('replies are printed as by redis-cli', () => {
  for (const [reply, text] of [
    ['+OK\r\n', 'OK'],
    [':-3\r\n', '(integer) -3'],
    [':1\r\n:2\r\n', '(integer) 1\n(integer) 2'],
    ['$-1\r\n', '(nil)'],
    ['*-1\r\n', '(nil)'],
    ['*0\r\n', '(empty array)'],
    ['-ERR no \xc3\xa4\r\n', '(error) ERR no ä'],
    ['$7\r\n"\r\n\\\xc3\x00a\r\n', String.raw`"\"\r\n\\\xc3\x00a"`],
    ['*2\r\n$1\r\n0\r\n*2\r\n$0\r\n\r\n:1\r\n', '1) "0"\n2) 1) ""\n   2) (integer) 1'],
  ] as const)
    expect(replyText(reply)).toBe(text);
  expect(replyText(`*10\r\n${'+A\r\n'.repeat(10)}`)).toMatch(/^ 1\) A\n[\s\S]*\n10\) A$/);
});

test('pasted commands lose their prompts, and a session its replies', () => {
  for (const prefix of [
    '> ',
    '>',
    'redis> ',
    '127.0.0.1:6379[1]> ',
    'c2(TX)> ',
    '$ redis-cli -p 1 ',
  ])
    expect(commandsIn(`${prefix}SET a 1`), prefix).toEqual(['SET a 1']);
  expect(commandsIn('> SET a 1\r\nOK\r\n> GET a\r\n"1"\r\n>')).toEqual(['SET a 1', 'GET a']);
  for (const shell of [
    'ada@Mac ~ % redis-cli',
    'PS C:\\Users\\ada> redis-cli',
    'Last login: today',
  ])
    expect(commandsIn(`${shell}\n127.0.0.1:6379> SET a 1\nOK`), shell).toEqual(['SET a 1']);
  for (const line of ['XREADGROUP GROUP g c STREAMS s >', 'SET a> $ ', 'ECHO "> a"'])
    expect(commandsIn(line)).toEqual([line.trim()]);
});

test.describe('at the first visit', () => {
  test.use({ ...FIRST_VISIT, viewport: { width: 1366, height: 650 } });

  test('the command line keeps the focus while steps come and go', async ({ page }) => {
    await open(page);
    await page.keyboard.type(':set a 1\nge');
    await expect(page.locator('[data-step-count]')).toContainText('Step 1 of');
    const next = await page.locator('[data-next-step]').boundingBox();
    await page.keyboard.type('t a\n');
    await expect(replies(page)).toHaveText(['OK', '"1"']);
    await expect(replies(page).first()).toBeInViewport({ ratio: 0.9 });
    await expect(replies(page).last()).toBeInViewport({ ratio: 0.9 });

    await page.keyboard.type('ping\n');
    await expect(replies(page).last()).toHaveText('PONG');
    await expect(panel(page).getByRole('heading', { name: /You sent ping/i })).toBeVisible();
    await page.keyboard.type('> incr a\nget');
    await expect(button(page, 'Skip to reply')).toBeVisible();
    await settled(page);
    expect(await page.locator('[data-next-step]').boundingBox()).toEqual(next);

    // Playing past the last step closes the steps. This click leaves the focus where it is.
    await useRealSpeed(page);
    await play(page, 'Play').dispatchEvent('click');
    await expect(panel(page)).toHaveAttribute('data-panel', 'card');
    await page.keyboard.type(' a\n');
    await expect(replies(page).last()).toHaveText('"2"');
    await page.keyboard.press('Escape');
    await expect(panel(page)).toHaveCount(0);
  });
});

async function openSmall(page: Page, file: string): Promise<void> {
  await open(page);
  await drop(page, 'two.toml', `${file}[clients]\ncount = 2\n`);
  await expect(title(page)).toHaveText('Small');
  await goTo(page, 1_000_000);
  await useRealSpeed(page);
}

test('the prompt sends any command in a scenario that names level 1', async ({ page }) => {
  await openSmall(page, atLevel(1, SMALL));
  await client(page, 1).click();
  await type(page, 'SWAPDB 0 1', 'OK');
  await type(page, 'CONFIG GET level', '1) "level"\n2) "10"');
});

test('the prompt refuses a huge paste, helps by example, and outlasts a reload', async ({
  page,
}) => {
  await openSmall(page, SMALL);
  await client(page, 1).click();
  await page.evaluate(() => navigator.clipboard.writeText('INCR n\n'.repeat(20_000)));
  await field(page).press('ControlOrMeta+v');
  await expect(panel(page)).toContainText('Paste at most 100.');
  expect(await page.evaluate(() => flotilla.toml())).not.toContain('INCR');

  await enter(page, 'help');
  await expect(panel(page)).toContainText('HELP ALL');
  await type(page, 'SET a 1', 'OK');
  await page.reload();
  await expect(page.locator('[data-label]')).toHaveText('c1>');
});

test('a client waits and listens, and its connection ends with its server', async ({ page }) => {
  await openSmall(page, SMALL);
  await client(page, 2).click();
  await type(page, 'PING', 'PONG');
  await page.evaluate(() => flotilla.act({ do: 'connect', client: 1, node: 1 }));
  await client(page, 1).click();
  await enterAndFollow(page, 'BLPOP jobs 0');
  await expect(waiting(page)).toContainText('Waits at n1 for an element');
  await expect(client(page, 1)).toContainText(/BLPOP jobs 0\s*waiting/);
  await expect(play(page, 'Play')).toBeVisible();
  await enter(page, 'SUBSCRIBE news');
  await expect(inputs(page)).toHaveCount(2);
  await settled(page);

  await expect(leader(page)).toHaveAttribute('data-node', '2');
  await page.evaluate(() => flotilla.act({ do: 'crash', node: 2 }));
  await client(page, 2).click();
  await expect(panel(page)).toContainText('n2 is down, so the connection was closed.');
  await page.evaluate(() => flotilla.act({ do: 'connect', client: 2, node: 3 }));
  await type(page, 'RPUSH jobs mail', '(integer) 1');
  await button(page, 'Resume run').click();
  await expect(client(page, 1)).toContainText('listening');
  await type(page, 'PUBLISH news hello', /integer/);
  await client(page, 1).click();
  await expect(replies(page)).toContainText(['"mail"', '"subscribe"', '"hello"']);
  await button(page, 'Stop listening').click();
  await expect(page.locator('[data-label]')).toHaveText('c1>');
});

test.describe('without steps', () => {
  test.use(STEPS_OFF);

  test('the command line keeps the focus beside the form of a comparison', async ({ page }) => {
    await openSmall(page, SMALL);
    await command(page, 'Split into two sites');
    await button(page, 'Compare with other values…').click();
    const delay = page.getByRole('textbox', { name: /delay.* in B/i });
    await expect(delay).toBeFocused();

    await delay.blur();
    await page.keyboard.press(':');
    await enter(page, 'SET a 1');
    await settled(page);

    await expect(delay).toBeVisible();
    await expect(field(page)).toBeFocused();
  });

  test('a line that waits for a reply is not sent at an earlier moment', async ({ page }) => {
    await openSmall(page, SMALL);
    await client(page, 1).click();
    await enter(page, 'BLPOP jobs 0');
    await expect(waiting(page)).toContainText('for an element');
    await expect(play(page, 'Play')).toBeVisible();
    await expect(present(page)).toHaveText('c1 finds no element, and waits for one.');

    await enter(page, 'SET late 1');
    await expect(page.locator('[data-ahead]')).toHaveText('SET late 1');
    await field(page).blur();
    await goTo(page, 900_000);
    await type(page, 'GET late', '(nil)');
    await expect(inputs(page)).toHaveText(['c1> GET late']);

    await page.getByRole('button', { name: 'Go back' }).click();
    await expect(inputs(page)).toHaveCount(0);
    await goTo(page, 2_000_000);
    await expect(inputs(page)).toHaveText(['c1> BLPOP jobs 0']);
  });
});

test.describe('a request', () => {
  test.use(STEPS_OFF);
  const choice = (page: Page, name: string) => panel(page).getByRole('combobox', { name });
  const actions = async (page: Page) =>
    (await page.evaluate(() => flotilla.toml())).match(/do = "redis".*(?= })/g) ?? [];

  test('has a server and a kind of read only where they have an effect', async ({ page }) => {
    await openSmall(page, SMALL);
    await typeRequest(page, 'GET a');
    await choice(page, 'Server to ask').selectOption('n3');
    await choice(page, 'Kind of read').selectOption('maybe stale');
    await accessibleInBothThemes(page, 'a read', '[data-panel]');
    await field(page).press('Enter');

    await field(page).fill('SET a 1');
    await expect(panel(page).getByRole('combobox')).toHaveCount(0);
    await field(page).press('Enter');
    await field(page).fill('strlen a');
    await expect(choice(page, 'Server to ask')).toHaveValue('3');
    await choice(page, 'Kind of read').selectOption('through the log');
    await expect(choice(page, 'Server to ask')).toBeDisabled();
    await field(page).press('Enter');

    await button(page, 'Play to get the answer').click();
    await expect(replies(page)).toHaveText(['(nil)', 'OK', '(integer) 1']);
    expect(await actions(page)).toEqual([
      'do = "redis", client = 1, command = "GET a", node = 3, path = "stale"',
      'do = "redis", client = 1, command = "SET a 1"',
      'do = "redis", client = 1, command = "strlen a", path = "log"',
    ]);
  });

  test('with a mistake is not sent, and stays in the field', async ({ page }) => {
    await openSmall(page, SMALL);
    await typeRequest(page, '');
    for (const [line, says] of [
      ['SET a', "wrong number of arguments for 'set'"],
      ['SAT a 1', "unknown command 'SAT'"],
      ['SET a "1', 'Invalid argument(s)'],
      ['MULTI', 'MULTI works only on a connection'],
      ['BLPOP jobs 0', 'BLPOP works only on a connection'],
      ['EVAL "return 1" 0', 'Scripts need the real server'],
    ] as const) {
      await enter(page, line);
      await expect(panel(page).locator('.line').last()).toContainText(says);
      await expect(field(page)).toHaveValue(line);
    }
    expect(await actions(page)).toEqual([]);
  });

  test('that is not sent yet survives a reload, with its choices', async ({ page }) => {
    await openSmall(page, SMALL);
    await typeRequest(page, 'GET fruit');
    await choice(page, 'Server to ask').selectOption('n3');
    await choice(page, 'Kind of read').selectOption('by lease');
    await reload(page);

    await client(page, 1).click();
    await expect(field(page)).toHaveValue('GET fruit');
    await expect(choice(page, 'Server to ask')).toHaveValue('3');
    await expect(choice(page, 'Kind of read')).toHaveValue('lease');
  });

  test('is possible in an exercise that allows its verb', async ({ page }) => {
    await open(page);
    const exercise = '[expect]\nleader = true\n[exercise]\ntask = "Write."\nallow = ["put"]\n';
    await drop(page, 'exercise.toml', SMALL + exercise);
    await client(page, 1).click();
    await enter(page, 'DEL a');
    await expect(page.locator('[data-note]')).toContainText('You may only: send SET.');
    await enter(page, 'SET a 1');
    await expect.poll(() => actions(page)).toHaveLength(1);
  });
});

test('a run with applications opens with its text, and its replies are checked', async ({
  page,
}) => {
  await open(page);
  const file = `${SMALL}about = "Two workers get one job."
actions = [{ at = "1s", do = "run_application", client = 1, application = "jobs", duration = "1s" }]`;
  await drop(page, 'jobs.toml', file);
  await expect(panel(page)).toContainText('Two workers get one job.');
  const status = page.locator('[data-status]');
  await goTo(page, 2_000_000);
  await expect(status).toHaveText('All checks pass');
  await status.click();
  await expect(page.locator('[data-rule="Replies are right"]')).toHaveAttribute(
    'data-standing',
    'holds',
  );
});

test('commands go through the cluster, and are actions of the run', async ({ page }) => {
  await openSmall(page, SMALL);
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Find anything' }).fill('SET foo "<b>a b</b>"');
  await page.keyboard.press('Enter');
  await expect(inputs(page)).toHaveText(['c1> SET foo "<b>a b</b>"']);
  await expect(button(page, 'Skip to reply')).toBeVisible();
  await expect(field(page)).toBeFocused();
  await button(page, 'Skip to reply').click();
  await expect(replies(page)).toHaveText(['OK']);

  await client(page, 1).click();
  await panel(page).getByRole('button', { name: 'Why?' }).last().click();
  await expect(panel(page)).toContainText(
    /n2 committed entry \d+ and answered c1.*n[13] stored entry.*n2 sent entry.*c1 asked: SET foo/,
  );
  await panel(page).getByRole('button', { name: 'Back' }).click();

  await field(page).fill('getr');
  await field(page).press('Tab');
  await expect(field(page)).toHaveValue('GETRANGE ');
  await expect(page.locator('[data-help]')).toContainText('GETRANGE key start end');
  await type(page, 'get foo', '"<b>a b</b>"');
  await field(page).press('ArrowUp');
  await field(page).press('ArrowUp');
  await expect(field(page)).toHaveValue('SET foo "<b>a b</b>"');
  await type(page, 'GET', "(error) ERR wrong number of arguments for 'get' command");
  await type(page, 'EVAL "return 1" 0', /Lua needs the real server/);

  await type(page, 'WATCH n', 'OK');
  await type(page, 'MULTI', 'OK');
  await type(page, 'INCR n', 'QUEUED');
  await page.locator('[data-client="2"]').click();
  await type(page, 'SET n 5', 'OK');
  await page.locator('[data-client="1"]').click();
  await expect(page.locator('[data-label]')).toHaveText('c1(TX)>');

  await type(page, 'EXEC', '(nil)');
  // Pasted lines are pipelined.
  await page.evaluate(() => navigator.clipboard.writeText('WATCH n\nMULTI\nINCR n\nEXEC'));
  await field(page).press('ControlOrMeta+v');
  await expect(replies(page).last()).toHaveText('1) (integer) 6');
  await expect(play(page, 'Play')).toBeVisible();
  // These have more steps than are listed at first.
  await page.evaluate(() => navigator.clipboard.writeText('> INCR n\n> GET n\n'.repeat(4)));
  await field(page).press('ControlOrMeta+v');
  await expect(replies(page).last()).toHaveText('"10"');
  await accessible(page, 'prompt', '[data-panel]');

  const sent = await replies(page).allTextContents();
  await drop(page, 'again.toml', (await page.evaluate(() => flotilla.toml())).replace('60s', '3s'));
  await page.locator('[data-client="1"]').click();
  await expect(replies(page)).toHaveCount(0);
  await field(page).blur();
  await page.keyboard.press('End');
  await expect(replies(page)).toHaveText(sent);
});

test('commands of all types work, and the cache card shows their members', async ({ page }) => {
  await openSmall(page, SMALL);
  await client(page, 1).click();
  await field(page).fill('zincr');
  await field(page).press('Tab');
  await expect(field(page)).toHaveValue('ZINCRBY ');

  await type(page, 'ZADD scores 0.1 ada', '(integer) 1');
  await type(page, 'ZINCRBY scores 0.2 ada', '"0.30000000000000004"');
  await type(page, 'RPUSH jobs <b>a</b> b c d e f g h i j k l m n o', '(integer) 15');
  await type(page, 'BRPOP jobs 0', '1) "jobs"\n2) "o"');
  await enterAndFollow(page, 'BLPOP none 30');
  await expect(waiting(page)).toContainText('for an element');
  await button(page, 'Skip').click();
  await expect(replies(page).last()).toHaveText('(nil)');
  await type(page, 'PUBLISH news hello', '(integer) 0');
  await type(page, 'HSET jobs a 1', /WRONGTYPE/);
  await type(page, 'XADD events 5-1 done a', '"5-1"');
  await type(page, 'SELECT 2', 'OK');
  await type(page, 'HSET jobs task resize', '(integer) 1');

  await field(page).blur();
  await card(page, Number(await leader(page).getAttribute('data-node')), 'Cache');
  const members = (key: string) =>
    panel(page)
      .getByRole('list', { name: `In ${key}`, exact: true })
      .getByRole('listitem');
  await expect(panel(page).locator('[data-key="jobs"]')).toContainText(['list of 14', 'hash of 1']);
  await expect(members('jobs')).toHaveText(['<b>a</b>', ...'bcdefghijkl', '2 more']);
  await expect(members('scores')).toHaveText(['0.30000000000000004 ada']);
  await expect(members('events')).toHaveText(['5-1 done a']);
  await expect(members('[2] jobs')).toHaveText(['task resize']);
  await accessible(page, 'cache with collections', '[data-panel]');
});

test.describe('on a phone, at the first visit', () => {
  test.use({
    viewport: { width: 390, height: 760 },
    hasTouch: true,
    isMobile: true,
    storageState: { cookies: [], origins: [] },
  });

  isolatedTest('a busy client sends a command at once', async ({ page }) => {
    await open(page);
    await page.locator('[data-client="1"]').tap();
    await panel(page).getByRole('button', { name: 'INCR visits' }).tap();
    await button(page, 'Skip to reply').tap();
    await expect(replies(page)).toHaveText([/^\(integer\) \d+$/]);
    await settled(page);
    await useRealSpeed(page);
    await type(page, 'EXISTS visits', '(integer) 1');
    await expect(replies(page).last()).toBeInViewport({ ratio: 1 });
    await expect(field(page)).toBeInViewport({ ratio: 1 });
    await fits(page);
  });
});

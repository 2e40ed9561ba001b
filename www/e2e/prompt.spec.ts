/** A client's prompt. */
import type { Page } from '@playwright/test';
import type { RedisCommandInfo } from '../src/core/core';
import { Connection } from '../src/prompt/connection';
import { replyText } from '../src/prompt/reply';
import {
  accessible,
  card,
  drop,
  expect,
  fits,
  leader,
  open,
  panel,
  play,
  SMALL,
  settled,
  test,
  title,
} from './cluster';

declare const flotilla: { speed: number; toml: () => string };

const field = (page: Page) => page.getByRole('textbox', { name: 'Command' });
const replies = (page: Page) => page.locator('[data-reply]');
const inputs = (page: Page) => page.locator('[data-input]');

async function type(page: Page, line: string, reply: string | RegExp): Promise<void> {
  await field(page).fill(line);
  await field(page).press('Enter');
  await expect(inputs(page).last()).toContainText(line);
  await expect(panel(page).locator('.line').last().locator('[data-reply]')).toHaveText(reply);
}
const useRealSpeed = (page: Page) =>
  page.evaluate(() => {
    flotilla.speed = 1;
  });

test('replies are printed as by redis-cli', () => {
  for (const [reply, text] of [
    ['+OK\r\n', 'OK'],
    [':-3\r\n', '(integer) -3'],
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

test('a connection keeps its database and its transaction as the server does', () => {
  const connection = new Connection();
  for (const [line, outcome] of [
    ['exec', '(error) ERR EXEC without MULTI'],
    ['select 16', '(error) ERR DB index is out of range'],
    ['select 2', 'OK'],
    ['multi', 'OK'],
    ['exec', '(empty array)'],
    ['multi', 'OK'],
    ['info', '(error) INFO needs the real server. Start one with "flotilla dev".'],
    ['exec', '(error) EXECABORT Transaction discarded because of previous errors.'],
    ['multi', 'OK'],
    ['incr a', 'QUEUED'],
    ['discard', 'OK'],
    ['multi', 'OK'],
    ['multi', '(error) ERR MULTI calls can not be nested'],
    ['incr b', 'QUEUED'],
    ['exec', { do: 'batch', operations: [{ do: 'redis', command: 'incr b', database: 2 }] }],
  ] as const) {
    const [name = '', ...args] = line.split(' ');
    const row: RedisCommandInfo = {
      name,
      syntax: '',
      summary: '',
      blocks: false,
      runs: name === 'incr' ? 'cache' : 'connection',
    };
    expect(Object.values(connection.run(row, args, line)), line).toEqual([outcome]);
  }
});

test('a command of level 3 says how to raise the level, which the prompt can do', async ({
  page,
}) => {
  await open(page);
  await drop(page, 'two.toml', `${SMALL}[clients]\ncount = 2\n`);
  await expect(title(page)).toHaveText('Small');
  await useRealSpeed(page);

  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Find anything' }).fill('SWAPDB 0 1');
  await page.keyboard.press('Enter');
  await expect(replies(page).last()).toContainText('CONFIG SET level 3');
  await type(page, 'CONFIG SET level 3', 'OK');
  await type(page, 'SWAPDB 0 1', 'OK');
  await expect(inputs(page).nth(2)).toHaveText('c1> CONFIG SET level 3');
});

test('commands go through the cluster, and are actions of the run', async ({ page }) => {
  await open(page);
  await drop(page, 'two.toml', `${SMALL}[clients]\ncount = 2\n`);
  await expect(title(page)).toHaveText('Small');
  await useRealSpeed(page);

  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Find anything' }).fill('SET foo "<b>a b</b>"');
  await page.keyboard.press('Enter');
  await expect(inputs(page)).toHaveText(['c1> CONFIG SET level 2', 'c1> SET foo "<b>a b</b>"']);
  await expect(replies(page)).toHaveText(['OK', 'OK']);
  await expect(play(page, 'Play')).toBeVisible();
  await expect(field(page)).toBeFocused();

  await panel(page).getByRole('button', { name: 'Why?' }).last().click();
  await expect(panel(page)).toContainText(
    /n2 answered c1.*n1 stored entry.*n2 sent entry.*c1 asked: SET foo/,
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
  await type(page, 'EVAL "return 1" 0', /Scripts need the real server/);

  await type(page, 'WATCH n', 'OK');
  await type(page, 'MULTI', 'OK');
  await type(page, 'INCR n', 'QUEUED');
  await page.locator('[data-client="2"]').click();
  await type(page, 'SET n 5', 'OK');
  await page.locator('[data-client="1"]').click();
  await expect(page.locator('[data-label]')).toHaveText('c1(TX)>');
  await type(page, 'EXEC', '(nil)');
  // Lines that are typed before a reply wait for it.
  await page.evaluate(() => navigator.clipboard.writeText('WATCH n\nMULTI\nINCR n\nEXEC'));
  await field(page).press('Control+v');
  await expect(replies(page).last()).toHaveText('1) (integer) 6');
  await expect(play(page, 'Play')).toBeVisible();
  await accessible(page, 'prompt', '[data-panel]');

  const sent = (await replies(page).allTextContents()).filter(
    (text) => !text.startsWith('(error)'),
  );
  await drop(page, 'again.toml', (await page.evaluate(() => flotilla.toml())).replace('60s', '3s'));
  await page.locator('[data-client="1"]').click();
  await expect(replies(page)).toHaveCount(0);
  await field(page).blur();
  await page.keyboard.press('End');
  await expect(replies(page)).toHaveText(sent);
});

test('commands of all types work, and the cache card shows their members', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL.replace('flotilla = 1', 'flotilla = 2'));
  await expect(title(page)).toHaveText('Small');
  await useRealSpeed(page);
  await page.locator('[data-client="1"]').click();
  await panel(page).getByRole('button', { name: 'Command', exact: true }).click();
  await field(page).fill('zincr');
  await field(page).press('Tab');
  await expect(field(page)).toHaveValue('ZINCRBY ');

  await type(page, 'ZADD scores 0.1 ada', '(integer) 1');
  await type(page, 'ZINCRBY scores 0.2 ada', '"0.30000000000000004"');
  await type(page, 'RPUSH jobs <b>a</b> b c d e f g h i j k l m n o', '(integer) 15');
  await type(page, 'BRPOP jobs 0', '1) "jobs"\n2) "o"');
  await type(page, 'BLPOP none 0', '(nil)');
  await expect(panel(page).getByText('A real server can wait')).toHaveCount(1);
  await type(page, 'SUBSCRIBE news', /SUBSCRIBE needs the real server/);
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

  test('a command needs no other level, and a busy client can skip to its reply', async ({
    page,
  }) => {
    await open(page);
    await page.locator('[data-client="1"]').tap();
    await panel(page).getByRole('button', { name: 'Command' }).tap();
    await panel(page).getByRole('button', { name: 'INCR visits' }).tap();
    await expect(page.locator('[data-waiting]')).toHaveText(/c1 has \d+ requests to send/);
    await panel(page).getByRole('button', { name: 'Skip' }).tap();
    await expect(replies(page)).toHaveText(['(integer) 1']);
    await settled(page);
    await useRealSpeed(page);
    await type(page, 'GET key-3', '"v3"');
    await expect(replies(page).last()).toBeInViewport({ ratio: 1 });
    await expect(field(page)).toBeInViewport({ ratio: 1 });
    await fits(page);
  });
});

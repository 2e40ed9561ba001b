// What the README of node-redis shows, but for DUMP and `node_redis_cache.mjs`: node node_redis.mjs PORT PORT PORT

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const { createClient, createClientPool, RESP_TYPES, WatchError } = require('redis');

// A message that never comes would make this test wait forever.
setTimeout(() => assert.fail('it waits for something'), 120_000).unref();

const urls = process.argv.slice(2).map((port) => `redis://127.0.0.1:${port}`);

async function all(pages) {
  const items = [];
  for await (const page of pages) {
    items.push(...page);
  }
  return items;
}

for (const RESP of [2, 3]) {
  const [client, other] = await Promise.all(urls.slice(0, 2).map((url) => createClient({ url, RESP }).connect()));
  await client.flushAll();
  assert.equal(await client.set('key', 'value', { EX: 100, NX: true }), 'OK');
  assert.equal(await other.get('key'), 'value');
  assert.equal(await client.sendCommand(['SET', 'key', 'again', 'NX']), null);

  await client.HSET('hash', 'field', 'value');
  await client.hSet('hash', { a: '1', b: '2' });
  assert.equal(await client.hDel('hash', ['a', 'b']), 2);
  assert.deepEqual({ ...(await other.hGetAll('hash')) }, { field: 'value' });
  assert.deepEqual(await other.hVals('hash'), ['value']);
  const binary = client.withTypeMapping({ [RESP_TYPES.BLOB_STRING]: Buffer });
  await binary.hSet('binary', 'field', Buffer.from([0, 255]));
  assert.deepEqual(await binary.hGet('binary', 'field'), Buffer.from([0, 255]));

  assert.deepEqual(await client.multi().set('another', 'one').get('key').exec(), ['OK', 'value']);
  await client.watch('hash');
  await other.hSet('hash', 'field', 'changed');
  await assert.rejects(client.multi().del('hash').exec(), WatchError);

  const pool = createClientPool({ url: urls[2], RESP });
  await pool.connect();
  const popped = pool.blPop('list', 0);
  assert.equal(await pool.ping(), 'PONG');
  await client.lPush('list', ['job']);
  assert.deepEqual(await popped, { key: 'list', element: 'job' });
  await pool.close();

  await Promise.all([client.sAdd('set', 'member'), client.zAdd('sorted', { score: 1.5, value: 'member' })]);
  assert.deepEqual((await all(client.scanIterator({ TYPE: 'hash', MATCH: '*a*', COUNT: 2 }))).sort(), ['binary', 'hash']);
  assert.deepEqual(await all(client.hScanIterator('hash')), [{ field: 'field', value: 'changed' }]);
  assert.deepEqual(await all(client.sScanIterator('set')), ['member']);
  assert.deepEqual(await all(client.zScanIterator('sorted')), [{ score: 1.5, value: 'member' }]);

  let listener;
  const heard = new Promise((resolve) => {
    listener = (...both) => resolve(both);
  });
  await other.pSubscribe('news.*', listener);
  assert.equal(await client.publish('news.today', 'hello'), 1);
  assert.deepEqual(await heard, ['hello', 'news.today']);
  await other.pUnsubscribe();

  await other.close();
  client.destroy();
}

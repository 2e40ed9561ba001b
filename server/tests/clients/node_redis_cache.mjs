// node-redis's client-side cache at a follower, while the leader is killed:
// node node_redis_cache.mjs FOLLOWER_PORT OTHER_FOLLOWER_PORT LEADER_PID

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const { createClient, BasicClientSideCache } = require('redis');

// An invalidation that never comes would make this test wait forever.
setTimeout(() => assert.fail('a stale value stays in the cache'), 120_000).unref();

const [readerPort, writerPort, leader] = process.argv.slice(2).map(Number);
const cache = new BasicClientSideCache({ ttl: 0, maxEntries: 0 });
const reader = await createClient({ socket: { port: readerPort }, RESP: 3, clientSideCache: cache }).connect();
const writer = await createClient({ socket: { port: writerPort } }).connect();

/** Repeats a command that has failed during the election. */
async function retried(command) {
  for (;;) {
    try {
      return await command();
    } catch (error) {
      assert.match(error.message, /^(CLUSTERDOWN|UNCERTAIN)/);
    }
  }
}

for (let round = 0; round < 20; round++) {
  if (round === 10) {
    process.kill(leader, 'SIGKILL');
  }
  await retried(() => writer.set('key', `${round}`));
  while ((await retried(() => reader.get('key'))) !== `${round}`) {
    await sleep(1);
  }
}

const { hitCount } = cache.stats();
assert.equal(await reader.get('key'), '19');
assert.equal(cache.stats().hitCount, hitCount + 1);
assert.match(await reader.info(), /tracking_clients:1\r.*mem_tracking:[1-9].*tracking_total_items:1\r/s);

await Promise.all([reader.close(), writer.close()]);

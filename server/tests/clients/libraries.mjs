// Node's libraries, as their quick starts use them: node libraries.mjs PORT PORT PORT

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const { Redis } = require('ioredis');
const { RateLimiterRedis } = require('rate-limiter-flexible');
const Redlock = require('redlock').default;

const clients = process.argv.slice(2).map((port) => new Redis({ port: Number(port) }));

/** Calls `work` this many times at once with each client. */
const together = (times, work) =>
  Promise.all(clients.flatMap((client) => Array.from({ length: times }, () => work(client))));

// One client for each Redlock: all servers are the same cluster.
await together(6, (client) => {
  const redlock = new Redlock([client], { retryCount: -1, retryDelay: 5, retryJitter: 5 });
  return redlock.using(['lock'], 60_000, async () => {
    await client.set('guarded', Number(await client.get('guarded')) + 1);
  });
});
assert.equal(await clients[0].get('guarded'), '18');
const lock = await new Redlock([clients[1]]).acquire(['lock'], 60_000);
await (await lock.extend(90_000)).release();
assert.equal(await clients[2].exists('lock'), 0);

const limiter = (storeClient) => new RateLimiterRedis({ storeClient, points: 25, duration: 3600 });
const results = await together(20, (client) =>
  limiter(client)
    .consume('user')
    .then(
      () => 'allowed',
      (refusal) => (refusal instanceof Error ? Promise.reject(refusal) : 'refused'),
    ),
);
assert.equal(results.filter((result) => result === 'allowed').length, 25);
assert.equal((await limiter(clients[0]).get('user')).consumedPoints, 60);

await Promise.all(clients.map((client) => client.quit()));

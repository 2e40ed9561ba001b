// ioredis against a server of the cluster: node ioredis.mjs PORT

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const { Redis } = require('ioredis');

const client = new Redis({ port: Number(process.argv[2]), maxRetriesPerRequest: 1 });
assert.equal(await client.set('io:color', 'blue'), 'OK');
assert.equal(await client.get('io:color'), 'blue');
assert.equal(await client.get('io:missing'), null);
assert.equal(await client.set('io:color', 'red', 'NX'), null);
assert.equal(await client.set('io:color', 'red', 'EX', 100, 'XX'), 'OK');
assert.ok((await client.pttl('io:color')) > 90_000);
await client.del('io:counter');
assert.deepEqual(await Promise.all([1, 2, 3].map(() => client.incr('io:counter'))), [1, 2, 3]);
await client.mset({ 'io:a': '1', 'io:b': '2' });
assert.deepEqual(await client.mget('io:a', 'io:missing', 'io:b'), ['1', null, '2']);
const replies = await client.pipeline().set('io:a', '5').get('io:a').exec();
assert.deepEqual(replies, [[null, 'OK'], [null, '5']]);
await assert.rejects(client.lpush('io:color', 1), /WRONGTYPE/);
await client.quit();
console.log('ioredis', require('ioredis/package.json').version);

// BullMQ in a full cache, and with a large flow. It also runs against Redis: node bullmq_limits.mjs PORT

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const { FlowProducer, Queue, Worker } = require('bullmq');
const Redis = require('ioredis');

const connection = { host: '127.0.0.1', port: Number(process.argv[2]) };
const redis = new Redis(connection);
const queue = new Queue('paint', { connection });
const waiting = new Set();
setTimeout(() => assert.fail(`${waiting.size} jobs are missing`), 120_000).unref();

const add = async () => waiting.add((await queue.add('late', { text: 'x'.repeat(300) }, { delay: 50 })).id);
await add();
const used = Number(/used_memory:(\d+)/.exec(await redis.info('memory'))[1]);
await redis.config('SET', 'maxmemory', used + 1_000_000, 'maxmemory-policy', 'noeviction');
await assert.rejects(async () => {
  for (;;) await add();
}, /OOM/);

const acknowledged = waiting.size;
const worker = new Worker('paint', async (job) => waiting.delete(job.id), { connection, concurrency: 8, runRetryDelay: 100 });
// As with Redis, some of its scripts are refused.
worker.on('error', () => undefined);
while (waiting.size > acknowledged / 2) await sleep(10);
await redis.config('SET', 'maxmemory', 0);
while (waiting.size > 0) await sleep(10);
await worker.close();

const flows = new FlowProducer({ connection });
const children = Array.from({ length: 5000 }, (_, n) => ({ name: 'child', queueName: 'paint', data: { n } }));
await flows.add({ name: 'parent', queueName: 'paint', children });
assert.deepEqual(await queue.getJobCounts('wait', 'waiting-children'), { wait: 5000, 'waiting-children': 1 });
await Promise.all([queue.close(), flows.close(), redis.quit()]);

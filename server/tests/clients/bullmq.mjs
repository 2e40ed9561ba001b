// BullMQ with its queue, its workers and its events on different servers: node bullmq.mjs PORT PORT PORT

import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const { FlowProducer, Queue, QueueEvents, Worker } = require('bullmq');

// A message that never comes would make this test wait forever.
setTimeout(() => assert.fail('it waits for something'), 120_000).unref();

const [first, second, third] = process.argv
  .slice(2)
  .map((port) => ({ connection: { host: '127.0.0.1', port: Number(port) } }));
const queue = new Queue('paint', first);
const events = new QueueEvents('paint', { ...third, lastEventId: '0' });
const flows = new FlowProducer(first);
const finished = (job) => job.waitUntilFinished(events, 60_000);

const order = [];
async function work(job) {
  order.push(job.name);
  if (job.name === 'broken' || (job.name === 'flaky' && job.attemptsMade === 0)) {
    throw new Error('no paint');
  }
  if (job.name === 'parent') {
    return Object.values(await job.getChildrenValues()).reduce((sum, { twice }) => sum + twice, 0);
  }
  await job.updateProgress(50);
  await job.log('half done');
  return { twice: job.data.n * 2, text: job.data.text };
}

// They wait for the first worker, which takes them by priority.
const low = await queue.add('low', { n: 1, text: 'grün "\n' }, { priority: 9 });
await queue.add('high', { n: 2 }, { priority: 1, deduplication: { id: 'once' } });
await queue.add('copy', { n: 2 }, { deduplication: { id: 'once' } });
const workers = [new Worker('paint', work, second)];
assert.deepEqual(await finished(low), { twice: 2, text: 'grün "\n' });
assert.deepEqual(order, ['high', 'low']);
assert.deepEqual(await queue.getJobLogs(low.id), { logs: ['half done'], count: 1 });

workers.push(new Worker('paint', work, { ...third, concurrency: 4 }));
const many = await queue.addBulk(Array.from({ length: 40 }, (_, n) => ({ name: 'many', data: { n } })));
for (const job of many) {
  assert.equal((await finished(job)).twice, job.data.n * 2);
}
assert.equal(order.filter((name) => name === 'many').length, 40);

const retried = { attempts: 2, backoff: { type: 'fixed', delay: 20 } };
assert.equal((await finished(await queue.add('flaky', { n: 3 }, retried))).twice, 6);
await assert.rejects(finished(await queue.add('broken', {}, retried)), /no paint/);
assert.equal((await finished(await queue.add('late', { n: 4 }, { delay: 50 }))).twice, 8);
const children = [5, 6].map((n) => ({ name: 'child', queueName: 'paint', data: { n } }));
assert.equal(await finished((await flows.add({ name: 'parent', queueName: 'paint', children })).job), 22);
assert.deepEqual(await queue.getJobCounts('completed', 'failed', 'wait'), { completed: 47, failed: 1, wait: 0 });

const ticked = new Promise((resolve) => {
  for (const worker of workers) {
    worker.on('completed', (job) => job.name === 'tick' && order.filter((name) => name === 'tick').length > 1 && resolve());
  }
});
await queue.upsertJobScheduler('ticks', { every: 50 }, { name: 'tick', data: { n: 0 } });
await ticked;
assert.ok(await queue.removeJobScheduler('ticks'));

await Promise.all(workers.map((worker) => worker.close()));
assert.equal((await queue.clean(0, 100, 'failed')).length, 1);
await queue.obliterate();
assert.equal(await queue.getCompletedCount(), 0);
await Promise.all([queue, events, flows].map((one) => one.close()));

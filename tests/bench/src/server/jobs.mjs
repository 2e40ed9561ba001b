// Prints how many jobs BullMQ adds and completes in a second: node jobs.mjs PORT JOBS CONCURRENCY

import { createRequire } from 'node:module';

const { Queue, Worker } = createRequire(`${process.env.NODE_MODULES}/`)('bullmq');
const [port, jobs, concurrency] = process.argv.slice(2).map(Number);
const connection = { host: '127.0.0.1', port };
const queue = new Queue('jobs', { connection });
const worker = new Worker('jobs', async () => {}, { connection, concurrency });
await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);

const begin = performance.now();
const waits = [];
const completed = new Promise((resolve) => {
  worker.on('completed', (job) => {
    if (waits.push(performance.now() - job.data.added) === jobs) resolve();
  });
});
const produce = async () => {
  for (let job = 0; job < jobs / concurrency; job++) {
    await queue.add('job', { added: performance.now() }, { removeOnComplete: true });
  }
};
await Promise.all([completed, ...Array.from({ length: concurrency }, produce)]);

// In the format of redis-benchmark.
const rate = (1000 * jobs) / (performance.now() - begin);
waits.sort((one, other) => one - other);
const percentile = (percent) => waits[Math.floor((jobs * percent) / 100)];
console.log('"rps","p50_latency_ms","p99_latency_ms"');
console.log(`"${rate}","${percentile(50)}","${percentile(99)}"`);
await Promise.all([worker.close(), queue.close()]);

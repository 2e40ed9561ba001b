// An application for run.py, configured as in docs/use/libraries.md: LIBRARY DATABASE CA_FILE PASSWORD PORT...

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const [library, database, authority, password, ...ports] = process.argv.slice(2);
const sentinels = ports.map((port) => ({ host: '127.0.0.1', port: Number(port) }));
const tls = authority ? { ca: readFileSync(authority) } : undefined;

/** @typedef {{ add(queue: string, number: string): Promise<unknown>, read(): Promise<string[]> }} Queues */

/** @param {unknown} error */
const report = (error) => console.error(String(error));

let taken = 0;

/** @param {string} number */
function took(number) {
  taken = Number(number);
  console.log('took', number);
}

/** @param {(number: string) => Promise<void>} step */
async function repeat(step) {
  for (let number = 0; ; number++) {
    try {
      await step(String(number));
    } catch (error) {
      report(error);
      await sleep(100);
    }
  }
}

const options = {
  name: 'flotilla',
  sentinels,
  db: Number(database),
  password,
  sentinelPassword: password,
  tls,
  sentinelTLS: tls,
  enableTLSForSentinelMode: true,
  connectTimeout: 5000,
  sentinelCommandTimeout: 5000,
  socketTimeout: 5000,
};

/** @returns {Promise<Queues>} */
async function ioredis() {
  const { Redis } = require('ioredis');
  const [writer, worker] = [2, 3].map((protocol) => new Redis({ ...options, protocol }).on('error', report));
  repeat(async () => {
    const job = await worker.blpop('queued', 1);
    if (job) took(job[1]);
  });
  return { add: (queue, number) => writer.rpush(queue, number), read: () => writer.lrange('kept', 0, -1) };
}

/** @returns {Promise<Queues>} */
async function nodeRedis() {
  const { createSentinel } = require('redis');
  const access = { password, pingInterval: 1000, socket: { tls: Boolean(tls), ...tls, socketTimeout: 5000 } };
  const [writer, worker] = [3, 2].map((RESP) =>
    createSentinel({
      RESP,
      name: 'flotilla',
      sentinelRootNodes: sentinels,
      nodeClientOptions: { ...access, database: Number(database) },
      sentinelClientOptions: access,
    }).on('error', report),
  );
  await Promise.all([writer.connect(), worker.connect()]);
  repeat(async () => {
    const job = await worker.blPop('queued', 1);
    if (job) took(job.element);
  });
  return { add: (queue, number) => writer.rPush(queue, number), read: () => writer.lRange('kept', 0, -1) };
}

/** @returns {Promise<Queues>} */
async function bullmq() {
  const { Queue, Worker } = require('bullmq');
  const connection = { ...options, socketTimeout: 15_000 };
  const [kept, queued] = ['kept', 'queued'].map((name) => new Queue(name, { connection }).on('error', report));
  // A job whose reply was lost returns after seconds, and not after a minute.
  const stalls = { lockDuration: 2000, stalledInterval: 1000, maxStalledCount: 100 };
  new Worker('queued', async (job) => took(job.name), { connection, ...stalls }).on('error', report);
  return {
    add: (queue, number) => ({ kept, queued })[queue].add(number, {}),
    read: async () => (await kept.getWaiting()).map((job) => job.name),
  };
}

const { add, read } = await { ioredis, 'node-redis': nodeRedis, BullMQ: bullmq }[library]();
repeat(async (number) => {
  const isBehind = Number(number) > taken + 5 && Number(number) % 10 > 0;
  for (const queue of isBehind ? ['kept'] : ['kept', 'queued']) {
    await add(queue, number);
    console.log(queue, number);
  }
  await sleep(100);
});
await text(process.stdin);
process.stdout.write((await read()).map((number) => `has ${number}\n`).join(''), () => process.exit());

// Two Socket.IO servers with the Redis adapter, on different servers of the cluster: node socket_io.mjs PORT PORT PORT

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';

// NODE_MODULES names the packages' folder, because they are not installed beside this file.
const require = createRequire(`${process.env.NODE_MODULES}/`);
const { createAdapter } = require('@socket.io/redis-adapter');
const { createClient } = require('redis');
const { Server } = require('socket.io');
const { io: connect } = require('socket.io-client');

// A message that never comes would make this test wait forever.
setTimeout(() => assert.fail('it waits for something'), 120_000).unref();

/** A Socket.IO server, and one browser's connection to it. */
async function site(port, room) {
  const publisher = createClient({ url: `redis://127.0.0.1:${port}` });
  const subscriber = publisher.duplicate();
  await Promise.all([publisher.connect(), subscriber.connect()]);
  const http = createServer();
  const io = new Server(http, { adapter: createAdapter(publisher, subscriber, { requestsTimeout: 60_000 }) });
  // Its reply follows those of the subscriptions.
  await subscriber.ping();
  io.on('connection', (socket) => socket.join(room));
  await once(http.listen(0, '127.0.0.1'), 'listening');
  const browser = connect(`http://127.0.0.1:${http.address().port}`, { transports: ['websocket'] });
  await once(browser, 'connect');
  const close = async () => {
    browser.close();
    await io.close();
    await Promise.all([publisher.close(), subscriber.close()]);
  };
  return { io, browser, close };
}

const [east, west] = await Promise.all([site(process.argv[2], 'east'), site(process.argv[3], 'west')]);

const received = [];
west.browser.on('news', (item) => received.push(item));
const items = [...Array(50).keys(), Buffer.from([0, 255])];
for (const item of items) {
  east.io.to('east').emit('news', 'not for the west');
  east.io.to('west').emit('news', item);
}
east.io.emit('end');
await Promise.all([once(east.browser, 'end'), once(west.browser, 'end')]);
assert.deepEqual(received, items);

// These count the servers with PUBSUB NUMSUB, and wait for an answer from each.
assert.equal((await west.io.fetchSockets()).length, 2);
west.io.on('question', (answer) => answer('from the west'));
assert.deepEqual(await east.io.serverSideEmitWithAck('question'), ['from the west']);

await Promise.all([east.close(), west.close()]);

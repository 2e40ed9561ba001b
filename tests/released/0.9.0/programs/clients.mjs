// Uses concurrent clients, the views of the servers and every option of `Cluster`, and prints what
// must not change in later releases.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { Cluster } from 'flotilla-sim';

function print(label, value) {
  const replacer = (_, item) => {
    if (item instanceof Uint8Array) return { bytes: [...item] };
    return item === undefined ? '(undefined)' : item;
  };
  console.log(`${label}: ${JSON.stringify(value, replacer)}`);
}

/** Tells whether `call` throws or rejects. The error's wording may change. */
async function fails(call) {
  try {
    await call();
    return false;
  } catch (error) {
    return error instanceof Error;
  }
}

function printState(label, { time, leader, fingerprint }) {
  print(label, { time, leader, fingerprint });
}

const wasmPath = createRequire(import.meta.url).resolve('flotilla-sim/flotilla.wasm');

// With these options, `create` simulates the newest release, so only its results are fixed.
const created = await Cluster.create({
  servers: 5,
  seed: 7,
  timeout: 3000,
  clients: 4,
  settings: { 'network.latency': '20ms', 'raft.pre_vote': false, 'cache.key_bytes': 400 },
  bugs: [],
  limits: 'server',
  wasm: readFileSync(wasmPath),
});
print('servers', created.servers.map(({ id }) => id));
const racers = Array.from({ length: 4 }, () => created.client());
print('clients', racers.map(({ name }) => name));
print('a fifth client throws', await fails(() => created.client()));

const attempts = racers.map(async (client) => {
  const reply = await client.command('SET', 'lock', client.name, 'NX');
  await client.command('INCR', 'attempts');
  return reply;
});
created.crash(created.leader);
print('winners of the lock', (await Promise.all(attempts)).filter((reply) => reply !== null));
print('attempts', created.command('GET', 'attempts'));

const beforeWrite = created.time;
created.command('SET', 'color', 'blue');
print('settings: a write takes a round trip', created.time - beforeWrite >= 40);
print('limits: a long key', created.command('SET', 'k'.repeat(300), 1));
print('limits: a long TTL', created.command('SET', 'key', 1, 'EX', 2 * 365 * 86_400));
print('settings override limits', await fails(() => created.command('SET', 'k'.repeat(401), 1)));

const beforePop = created.time;
print('timeout: a pop rejects', await fails(() => racers[0].command('BLPOP', 'jobs', 0)));
print('timeout: it has waited', Math.round(created.time - beforePop));
print('violations', created.violations());
const sleep = racers[1].sleep(10);
created.free();
print('free rejects a sleep', await fails(() => sleep));

for (const bugs of [[], ['answers-before-commit']]) {
  const cluster = await Cluster.create({ seed: 7, timeout: 3000, bugs, wasm: wasmPath });
  cluster.command('SET', 'color', 'red');
  cluster.advance(100);
  cluster.partition([cluster.leader]);
  cluster.command('SET', 'color', 'blue');
  const isCaught = cluster.violations().some(({ invariant }) => invariant === 'Acknowledged is committed');
  print('bugs', { bugs, isCaught });
  cluster.free();
}

// Without `clients`, `settings`, `bugs` and `limits`, `create` has the history of 0.8.0.
const plain = await Cluster.create({ servers: 3, seed: 9, timeout: 1000, wasm: wasmPath });
print('default limits: a long key throws', await fails(() => plain.command('SET', 'k'.repeat(300), 1)));
plain.command('SET', 'color', 'blue');
printState('without the newer options', plain);
plain.free();

// A scenario that names its release has the same history in every later one.
const cluster = await Cluster.open(
  `flotilla = 9
release = "0.9.0"
name = "Concurrent clients"
seed = 7
end = "10s"
nodes = 3

[clients]
count = 4
`,
  { timeout: 2000, wasm: new Uint8Array(readFileSync(wasmPath)).buffer },
);
cluster.advance(500);
printState('elected', cluster);
const clients = [cluster.client(), cluster.client(), cluster.client()];
const [ann, bob, cy] = clients;

const firstLeader = cluster.leader;
await Promise.all([
  ...[ann, bob].map(async (client) => {
    for (let turn = 0; turn < 3; turn++) {
      const count = await client.command('INCR', 'visits');
      print('INCR', { client: client.name, count, time: cluster.time });
    }
  }),
  cy.sleep(15).then(() => cluster.crash(firstLeader)),
]);
print('a server that is down', [cluster.log(firstLeader), cluster.cache(firstLeader)]);
cluster.restart(firstLeader);
await cy.sleep(300);
printState('failed over', cluster);

await Promise.all(clients.map((client) => client.command('WATCH', 'owner')));
const transactions = clients.map((client) => {
  client.command('MULTI');
  client.command('SET', 'owner', client.name, 'PX', 5000);
  return client.command('EXEC');
});
print('transactions', await Promise.all(transactions));

const job = ann.command('BLPOP', 'jobs', 0);
await bob.sleep(200);
print('RPUSH', await bob.command('RPUSH', 'jobs', 'a', 'b'));
print('BLPOP', await job);
print('error', await cy.command('GET', 'jobs').catch(({ message }) => message.split(' ')[0]));
await Promise.all([
  ann.command('HSET', 'hash', 'a', 1),
  ann.command('SADD', 'set', 'a', 'b'),
  bob.command('ZADD', 'zset', 1.5, 'a'),
  bob.command('XADD', 'stream', '1-1', 'a', 1),
  cy.command('SET', Uint8Array.of(255), Uint8Array.of(0, 255)),
]);

// Later releases may reword labels and descriptions.
cluster.advance(100);
const write = ann.command('SET', 'color', 'blue');
while (!cluster.messages.some(({ kind }) => kind === 'append')) await bob.sleep(0.5);
for (const { id, from, to, kind, label, sentAt, arrivesAt } of cluster.messages)
  print('message', { id, from, to, kind, sentAt, arrivesAt, isLabeled: label.length > 0 });
for (const entry of cluster.log(cluster.leader).slice(-2)) {
  const { index, term, description, isDurable, isCommitted, isApplied } = entry;
  print('entry', { index, term, isDurable, isCommitted, isApplied, isDescribed: description.length > 0 });
}
print('SET', await write);

cluster.advance(100);
for (const { database, key, type, value, ttl } of cluster.cache(firstLeader))
  print('key', { database, key, type, value, ttl });
print('violations', cluster.violations());
printState('end', cluster);
cluster.free();

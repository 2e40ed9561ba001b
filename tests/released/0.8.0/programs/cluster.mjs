// Uses every member of `Cluster`, and prints what must not change in later releases.
import { Cluster } from 'flotilla-sim';

function print(label, value) {
  const replacer = (_, item) => {
    if (typeof item === 'bigint') return `${item}n`;
    if (item instanceof Uint8Array) return { bytes: [...item] };
    return item === undefined ? '(undefined)' : item;
  };
  console.log(`${label}: ${JSON.stringify(value, replacer)}`);
}

/** Returns the error that `call` throws. Its wording may change. */
function errorOf(call) {
  try {
    call();
  } catch (error) {
    return error;
  }
  throw new Error(`${call} did not throw`);
}

function printState(label, cluster) {
  const { time, leader, fingerprint } = cluster;
  print(label, { time, leader, fingerprint });
  for (const { id, role, term, lastIndex, commitIndex, appliedIndex, keys } of cluster.servers)
    print(`  n${id}`, { role, term, lastIndex, commitIndex, appliedIndex, keys });
}

// `create` and the built-in scenarios simulate the newest release, so only their results are fixed.
const created = await Cluster.create({ servers: 5, seed: 7, timeout: 5000 });
print('servers', created.servers.map(({ id }) => id));
print('status', created.command('SET', 'color', 'blue'));
created.crash(created.leader);
print('leader after its crash', created.leader);
print('string', created.command('GET', 'color'));
print('nil', created.command('GET', 'absent'));
print('integer', created.command('RPUSH', 'list', 'grün', 1.5, 2n, Uint8Array.of(0, 255)));
print('array', created.command('LRANGE', 'list', 0, -1));
print('large integer', created.command('INCRBY', 'large', 2n ** 53n + 1n));
print('error', errorOf(() => created.command('GET', 'list')).message.split(' ')[0]);
print('violations', created.violations());
created.free();
print('use after free throws', errorOf(() => created.advance(1)) instanceof Error);

const builtIn = await Cluster.open('leader-crash');
builtIn.advance(250);
print('built-in scenario', { time: builtIn.time, violations: builtIn.violations() });
builtIn.free();

// A scenario that names its release has the same history in every later one.
const HEADER = 'flotilla = 8\nrelease = "0.8.0"\n';
const cluster = await Cluster.open(
  `${HEADER}name = "From a program"\nseed = 7\nend = "10s"\nnodes = 3\n`,
  { timeout: 2000 },
);
cluster.advance(500);
printState('elected', cluster);
print('HSET', cluster.command('HSET', 'hash', 'a', 1, 'b', 2));
print('MEMORY USAGE', cluster.command('MEMORY', 'USAGE', 'hash'));
print('transaction', [['MULTI'], ['RPUSH', 'jobs', 'a'], ['EXEC']].map((words) => cluster.command(...words)));
print('BLPOP', cluster.command('BLPOP', 'jobs', 0));

const crashed = cluster.leader;
cluster.crash(crashed);
print('INCR after a crash', cluster.command('INCR', 'visits'));
printState('crashed', cluster);
cluster.restart(crashed);
cluster.advance(500);
printState('restarted', cluster);

cluster.partition([cluster.leader]);
print('INCR in a partition', cluster.command('INCR', 'visits'));
cluster.partition([1], [2], [3]);
print('no majority throws', errorOf(() => cluster.command('GET', 'visits')) instanceof Error);
printState('partitioned', cluster);
cluster.heal();
print('GET after healing', cluster.command('GET', 'visits'));

cluster.act({ do: 'take_snapshot', node: 2 });
print('impossible action throws', errorOf(() => cluster.act({ do: 'restart', node: 2 })) instanceof Error);
cluster.advance(200);
printState('healed', cluster);

// Later releases may add kinds of events, and reword captions and reasons.
for (const { time, place, kind, isMajor, caption, reason } of cluster.events()) {
  if (!['leader', 'crashed', 'restarted'].includes(kind)) continue;
  const isExplained = caption.length > 0 && (reason === undefined || reason.length > 0);
  print('event', { time, place, kind, isMajor, isExplained });
}

const link = new URL(cluster.link('https://example.org/flotilla/'));
const moment = new URLSearchParams(link.hash.slice(1));
print('link', { site: link.origin + link.pathname, time: moment.get('t'), step: moment.get('n') });
cluster.free();

const buggy = await Cluster.open(`${HEADER}name = "A forgotten vote"
end = "500ms"
logs = "1 / 1 / 1"
mutants = ["vote-not-durable"]
actions = [
  { at = "50ms", do = "cut", from = 1, to = 3 },
  { at = "100ms", do = "time_out", node = 1 },
  { at = "130ms", do = "crash", node = 2 },
  { at = "200ms", do = "isolate", node = 1 },
  { at = "300ms", do = "restart", node = 2 },
  { at = "400ms", do = "time_out", node = 3 },
]

[network]
latency = "10ms"

[disk]
sync_latency = "2ms"
`);
buggy.advance(500);
for (const { time, invariant, servers, description } of buggy.violations())
  print('violation', { time, invariant, servers, isDescribed: description.length > 0 });
printState('injected bug', buggy);
buggy.free();

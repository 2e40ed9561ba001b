import { Cluster } from 'flotilla-sim';

const client = (await Cluster.create({ clients: 1 })).client();

// Take a lock with a TTL, and release it only as its owner.
await client.command('SET', 'lock', client.name, 'NX', 'EX', 10);
await client.command('WATCH', 'lock');
if ((await client.command('GET', 'lock')) === client.name) {
  await client.command('MULTI');
  await client.command('DEL', 'lock');
  console.log(await client.command('EXEC')); // [ 1 ]
} else {
  await client.command('UNWATCH');
}

// Allow 100 requests a minute.
await client.command('MULTI');
await client.command('INCR', 'requests');
await client.command('EXPIRE', 'requests', 60, 'NX');
const replies = await client.command('EXEC');
console.log(Array.isArray(replies) && Number(replies[0]) <= 100); // true

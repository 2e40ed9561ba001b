import { Cluster } from 'flotilla-sim';

const cluster = await Cluster.create({ clients: 2, seed: 7 });
const clients = [cluster.client(), cluster.client()];
const race = clients.map((client) => client.command('SET', 'lock', client.name, 'NX'));
cluster.act({ do: 'pause', node: cluster.leader });
console.log(await Promise.all(race)); // [ 'OK', null ]

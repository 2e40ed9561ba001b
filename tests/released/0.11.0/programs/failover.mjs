import { Cluster } from 'flotilla-sim';

const cluster = await Cluster.create({ servers: 3, seed: 7 });
console.log(cluster.command('SET', 'color', 'blue')); // OK
cluster.crash(cluster.leader);
console.log(cluster.command('GET', 'color')); // blue
console.log(cluster.link()); // opens this run in the playground

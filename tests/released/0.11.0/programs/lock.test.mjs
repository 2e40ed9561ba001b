import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Cluster } from 'flotilla-sim';

const bugs = process.env.BUG ? [process.env.BUG] : [];

for (let seed = 1; seed <= 40; seed++) {
  test(`only one worker holds the lock, with seed ${seed}`, async () => {
    const cluster = await Cluster.create({ clients: 3, seed, bugs });
    let holders = 0;

    async function work(client = cluster.client()) {
      for (let turn = 0; turn < 3; turn++) {
        while (!(await client.command('SET', 'lock', client.name, 'NX'))) {
          assert.ok(cluster.time < 20_000, 'the lock is never released');
          await client.sleep(300);
        }
        assert.ok(++holders === 1, 'both workers hold the lock');
        await client.sleep(600);
        holders--;
        await client.command('DEL', 'lock');
        await client.sleep(400);
      }
    }

    async function injectFaults(client = cluster.client()) {
      await client.sleep(50 * seed);
      cluster.partition([cluster.leader]);
      await client.sleep(1000);
      cluster.heal();
      const { leader } = cluster;
      cluster.crash(leader);
      await client.sleep(1000);
      cluster.restart(leader);
    }

    await Promise.all([work(), work(), injectFaults()]).catch((error) => {
      assert.fail(`${error.message}: ${cluster.link()}`);
    });
    cluster.free();
  });
}

/** Recordings of real clusters: from a file, and live. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Page } from '@playwright/test';
import type { Session } from '../src/state/session/session.svelte';
import {
  accessible,
  alertOf,
  card,
  command,
  expect,
  fits,
  goTo,
  isolatedTest,
  leader,
  notice,
  open,
  openHome,
  panel,
  play,
  present,
  STEPS_OFF,
  server,
  settled,
  step,
  test,
  time,
  title,
} from './cluster';
import { RealCluster, type Report } from './real-cluster';

test.use(STEPS_OFF);

const EXAMPLE = readFileSync(
  new URL('../src/state/share/examples/leader-killed.flotilla', import.meta.url),
);

const state = (page: Page) =>
  page.evaluate(() => {
    const { nodes, markers, violations, rules, endTime, catalogue } = (
      globalThis as unknown as { flotilla: Session & Session['shown'] }
    ).flotilla;
    const compared = catalogue.checks
      .filter((_, place) => rules[place]?.compared)
      .map(({ name }) => name);
    return { nodes, markers, violations, endTime, compared };
  });

// The browser needs a moment to hand over its file dialogs, so that begins before any key is
// pressed.
test.beforeEach(({ page }) => {
  page.on('filechooser', () => undefined);
});

async function choose(page: Page, name: string, buffer: Buffer): Promise<void> {
  const chooser = page.waitForEvent('filechooser');
  await page.keyboard.press('Control+o');
  await (await chooser).setFiles({ name, mimeType: 'application/octet-stream', buffer });
}

const summary = (page: Page) => page.getByRole('region', { name: 'Incidents' });

const progress = ({ term, last, committed, applied, keys }: Report) => [
  term,
  last,
  committed,
  applied,
  keys,
];

test('a real cluster whose leader is killed under load opens as it was', async ({ page }) => {
  const cluster = await RealCluster.start(0);
  try {
    await cluster.ready();
    await expect
      .poll(() => cluster.status().filter(({ role }) => role === 'leader').length)
      .toBe(1);

    const killed = cluster.status().find(({ role }) => role === 'leader')?.node ?? 0;
    const other = (killed % 3) + 1;
    const commands = [
      'SET color:N blue',
      'INCR visits',
      'GET visits',
      `EVAL "return redis.call('incr', 'scripted')" 0`,
      'RPUSH jobs job:N',
      'HSET names job:N resize',
      'SADD seen job:N',
      'ZINCRBY seconds 0.1 resize',
      'XADD events * added job:N',
      'RPUSH tasks task:N',
      'BLMOVE tasks taken LEFT RIGHT 0.05',
      'SUBSCRIBE news',
      'PUBLISH news hello',
    ];

    await Promise.all(
      commands.map(async (line) => {
        for (let turn = 0; turn < 60; turn += 1) {
          if (turn === 30 && line === commands[0])
            process.kill(cluster.processes.get(killed) ?? Number.NaN, 'SIGKILL');
          await cluster.send(other, line.replace(':N', `:${turn}`));
        }
      }),
    );

    await expect
      .poll(() => new Set(cluster.status(other).map((status) => String(progress(status)))).size)
      .toBe(1);
    const before = cluster.status(other);
    const file = join(cluster.dir, 'incident.flotilla');
    expect(cluster.run(other, 'record', 'save', file)).toContain('holds keys and values');
    const after = cluster.status(other);

    await open(page);
    await choose(page, 'incident.flotilla', readFileSync(file));
    await expect(summary(page)).toContainText(`n${killed} was killed`);

    await command(page, 'Show Cluster');
    await expect(present(page)).toHaveText('The recording ends.');
    await expect(title(page)).toHaveText('Recording');
    await expect(page.getByLabel('Time', { exact: true }).locator('output')).toHaveText(
      /\d\d:\d\d:\d\d\.\d{3}/,
    );
    const { nodes, markers, violations, compared } = await state(page);
    expect(violations).toEqual([]);
    expect(compared).toEqual(
      expect.arrayContaining([
        'Election Safety',
        'Committed is durable',
        'Reads are fresh',
        'Acknowledged survives',
      ]),
    );

    // A busy machine may hold an election meanwhile. Otherwise both are equal.
    for (const [place, { term, last, commit, applied, keys }] of nodes.entries()) {
      for (const [at, shown] of [term, last, commit, applied, keys].entries()) {
        expect(shown).toBeGreaterThanOrEqual(before.map(progress)[place]?.[at] ?? Number.NaN);
        expect(shown).toBeLessThanOrEqual(after.map(progress)[place]?.[at] ?? Number.NaN);
      }
    }

    await card(page, other, 'Cache');
    await expect(panel(page).locator('[data-key="jobs"]')).toContainText(/list of \d\d/);
    await expect(panel(page).getByRole('list', { name: 'In events' })).toContainText('added job:0');
    await page.keyboard.press('Escape');
    await command(page, 'Show Charts');
    await page.getByRole('button', { name: /more charts$/ }).click();
    await expect(page.locator('[data-chart="hits"]')).toContainText('100');

    const kill = markers.find(({ label }) => label === `n${killed} killed`)?.time ?? Number.NaN;
    const election = markers.find(({ kind, time }) => kind === 'election' && time > kill);
    await goTo(page, election?.time ?? Number.NaN);
    await page.keyboard.press('w');
    await expect(panel(page)).toContainText(`n${killed} killed`);
    await page.keyboard.press('Escape');

    await page.keyboard.press('Control+k');
    await page.keyboard.type('color:7');
    await page.getByRole('option', { name: 'Follow the key color:7', exact: true }).click();
    await panel(page)
      .getByRole('button', { name: /SET color:7 blue OK/ })
      .click();
    await expect.poll(() => time(page)).toBeLessThan(kill);
    await expect(present(page)).toContainText('sends SET color:7 blue');

    await page.keyboard.press('Control+k');
    await page.keyboard.type('job:5');
    await page.getByRole('option', { name: '4 commands with job:5' }).click();
    const list = page.getByRole('region', { name: 'List of requests' });
    await expect(list.locator('tbody tr')).toHaveCount(4);
    await page.getByRole('searchbox').fill('eval');
    await expect(list).toContainText('incr scripted');
    await command(page, 'Settings');
    await expect(panel(page)).toContainText('Heartbeat interval');
    await expect(panel(page)).not.toContainText(/\d changed|set by this run/);
    await page.getByRole('button', { name: 'Share' }).click();
    await expect(panel(page)).toContainText('pass on its file');
    await expect(page.getByRole('button', { name: 'Copy link' })).toHaveCount(0);
  } finally {
    await cluster.stop();
  }
});

test('the recorded incident shows in every view, continues as a simulation, and bad files are refused', async ({
  page,
}) => {
  await open(page);
  await openHome(page);
  await page.getByRole('button', { name: 'A real incident' }).click();
  await expect(title(page)).toHaveText('Recording');
  await expect.poll(async () => (await state(page)).markers.length).toBeGreaterThan(2);

  await settled(page);
  const { markers, endTime, nodes } = await state(page);
  const kill = markers.find(({ kind }) => kind === 'crash');
  await goTo(page, endTime);
  for (const view of ['Sequence', 'Requests', 'Charts', 'Cluster']) {
    await command(page, `Show ${view}`);
    await fits(page, view);
  }
  await command(page, 'Select n1');
  await expect(panel(page)).toContainText('Last entry');
  await expect(panel(page).locator('[data-fault]')).toHaveCount(0);

  await page.keyboard.press('c');
  await expect(notice(page)).toContainText('This is a recording');

  await page.keyboard.press('Escape');
  await server(page, 1).click({ button: 'right' });
  await expect(page.getByRole('menuitem')).toHaveText([/What if…/, /Continue as a simulation/]);

  await page.keyboard.press('Escape');
  await page.keyboard.press('Control+k');
  await page.getByRole('combobox', { name: 'Find anything' }).fill('n1');
  await expect(page.getByRole('option', { name: 'Select n1' })).toBeVisible();
  await expect(page.getByRole('option', { name: /^(Crash|Restart|Pause|Kill) n1/ })).toHaveCount(0);

  await page.keyboard.press('Escape');
  await page.keyboard.press('Control+s');
  await expect(alertOf(page)).toContainText('needs its recording');
  await page.keyboard.press('Escape');

  // Would there have been an election with a longer timeout?
  await goTo(page, (kill?.time ?? Number.NaN) + 1_000);
  await page.getByRole('button', { name: 'What if…' }).click();
  await page.getByRole('button', { name: 'Continue as a simulation' }).click();
  await expect(page.getByRole('button', { name: 'Break something' })).toBeVisible();

  await goTo(page, (kill?.time ?? 0) + 1_000_000);
  await expect(leader(page)).toHaveCount(1);
  await expect(server(page, kill?.node ?? 0)).not.toHaveAttribute('data-state', 'leader');

  await page.evaluate(() =>
    (globalThis as unknown as { flotilla: Session }).flotilla.configure([
      { path: 'raft.election_timeout_max', value: '9s' },
      { path: 'raft.election_timeout_min', value: '8s' },
    ]),
  );
  await settled(page);
  await expect(leader(page)).toHaveCount(0);
  expect((await state(page)).violations).toEqual([]);
  expect(nodes).toHaveLength(3);

  const flipped = Buffer.from(EXAMPLE);
  flipped.writeUInt8(flipped.readUInt8(9_000) ^ 1, 9_000);
  for (const [bytes, says] of [
    [flipped, /corrupt at byte \d+. `?flotilla replay/],
    [EXAMPLE.subarray(0, 9_000), /truncated after 9000 bytes. `?flotilla replay/],
    [Buffer.from([0x1f, 0x8b, 8]), /compressed/],
  ] as const) {
    await choose(page, 'bad.flotilla', bytes);
    await expect(alertOf(page)).toContainText(says);
  }
});

test('a reload says that it has not kept a recording from a file', async ({ page }) => {
  await open(page);
  await choose(page, 'example.flotilla', EXAMPLE);
  await expect(summary(page)).toContainText('was killed');
  await page.reload();
  await expect(page.locator('[data-notice]')).toContainText('Open its file again');
});

test('a recording opens on its summary, tells an incident in steps, and estimates other settings', async ({
  page,
}) => {
  await open(page);
  await choose(page, 'example.flotilla', EXAMPLE);
  await expect(summary(page).getByRole('listitem').first()).toContainText(
    /The leader n\d was killed/,
  );
  await accessible(page);

  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.getByRole('button', { name: 'Show the steps' }).first().click();
  for (const [name, leaders] of [
    ['Just before', 1],
    ['was killed', 0],
    ['asked for votes', 0],
    ['was elected', 1],
  ] as const) {
    await expect(panel(page).locator('[aria-current="step"]')).toContainText(name);
    await expect(leader(page)).toHaveCount(leaders);
    if (leaders === 0)
      await expect(page.locator('[data-node]', { hasText: 'killed' })).toBeVisible();
    await panel(page).getByRole('button', { name: 'Next' }).click();
  }

  await command(page, 'Show Summary');
  await page.getByRole('button', { name: /applied without a reply/ }).click();
  await expect(page.locator('tbody tr')).toHaveText(
    /billing.*LPOP invoices.*lost: "invoice:7".*applied, reply lost/s,
  );
  await accessible(page);

  await page.getByRole('button', { name: /applied without a reply/ }).click();
  await page.getByRole('button', { name: 'Duration' }).click();
  await expect
    .poll(async () => {
      const took = (await page.locator('td.took:not(.soft)').allTextContents()).map(
        Number.parseFloat,
      );
      return took.length > 30 && took.every((latency, at) => latency >= (took[at + 1] ?? 0));
    })
    .toBe(true);

  await command(page, 'Show Summary');
  await summary(page).getByRole('button', { name: 'What if…' }).click();
  const compared = page.getByRole('region', { name: 'Comparison of A and B' });
  await compared.getByLabel('Election timeout in B').fill('2s');
  await page.keyboard.press('Enter');
  await expect(compared.getByRole('heading', { level: 2 })).toHaveText(/2s to 4s.* s instead of /);
  const longest = compared.getByRole('listitem', { name: 'Longest wait' });
  await expect(longest.locator('[data-line]')).toHaveText([/Real.* ms/s, /A.* ms/s, /B.* s/s]);
  await accessible(page);

  await longest.getByRole('button').last().click();
  await expect(notice(page)).toContainText('This is run B');
  await command(page, 'Branches');
  await panel(page).getByRole('button', { name: 'Show Original' }).click();
  await expect(title(page)).toHaveText('Recording');
});

isolatedTest('the live view follows a real cluster, and crashes its servers', async ({ page }) => {
  const cluster = await RealCluster.start(1);
  try {
    await cluster.ready();
    await page.goto(cluster.address);
    await expect(title(page)).toHaveText('Live recording');
    const keys = async () => (await state(page)).nodes.map((node) => node.keys);
    expect(await cluster.send(1, 'set color blue')).toBe('+OK');
    await expect.poll(keys).toEqual([1, 1, 1]);
    await expect(
      page.locator('[data-cached="color"]').getByText('blue', { exact: true }),
    ).toHaveCount(3);
    await page.getByRole('button', { name: 'Play slowly: set color blue' }).click();
    await expect.poll(keys).toEqual([0, 0, 0]);
    await expect.poll(keys, { timeout: 60_000 }).toEqual([1, 1, 1]);
    await page.getByRole('button', { name: 'Back to live' }).click();

    await play(page, 'Pause').click();
    await settled(page);
    const paused = await step(page);
    await page.keyboard.press('ArrowLeft');
    await expect.poll(() => step(page)).toBeLessThan(paused);
    expect(await cluster.send(2, 'set shape round')).toBe('+OK');
    expect(await keys()).toEqual([1, 1, 1]);
    await play(page, 'Play').click();
    await expect.poll(keys).toEqual([2, 2, 2]);

    const third = async () => (await state(page)).nodes[2];
    await command(page, 'Pause n3');
    await expect.poll(third).toMatchObject({ paused: true });

    await command(page, 'Resume n3');
    await expect.poll(third).toMatchObject({ paused: false });
    const process3 = cluster.processes.get(3);
    await command(page, 'Crash n3');
    await expect.poll(third).toMatchObject({ status: 'down' });
    await expect.poll(() => cluster.status()[2]?.role).toBe('unreachable');

    await command(page, 'Restart n3');
    await expect.poll(third).toMatchObject({ status: 'up', keys: 2 });
    expect(cluster.processes.get(3)).not.toBe(process3);
    expect((await state(page)).violations).toEqual([]);
    await page.goto('about:blank');
  } finally {
    await cluster.stop();
  }
});

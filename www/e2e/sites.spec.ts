/** Sites, the cards of links, and new servers. What is true of them is tested in `core/view`. */

import { arrangeStage } from '../src/drawing/arrangement';
import {
  around,
  directionOnRoute,
  distance,
  distanceToBox,
  overlap,
  piecesOf,
} from '../src/drawing/geometry';
import { onePerPipe, placePipes } from '../src/drawing/links';
import { crosses } from '../src/drawing/partition';
import { linksOf } from '../src/drawing/site-lines';
import { groupsOf, siteLines } from '../src/drawing/sites';
import type { MessageView, StageNetwork } from '../src/engine/core';
import {
  accessibleInBothThemes,
  card,
  choose,
  command,
  cuts,
  drop,
  expect,
  goTo,
  notice,
  open,
  panel,
  SMALL,
  STEPS_OFF,
  server,
  test,
} from './cluster';

test.use(STEPS_OFF);

test('a new server catches up over the connection between two sites, whose card sets its bandwidth', async ({
  page,
}) => {
  await open(page);
  const fill =
    'do = "workload", for = "500ms", rate = 100, keys = 50, distribution = "scan", reads_percent = 0, value_least = 6000, value_most = 6000';
  await drop(page, 'small.toml', `${SMALL}actions = [{ at = "500ms", ${fill} }]`);
  await goTo(page, 2_000_000);
  await command(page, 'Split into two sites');
  await expect(page.locator('[data-site]')).toHaveText(['West', 'East']);

  const pipe = page.locator('[data-pipe]');
  const bandwidth = panel(page).getByRole('textbox', { name: 'Bandwidth' });
  await bandwidth.fill('1 MB/s');
  await bandwidth.press('Enter');
  await expect(panel(page)).toContainText('such as "8 Mbit/s"');

  await bandwidth.fill('1');
  await bandwidth.press('Enter');
  await expect(pipe).toHaveAccessibleName('Connection between West and East, 45 ms, 1 Mbit/s');

  await command(page, 'Add a server in East');
  await goTo(page, 3_500_000);
  await expect(pipe).toContainText('full: entries for n4');
  await expect(page.locator('[data-catch-up="4"]')).toContainText('entries behind');
  await accessibleInBothThemes(page);

  await panel(page).getByRole('button', { name: 'Cut', exact: true }).click();
  await expect(pipe).toHaveAttribute('data-state', 'cut');
  await expect(cuts(page)).toHaveCount(4);

  await goTo(page, 1_900_000);
  await expect(page.locator('[data-node]')).toHaveCount(3);
  await expect(page.locator('[data-site]')).toHaveCount(0);
});

test('a third site has the delay of the others, and a site fails as a whole', async ({ page }) => {
  await open(page);
  await drop(page, 'five.toml', SMALL.replace('nodes = 3', 'nodes = 5'));
  await goTo(page, 1_000_000);
  await command(page, 'Split into two sites');
  await command(page, 'Move n5 to North, a new site');
  await expect(notice(page)).toHaveText('North is 45 ms away from each other site.');
  await expect(page.locator('[data-pipe]')).toHaveText([/45 ms/, /45 ms/, /45 ms/]);

  const down = page.locator('[data-node][data-state="down"]');
  await page.locator('[data-site="West"] text').click({ button: 'right' });
  await choose(page, 'Crash the site West');
  await expect(down).not.toHaveCount(0);
  await command(page, 'Isolate the site North');
  await expect(page.locator('[data-pipe][data-state="cut"]')).toHaveCount(2);

  // Each command is one undo.
  await page.keyboard.press('ControlOrMeta+z');
  await page.keyboard.press('ControlOrMeta+z');
  await expect(down).toHaveCount(0);
});

test('on a phone, each of three sites says what it can do', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page);
  const cut = '{ at = "0s", do = "partition", groups = [[1, 2], [3]] }';
  await drop(
    page,
    'three.toml',
    `${SMALL}actions = [${cut}]\n[sites]\nWest = [1]\nNorth = [2]\nEast = [3]`,
  );
  await goTo(page, 2_000_000);
  await expect(page.locator('[data-site]')).toHaveText([/can write/, /can write/, /no majority/]);
});

test('a disk hangs, a server is throttled, and a crashed one is replaced', async ({ page }) => {
  await open(page);
  await drop(page, 'small.toml', SMALL);
  await goTo(page, 1_000_000);
  const id = Number(
    await page.locator('[data-node][data-state="follower"]').first().getAttribute('data-node'),
  );
  await card(page, id);
  for (const fault of ['Hang disk', 'Throttle']) {
    await page.getByRole('button', { name: 'Break something' }).click();
    await choose(page, 'All faults', fault);
  }

  await expect(server(page, id)).toHaveAccessibleName(/disk hangs, throttled/);
  await page.getByRole('button', { name: 'Break something' }).click();
  await choose(page, 'All faults', 'Limit messages');
  await expect(server(page, id)).toHaveAccessibleName(/messages limited/);
  await expect(panel(page)).toContainText('A message above 200 bytes stalls its connection.');

  await panel(page).getByRole('button', { name: 'Crash' }).click();
  await panel(page).getByRole('button', { name: 'Replace with a new server' }).click();
  await goTo(page, 2_000_000);
  await expect(server(page, 4)).toHaveAccessibleName(/^n4, follower/);
});

const NO_INSET = { left: 0, right: 0, top: 0, bottom: 0 };
const WIDE = { ...NO_INSET, width: 1248, height: 540, narrow: false };

test('servers stand in their sites, and apart', () => {
  const areas = [
    WIDE,
    { ...WIDE, right: 352 },
    { ...NO_INSET, width: 390, height: 660, narrow: true },
    // Frames in an article.
    { ...NO_INSET, width: 700, height: 416, narrow: true },
    { ...NO_INSET, width: 360, height: 416, narrow: true },
  ];
  for (const area of areas)
    for (const sizes of [
      [3],
      [2, 1],
      [3, 2],
      [5, 4],
      [8, 1],
      [2, 2, 1],
      [3, 2, 2],
      [3, 3, 3],
      [2, 2, 2, 2],
      Array(9).fill(1),
    ]) {
      let servers = 0;
      const sites = sizes.map((length, at) => ({
        name: `${at}`,
        servers: Array.from({ length }, () => ++servers),
      }));
      const stage = arrangeStage(area, servers, 2, sites);
      const faults = stage.nodes.filter((node, at) => {
        const site = stage.sites[sites.findIndex((group) => group.servers.includes(at + 1))];
        const box = around(node, stage.radius, stage.radius, stage.radius);
        return (
          site === undefined ||
          box.left < site.left ||
          box.right > site.right ||
          box.top < site.top ||
          box.bottom > site.bottom ||
          stage.nodes.some(
            (other) =>
              other !== node && Math.hypot(other.x - node.x, other.y - node.y) < 2 * stage.radius,
          ) ||
          stage.caches.some((cache) => distanceToBox(node, cache) < stage.radius)
        );
      });
      expect(faults, `${sizes} in ${area.width - area.right} px`).toEqual([]);
    }
});

test('a pipe has a place even on a stage without room', () => {
  const groups = [
    { name: 'a', servers: [1] },
    { name: 'b', servers: [2] },
  ];
  const stage = arrangeStage({ ...NO_INSET, width: 0, height: 0, narrow: true }, 2, 1, groups);
  const line = siteLines(groups, stage, () => false).bends(1, 2);
  expect(line?.every(({ x, y }) => Number.isFinite(x + y))).toBe(true);
});

/** `delays` are those from the first site to each later one, then from the second, and so on. */
function networkOf(
  servers: Record<string, number[]>,
  delays: readonly number[] = [],
): StageNetwork {
  const names = Object.keys(servers);
  const pairs = names.flatMap((from, at) => names.slice(at + 1).map((to) => ({ from, to })));
  return {
    sites: names.map((name) => ({ name, servers: servers[name] })),
    links: pairs.map((ends, at) => ({ ends, own: { delay: delays[at] }, words: [''] })),
    usual: {},
  } as StageNetwork;
}

test('a longer delay has a longer pipe, and West is left of East', () => {
  const three = { East: [1], North: [2, 3], West: [4, 5] };
  for (const network of [
    networkOf(three, [30, 80, 110]),
    networkOf(three, [110, 30, 80]),
    networkOf(three, [80, 110, 30]),
    networkOf({ ...three, North: [2], South: [3] }, [60, 10, 50, 20, 40, 30]),
  ])
    for (const area of [WIDE, { ...NO_INSET, width: 390, height: 660, narrow: true }]) {
      const groups = groupsOf(network, 5);
      const stage = arrangeStage(area, 5, 1, groups);
      const delays = placePipes(network, [], groups, stage, undefined)
        .sort((a, b) => distance(a.from, a.to) - distance(b.from, b.to))
        .map(({ link }) => link.own.delay ?? 0);
      expect(delays).toEqual(delays.toSorted((a, b) => a - b));
      const [west = 0, east = 0] = ['West', 'East'].map((wanted) => {
        const site = stage.sites[groups.findIndex(({ name }) => name === wanted)];
        return site && site.left + site.right;
      });
      expect(west).toBeLessThan(east);
    }
});

test('two sites have one line, which crosses no cache and has one label', () => {
  const network = networkOf({ West: [1, 2, 3], East: [4, 5] });
  const groups = groupsOf(network, 5);
  for (const area of [
    WIDE,
    { ...WIDE, right: 372 },
    { ...NO_INSET, width: 374, height: 660, narrow: true },
  ]) {
    const stage = arrangeStage(area, 5, 1, groups);
    const { lines } = siteLines(groups, stage, () => false);
    const drawn = [
      ...lines.flatMap(piecesOf),
      ...linksOf(stage.nodes.slice(0, 3)),
      ...linksOf(stage.nodes.slice(3)),
    ];
    expect(lines).toHaveLength(1);
    expect(stage.caches.filter((box) => !drawn.some((line) => crosses(line, box)))).toHaveLength(5);
  }
  const messages = ['n4', 'n5', 'n2', 'c4'].map((to) => ({ from: 'n1', to }) as MessageView);
  expect(onePerPipe(messages, network).map(({ to }) => to)).toEqual(['n4', 'n2', 'c4']);
});

test('a message that is lost in a pipe keeps its direction', () => {
  const route = {
    from: { x: 0, y: 0 },
    via: [{ x: 80, y: 0 }],
    to: { x: 80, y: 60 },
    direction: { x: 0.8, y: 0.6 },
    cut: 0.5,
  };
  expect(directionOnRoute(route, 0.9)).toEqual({ x: 1, y: 0 });
});

test("no cache touches a client's card", () => {
  const { caches, clients, clientRoom } = arrangeStage(WIDE, 5, 2);
  const near = clients.map((at) =>
    around(at, clientRoom.side + 20, clientRoom.above + 20, clientRoom.below + 20),
  );
  expect(caches).toHaveLength(5);
  expect(caches.filter((cache) => near.some((box) => overlap(box, cache)))).toEqual([]);
});

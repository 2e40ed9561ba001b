/** What the drawing says, computed without a page. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@playwright/test';
import { placeChips } from '../src/drawing/chip-places';
import { lastCommitted } from '../src/drawing/format';
import {
  badgeOf,
  crownScale,
  layoutStage,
  type Point,
  pointOnRoute,
  routeAround,
  type StageLayout,
  serverPlace,
  straightRoute,
} from '../src/drawing/geometry';
import { interpolate } from '../src/drawing/interpolate';
import { readableLabels } from '../src/drawing/labels';
import { cutOnRoute, dividingLine, placeGroupLabels } from '../src/drawing/partition';
import { fitRequests, type LabeledRequest, layoutRequests } from '../src/drawing/request-chart';
import { timeAt } from '../src/drawing/time-axis';
import type { EventView, MessageView, NodeView } from '../src/engine/core';
import { currentEvent } from '../src/state/session/history';

test('a write took effect when its answer was sent, not in the middle of the wait', () => {
  const write = (id: number, began: number, sent: number, ended: number): LabeledRequest => ({
    id,
    client: 1,
    text: 'SET lamp lit',
    label: { full: 'set lamp lit', short: 'set lamp', value: 'lit' },
    writes: true,
    began,
    sent,
    ended,
    endedId: id + 1,
    fate: 'explained',
    point: ended,
    pointId: id + 1,
    place: id,
  });

  const span = { from: 0, to: 4_000_000 };
  const axis = { span, vertical: false, begin: 0, end: 4000 };
  const writes = [
    write(1, 600_000, 3_900_000, 3_920_000),
    write(3, 3_930_000, 3_945_000, 3_950_000),
  ];
  const { order } = layoutRequests(writes, axis, { first: 60, last: 400 }, span.to);
  expect(order.map(({ along }) => Math.round(timeAt(axis, along)))).toEqual([3_900_000, 3_945_000]);
});

test('the part that shows the requests never jumps back while time runs on', () => {
  const all = [{ id: 1, began: 2_000_000, ended: 6_000_000 } as LabeledRequest];
  let shown = { from: 0, to: 500_000 };
  for (let time = 6_000_000; time < 20_000_000; time += 50_000) {
    const next = fitRequests(all, time, 30, shown) ?? shown;
    expect(next.to, `at ${time}`).toBeGreaterThanOrEqual(shown.to);
    shown = next;
  }
});

test('above a sheet on a phone, the line of a partition has room between the servers', () => {
  const area = { width: 374, height: 688, left: 0, right: 0, top: 62, bottom: 372, narrow: true };
  const { nodes, radius } = layoutStage(area, 3, 2);
  const [top, right] = nodes;
  if (top === undefined || right === undefined) throw new Error('no servers');
  expect(right.y - top.y - 2 * radius).toBeGreaterThan(20);
});

const routeBetween = ({ radius }: StageLayout, from: Point, to: Point) =>
  straightRoute(serverPlace(from, radius), serverPlace(to, radius));

test('a message begins and ends outside of the badge and the crown of its server', () => {
  // Above the sheet of a lesson on a phone, and beside one.
  const phone = { width: 374, height: 688, left: 0, right: 0, top: 68, bottom: 348, narrow: true };
  const wide = { width: 1408, height: 628, left: 392, right: 0, top: 0, bottom: 0, narrow: false };
  for (const area of [phone, wide]) {
    const stage = layoutStage(area, 3, 2);
    const { scale, width } = badgeOf(stage.radius);
    for (const from of stage.nodes) {
      for (const to of stage.nodes.filter((node) => node.y > from.y)) {
        const start = routeBetween(stage, from, to).from;
        const beside = Math.abs(start.x - from.x) - (width / 2) * scale;
        const below = start.y - from.y - stage.radius - 10 * scale;
        expect(Math.max(beside, below)).toBeGreaterThan(6);
        expect(routeBetween(stage, to, from).to).toEqual(start);
        const end = routeBetween(stage, from, to).to;
        const crown = crownScale(stage.radius);
        const above = to.y - end.y - stage.radius - 23 * crown;
        expect(Math.max(Math.abs(end.x - to.x) - 17.5 * crown, above)).toBeGreaterThan(6);
      }
    }
  }
});

test('a message has its label as soon as it leaves its server', () => {
  const area = {
    width: 1408,
    height: 628,
    left: 392,
    right: 352,
    top: 0,
    bottom: 0,
    narrow: false,
  };

  const stage = layoutStage(area, 3, 2);
  const [to, , from] = stage.nodes;
  if (from === undefined || to === undefined) throw new Error('no servers');
  const route = routeBetween(stage, from, to);
  const answer = { id: 1, kind: 'appendResponse', label: 'stored 4', sentAt: 0, arrivesAt: 10_000 };
  const labels = readableLabels([answer as MessageView], () => route, 0, stage);
  expect(labels.get(1)?.text).toBe('stored 4');
});

test('no label is cut off at the edge of a phone', () => {
  const area = { width: 374, height: 688, left: 0, right: 0, top: 0, bottom: 0, narrow: true };
  for (const servers of [3, 5, 7]) {
    const stage = layoutStage(area, servers, 1);
    const routes = stage.nodes.flatMap((from) =>
      stage.nodes.filter((to) => to !== from).map((to) => routeBetween(stage, from, to)),
    );
    const message = { id: 1, kind: 'append', label: 'append 1234', sentAt: 0, arrivesAt: 100 };
    for (const [at, route] of routes.entries()) {
      const label = readableLabels([message as MessageView], () => route, 10, stage).get(1);
      if (label === undefined) continue;
      const x = pointOnRoute(route, 0.1).x + label.x;
      const width = 11 * 7;
      const left = x - { start: 0, middle: width / 2, end: width }[label.anchor];
      expect(left, `${servers} servers, route ${at}`).toBeGreaterThan(0);
      expect(left + width, `${servers} servers, route ${at}`).toBeLessThan(area.width);
    }
  }
});

test('at the upper edge, a label stands below its message', () => {
  const area = { width: 700, height: 400, left: 0, right: 0, top: 0, bottom: 1, narrow: true };
  const route = { from: { x: 80, y: 22 }, to: { x: 200, y: 22 }, direction: { x: 1, y: 0 } };
  const message = { id: 1, kind: 'append', label: 'append 4', sentAt: 0, arrivesAt: 100 };
  const labels = readableLabels([message as MessageView], () => route, 0, layoutStage(area, 3, 0));
  expect(labels.get(1)?.y).toBeGreaterThan(0);
});

test('the route of a request passes no other server, and stays on the stage', () => {
  // Beside a panel, a client stands close to a server.
  const area = { width: 1408, height: 628, left: 0, right: 372, top: 0, bottom: 0, narrow: false };
  const stage = layoutStage(area, 5, 2);
  const { nodes, clients, radius } = stage;
  for (const from of clients) {
    for (const to of nodes) {
      const others = nodes.filter((node) => node !== to);
      const route = routeAround({ at: from, radius: 34 }, serverPlace(to, radius), others, stage);
      for (let part = 0; part <= 1; part += 0.05) {
        const at = pointOnRoute(route, part);
        const distances = others.map((node) => Math.hypot(node.x - at.x, node.y - at.y));
        expect(Math.min(...distances)).toBeGreaterThan(radius);
        expect(at.y, 'below the top of the stage').toBeGreaterThan(0);
      }
    }
  }
});

test('above a sheet on a phone, requests and answers stay in sight', () => {
  const area = { width: 374, height: 691, left: 0, right: 0, top: 0, bottom: 374, narrow: true };
  for (const servers of [3, 5]) {
    const stage = layoutStage(area, servers, 2);
    for (const at of stage.clients) {
      for (const to of stage.nodes) {
        const others = stage.nodes.filter((node) => node !== to);
        const place = serverPlace(to, stage.radius);
        const route = routeAround({ at, radius: 34 }, place, others, stage);
        const heights = [0, 0.2, 0.4, 0.6, 0.8, 1].map((part) => pointOnRoute(route, part).y);
        expect(Math.max(...heights)).toBeLessThan(stage.bottom - 8);
      }
    }
  }
});

test('the model covers no server between a lesson and its card', () => {
  const area = {
    width: 1248,
    height: 574,
    left: 392,
    right: 352,
    top: 0,
    bottom: 0,
    narrow: false,
  };
  const { nodes, model, radius } = layoutStage(area, 3, 2);
  for (const { x, y } of nodes)
    expect(Math.hypot(x - model.x, y - model.y)).toBeGreaterThan(radius + 40);
});

const server = (id: number, more: Partial<NodeView>): NodeView =>
  ({
    id,
    status: 'up',
    role: 'follower',
    commit: 0,
    membership: { index: 0, voters: [1, 2, 3, 4, 5] },
    ...more,
  }) as NodeView;

test('the disk of a server that is down does not say what the cluster has committed', () => {
  const nodes = [
    server(1, { role: 'leader', commit: 58 }),
    server(2, { commit: 57 }),
    server(3, { status: 'down', commit: 1119 }),
  ];
  expect(lastCommitted(nodes)).toBe(58);
});

test('each group of a split cluster has its label on its own side of the line, away from clients', () => {
  const areas = [
    { width: 1408, height: 672, left: 392, right: 352, top: 0, bottom: 0, narrow: false },
    // A phone with a sheet.
    { width: 374, height: 690, left: 0, right: 0, top: 0, bottom: 372, narrow: true },
    // The same phone with a lesson, too.
    { width: 374, height: 692, left: 0, right: 0, top: 59, bottom: 374, narrow: true },
  ];
  for (const area of areas) {
    for (const alone of [1, 2, 3]) {
      const others = [1, 2, 3].filter((id) => id !== alone);
      const groups = [
        { servers: [alone], majority: false, share: '1 of 3', can: 'no majority', isDown: false },
        {
          servers: others,
          majority: true,
          share: '2 of 3',
          can: 'can elect a leader',
          isDown: false,
        },
      ];

      const stage = layoutStage(area, 3, 2);
      const [from, to] = dividingLine(groups, stage) ?? [];
      if (from === undefined || to === undefined) throw new Error('no line');
      const isLeft = ({ x, y }: { x: number; y: number }): boolean =>
        (to.x - from.x) * (y - from.y) > (to.y - from.y) * (x - from.x);
      const room = {
        left: area.left + 8,
        right: area.width - area.right - 8,
        top: area.top + 8,
        bottom: area.height - area.bottom - (area.narrow ? 8 : 64),
      };

      const labels = placeGroupLabels(groups, stage, room, area.narrow);
      for (const [at, label] of labels.entries()) {
        if (label === undefined) throw new Error(`n${alone} is isolated: a label is missing`);
        const { box } = label;
        const middle = { x: (box.left + box.right) / 2, y: (box.top + box.bottom) / 2 };
        const first = stage.nodes[(groups[at]?.servers[0] ?? 1) - 1] ?? from;
        expect(isLeft(middle), `n${alone} is isolated`).toBe(isLeft(first));
        const close = stage.clients.filter(
          ({ x, y }) =>
            x > box.left - 60 && x < box.right + 60 && y > box.top - 50 && y < box.bottom + 50,
        );
        expect(close, `n${alone} is isolated`).toEqual([]);
      }
    }
  }
});

test('what a side of a partition can do covers no server and no link of a side', () => {
  const open = { left: 0, right: 0, top: 0, bottom: 0 };
  const areas = [
    { ...open, width: 1408, height: 641, right: 352, narrow: false },
    { ...open, width: 374, height: 691, narrow: true },
  ];
  for (const area of areas) {
    for (const servers of [3, 4, 5, 6, 7]) {
      const stage = layoutStage(area, servers, 2);
      const room = { left: area.left, right: area.width - area.right, top: 64, bottom: 543 };
      const all = stage.nodes.map((_, at) => at + 1);
      const wrong: string[] = [];
      for (let split = 1; split < 2 ** (servers - 1); split += 1) {
        const sides = [0, 1].map((bit) => all.filter((id) => ((split >> (id - 1)) & 1) === bit));
        const groups = sides.map((side) => ({
          servers: side,
          majority: side.length * 2 > servers,
          share: `${side.length} of ${servers}`,
          can: 'no majority',
          isDown: false,
        }));
        const links = sides.flatMap((side) =>
          side.flatMap((from) => side.map((to) => [stage.nodes[from - 1], stage.nodes[to - 1]])),
        );
        for (const label of placeGroupLabels(groups, stage, room, area.narrow)) {
          const covered = links.filter(([from, to]) =>
            [0, 0.1, 0.2, 0.3, 0.4, 0.5].some((part) => {
              if (label === undefined || from === undefined || to === undefined) return true;
              const x = from.x + (to.x - from.x) * part;
              const y = from.y + (to.y - from.y) * part;
              const { left, right, top, bottom } = label.box;
              return x > left && x < right && y > top && y < bottom;
            }),
          );
          if (covered.length > 0) wrong.push(sides.join(' | '));
        }
      }

      expect(wrong, `on ${area.width} px`).toEqual([]);
    }
  }
});

test('a message ends where its link is cut', () => {
  const from = { x: 0, y: 0 };
  const to = { x: 100, y: 0 };
  const route = { from, to, direction: { x: 1, y: 0 } };
  const line = [
    { x: 30, y: -50 },
    { x: 30, y: 50 },
  ] as const;
  const cut = { ...route, cut: cutOnRoute(route, line) };
  expect([0.2, 0.6, 1].map((part) => pointOnRoute(cut, part).x)).toEqual([20, 30, 30]);
  expect(pointOnRoute({ ...route, cut: cutOnRoute(route, undefined) }, 1).x).toBe(50);
});

test('a blocked chip ends before its cut', () => {
  const room = { left: -200, right: 600, top: -200, bottom: 200 };
  const forms = [[{ text: 'vote? my log ends at 6' }], [{ text: 'vote?' }]];
  for (const cut of [0.1, 0.3, 0.5, 0.9]) {
    const route = { from: { x: 0, y: 0 }, to: { x: 400, y: 0 }, direction: { x: 1, y: 0 }, cut };
    const divider = [
      { x: 400 * cut, y: -200 },
      { x: 400 * cut, y: 200 },
    ] as const;
    const [place] = placeChips([{ route, restsAt: 0.5, forms }], {
      servers: [],
      radius: 0,
      boxes: [],
      lines: [divider],
      room,
    });
    if (place === undefined) throw new Error('the chip has no place');
    expect(400 * place.along + place.offset.x + place.width / 2).toBeLessThan(400 * cut);
  }
});

test('of one step, the caption tells what the rest follows from', () => {
  const event = (step: number, place: number, kind: string): EventView => ({
    id: step * 1000 + place,
    step,
    time: step,
    place: 'n3',
    kind,
    weight: 'story',
    caption: kind,
    reason: undefined,
    rule: undefined,
    facts: undefined,
  });
  const started = ['restarted', 'other-cluster', 'alert'].map((kind, at) => event(7, at, kind));
  for (const hasRun of [false, true]) {
    const told = (past: EventView[]) => currentEvent({ past, future: [] }, hasRun)?.kind;
    expect(told([event(6, 0, 'leader'), ...started])).toBe('other-cluster');
    expect(told([event(7, 0, 'restarted'), event(7, 1, 'recovered')])).toBe('restarted');
    expect(told([event(7, 0, 'alert')])).toBe('alert');
  }
});

test('a decision wins the caption over what comes before it in its step', () => {
  const told = (weight: EventView['weight'], ...kinds: string[]): string | undefined => {
    const past = kinds.map((kind) => ({ step: 7, place: 'n3', kind, weight }) as EventView);
    return currentEvent({ past, future: [] }, false)?.kind;
  };
  expect(told('detail', 'new-term', 'vote-granted')).toBe('vote-granted');
  expect(told('detail', 'new-term', 'follower', 'append-rejected')).toBe('append-rejected');
  expect(told('trace', 'delivered', 'appended', 'commit-learned', 'write')).toBe('appended');
  expect(told('trace', 'delivered', 'sent')).toBe('delivered');
});

test('apostrophes and quotes are straight, as in the texts of the core', () => {
  const files = readdirSync('src', { recursive: true, encoding: 'utf8' });
  const curly = files.filter(
    (name) =>
      /\.(ts|svelte)$/.test(name) &&
      /[\u2018\u2019\u201c\u201d]/.test(readFileSync(join('src', name), 'utf8')),
  );
  expect(curly).toEqual([]);
});

test('a layout moves into one of another shape', () => {
  const from = { servers: [{ x: 0 }], card: undefined, gone: 1 };
  const to = { servers: [{ x: 10 }, { x: 20 }], card: { x: 4 } };
  expect(interpolate(from, to, 0.5)).toEqual({ servers: [{ x: 5 }, { x: 20 }], card: { x: 4 } });
});

/** Coordinates stay finite when a distance or a duration is zero. Computed without a page. */
import { expect, test } from '@playwright/test';
import { layoutChart } from '../src/drawing/charts';
import { pointerTo } from '../src/drawing/figure';
import { layoutStage } from '../src/drawing/geometry';
import { progressInOrder } from '../src/drawing/message-stops';
import { cutOnRoute } from '../src/drawing/partition';
import type { ChartView, MessageView } from '../src/engine/core';

test('a figure has no pointer while its server passes underneath it', () => {
  const area = { width: 900, height: 600, left: 0, right: 0, top: 0, bottom: 0, narrow: false };
  const figure = { left: 100, right: 300, top: 100, bottom: 200 };
  const pointerFrom = (x: number) =>
    pointerTo(figure, 1, { ...layoutStage(area, 1, 0), radius: 60, nodes: [{ x, y: 150 }] });

  for (const x of [170, 292, 320]) expect(pointerFrom(x), `at ${x}`).toBeUndefined();
  expect(pointerFrom(420)?.map(({ x }) => x)).toEqual([356, 292]);
});

test('a route that never meets the dividing line is cut in its middle', () => {
  const from = { x: 0, y: 0 };
  const to = { x: 100, y: 0 };
  const direction = { x: 1, y: 0 };

  expect(cutOnRoute({ from, to, direction }, [from, to])).toBe(0.5);
  expect(cutOnRoute({ from, to: from, direction }, [to, { x: 100, y: 50 }])).toBe(0.5);
});

test('a message that rests as soon as it is sent has a position before that', () => {
  const view = { id: 1, sentAt: 10, arrivesAt: 20 } as MessageView;
  const stop = { from: 10, until: 10, state: 'inFlight' } as const;

  expect(progressInOrder([{ view, stops: [stop] }], 9).get(1)).toBe(0);
});

test('a chart of a single instant has a valid path', () => {
  const chart = { servers: [[3]] } as ChartView;

  const { lines } = layoutChart(chart, [5], [1], { from: 5, to: 5 }, { width: 100, height: 50 });

  expect(lines[0]?.path).toMatch(/^M0/);
});

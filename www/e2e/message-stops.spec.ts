/** How far along their links the messages of a walkthrough are drawn. Computed without a page. */
import { expect, test } from '@playwright/test';
import { type Journey, progressInOrder } from '../src/drawing/message-stops';
import type { MessageView } from '../src/engine/core';

const journey = (id: number, sentAt: number, arrivesAt: number, ...steps: number[]): Journey => ({
  view: { id, from: 'n1', to: 'n2', sentAt, arrivesAt } as MessageView,
  stops: steps.map((time) => ({ from: time, until: time, state: 'inFlight' })),
});

test('messages keep their order around one that stops, and none moves back', () => {
  for (const step of [20, 50, 105]) {
    const all = [journey(1, 10, 110), journey(2, 20, 120, step), journey(3, 30, 130)];
    let before = new Map<number, number>();

    for (let time = 10; time < 130; time += 1) {
      const inFlight = all.filter(({ view }) => view.sentAt <= time && time < view.arrivesAt);
      const progress = progressInOrder(inFlight, time);

      const places = [...progress.values()];
      expect(places, `at ${time}`).toEqual(places.toSorted((a, b) => b - a));
      expect([...progress].filter(([id, place]) => place < (before.get(id) ?? 0))).toEqual([]);
      if (time === step) expect(progress.get(2)).toBe(0.5);
      before = progress;
    }
  }
});

test('a delayed message is overtaken', () => {
  const progress = progressInOrder([journey(1, 0, 1_000, 0), journey(2, 10, 20)], 19);

  expect(progress.get(2)).toBeGreaterThan(progress.get(1) ?? 1);
});

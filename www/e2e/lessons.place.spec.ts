import { expect, test } from '@playwright/test';
import { parsePlace } from '../src/state/lessons/place';

test('a released link into the lesson on eviction keeps its step and its run', () => {
  const same = {
    id: 'advisor',
    answers: {},
    begins: {},
    goalStart: { time: 1, step: 2, toml: '' },
  };
  const released = { ...same, at: 1, met: [3, 1, 0, 0, 0], runs: { 0: 'model' } };
  const present = { ...same, at: 2, met: [1, 3, 1, 0, 0, 0], runs: { 1: 'model' } };
  expect(parsePlace(JSON.stringify(released))).toEqual(present);
  expect(parsePlace(JSON.stringify(present))).toEqual(present);
});

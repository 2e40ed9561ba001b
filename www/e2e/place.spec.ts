import { expect, test } from '@playwright/test';
import { parsePlace } from '../src/lessons/place';

test('a released link into the lesson on catching up opens at the same task', () => {
  const moment = { time: 5, step: 1 };
  const released = {
    id: 'catch-up',
    at: 4,
    met: [2, 1, 2, 1, 0],
    answers: {},
    begins: { '2.1': moment, '4.0': moment },
    runs: {},
    goalStart: { ...moment, toml: '' },
  };
  const present = {
    ...released,
    at: 5,
    met: [2, 1, 2, 1, 1, 0],
    begins: { '2.1': moment, '5.0': moment },
  };
  expect(parsePlace(JSON.stringify(released))).toEqual(present);
  expect(parsePlace(JSON.stringify(present))).toEqual(present);
});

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
});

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

/** Where the log strip draws bars and entries. */
import { expect, test } from '@playwright/test';
import {
  commandAxis,
  type Extent,
  GAP,
  logAxis,
  placeBars,
  placeCells,
} from '../src/drawing/log-axis';
import { largeAxis } from '../src/drawing/log-folds';
import { termLabels } from '../src/drawing/log-ruler';
import type { LogRow } from '../src/engine/core';

function place(row: Pick<LogRow, 'bars' | 'entries'>, extent: Partial<Extent>, width = 714) {
  const all = {
    head: 48,
    maxIndex: 48,
    focus: undefined,
    shortestBar: row.bars[0]?.last,
    ...extent,
  };
  const whole: LogRow = {
    kind: 'own',
    commit: undefined,
    applied: undefined,
    note: '',
    tone: 'plain',
    ...row,
  };
  const axis = logAxis(0, width, all);
  const cells = placeCells(whole, axis);
  return { whole, axis, cells, bars: placeBars(whole, cells, axis) };
}
const entries = (first: number, last: number): LogRow['entries'] => [
  { first, last, term: 1, look: 'stored', differs: false },
];
const snapshot = (last: number): LogRow['bars'] => [
  {
    first: 1,
    last,
    label: `snapshot to ${last}`,
    short: `to ${last}`,
    look: 'intact',
    isSnapshot: true,
    percent: undefined,
    differs: false,
  },
];

test('a bar ends where its snapshot ends, below the entries that the log still has', () => {
  const { bars, cells } = place({ bars: snapshot(42), entries: entries(39, 48) }, {});
  const bar = bars[0];
  const cell = cells.find(({ last }) => last === 42);
  expect((bar?.x ?? 0) + (bar?.width ?? 0)).toBe((cell?.x ?? -1) + (cell?.width ?? 0));
  expect([bar?.text, bar?.free, cells[0]?.text]).toEqual(['snapshot to 42', cells[0]?.x, '39']);
});

test('the label of a term stands over its first entry in any log', () => {
  const { whole: leader, axis } = place({ bars: snapshot(44), entries: entries(45, 48) }, {});
  const follower = { ...leader, bars: [], entries: entries(42, 48) };
  expect(termLabels(leader, [follower], axis, String)).toEqual([{ x: axis.end(41), text: '1' }]);
});

test('a few entries in a folded part have their label', () => {
  const { bars, cells } = place(
    { bars: snapshot(100), entries: entries(101, 102) },
    { head: 900, maxIndex: 900 },
  );
  expect([...bars, ...cells].map(({ text }) => text)).toEqual(['to 100', 'to 102']);
});

test('on a phone, folded entries after the commit index say where they begin', () => {
  const axis = commandAxis(0, 330, {
    head: 9,
    maxIndex: 9,
    focus: undefined,
    shortestBar: undefined,
  });
  const row: Partial<LogRow> = { bars: [], entries: entries(1, 9), commit: 3 };
  const cells = placeCells(row as LogRow, axis);
  expect(cells.map(({ text }) => text)).toEqual(['3', '4–7', '8', '9']);
});

test('narrow entries leave their room to commands', () => {
  const extent = { head: 7, maxIndex: 7, focus: undefined, shortestBar: undefined };
  expect(commandAxis(0, 714, extent).lastFolded).toBe(2);
  const axis = commandAxis(0, 714, extent, [], [1, 2, 5]);
  expect([0, 1, 2, 3, 7].map((index) => axis.end(index))).toEqual([0, 28, 56, 199, 656]);
});

test('the axis holds every index in order, and has a cell for what differs', () => {
  for (const width of [330, 714, 2000]) {
    for (const [head, maxIndex, focus] of [
      [3, 3],
      [3, 1119],
      [287, 1119],
      [287, 289],
      [287, 287, 40],
    ]) {
      const extent = { head: head ?? 0, maxIndex: maxIndex ?? 0, focus };
      const { axis, cells } = place(
        { bars: [], entries: entries(1, extent.maxIndex) },
        extent,
        width,
      );
      const told = `${width} px, ${JSON.stringify(extent)}`;
      cells.forEach((cell, at) => {
        expect(cell.first, told).toBe((cells[at - 1]?.last ?? 0) + 1);
        expect(cell.width, told).toBeGreaterThan(GAP);
      });

      expect(cells.at(-1)?.last, told).toBe(maxIndex);
      expect(axis.end(extent.maxIndex), told).toBeLessThanOrEqual(width);
      const single = cells.filter(({ folded }) => !folded).map(({ last }) => last);
      expect(single, told).toContain(focus ?? head);
      expect(axis.breakAt !== undefined, told).toBe(maxIndex === 1119 || focus !== undefined);
    }
  }
});

test('a snapshot of another cluster leaves the cells their commands, and shows its value', () => {
  const extent = { head: 4, maxIndex: 19, focus: undefined, shortestBar: undefined };
  const bars = snapshot(19).map((bar) => ({ ...bar, look: 'foreign' as const }));
  for (const width of [330, 818]) {
    const axis = commandAxis(0, width, extent);
    const [bar] = placeBars({ bars } as LogRow, [], axis, () => ['17 keys']);
    expect([axis.lastCell >= 4, bar?.width, bar?.text]).toEqual([
      true,
      width - GAP,
      'snapshot to 19: 17 keys',
    ]);
  }
});

test('marked entries have room for their commands, however far apart the logs are', () => {
  for (const width of [300, 330, 818]) {
    for (const marked of [[1], [13, 14], [59, 60]]) {
      const extent: Extent = { head: 60, maxIndex: 60, focus: undefined, shortestBar: 8 };
      const axis = commandAxis(0, width, extent, marked);
      const row: Partial<LogRow> = { bars: [], entries: entries(1, 60), commit: 60 };
      const cells = placeCells(row as LogRow, axis);

      const told = `${width} px, ${marked}`;
      const wide = cells.filter((cell) => !cell.folded && cell.width > 90).map(({ last }) => last);
      expect(wide, told).toEqual(expect.arrayContaining(marked));
      expect(cells.at(-1)?.text, told).toContain('60');
      expect(axis.end(60), told).toBeLessThanOrEqual(width);
    }
  }
});

test('marked entries that lie far apart each have a cell, and the rest is folded', () => {
  const extent: Extent = { head: 99, maxIndex: 99, focus: undefined, shortestBar: undefined };
  const row: Partial<LogRow> = { bars: [], entries: entries(1, 99), commit: 99 };

  const cells = placeCells(row as LogRow, commandAxis(0, 818, extent, [95, 11, 12]));

  expect(cells.map(({ text }) => text)).toEqual([
    '1 to 10',
    '11',
    '12',
    '13 to 94',
    '95',
    '96 to 99',
  ]);
});

test.describe('the axis of the view Logs', () => {
  /** Makes a row from the term of each entry. */
  const rowOf = (terms: number[]): LogRow => ({
    kind: 'own',
    bars: [],
    entries: terms.map((term, at) => ({
      first: at + 1,
      last: at + 1,
      term,
      look: 'stored',
      differs: false,
    })),
    commit: 0,
    applied: undefined,
    note: '',
    tone: 'plain',
  });
  const repeat = (count: number, term: number): number[] => Array(count).fill(term);

  for (const width of [220, 640]) {
    const wishes = { hasCommands: true, narrow: width < 400, fontSize: 12 };

    test(`a short log has no fold, in ${width} px`, () => {
      const row = rowOf(repeat(12, 1));
      const axis = largeAxis(0, width, [row], { ...wishes, subject: [11] });
      expect(placeCells(row, axis).map(({ folded }) => folded)).toEqual(Array(12).fill(false));
    });

    test(`no fold looks like a term, in ${width} px`, () => {
      const rows = [1034, 1076, 1120, 1200].map((length) => rowOf(repeat(length, 1)));
      const axis = largeAxis(0, width, rows, { ...wishes, subject: [1035, 1077] });
      const folds = rows.flatMap((row) => placeCells(row, axis)).filter(({ folded }) => folded);
      expect(folds.length).toBeGreaterThan(4);
      for (const { text } of folds) expect(text).not.toMatch(/^\d+$/);
    });

    test(`a long log keeps its subject and its first difference, in ${width} px`, () => {
      const long = rowOf([...repeat(20, 1), ...repeat(60, 3)]);
      const other = rowOf([...repeat(20, 1), ...repeat(60, 2)]);
      const axis = largeAxis(0, width, [long, other], { ...wishes, subject: [50] });

      const cells = placeCells(long, axis);
      const unfolded = cells.flatMap(({ folded, last }) => (folded ? [] : last));
      expect(unfolded).toEqual(expect.arrayContaining([21, 50]));
      // The cells cover the log, in order and without overlap.
      for (const [at, { first, x }] of cells.entries()) {
        const before = cells[at - 1] ?? { last: 0, x: 0, width: 0 };
        expect(first).toBe(before.last + 1);
        expect(x).toBeGreaterThanOrEqual(before.x + before.width);
      }
      expect(axis.end(80)).toBeCloseTo(width);
    });
  }
});

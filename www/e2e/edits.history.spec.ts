/**
 * Makes random edits of every kind with the core and the playground's history, without a page.
 * Undoing each must restore the scenario before it, and redoing it the one after it.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from '@playwright/test';
import {
  afterTravel,
  type Direction,
  type Edit,
  type EditHistory,
  MAX_EDITS,
  NO_EDITS,
  type Version,
  versionIds,
  withEdit,
} from '../src/state/session/edit-history';
import { MAX_SAVED_BYTES, parseEditHistory, toSaved } from '../src/state/session/saved-history';
import { type Action, initSync, Playground } from '../src/wasm/flotilla_web.js';
import { generator } from './generator';

const read = (path: string): Buffer => readFileSync(new URL(path, import.meta.url));

/** The number of seeds for each scenario. For a longer search: `FLOTILLA_EDIT_SEEDS=100`. */
const SEEDS = Number(process.env.FLOTILLA_EDIT_SEEDS ?? 2);
const MOVES = 120;
/** Edits are made, and runs are compared, up to this moment, in microseconds. */
const HORIZON = 700_000;
const MAX_STEPS = 1_000_000;

test.beforeAll(() => {
  initSync({ module: read('../src/wasm/flotilla_web_bg.wasm') });
});

/** Returns one of the items at random, or undefined if there are none. */
type Pick = <T>(items: readonly T[]) => T | undefined;

const MOMENTS = [1_000, 100_000, 168_000, 250_000, 400_000, 500_000, 650_000];
const ACTIONS: readonly Action[] = [
  { do: 'crash', node: 1 },
  { do: 'restart', node: 1 },
  { do: 'isolate', node: 2 },
  { do: 'time_out', node: 3 },
  { do: 'heal' },
  { do: 'put', client: 1, key: 'pet', value: 'cat' },
];

const anyAction = (core: Playground, pick: Pick): number => pick(core.scenario().actions)?.id ?? 0;

/** The kinds of edits. The core may refuse any of them by throwing. */
const EDITS: Record<string, (core: Playground, pick: Pick) => unknown> = {
  act: (core, pick) => core.act(pick(ACTIONS) as Action),
  actTwice: (core, pick) => [0, 1].map(() => core.act(pick(ACTIONS) as Action)),
  actInStory: (core, pick) => core.hasStory() && core.actInsteadOfScript(pick(ACTIONS) as Action),
  move: (core, pick) => core.moveAction(anyAction(core, pick), pick(MOMENTS) ?? 0),
  remove: (core, pick) => core.removeAction(anyAction(core, pick)),
  switchBranch: (core, pick) => core.switchBranch(pick(core.branches())?.id ?? 0),
  seed: (core, pick) => core.reseed(pick([1, 2, 3]) ?? 0),
  setting: (core, pick) =>
    core.configure([
      pick([
        { path: 'raft.heartbeat_interval', value: '20ms' },
        { path: 'raft.heartbeat_interval', value: '30ms' },
        { path: 'network.latency', value: '3ms' },
      ]) ?? { path: '', value: '' },
    ]),
  rule: (core, pick) => core.setRule('vote', pick(['', 'true', 'false']) ?? ''),
  bugs: (core, pick) => core.setMutants(pick([[], ['votes-twice']]) ?? []),
  bugOnBranch: (core, pick) => core.trustSnapshots(pick([true, false]) ?? true),
  text: (core, pick) => core.openAsBranch(`# Note ${pick([1, 2])}\n${core.text()}`, 'Edited'),
  whatIf: (core) => core.openWhatIf(),
  story: (core) => core.returnToStory(),
};

const reloaded = (history: EditHistory): EditHistory =>
  parseEditHistory(JSON.parse(JSON.stringify(toSaved(history))));

/** A run with its history. It calls the core as `Edits` does. */
class Run {
  core: Playground;
  history: EditHistory = NO_EDITS;
  #lastVersionId = 0;

  constructor(toml: string) {
    this.core = new Playground(toml);
  }

  get state(): { toml: string; byHand: number[] } {
    const numbered = this.core.scenario().actions.map((action, at) => ({ ...action, at }));
    const own = numbered.filter(({ byHand }) => byHand).sort((a, b) => a.id - b.id);
    return { toml: this.core.toml(), byHand: own.map(({ at }) => at + 1) };
  }

  #keepVersion(): Version {
    const id = ++this.#lastVersionId;
    this.core.keepVersion(id, versionIds(this.history));
    return { ...this.state, id, time: 0 };
  }

  /** Returns whether `change` has changed the run. */
  edit(name: string, change: () => unknown): boolean {
    const version = this.#keepVersion();
    try {
      change();
    } catch (error) {
      if (error instanceof WebAssembly.RuntimeError) throw error;
    }
    if (version.toml === this.core.toml()) return false;
    this.history = withEdit(this.history, { name, added: 0, version });
    return true;
  }

  /** Returns false if there is nothing to undo or to redo. */
  travel(to: Direction): boolean {
    const edit = this.history[to].at(-1);
    if (edit === undefined) return false;
    const left = this.#keepVersion();
    const { id, toml, byHand } = edit.version;
    if (id === undefined) this.core.restoreFile(toml, Uint32Array.from(byHand), edit.name);
    else this.core.restoreVersion(id, edit.name);
    this.history = afterTravel(this.history, to, left);
    return true;
  }

  reload(): void {
    const { toml, byHand } = this.state;
    this.core.free();
    this.core = new Playground(toml);
    this.core.restoreByHand(Uint32Array.from(byHand));
    const whole = JSON.stringify(this.history, (key, value) => (key === 'id' ? undefined : value));
    this.history = reloaded(this.history);
    expect(this.history).toEqual(JSON.parse(whole));
  }
}

function fingerprintOf(core: Playground): string {
  core.seek(HORIZON, MAX_STEPS);
  return core.fingerprint();
}

/** Edits, undoes, redoes and reloads at random. Returns the kinds of edits that were undone. */
function wander(toml: string, seed: number): Set<string> {
  const draw = generator(seed * 7_919);
  const pick: Pick = (items) => items[draw() % items.length];
  const run = new Run(toml);
  const undone = new Set<string>();
  // The states that the history must lead through, and the index of the present one.
  let states = [run.state];
  let at = 0;

  for (let move = 0; move < MOVES; move++) {
    const chance = draw() % 100;
    if (chance < 60) {
      const [name = '', change] = pick(Object.entries(EDITS)) ?? [];
      const branches = run.core.branches();
      run.core.seek(pick(MOMENTS) ?? 0, MAX_STEPS);
      if (run.edit(name, () => change?.(run.core, pick))) {
        states = [...states.slice(0, at + 1), run.state].slice(-MAX_EDITS - 1);
        at = states.length - 1;
      }

      const known = run.core.branches().map((branch) => branch.name);
      known.push(...run.core.takeDisplacedBranches());
      expect(known, `branches after ${name}`).toEqual(
        expect.arrayContaining(branches.map((branch) => branch.name)),
      );
    } else if (chance < 63) run.reload();
    else {
      const to = chance < 85 ? 'undo' : 'redo';
      const next = at + (to === 'undo' ? -1 : 1);
      expect(run.travel(to)).toBe(next in states);
      if (!(next in states)) continue;
      at = next;
      if (to === 'undo') undone.add(run.history.redo.at(-1)?.name ?? '');
      expect(run.state, `seed ${seed}, move ${move}: ${to}`).toEqual(states[at]);

      // The restored run is also the one that its file describes.
      const fresh = new Playground(run.core.toml());
      expect(fingerprintOf(run.core), `seed ${seed}, move ${move}`).toBe(fingerprintOf(fresh));
      fresh.free();
    }
  }

  for (const state of states.slice(0, at).reverse()) {
    run.travel('undo');
    undone.add(run.history.redo.at(-1)?.name ?? '');
    expect(run.state, `seed ${seed}: undoing all`).toEqual(state);
  }
  for (const state of states.slice(1)) {
    run.travel('redo');
    expect(run.state, `seed ${seed}: redoing all`).toEqual(state);
  }
  run.core.free();
  return undone;
}

const ALL = Object.keys(EDITS);
const OF_STORIES = ['actInStory', 'whatIf', 'story'];
const SCENARIOS = {
  '../../tests/scenarios/leader-crash.toml': ALL.filter((kind) => !OF_STORIES.includes(kind)),
  '../../tests/scenarios/story-figure-8.toml': ALL,
  '../src/state/exercises/files/repair-the-vote.toml': ['rule', 'switchBranch'],
};

for (const [file, kinds] of Object.entries(SCENARIOS)) {
  test(`random edits of ${file.split('/').at(-1)} are undone and redone`, () => {
    const toml = read(file).toString();
    const undone = Array.from({ length: SEEDS }, (_, index) => [...wander(toml, index + 1)]);
    expect(new Set(undone.flat())).toEqual(new Set(kinds));
  });
}

test('the history keeps 50 edits, and saves the latest that fit in 1 MiB', () => {
  const edits = Array.from({ length: 60 }, (_, index): Edit => {
    // Each letter takes two bytes, and no version has one in common with the next.
    const toml = (index % 2 ? 'é' : 'ü').repeat(50_000);
    return { name: `${index}`, added: 0, version: { toml, byHand: [], time: 0 } };
  });
  const history = edits.reduce(withEdit, NO_EDITS);
  expect(history.undo).toEqual(edits.slice(10));

  expect(reloaded(history).undo).toEqual(edits.slice(50));
  expect(Buffer.byteLength(JSON.stringify(toSaved(history)))).toBeLessThan(MAX_SAVED_BYTES);
});

test('the saved history of a long run has its earlier actions only once', () => {
  // The two emoji share their first UTF-16 code unit, so a difference begins inside a character.
  const edits = Array.from({ length: MAX_EDITS }, (_, index): Edit => {
    const byHand = Array.from({ length: 3_000 + index }, (_, at) => at + 1);
    const rows = byHand.map((number) => `SET key ${number}\n`).join('');
    const toml = `${rows}${index % 2 ? '😀' : '😁'}\n[raft]\n`;
    return { name: `${index}`, added: 1, version: { toml, byHand, time: 0 } };
  });
  const history = edits.reduce(withEdit, NO_EDITS);

  expect(reloaded(history)).toEqual(history);
  const ofOne = JSON.stringify(edits.at(-1)).length;
  expect(JSON.stringify(toSaved(history)).length).toBeLessThan(1.25 * ofOne);
});

test('a saved difference that fits no version counts as damage', () => {
  const version = { toml: 'abc', byHand: [], time: 0 };
  const tooLong = { ...version, toml: { keptBefore: 2, inserted: '', keptAfter: 2 } };
  for (const versions of [[tooLong, version], [tooLong]]) {
    const undo = versions.map((version) => ({ name: 'x', added: 0, version }));
    expect(() => parseEditHistory({ undo, redo: [] })).toThrow('not a patch');
  }
});

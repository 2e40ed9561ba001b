/**
 * Every lesson is played to its end by its own "Show me", without a page: on its path, and after
 * random detours. No challenge is met while a learner only lets time run.
 */

import { expect, test } from '@playwright/test';
import type { Action, ServiceMode } from '../src/engine/core';
import { LESSONS, lessonEntry, TURNS } from '../src/state/lessons/catalogue';
import { leader, playUntil } from '../src/state/lessons/conditions';
import { isQuestion, type Lesson, type RunState } from '../src/state/lessons/lesson';
import { Learner, type Respell } from './learner';

/** A learner who does nothing is given this long, in microseconds of simulated time. */
const IDLE = 2_000_000;
/** How many seeds each lesson's detours get. */
const SEEDS = Number(process.env.DETOUR_SEEDS ?? 1);
const DETOURS_PER_GOAL = 2;

async function load(id: string): Promise<Lesson> {
  const loaded = await lessonEntry(id)?.load();
  if (loaded === undefined) throw new Error(`there is no lesson ${id}`);
  return loaded.lesson;
}

/** Does something at a goal, before "Show me" is pressed. */
type Habit = (learner: Learner) => Promise<void>;

/** Plays a lesson to its end. Without a habit, no goal may need a rebuild. */
async function walkThrough(lesson: Lesson, habit?: Habit, respell?: Respell): Promise<void> {
  const learner = await Learner.begin(lesson, respell);
  const { state } = learner;
  for (const [at, step] of lesson.steps.entries()) {
    await learner.openStep(at);
    const begin = learner.now.step;
    while (!state.stepDone) {
      const { goalKey } = state;
      await habit?.(learner);
      if (state.goalKey === goalKey) await learner.showMe();
    }

    if (habit) continue;
    expect(learner.rebuilds, `${step.title}: rebuilds`).toBe(0);
    const told = learner.now.past.findLast(({ kind }) => step.endsOn?.some((end) => end === kind));
    if (step.endsOn)
      expect(told?.step, `${step.title}: its last caption is of this step`).toBeGreaterThan(begin);
  }
  expect(state.progress.over).toBe(true);
}

const request = (client: number, command: string): Action => ({ do: 'redis', client, command });

const inLowerCase: Respell = (action) =>
  action.do === 'redis' ? { ...action, command: action.command.toLowerCase() } : action;

/** What learners do instead of what a goal says. */
const HABITS: Record<string, Habit> = {
  'by someone who steps instead of playing': async (learner) => {
    const { goalKey } = learner.state;
    for (let steps = 0; steps < 120 && learner.state.goalKey === goalKey; steps += 1)
      await learner.command('stepForward');
  },
  'by someone who goes back as far as possible': (learner) => learner.seek(0),
  'from rebuilt runs': async (learner) => {
    // Each rebuild replays the goals before it, so only a longer run tries one at every goal.
    const { goal, step } = learner.state;
    if (SEEDS > 1 || goal === step.goals.at(-1)) await learner.rebuild();
  },
  'by someone who presses what is highlighted': async (learner) => {
    const { state } = learner;
    const { goalKey, task } = state;
    for (let presses = 0; task && state.goalKey === goalKey; presses += 1) {
      if (presses > 1_000) throw new Error(`${task.says}: ${learner.guide.advice.highlights}`);
      await learner.pressHighlighted();
    }
  },
};

/** Returns a function that picks from a list, in an order that the seed fixes. */
function picker(seed: number): <T>(choices: readonly T[]) => T {
  let state = seed;
  return <T>(choices: readonly T[]) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return choices[Math.floor((state / 2 ** 32) * choices.length)] as T;
  };
}

/** Lists what a careless click may do. */
function strayActions(run: RunState, pick: ReturnType<typeof picker>): Action[] {
  const ids = run.nodes.map(({ id }) => id);
  const node = pick(ids);
  const others = ids.filter((id) => id !== node);
  const client = pick(run.clients).id;
  const key = pick(['color', 'harbor', 'door', 'visits']);
  return [
    { do: 'crash', node },
    { do: 'restart', node },
    { do: 'pause', node },
    { do: 'isolate', node },
    { do: 'time_out', node },
    { do: 'partition', groups: [[node, ...others.slice(0, 1)], others.slice(1)] },
    { do: 'heal' },
    { do: 'drift_clock', node, ppm: 300_000 },
    { do: 'change_membership', voters: others },
    request(client, `SET ${key} stray`),
    request(client, `GET ${key}`),
    request(client, `INCR ${key}`),
    ...run.messages.slice(0, 1).map(({ id }): Action => ({ do: 'drop', message: id })),
  ];
}

/** Returns an action like this one, with another value or target. */
function varied(action: Action, run: RunState): Action {
  if (action.do === 'model_service') return { ...action, mode: 'slow' };
  if (action.do === 'change_membership') return { ...action, voters: action.voters.slice(1) };
  if (action.do === 'redis')
    return { ...action, command: action.command.replace(/ \S+/, ' other') };
  if ('node' in action && action.node)
    return { ...action, node: (action.node % run.nodes.length) + 1 };
  return action;
}

/** Returns the action that takes this one back, as far as there is one. */
function reverted(action: Action, run: RunState): Action {
  if (action.do === 'crash') return { do: 'restart', node: action.node };
  if (action.do === 'restart') return { do: 'crash', node: action.node };
  if (action.do === 'heal') return { do: 'isolate', node: 1 };
  if (action.do === 'model_service') return { ...action, mode: run.service?.mode ?? 'works' };
  if (action.do === 'change_membership')
    return { ...action, voters: leader(run)?.membership.voters ?? [] };
  if (action.do === 'redis') return request(action.client, `DEL ${action.command.split(' ')[1]}`);
  return { do: 'heal' };
}

/** Returns the actions of "Show me" for the lesson's open goals, as they would be now. */
function comingMoves({ state, now }: Learner): Action[] {
  const { at, met } = state.progress;
  const goals = state.lesson.steps.slice(at).flatMap(({ goals }) => goals);
  const steps = goals.slice(met[at]).flatMap((goal) => (isQuestion(goal) ? [] : (goal.show ?? [])));
  return steps.flatMap(({ act }) => act?.(now) ?? []);
}

/** Takes detours of up to four moves each. Some of them meet the goal, in a way of their own. */
function detours(seed: number): Habit {
  const pick = picker(seed * 7_919);
  return async (learner) => {
    const { goalKey } = learner.state;
    /** Does what `choose` makes of the next move and the one after it. */
    const misstep = (choose: (move: Action, next: Action) => Action[]) => async () => {
      const [move = { do: 'heal' }, next = move]: (Action | undefined)[] = comingMoves(learner);
      for (const action of choose(move, next)) await learner.tryToAct(action);
    };
    const moves = [
      () => learner.tryToAct(pick(strayActions(learner.now, pick))),
      () => learner.tryToAct(pick(strayActions(learner.now, pick))),
      () => learner.play(pick([5_000, 50_000, 400_000])),
      () => learner.seek(Math.max(0, learner.now.time + pick([-300_000, -20_000, 700_000]))),
      misstep((move) => [move]),
      misstep((move) => [move, move]),
      misstep((move) => [varied(move, learner.now)]),
      misstep((move) => [move, reverted(move, learner.now)]),
      misstep((_, next) => [next]),
    ];
    for (let detour = 0; detour < DETOURS_PER_GOAL; detour += 1) {
      if (detour > 0 && learner.state.goalKey === goalKey) await learner.tryAgain();
      for (let left = pick([1, 2, 3, 4]); left > 0; left -= 1) await pick(moves)();
    }
  };
}

for (const { id } of [...LESSONS, ...TURNS]) {
  test(`the lesson ${id} can be completed`, async () => {
    const lesson = await load(id);
    await walkThrough(lesson);
    await walkThrough(lesson, undefined, inLowerCase);
  });

  for (const [who, habit] of Object.entries(HABITS))
    test(`the lesson ${id} can be completed ${who}`, async () => {
      await walkThrough(await load(id), habit);
    });

  for (let seed = 1; seed <= SEEDS; seed += 1)
    test(`the lesson ${id} can be completed after the detours of seed ${seed}`, async () => {
      await walkThrough(await load(id), detours(seed));
    });

  test(`the lesson ${id} is not completed by itself`, async () => {
    const lesson = await load(id);
    for (const step of [...lesson.steps.slice(0, 1), ...lesson.steps.slice(-1)]) {
      const learner = await Learner.begin({ ...lesson, steps: [step] });
      expect(learner.state.stepDone, `${step.title}, at the start`).toBe(false);
      if (step !== lesson.steps.at(-1)) continue;
      await learner.play(IDLE);
      expect(learner.state.stepDone, `${step.title}, after a while`).toBe(false);
    }
  });
}

test('Show me meets the challenge of election from any moment', async () => {
  const lesson = await load('election');
  // The step before goes back in time by any amount.
  for (let at = 100_000; at < 700_000; at += 7_000) {
    const opening = { ...lesson.opening, at };
    await walkThrough({ ...lesson, opening, steps: lesson.steps.slice(-1) });
  }
});

/** Parts of what the challenges ask for. */
const PARTS = [
  ['story-crash', { do: 'crash', node: 1 }],
  // n1 removes another entry then.
  ['story-figure-8', { do: 'restart', node: 5 }],
] as const;
for (const [id, action] of PARTS) {
  test(`the challenge of ${id} is not met by ${action.do} alone`, async () => {
    const lesson = await load(id);
    const learner = await Learner.begin({ ...lesson, steps: lesson.steps.slice(-1) });
    await learner.command('act', action);
    await learner.play(IDLE);
    expect(learner.state.progress.met).toEqual([0]);
  });
}

test('the moves of the hint on leases work, although the first pause comes a frame late', async () => {
  const lesson = await load('leases');
  const last = lesson.steps.at(-1);
  const goal = last?.goals[0];
  if (!last || !goal || isQuestion(goal)) throw new Error('it has no challenge');
  const [write = {}, ...moves] = goal.show ?? [];
  // The write is acknowledged at 1,628 ms.
  for (let at = 1_628_000; at < 1_640_000; at += 1_500) {
    const show = [write, playUntil(({ time }) => time >= at), ...moves];
    await walkThrough({ ...lesson, steps: [{ ...last, goals: [{ ...goal, show }] }] });
  }
});

/** Returns a learner for whom "Show me" has met all goals before the one with this key. */
async function learnerAt(id: string, goalKey: string): Promise<Learner> {
  const learner = await Learner.begin(await load(id));
  const { state } = learner;
  while (state.goalKey !== goalKey)
    await (state.stepDone ? learner.openStep(state.progress.at + 1) : learner.showMe());
  return learner;
}

const model = (mode: ServiceMode): Action => ({ do: 'model_service', mode });
const visit: Action = request(1, 'INCR visits');

/** A goal, what the learner does in one pause, and what the lesson says after the last action. */
const DETOURS: readonly [id: string, goalKey: string, actions: Action[], says: RegExp][] = [
  ['advisor', '2.0', [model('lies'), model('works')], /doesn't ask for that/],
  ['commit', '0.0', [{ do: 'crash', node: 1 }], /not a connected follower: n1 crashes/],
  [
    'commit',
    '0.0',
    [
      { do: 'isolate', node: 2 },
      { do: 'crash', node: 2 },
    ],
    /once too often/,
  ],
  ['commit', '0.1', [request(1, 'SET lamp lit'), request(1, 'SET lamp lit')], /once too often/],
  ['commit', '1.0', [{ do: 'crash', node: 2 }], /doesn't ask for that: n2 crashes/],
  ['election', '0.0', [{ do: 'crash', node: 1 }], /doesn't ask for that: n1 crashes/],
  ['exactly-once', '4.0', [visit, { do: 'crash', node: 1 }], /too early: n1 crashes/],
  [
    'membership',
    '0.1',
    [{ do: 'change_membership', voters: [1, 2, 3], learners: [4] }],
    /doesn't ask for that/,
  ],
  [
    'partitions',
    '0.0',
    [request(1, 'SET color red'), request(1, 'SET color green')],
    /color green/,
  ],
  ['partitions', '0.0', [request(1, 'SET color red EX 1')], /SET color red EX 1/],
  ['partitions', '0.0', [request(2, 'SET color red')], /not c1/],
  ['partitions', '1.0', [request(1, 'GET color'), request(1, 'DEL color')], /DEL color/],
  ['story-crash', '1.0', [{ do: 'isolate', node: 2 }], /doesn't ask for that: n2 is isolated/],
  ['story-write', '0.1', [request(1, 'set fruit "pear"'), { do: 'heal' }], /network is healed/],
];
for (const [id, goalKey, actions, says] of DETOURS) {
  test(`goal ${goalKey} of ${id} says ${says} at once, until Try again`, async () => {
    const learner = await learnerAt(id, goalKey);
    for (const action of actions) {
      expect(learner.guide.advice.missed).toBeUndefined();
      await learner.command('act', action);
    }
    expect(learner.guide.advice).toEqual({ missed: expect.stringMatching(says), isDetour: true });

    const { met } = learner.state.progress;
    await learner.play(50_000);
    await learner.tryAgain();
    expect(learner.state.progress.met).toEqual(met);
    expect(learner.guide.advice.missed).toBeUndefined();
  });
}

/** A goal, what the learner does before playing for a second, and what the lesson then says. */
const MISSES: readonly [id: string, goalKey: string, actions: Action[], says: RegExp][] = [
  ['commit', '1.1', [], /stepped down before your write/],
  ['exactly-once', '1.1', [], /has reached c1/],
  ['leases', '2.1', [], /lease has run out/],
  [
    'story-catch-up',
    '1.1',
    [
      { do: 'restart', node: 3 },
      { do: 'crash', node: 3 },
    ],
    /no part of the snapshot/,
  ],
  ['story-conflict', '0.0', [request(1, 'SET k v')], /none of its/],
];
for (const [id, goalKey, actions, says] of MISSES) {
  test(`goal ${goalKey} of ${id} says that it is missed, until Try again`, async () => {
    const learner = await learnerAt(id, goalKey);
    for (const action of actions) await learner.command('act', action);
    await learner.play(1_000_000);
    expect(learner.state.goalKey).toBe(goalKey);
    expect(learner.guide.advice.missed).toMatch(says);

    await learner.tryAgain();
    expect(learner.guide.advice.missed).toBeUndefined();
  });
}

test('a place that an earlier release has saved meets its goal with a typed action', async () => {
  const learner = await learnerAt('partitions', '0.0');
  await learner.command('act', { do: 'put', client: 1, key: 'color', value: 'red' });
  await learner.play(1_000_000);
  expect(learner.state.goalKey).toBe('0.1');
});

test('Show me and Try again rebuild a run in which the goal was lost when it was set', async () => {
  for (const way of ['showMe', 'tryAgain'] as const) {
    // With a follower isolated too, the other two can't elect the leader that the next goal needs.
    const lesson = await load('story-crash');
    const steps = lesson.steps.map((step) => ({
      ...step,
      goals: step.goals.map((goal) => ({ ...goal, allows: 'anything' as const })),
    }));
    const learner = await Learner.begin({ ...lesson, steps });
    await learner.command('act', { do: 'isolate', node: 2 });
    await learner.command('act', { do: 'crash', node: 1 });
    if (way === 'tryAgain') await learner.play(1_000_000);
    await learner[way]();
    expect(learner.rebuilds).toBe(1);
    expect(learner.now.cuts).toEqual([]);
  }
});

test("a goal is not met by another client's read, nor by seeing an earlier one again", async () => {
  const partitions = await learnerAt('partitions', '4.1');
  const { id: node } = leader(partitions.now) ?? { id: 0 };
  await partitions.command('act', { do: 'redis', client: 2, command: 'GET color', node });
  await partitions.play(1_000_000);
  expect(partitions.state.goalKey).not.toBe('4.1');
  expect(partitions.now.clients.map(({ hits }) => hits)).toEqual([1, 1, 0]);

  const commit = await learnerAt('commit', '2.1');
  await commit.seek(600_000);
  expect(commit.state.goalKey).toBe('2.1');
});

test('a result names the servers that the learner has crashed', async () => {
  const learner = await learnerAt('commit', '0.0');
  for (const node of [4, 5]) await learner.command('act', { do: 'isolate', node });
  const crashed = await learnerAt('commit', '2.1');
  while (learner.state.goalKey !== '2.1')
    await (learner.state.stepDone
      ? learner.openStep(learner.state.progress.at + 1)
      : learner.showMe());
  expect(learner.state.resultAt(learner.now)).not.toContain('restart');
  expect(crashed.state.resultAt(crashed.now)).toContain('restart n4 and n5');
});

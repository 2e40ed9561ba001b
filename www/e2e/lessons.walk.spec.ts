/**
 * Every lesson is played to its end by its own "Show me" moves, without a page, and no challenge is
 * met while a learner only lets time run. Frames are as far apart as on a slow machine.
 */

import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from '@playwright/test';
import type { EventView, PageUpdate } from '../src/engine/core';
import { LESSONS, lessonEntry, TURNS } from '../src/state/lessons/catalogue';
import { commandLine } from '../src/state/lessons/command-line';
import { playUntil } from '../src/state/lessons/conditions';
import { Demo } from '../src/state/lessons/demo';
import { isQuestion, type Lesson, type Opening, type RunState } from '../src/state/lessons/lesson';
import { LessonState } from '../src/state/lessons/lesson-state';
import { EMPTY_HISTORY, type History, updateHistory } from '../src/state/session/history';
import { updateMessages } from '../src/state/session/messages';
import { initSync, Playground } from '../src/wasm/flotilla_web.js';

const near = (path: string): string => fileURLToPath(new URL(path, import.meta.url));

/** Real time between two frames, in microseconds. */
const FRAME = 75_000;
const USUAL_SPEED = 1 / 50;
/** No goal takes longer than this, in microseconds of simulated time. */
const LONG = 9_000_000;

test.beforeAll(() => {
  initSync({ module: readFileSync(near('../src/wasm/flotilla_web_bg.wasm')) });
});

/** A learner who does nothing is given this long, in microseconds of simulated time. */
const IDLE = 2_000_000;

/** What a lesson sees of the page's session and does to it. */
class Run {
  #core: Playground;
  #history: History = EMPTY_HISTORY;
  state: RunState;
  #playing = false;
  #selected: RunState['selected'];

  /** With `types`, requests are typed at the prompt where that is possible. */
  constructor(
    { scenario, at }: Opening,
    private readonly types = false,
  ) {
    const file = near(`../src/state/lessons/scenarios/${scenario}.toml`);
    this.#core = new Playground(readFileSync(file, 'utf8'));
    this.#core.runUntil(1_000, 10_000);
    this.state = this.#draw();
    if (at !== undefined) {
      this.#core.seek(at, 10_000_000);
      this.state = this.#draw();
    }
  }

  #draw(): RunState {
    const known = this.state as RunState | undefined;
    // While time runs, the details of one server come with each frame, as on the page.
    const servers = this.#playing && known ? 1 : 9;
    const { frame, details }: PageUpdate = JSON.parse(this.#core.update(servers));
    const merge = <T extends { id: number }>(old: readonly T[] | undefined, news: T[]) =>
      old === undefined || old.length === 0
        ? news
        : old.map((known) => news.find((fresh) => fresh.id === known.id) ?? known);
    const nodes = merge(known?.nodes, frame.nodes);
    this.#history = updateHistory(this.#history, frame);
    return {
      time: frame.time,
      step: frame.step,
      nodes,
      clients: merge(known?.clients, frame.clients),
      messages: updateMessages(known?.messages ?? [], frame),
      cuts: frame.cuts,
      violations: frame.violations,
      service: frame.service,
      details: merge(known?.details, details),
      // No goal reads the stage.
      stage: undefined,
      past: this.#history.past,
      selected: this.#selected,
      playing: this.#playing,
    };
  }

  /** Advances to the next frame. */
  next(speed = USUAL_SPEED): RunState {
    if (this.#playing) this.#core.runUntil(this.state.time + Math.round(FRAME * speed), 1_000_000);
    this.state = this.#draw();
    return this.state;
  }

  /** Advances event by event, as people do who want to see everything. */
  stepForward(): void {
    this.controls.stepForward();
    this.state = this.#draw();
  }

  save(): { toml: string; time: number; step: number } {
    return { toml: this.#core.toml(), time: this.state.time, step: this.state.step };
  }

  /** Does what "Try again" does. */
  return({ toml, time, step }: ReturnType<Run['save']>): void {
    this.#core = new Playground(toml);
    this.#core.seek(time, 10_000_000);
    if (this.state.step !== step) this.#core.goToStep(step);
    this.#history = EMPTY_HISTORY;
    this.#playing = false;
    this.state = this.#draw();
  }

  goToStart(): void {
    this.#playing = false;
    this.#core.seek(0, 10_000_000);
    this.state = this.#draw();
  }

  still(): void {
    this.#playing = false;
    this.state = this.#draw();
  }

  readonly controls = {
    act: (action: Parameters<Playground['act']>[0]) => {
      this.#playing = false;
      const line = this.types && commandLine(action);
      const client = 'client' in action && action.client;
      this.#core.act(line && client ? { do: 'send', client, lines: [line] } : action);
    },
    select: (selection: NonNullable<RunState['selected']>) => {
      this.#selected = selection;
    },
    goTo: ({ step }: EventView) => {
      this.#playing = false;
      this.#core.goToStep(step);
    },
    stepBack: () => {
      this.#core.stepBack();
    },
    stepForward: () => {
      this.#playing = false;
      this.#core.stepForward();
    },
    play: () => {
      this.#playing = true;
    },
  };
}

function meet(lessonState: LessonState, run: Run, told: string[]): void {
  const { goal, lesson, step } = lessonState;
  if (goal === undefined) return;
  if (isQuestion(goal)) {
    const right = goal.choices.filter((_, place) => {
      const before = lessonState.progress;
      const isRight = lessonState.answer(place, run.state);
      lessonState.progress = before;
      return isRight;
    });
    expect(right.length, `${lesson.id}, ${step.title}: one right answer`).toBe(1);
    lessonState.answer(goal.choices.indexOf(right[0] as (typeof goal.choices)[number]), run.state);
    return;
  }

  const demo = new Demo(goal.show ?? [], run.controls);
  const begun = run.state.time;
  while (!lessonState.update(run.state)) {
    if (run.state.time - begun > LONG) {
      const tail = run.state.past
        .slice(-25)
        .map((event) => `${event.time} ${event.kind} ${event.caption}`);
      throw new Error(
        `${lesson.id}, ${step.title}: "${goal.says}" was not met\n${tail.slice(-2).join('\n')}`,
      );
    }
    demo.update(lessonState.contextOf(run.state));
    run.next(step.speed);
  }

  told.push(`${(run.state.time / 1000).toFixed(1)} ms: ${goal.says}`);
}

/** What learners do instead of what a goal says. */
const HABITS: Record<string, (run: Run, lesson: LessonState) => void> = {
  'by someone who steps instead of playing': (run, lesson) => {
    const { progress } = lesson;
    for (let steps = 0; steps < 120 && lesson.progress === progress; steps += 1) {
      run.stepForward();
      lesson.update(run.state);
    }
  },
  'by someone who goes back as far as possible': (run, lesson) => {
    run.goToStart();
    lesson.update(run.state);
  },
};

function walkThrough(lesson: Lesson, habit?: (typeof HABITS)[string], types = false): string[] {
  const lessonState = new LessonState(lesson);
  let run = new Run(lesson.opening, types);
  const told: string[] = [];
  for (const [place, step] of lesson.steps.entries()) {
    if (place > 0) lessonState.openStep(place);
    if (step.open) run = new Run(step.open, types);
    const begin = run.state.step;
    while (!lessonState.stepDone) {
      if (habit && !lessonState.update(run.state)) {
        const begun = run.save();
        const { progress } = lessonState;
        habit(run, lessonState);
        if (lessonState.progress === progress) {
          run.return(begun);
          lessonState.restartGoal();
        }
      }
      if (lessonState.stepDone) break;
      meet(lessonState, run, told);
    }

    run.still();
    if (step.endsOn && !habit) {
      const told = run.state.past.findLast(({ kind }) =>
        step.endsOn?.some((ending) => ending === kind),
      );
      expect(told?.step, `${step.title}: its last caption is of this step`).toBeGreaterThan(begin);
    }
  }

  expect(lessonState.progress.over).toBe(true);
  return told;
}

for (const entry of [...LESSONS, ...TURNS]) {
  test(`the lesson ${entry.id} can be completed`, async () => {
    const { lesson } = await entry.load();
    const told = walkThrough(lesson);
    if (!lesson.needsRequests) walkThrough(lesson, undefined, true);
    if (process.env.TELL) console.log([entry.id, ...told].join('\n  '));
  });

  for (const [who, habit] of Object.entries(HABITS)) {
    test(`the lesson ${entry.id} can be completed ${who}`, async () => {
      walkThrough((await entry.load()).lesson, habit);
    });
  }

  test(`the lesson ${entry.id} is not completed by itself`, async () => {
    const { lesson } = await entry.load();
    const first = lesson.steps[0];
    const last = lesson.steps.at(-1);
    for (const step of [first, last]) {
      if (step === undefined) throw new Error('a lesson has steps');
      const lessonState = new LessonState({ ...lesson, steps: [step] });
      const run = new Run(step.open ?? lesson.opening);
      while (!lessonState.stepDone && lessonState.update(run.state)) {}
      expect(lessonState.stepDone, `${step.title}, at the start`).toBe(false);
      if (step !== last) continue;
      run.controls.play();
      for (const end = run.state.time + IDLE; run.state.time < end; run.next()) {
        while (!lessonState.stepDone && lessonState.update(run.state)) {}
      }
      expect(lessonState.stepDone, `${step.title}, after a while`).toBe(false);
    }
  });
}

test('Show me meets the challenge of election from any moment', async () => {
  const lesson = (await lessonEntry('election')?.load())?.lesson;
  if (lesson === undefined) throw new Error('there is no lesson election');
  // The step before goes back in time by any amount.
  for (let at = 100_000; at < 700_000; at += 7_000) {
    const opening = { ...lesson.opening, at };
    walkThrough({ ...lesson, opening, steps: lesson.steps.slice(-1) });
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
    const lesson = (await lessonEntry(id)?.load())?.lesson;
    if (lesson === undefined) throw new Error(`there is no lesson ${id}`);
    const lessonState = new LessonState({ ...lesson, steps: lesson.steps.slice(-1) });
    const run = new Run(lesson.opening);
    lessonState.update(run.state);
    run.controls.act(action);
    run.controls.play();
    for (const end = run.state.time + IDLE; run.state.time < end;)
      expect(lessonState.update(run.next()), `${run.state.time} µs`).toBe(false);
  });
}

test('the moves of the hint on leases work, although the first pause comes a frame late', async () => {
  const lesson = (await lessonEntry('leases')?.load())?.lesson;
  const last = lesson?.steps.at(-1);
  const goal = last?.goals[0];
  if (!lesson || !last || !goal || isQuestion(goal)) throw new Error('it has no challenge');
  const [write = {}, ...moves] = goal.show ?? [];
  // The write is acknowledged at 1,628 ms.
  for (let at = 1_628_000; at < 1_640_000; at += 1_500) {
    const show = [write, playUntil(({ time }) => time >= at), ...moves];
    walkThrough({ ...lesson, steps: [{ ...last, goals: [{ ...goal, show }] }] });
  }
});

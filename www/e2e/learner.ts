/** A learner in a lesson without a page. The guide and the run are the playground's own. */

import { readFileSync } from 'node:fs';
import { expect } from '@playwright/test';
import type { Action } from '../src/engine/core';
import type { Args, Method, Update, UpdateOptions } from '../src/engine/protocol';
import { PLAY_BUTTON } from '../src/state/lessons/conditions';
import { Guide } from '../src/state/lessons/guide';
import {
  isQuestion,
  type Lesson,
  openingOf,
  type RunState,
  speedOf,
} from '../src/state/lessons/lesson';
import { LessonState } from '../src/state/lessons/lesson-state';
import { type Core, OffscreenRun } from '../src/state/lessons/offscreen-run';
import { rebuild } from '../src/state/lessons/rebuild';
import { initSync, Playground } from '../src/wasm/flotilla_web.js';

const read = (path: string): Buffer => readFileSync(new URL(path, import.meta.url));
const scenarioOf = (lesson: Lesson, at: number): string =>
  read(`../src/state/lessons/scenarios/${openingOf(lesson, at).scenario}.toml`).toString();

/** Answers as the core's worker does, in this thread. Opening a run frees the one before. */
class LocalCore implements Core {
  #playground: Playground | undefined;
  #changes: number | undefined;

  async open(scenario: string, options: UpdateOptions): Promise<Update> {
    this.#playground?.free();
    this.#playground = new Playground(scenario);
    this.#changes = undefined;
    return this.update(options);
  }

  async go<M extends Method>(options: UpdateOptions, method: M, ...args: Args<M>): Promise<Update> {
    const playground = this.#playground as Playground;
    Reflect.apply(Reflect.get(playground, method), playground, args);
    return this.update(options);
  }

  async update({ servers }: UpdateOptions): Promise<Update> {
    const core = this.#playground as Playground;
    const update = { ...JSON.parse(core.update(servers)), stage: core.stage() };
    if (this.#changes === core.changes()) return update;
    this.#changes = core.changes();
    const file = { toml: core.toml(), scenario: core.scenario() };
    return { ...update, scenarioFile: file };
  }
}

const coreOfRebuilds = new LocalCore();

export type Respell = (action: Action) => Action;

export class Learner {
  readonly state: LessonState;
  readonly guide: Guide;
  /** Counts the rebuilds of the run. */
  rebuilds = 0;
  readonly #run = new OffscreenRun(new LocalCore());
  #rebuilding: Promise<unknown> | undefined;

  /** `respell` changes each action of "Show me" into another form that must do as well. */
  static async begin(lesson: Lesson, respell: Respell = (action) => action): Promise<Learner> {
    initSync({ module: read('../src/wasm/flotilla_web_bg.wasm') });
    const learner = new Learner(lesson, respell);
    learner.#run.open(scenarioOf(lesson, 0), openingOf(lesson, 0).at);
    await learner.#frame();
    return learner;
  }

  private constructor(lesson: Lesson, respell: Respell) {
    const run = this.#run;
    this.state = new LessonState(lesson);
    this.guide = new Guide(this.state, {
      ...run.controls,
      act: (action) => run.controls.act(respell(action)),
      toml: () => run.toml,
      returnTo: ({ toml, time, step }) => run.open(toml, time, step),
      rebuild: () => {
        const { progress } = this.state;
        const rebuilt = rebuild(lesson, progress, scenarioOf(lesson, progress.at), coreOfRebuilds);
        this.rebuilds += 1;
        this.#rebuilding = rebuilt;
        return rebuilt;
      },
    });
  }

  get now(): RunState {
    return this.#run.state;
  }

  /** Shows the next frame to the guide. As on the page, the run pauses when a goal is met. */
  async #frame(): Promise<void> {
    await this.#rebuilding;
    const run = await this.#run.next(speedOf(this.state.step));
    this.guide.followActions(run, false);
    if (this.guide.update(run)) this.#run.playing = false;
  }

  async openStep(at: number): Promise<void> {
    const { lesson, progress } = this.state;
    if (at === progress.at) return;
    const begin = this.guide.openStep(at);
    const opening = lesson.steps[at]?.open;
    if (opening) {
      this.guide.forgetActions();
      this.#run.open(scenarioOf(lesson, at), opening.at);
    } else if (begin && begin.step !== this.now.step) {
      this.#run.command('seek', begin.time, 10_000_000);
      this.#run.command('goToStep', begin.step);
    }
    await this.#frame();
  }

  command<M extends Method>(method: M, ...args: Args<M>): Promise<void> {
    this.#run.command(method, ...args);
    return this.#frame();
  }

  /** Acts, unless the core refuses. */
  async tryToAct(action: Action): Promise<void> {
    this.#run.command('act', action);
    await this.#run.next(0).catch(() => undefined);
    await this.#frame();
  }

  seek(time: number): Promise<void> {
    return this.command('seek', time, 10_000_000);
  }

  /** Plays for this many microseconds, or until a goal is met. */
  async play(duration: number): Promise<void> {
    const end = this.now.time + duration;
    this.#run.playing = true;
    while (this.#run.playing && this.now.time < end) await this.#frame();
    this.#run.playing = false;
    await this.#frame();
  }

  /** Uses the first highlighted control, or Play if that is among them. */
  async pressHighlighted(): Promise<void> {
    const { missed, highlights = [], moves = [] } = this.guide.advice;
    const [ring = PLAY_BUTTON] = highlights;
    const { selected, nodes } = this.now;
    if (missed !== undefined) throw new Error(`${this.state.step.title}: ${missed}`);
    // A ring on a message or a log only points at what there is to watch.
    if (highlights.includes(PLAY_BUTTON) || moves.length + highlights.length === 0)
      return this.play(1);
    if (ring.includes('back')) return this.command('stepBack');

    const [, part = '', id] = /data-(\w+)(?:="(\w+)")?/.exec(ring) ?? [];
    const card = { [part]: Number(id) || true } as NonNullable<RunState['selected']>;
    const opensCard = ['node', 'client', 'message', 'model'].includes(part);
    if (opensCard && JSON.stringify(card) !== JSON.stringify(selected)) {
      this.#run.controls.select(card);
      return this.#frame();
    }

    const node = nodes.find(({ id }) => selected && 'node' in selected && selected.node === id);
    const verb = id === 'crash' && node?.status !== 'up' ? 'restart' : id;
    const move =
      part === 'fault' && node
        ? ({ do: verb, node: node.id } as Action)
        : moves.find(
            (action) =>
              (part === 'send') === 'client' in action && !('node' in action && part === 'break'),
          );
    return move ? this.command('act', move) : this.play(1);
  }

  tryAgain(): Promise<void> {
    this.guide.tryAgain();
    return this.#frame();
  }

  async rebuild(): Promise<void> {
    await this.guide.rebuild();
    await this.#frame();
  }

  /** Presses "Show me", and asserts that it meets the goal. */
  async showMe(): Promise<void> {
    const { state, guide } = this;
    const { goal, goalKey, step } = state;
    if (goal !== undefined && isQuestion(goal)) {
      const right = goal.choices.filter(({ right }) =>
        typeof right === 'function' ? right(state.contextOf(this.now)) : right,
      );
      expect(right.length, `${step.title}: one right answer`).toBe(1);
      await this.tryAgain();
      if (state.reveal(this.now)) guide.onAnswered();
      await this.#frame();
    } else guide.show();

    while (guide.isShowing) await this.#frame();
    const failure = `${step.title}: "Show me" misses goal ${goalKey}: ${guide.advice.missed}`;
    expect(state.goalKey, failure).not.toBe(goalKey);
  }
}

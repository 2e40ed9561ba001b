/** A run that nothing draws. It moves in frames, as the shown one does on a slow machine. */
import type { Args, Method, Update, UpdateOptions } from '../../engine/protocol';
import { EMPTY_HISTORY, updateHistory } from '../session/history';
import { updateMessages } from '../session/messages';
import { ALL_SERVERS, mergeById, type Selected } from '../session/shown-run.svelte';
import type { DemoControls } from './demo';
import type { RunState } from './lesson';
import { runStateOf, type Shown } from './run-state';

/** Real time between two frames, in microseconds. */
const FRAME = 75_000;
/** The time by which all servers have started, in microseconds. */
const STARTED_AT = 1_000;
/** More steps than any move in a lesson takes. */
const MAX_STEPS = 10_000_000;

/** The parts of an `Engine` that such a run needs. */
export interface Core {
  open(scenario: string, options: UpdateOptions): Promise<Update>;
  update(options: UpdateOptions): Promise<Update>;
  go<M extends Method>(options: UpdateOptions, method: M, ...args: Args<M>): Promise<Update>;
}

export class OffscreenRun {
  /** The run as a scenario file. */
  toml = '';
  playing = false;
  #shown: Shown | undefined;
  #selected: Selected;
  /** The commands that the next frame carries out. */
  #commands: (() => Promise<unknown>)[] = [];

  constructor(private readonly core: Core) {}

  readonly controls: DemoControls = {
    act: (action) => this.command('act', action),
    select: (selected) => {
      this.#selected = selected;
    },
    goTo: ({ step }) => this.command('goToStep', step),
    stepBack: () => this.command('stepBack'),
    stepForward: () => this.command('stepForward'),
    play: () => {
      this.playing = true;
    },
  };

  /** Pauses, and makes the next frame call a method of the core. */
  command<M extends Method>(method: M, ...args: Args<M>): void {
    this.playing = false;
    this.#commands.push(() => this.#go(method, ...args));
  }

  /** Makes the next frame show a scenario at a moment. */
  open(toml: string, time = STARTED_AT, step?: number): void {
    this.#commands = [
      async () => {
        this.#shown = undefined;
        this.#show(await this.core.open(toml, this.#options));
      },
    ];
    this.command('seek', time, MAX_STEPS);
    if (step !== undefined) this.command('goToStep', step);
  }

  /** Advances to the next frame. `speed` is simulated time per real time. */
  async next(speed: number): Promise<RunState> {
    const commands = this.#commands.splice(0);
    for (const command of commands) await command();
    if (commands.length === 0 && this.playing)
      await this.#go('runUntil', this.state.time + Math.round(FRAME * speed), MAX_STEPS);
    else this.#show(await this.core.update(this.#options));
    return this.state;
  }

  get state(): RunState {
    if (this.#shown === undefined) throw new Error('No scenario is open.');
    return runStateOf({ ...this.#shown, selected: this.#selected }, this.playing);
  }

  /** While time runs, the details of one server come with each frame. */
  get #options(): UpdateOptions {
    return { servers: this.playing ? 1 : ALL_SERVERS };
  }

  async #go<M extends Method>(method: M, ...args: Args<M>): Promise<void> {
    this.#show(await this.core.go(this.#options, method, ...args));
  }

  #show({ frame, details, stage, scenarioFile }: Update): void {
    const known = this.#shown;
    this.toml = scenarioFile?.toml ?? this.toml;
    this.#shown = {
      ...frame,
      nodes: mergeById(known?.nodes ?? [], frame.nodes),
      clients: mergeById(known?.clients ?? [], frame.clients),
      details: mergeById(known?.details ?? [], details),
      messages: updateMessages(known?.messages ?? [], frame),
      history: updateHistory(known?.history ?? EMPTY_HISTORY, frame),
      stage: JSON.parse(stage),
      scenario: scenarioFile?.scenario ?? known?.scenario,
      settings: scenarioFile?.settings ?? known?.settings ?? [],
      selected: undefined,
    };
  }
}

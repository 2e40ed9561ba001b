/**
 * The run that the page shows. It is `window.flotilla`, so tests and scripts use its public names.
 *
 * This file opens runs and starts them again. The other jobs are layers below it, each of which knows only the earlier
 * ones: `shown-run`, `command-queue`, `playback` and `actions`.
 */

import type { KeyName, SettingChange, SettingRefusal } from '../core/core';
import { formatTime } from '../drawing/words';
import { Engine } from '../engine/engine';
import type { RunSource, Update } from '../engine/protocol';
import { Actions } from './actions.svelte';
import { Catalogue } from './catalogue.svelte';
import { withoutProxies } from './command-queue.svelte';
import { EMPTY_HISTORY } from './history';
import { STARTED_AT } from './playback.svelte';
import { REPLACED } from './replaced';
import { ALL_SERVERS, type Selected } from './shown-run.svelte';

interface FormerRun {
  toml: string;
  time: number;
  step: number;
  changed: true;
  origin: string | undefined;
}
/** More steps than the servers need to start. */
const MAX_START_STEPS = 10_000;

/** The notice after another run has replaced one that was changed by hand. */
export const RUN_CLOSED = 'Your last run is closed.';

export class Session extends Actions {
  /** What was opened, before anything was done by hand: a built-in scenario by its name, or a text. */
  origin: string | undefined = $state();
  /** What this run has replaced, if that was changed by hand. */
  former: FormerRun | undefined = $state.raw();

  /** The run is no longer the one that its scenario describes. */
  get changedByHand(): boolean {
    if (this.exercise !== undefined) return true;
    return this.#openedChanged || this.lastByHand !== undefined || this.branches.list.length > 1;
  }
  /** Its file has what was done by hand before it was opened again. */
  #openedChanged = $state(false);

  /** The recording that was opened. */
  #source: RunSource | undefined;
  readonly catalogue = new Catalogue(this);

  constructor() {
    super();
    // For tests, measurements and the browser's console.
    Object.assign(globalThis, { flotilla: this });
  }

  /** Continues from the last moment before the core panicked. */
  async startAgain(): Promise<void> {
    const { time, step, origin } = this;
    this.panic = undefined;
    if (this.engine.stopped) this.engine = new Engine((next) => this.onCoreStopped(next));
    if (await this.open(this.#source ?? this.savedToml, { time, step }, origin)) {
      this.notice = `This is ${formatTime(time)}, the last moment that was shown.`;
    }
  }

  /** Opens a scenario. Returns false if it is invalid; then the current run stays open. */
  async open(
    text: RunSource | Promise<RunSource>,
    at?: { time: number | undefined; step: number | undefined; changed?: boolean },
    origin?: string,
    title = "Can't open this scenario",
  ): Promise<boolean> {
    const { time, step, selected } = this;
    const former =
      this.changedByHand && !this.recording
        ? { toml: this.toml(), time, step, changed: true as const, origin: this.origin }
        : undefined;
    const loading = Promise.resolve(text);
    // If it fails, the command below handles that: until then, the error must not count as unhandled.
    loading.catch(() => undefined);
    const opened = await this.runInTurn(title, async () => {
      const content = await loading;
      const first = await this.engine.open(content, { servers: 0 });
      this.origin = origin ?? (typeof content === 'string' ? content : undefined);
      this.#source = typeof content === 'string' ? undefined : content;
      this.actOnCluster = undefined;
      this.opened += 1;
      this.#openedChanged = at?.changed ?? false;
      this.crashedToml = undefined;

      await this.#showNewRun(first, selected);
      this.playing = false;
      this.problem = undefined;
      return this.opened;
    });
    if (opened === undefined) return false;
    this.former = former;
    if (at?.time !== undefined) await this.goTo(Math.min(at.time, this.heldAt ?? at.time), at.step);
    else if (this.exercise && this.exercise.start > this.time) await this.goTo(this.exercise.start);
    // `goTo` has cleared it.
    if (opened === this.opened) this.notice = this.scenario?.notice || (former ? RUN_CLOSED : '');
    return true;
  }

  /** Adds frames to a live recording. It halts nothing. */
  extendRecording(frames: Uint8Array): Promise<void> {
    return this.engine.ask('extendRecording', frames);
  }

  /** Keeps these keys on the stage. It halts nothing. */
  async showKeys(followed: KeyName | undefined, ofLesson: string): Promise<void> {
    const stage = await this.ask('showKeys', followed, ofLesson);
    if (stage !== REPLACED) this.stageText = stage;
  }

  /** Continues with another run of the story. Its settings may differ, and with them the number of clients. */
  async switchRun(method: 'openWhatIf' | 'returnToStory'): Promise<void> {
    this.halt();
    await this.runCommand("Can't open this branch", async () => {
      const update = await this.engine.go(this.updateOptions(), method);
      if (update.result) this.clients = [];
      this.show(update);
    });
    await this.branches.refresh();
  }

  /** @throws Error if no scenario file or link can describe this run. */
  checkIsScenario(): void {
    if (this.recording) throw new Error('This run needs its recording. Pass on that file instead.');
  }

  /** Opens the run again that this one has replaced. */
  async reopen(): Promise<void> {
    const { former } = this;
    if (former !== undefined) await this.open(former.toml, former, former.origin);
  }

  async reseed(seed?: number): Promise<void> {
    const { selected } = this;
    await this.runCommand("Can't use this seed", async () => {
      const chosen = seed ?? (await this.engine.library('freshSeed'));
      await this.#showNewRun(await this.engine.go({ servers: 0 }, 'reseed', chosen), selected);
    });
  }

  /**
   * Runs the same scenario with other settings up to the moment shown. If the core refuses a setting,
   * returns why, and the current run stays.
   */
  async configure(changes: SettingChange[]): Promise<SettingRefusal | undefined> {
    const copy = withoutProxies(changes);
    const wanted = this.target ?? this.time;
    const done = await this.runCommand("Can't use these settings", async () => {
      const first = await this.engine.go({ servers: 0 }, 'configure', copy);
      if (first.result !== undefined) return { refusal: first.result };
      const { playing, selected } = this;
      await this.#showNewRun(first, selected && 'node' in selected ? undefined : selected);
      void this.goTo(wanted);
      this.playing = playing;
      this.notice = 'The scenario ran again with the new settings.';
      return { refusal: undefined };
    });
    if (done) return done.refusal;
    return { path: changes[0]?.path ?? '', sentence: (this.panic ?? this.problem)?.text ?? '' };
  }

  /** Runs the same scenario with these known bugs, up to the moment shown. */
  async setMutants(names: readonly string[]): Promise<void> {
    const wanted = this.target ?? this.time;
    const copy = [...names];
    const { selected } = this;
    await this.runCommand("Can't switch this on", async () => {
      await this.#showNewRun(await this.engine.go({ servers: 0 }, 'setMutants', copy), selected);
      void this.goTo(wanted);
      this.notice =
        copy.length === 0
          ? 'The known bug is off, and the scenario ran again.'
          : 'The scenario ran again with the known bug.';
    });
  }

  /** The same with the reader's expression for a rule; an empty one restores Raft's. */
  async setRule(name: string, text: string): Promise<void> {
    const wanted = this.target ?? this.time;
    const { selected } = this;
    await this.runCommand("Can't use this rule", async () => {
      await this.#showNewRun(await this.engine.go({ servers: 0 }, 'setRule', name, text), selected);
      void this.goTo(wanted);
      this.notice = `The scenario ran again with ${text === '' ? "Raft's" : 'your'} rule.`;
    });
  }

  /**
   * `first` is the update at time 0. The run is shown once its servers have started. The card of `toClose`
   * closes; one that was opened while the run loaded stays, if the run has its server or client.
   */
  async #showNewRun(first: Update, toClose: Selected): Promise<void> {
    this.run += 1;
    const started = await this.engine.go(
      { servers: ALL_SERVERS },
      'runUntil',
      STARTED_AT,
      MAX_START_STEPS,
    );
    // A `goTo` for the scenario before must not take in one for this.
    if (this.onScreen !== this.opened) this.goal = undefined;
    this.onScreen = this.opened;
    this.target = undefined;
    this.nodes = [];
    this.clients = [];
    this.messages = [];
    this.details = [];
    this.history = EMPTY_HISTORY;
    this.message = undefined;
    this.notice = '';
    this.left = undefined;
    this.branches.reset();
    this.show(first);
    this.show(started);
    const { selected } = this;
    const isClient =
      selected && 'client' in selected && this.clients.some(({ id }) => id === selected.client);
    if (selected === toClose || !(isClient || this.selectedNode)) this.selected = undefined;
  }
}

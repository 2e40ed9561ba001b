/**
 * `Session` is the run that the playground shows. This file opens runs and restarts them, also
 * after the core has stopped.
 *
 * Its first fields have the other jobs: `shown` holds the data on the screen, `queue` talks to the
 * core, `playback` moves through time, `edits` records all changes, and `actions` changes the run.
 * Each imports only the fields declared before it.
 */

import { formatTime, settingName } from '../../drawing/format';
import type { KeyName, SettingChange, SettingRefusal } from '../../engine/core';
import type { CoreStopped } from '../../engine/engine';
import type { Args, RunSource, Update } from '../../engine/protocol';
import { parseList, unlessDamaged } from '../parse';
import { Actions } from './actions.svelte';
import { Branches } from './branches.svelte';
import { Catalogue } from './catalogue.svelte';
import { CommandQueue, withoutProxies } from './command-queue.svelte';
import {
  EDITING_TEXT,
  type EditHistory,
  NO_EDITS,
  SWITCHING_BUG,
  type TourProgress,
} from './edit-history';
import { Edits } from './edits.svelte';
import { Feedback, type Problem } from './feedback.svelte';
import { editsOfGroups, parseGroup, type UndoGroup, withoutOutdatedExpect } from './legacy';
import { Playback, STARTED_AT } from './playback.svelte';
import { Provenance, type SavedProvenance } from './provenance.svelte';
import { type OrReplaced, REPLACED } from './replaced';
import { parseEditHistory, type SavedHistory } from './saved-history';
import { ALL_SERVERS, type Selected, ShownRun } from './shown-run.svelte';
import { publish } from './test-access';

/** Where and how a run opens. */
interface Opening extends Omit<SavedProvenance, 'origin'> {
  time?: number | undefined;
  step?: number | undefined;
  /**
   * The numbers of the file's actions that the visitor has done, in that order. All others count as
   * scripted.
   */
  byHand?: readonly number[] | undefined;
  edits?: SavedHistory | undefined;
  /** What releases up to 0.10.0 have saved in place of `edits`. */
  groups?: readonly UndoGroup[] | undefined;
  tour?: readonly TourProgress[] | undefined;
  /** Whether the moment is so near that nothing needs to be drawn before it. */
  isNear?: boolean;
}

/** What it takes to open a run again. */
export interface KeptRun extends Opening, SavedProvenance {
  toml: string;
  /** The recording or the trace, if the run is not its scenario file. */
  file?: RunSource | undefined;
  /** Whether it had other branches, which are not kept. */
  hasBranches?: boolean | undefined;
}

/** More steps than the servers need to start. */
const MAX_START_STEPS = 10_000;
/** How many steps the core simulates at a time for the notice about another release. */
const TRIAL_STEPS = 250;

/** The notice after another run has replaced one that was changed by hand. */
export const RUN_CLOSED = 'Your last run is closed.';

const UNDO_DAMAGED = 'The saved undo history is damaged, so Undo reverts one action at a time.';

/** Names the edit that makes these changes, such as `changing "Heartbeat interval"`. */
function nameOfChanges(changes: readonly SettingChange[]): string {
  const [first, second] = changes;
  if (first === undefined || second !== undefined) return `changing ${changes.length} settings`;
  return `changing "${settingName(first.path)}"`;
}

export class Session {
  readonly shown = new ShownRun();
  readonly feedback = new Feedback();
  readonly queue: CommandQueue = new CommandQueue(
    this.shown,
    (problem) => this.playback.onCommandFailed(problem),
    (reason) => this.#onCoreStopped(reason),
  );
  readonly playback = new Playback(this.shown, this.queue, this.feedback);
  readonly branches: Branches = new Branches(
    this.shown,
    this.queue,
    this.playback,
    this.feedback,
    (first) => this.#showNewRun(first, this.shown.selected),
    (name, change) => this.edits.record(name, change),
  );
  readonly edits: Edits = new Edits(
    this,
    this.shown,
    this.queue,
    this.playback,
    this.branches,
    this.feedback,
  );
  readonly actions = new Actions(
    this.shown,
    this.queue,
    this.playback,
    this.branches,
    this.edits,
    this.feedback,
  );
  readonly provenance = new Provenance(this.shown, this.actions, this.branches);
  readonly catalogue = new Catalogue(this.queue, this.feedback);

  /** Why the core has stopped. */
  panic: Problem | undefined = $state.raw();
  /** The run that this one has replaced, if that was changed by hand. */
  former: KeptRun | undefined = $state.raw();
  tour: Opening['tour'] = $state.raw();
  /** Called as soon as another run is shown, with the moment that it will go to. */
  onOpened: ((time: number | undefined) => void) | undefined;

  /** The recording or the trace that was opened. */
  recordingOrTrace: RunSource | undefined;
  /** The scenario file with the action that made the core panic. */
  #crashedToml: string | undefined;
  /** Resolves when that action is in the file. */
  #crashSaved: Promise<void> | undefined;

  constructor() {
    publish(this);
  }

  /** Starts another core, which also adds the fatal action to the scenario file. */
  #onCoreStopped(reason: CoreStopped): void {
    const { scenario, toml, time } = this.shown;
    if (scenario === undefined || this.panic !== undefined) return;
    this.playback.halt();
    this.panic = { title: reason.title, text: reason.message };
    this.#crashedToml = toml;
    this.queue.replaceStoppedCore();
    const action = this.actions.current;
    if (action === undefined) return;
    this.#crashSaved = this.queue.library('withAction', toml, time, action).then(
      (withAction) => {
        this.#crashedToml = withAction;
      },
      // The file without the action is kept.
      () => undefined,
    );
  }

  /** Returns the run as a scenario file. After a panic, it contains the fatal action. */
  toml(): string {
    return this.#crashedToml ?? this.shown.toml;
  }

  /** Like `toml`, but first waits for the changes that the core has not answered yet. */
  async finalToml(): Promise<string> {
    await this.queue.drained();
    const toml = this.panic
      ? undefined
      : await this.queue.engine.ask('toml').catch(() => undefined);
    await this.#crashSaved;
    return toml ?? this.toml();
  }

  select(selected: Selected): void {
    const { shown } = this;
    shown.selected = selected;
    shown.message = undefined;
    if (selected === undefined || !('message' in selected)) return;
    this.queue.ask('message', selected.message).then(
      (message) => {
        if (message !== REPLACED && shown.selected === selected) shown.message = message;
      },
      (error: unknown) => {
        this.feedback.problem = { title: "Can't open this", text: String(error) };
      },
    );
  }

  /** Continues from the last moment before the core panicked. */
  async startAgain(): Promise<void> {
    const { time, toml } = this.shown;
    this.panic = undefined;
    this.queue.replaceStoppedCore();
    if (await this.restore({ ...this.kept, toml })) {
      this.feedback.notice = `This is ${formatTime(time)}, the last moment that was shown.`;
    }
  }

  get kept(): KeptRun {
    const { time, step } = this.shown;
    return { ...this.keptWithoutMoment, time, step };
  }

  /** The part of `kept` that stays the same while the run plays. */
  get keptWithoutMoment(): KeptRun {
    return {
      toml: this.toml(),
      file: this.recordingOrTrace,
      ...this.provenance.saved,
      tour: this.tour,
      // A simulation after a recording opens as that recording, without its actions.
      byHand: this.recordingOrTrace ? [] : this.shown.numbersByHand,
      edits: this.recordingOrTrace ? NO_EDITS : this.edits.saved,
      hasBranches: this.branches.list.length > 1,
    };
  }

  restore(kept: KeptRun): Promise<boolean> {
    const run = withoutOutdatedExpect(kept);
    return this.open(run.file ?? run.toml, run, run.origin);
  }

  /** Opens a scenario. Returns false if it is invalid; then the current run stays open. */
  async open(
    text: RunSource | Promise<RunSource>,
    at?: Opening,
    origin?: string,
    title = "Can't open this scenario",
  ): Promise<boolean> {
    const { selected } = this.shown;
    const { provenance } = this;
    const former =
      provenance.changedByHand && provenance.isEdited && !this.shown.recording
        ? this.kept
        : undefined;

    const loading = Promise.resolve(text);
    // If it fails, the command below handles that: until then, the error must not count as
    // unhandled.
    loading.catch(() => undefined);
    const undo = unlessDamaged(() =>
      at?.edits
        ? { edits: parseEditHistory(at.edits) }
        : { groups: parseList(at?.groups ?? [], parseGroup) },
    );
    const opened = await this.queue.runInTurn(title, async () => {
      const content = await this.queue.whileSlow(() => loading);
      // `servers: 0` leaves out the servers' details, which `#showNewRun` fetches once they have
      // started.
      const first = await this.queue.engine.open(content, { servers: 0 });
      if (at?.byHand?.length)
        await this.queue.engine.ask('restoreByHand', Uint32Array.from(at.byHand));
      const edits =
        undo?.edits ?? (await this.#editsOfGroups(first, { ...at, groups: undo?.groups }));

      // Nothing is awaited until the run counts as new. Otherwise effects would save a mixture of
      // both runs, or ask about the old one.
      this.feedback.originNotice = '';
      const toml = typeof content === 'string' ? content : undefined;
      provenance.reset({ ...at, origin: origin ?? toml }, toml, first.scenarioFile?.toml);
      this.recordingOrTrace = typeof content === 'string' ? undefined : content;
      this.actions.actOnCluster = undefined;
      this.shown.opened += 1;
      this.shown.openedSettings = undefined;
      this.tour = at?.tour;
      this.#crashedToml = undefined;
      this.edits.reset(edits);

      await this.#showNewRun(first, selected, at?.isNear ? at.time : undefined);
      this.playback.playing = false;
      this.feedback.problem = undefined;
      this.onOpened?.(at?.time);
      return this.shown.opened;
    });
    if (opened === undefined) return false;

    this.former = former;
    const step = this.isOfOtherRelease ? undefined : at?.step;
    if (at?.time !== undefined && !at.isNear)
      await this.playback.seek(Math.min(at.time, this.playback.heldAt ?? at.time), step);
    else if (this.shown.exercise && this.shown.exercise.start > this.shown.time)
      await this.playback.seek(this.shown.exercise.start);
    // The notice is set last, because `seek` clears it.
    if (opened !== this.shown.opened) return true;
    // The playground has written the file of a run with the visitor's actions, so its warnings
    // would name lines that the visitor has never seen.
    const aboutFile = at?.byHand?.length ? '' : (this.shown.scenario?.notice ?? '');
    const { feedback } = this;
    if (this.isOfOtherRelease) void this.#showOriginNotice(aboutFile);
    else feedback.notice = aboutFile || (former ? RUN_CLOSED : '');
    if (undo === undefined) feedback.notice = UNDO_DAMAGED;
    return true;
  }

  /** Makes a history for a run that opens without one, given its `first` update. */
  async #editsOfGroups({ scenarioFile }: Update, at: Opening): Promise<EditHistory> {
    const { byHand = [], groups = [], tour, time = STARTED_AT } = at;
    if (scenarioFile === undefined || byHand.length + groups.length === 0) return NO_EDITS;
    const { toml, scenario } = scenarioFile;
    return editsOfGroups(
      { toml, actions: scenario.actions, byHand, groups, tour, time },
      this.queue,
    );
  }

  /** Whether another release has made the run. Its stored step numbers then mean nothing here. */
  get isOfOtherRelease(): boolean {
    return this.shown.scenario?.isOfOtherRelease === true && !this.shown.recording;
  }

  /** Shows the notice once the core has tried the run, in parts between the visitor's commands. */
  async #showOriginNotice(aboutFile: string): Promise<void> {
    const { opened } = this.shown;
    let notice: OrReplaced<string | undefined>;
    do {
      notice = await this.queue.ask('findOriginNotice', TRIAL_STEPS).catch(() => REPLACED);
      if (notice === REPLACED || opened !== this.shown.opened) return;
    } while (notice === undefined);
    this.feedback.originNotice = `${notice} ${aboutFile}`.trim();
  }

  /** Adds frames to a live recording, without interrupting the current command. */
  extendRecording(frames: Uint8Array): Promise<void> {
    return this.queue.engine.ask('extendRecording', frames);
  }

  /** Keeps these keys on the stage, without interrupting the current command. */
  async showKeys(followed: KeyName | undefined, ofLesson: string): Promise<void> {
    const stage = await this.queue.ask('showKeys', followed, ofLesson);
    if (stage !== REPLACED) this.shown.showStage(stage);
  }

  /**
   * Continues with another run of the story. Its settings may differ, and with them the number of
   * clients.
   */
  async switchRun(method: 'openWhatIf' | 'returnToStory'): Promise<void> {
    const name = method === 'openWhatIf' ? 'opening "What if"' : 'returning to the story';
    await this.edits.record(name, async () => {
      this.playback.halt();
      await this.queue.runCommand("Can't open this branch", async () => {
        const update = await this.queue.engine.go(this.playback.updateOptions(), method);
        this.provenance.uneditedFiles.push(update.scenarioFile?.toml);
        if (update.result) this.shown.clients = [];
        this.playback.show(update);
      });
      await this.branches.refresh();
    });
  }

  /** @throws Error if no scenario file or link can describe this run. */
  checkIsScenario(): void {
    if (this.shown.trace) throw new Error('This run is a trace. Pass on its file instead.');
    if (this.shown.recording)
      throw new Error('This run needs its recording. Pass on that file instead.');
  }

  /** Opens the run again that this one has replaced. */
  async reopen(): Promise<void> {
    const { former } = this;
    if (former !== undefined) await this.restore(former);
  }

  /** Starts the same scenario with another seed, and keeps the former run as a branch. */
  async reseed(seed?: number): Promise<void> {
    const { selected } = this.shown;
    await this.#edit('changing the seed', "Can't use this seed", async () => {
      const chosen = seed ?? (await this.queue.engine.library('freshSeed'));
      await this.#showNewRun(
        await this.queue.engine.go({ servers: 0 }, 'reseed', chosen),
        selected,
      );
      await this.branches.offerWayBack(undefined);
    });
  }

  /** Runs a command as the edit `name`. If it fails, reports a problem with this title. */
  #edit<T>(name: string, title: string, command: () => Promise<T>): Promise<T | undefined> {
    return this.edits.record(name, () => this.queue.runCommand(title, command));
  }

  /**
   * Runs the same scenario with other settings up to the moment shown, and keeps the former run as
   * a branch. If the core refuses a setting, returns why, and the current run stays.
   */
  async configure(changes: SettingChange[]): Promise<SettingRefusal | undefined> {
    const copy = withoutProxies(changes);
    const targetTime = this.playback.target ?? this.shown.time;
    const done = await this.#edit(nameOfChanges(copy), "Can't use these settings", async () => {
      const [first, former] = await this.branches.leave(() =>
        this.queue.engine.go({ servers: 0 }, 'configure', copy),
      );
      if (first.result !== undefined) return { refusal: first.result };
      const { playing } = this.playback;
      const { selected } = this.shown;
      await this.#showNewRun(first, selected && 'node' in selected ? undefined : selected);
      void this.playback.seek(targetTime);
      this.playback.playing = playing;
      this.feedback.notice = 'The scenario ran again with the new settings.';
      await this.branches.offerWayBack(former);
      return { refusal: undefined };
    });
    if (done) return done.refusal;
    return {
      path: changes[0]?.path ?? '',
      sentence: (this.panic ?? this.feedback.problem)?.text ?? '',
    };
  }

  /**
   * Shows another scenario from its start, on a branch with this name.
   * @throws Error with what is wrong in the text. The current run then stays.
   */
  openAsBranch(text: string, name: string): Promise<void> {
    return this.edits.record(EDITING_TEXT, () => this.#openBranch('openAsBranch', text, name));
  }

  /** Like `openAsBranch`, for an encoded run of a comparison. */
  openComparedRun(encoded: string, name: string): Promise<void> {
    return this.edits.record(`opening run ${name}`, () =>
      this.#openBranch('openComparedRun', encoded, name),
    );
  }

  #openBranch(
    method: 'openAsBranch' | 'openComparedRun',
    text: string,
    name: string,
  ): Promise<void> {
    this.playback.halt();
    return this.queue.enqueue(async () => {
      const first = await this.queue.engine.go({ servers: 0 }, method, text, name);
      await this.#showNewRun(first, this.shown.selected);
      await this.branches.offerWayBack(first.result);
      if (this.feedback.left) this.feedback.notice = `The old run is now branch "${first.result}".`;
    });
  }

  /** Runs the same scenario with these injected bugs, up to the moment shown. */
  async setMutants(names: readonly string[]): Promise<void> {
    const notice =
      names.length === 0
        ? 'The injected bug is off, and the scenario ran again.'
        : 'The scenario ran again with the injected bug.';
    const rerun = this.#rerun(notice, 'setMutants', [...names]);
    await this.#edit(SWITCHING_BUG, "Can't switch this on", rerun);
  }

  /**
   * Runs the scenario again with the reader's expression for a rule. An empty one restores Raft's
   * rule.
   */
  async setRule(name: string, text: string): Promise<void> {
    const notice = `The scenario ran again with ${text === '' ? "Raft's" : 'your'} rule.`;
    const rerun = this.#rerun(notice, 'setRule', name, text);
    await this.#edit(`changing the ${name} rule`, "Can't use this rule", rerun);
  }

  /** Returns a command that restarts the run by `method`, and runs it up to the moment shown. */
  #rerun<M extends 'setMutants' | 'setRule'>(
    notice: string,
    method: M,
    ...args: Args<M>
  ): () => Promise<void> {
    const targetTime = this.playback.target ?? this.shown.time;
    const { selected } = this.shown;
    return async () => {
      const [first, former] = await this.branches.leave(() =>
        this.queue.engine.go({ servers: 0 }, method, ...args),
      );
      await this.#showNewRun(first, selected);
      void this.playback.seek(targetTime);
      this.feedback.notice = notice;
      await this.branches.offerWayBack(former);
    };
  }

  /**
   * Shows a new run at `time`, given its `first` update at time 0. The card of `toClose` closes;
   * one that was opened while the run loaded stays, if the run has its server or client.
   */
  async #showNewRun(first: Update, toClose: Selected, time: number = STARTED_AT): Promise<void> {
    this.shown.run += 1;
    this.queue.onRunRequested?.();
    const started = await this.queue.engine.go(
      { servers: ALL_SERVERS },
      'runUntil',
      time,
      MAX_START_STEPS,
    );

    this.queue.onRunShown();
    this.playback.target = undefined;
    this.shown.clear();
    this.feedback.clear();
    this.branches.reset();
    this.playback.show(first);
    this.playback.show(started);

    const { selected } = this.shown;
    const isClient =
      selected &&
      'client' in selected &&
      this.shown.clients.some(({ id }) => id === selected.client);
    if (selected === toClose || !(isClient || this.shown.selectedNode))
      this.shown.selected = undefined;
  }
}

/**
 * Opens, saves and shares scenarios: built-in ones, links, files, and the run of the last visit.
 */

import type { ScenarioInfo, SettingChange } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import type { RunSource } from '../../engine/protocol';
import { isExercise } from '../exercises/catalogue';
import { exerciseText } from '../exercises/exercise-text';
import { storyOfLesson } from '../lessons/legacy';
import { withoutFirstScreenExpect } from '../session/legacy';
import type { Session } from '../session/session.svelte';
import { queryOfAddress } from '../url-parameters';
import { Autosave } from './autosave.svelte';
import example from './examples/example.jsonl?raw';
import { copy, saveToml, stem } from './files';
import {
  fromFragment,
  fromTraceFragment,
  isInLesson,
  isOfComparison,
  isOfTrace,
  toFragment,
} from './link';
import type { Locator } from './location';
import { HEADER } from './newest-level';
import { hasTrace, saveTrace, traceFragment } from './open-trace';
import { EXAMPLE, fetchExample, liveToken, openAnyFile, openExample, openLive } from './recordings';
import { isUnansweredExercise, type SavedRun } from './saved-run';
import { checkFileSize, tooLargeToSave } from './size-limits';
import { sourceScenarioByName } from './source-scenario';

export class Scenarios {
  builtIn: readonly ScenarioInfo[] = $state.raw([]);
  /** The settings with which the link that was opened last compares its run. */
  linkedChanges: readonly SettingChange[] = $state.raw([]);
  /** Returns the comparison that is shown, if any. A link then leads to that comparison. */
  comparison: (() => { toml: string; changes: SettingChange[] } | undefined) | undefined;
  readonly autosave: Autosave;
  /** Where the run of the last visit continued, until something else is opened. */
  #continuedAt = $state<number | undefined>();
  /** The lesson that a link has named last, and `session.shown.opened` of its run. */
  #linkedLesson: { id: string; opened: number } | undefined = $state.raw();
  /** The story that has replaced the lesson from which the open run comes. */
  readonly offeredStory: ScenarioInfo | undefined = $derived.by(() => {
    const lesson = this.#linkedLesson;
    if (lesson?.opened !== this.#session.shown.opened) return undefined;
    return this.builtIn.find(({ id }) => id === storyOfLesson(lesson.id));
  });
  /** The id of the built-in scenario that the run comes from, if any. */
  readonly sourceScenario: string | undefined = $derived.by(() => {
    const { provenance, shown } = this.#session;
    const name = shown.trace ? undefined : shown.scenario?.name;
    return provenance.sourceScenario ?? sourceScenarioByName(name, this.builtIn);
  });
  readonly #session: Session;
  readonly #locator: Locator;
  #picker: HTMLInputElement | undefined;

  constructor(session: Session, locator: Locator) {
    this.#session = session;
    this.#locator = locator;
    this.autosave = new Autosave(session, locator);
    $effect(() => {
      if (this.#tooLarge !== undefined) session.feedback.notice = this.#tooLarge;
    });
  }

  readonly #tooLarge = $derived.by(() => {
    // `toml()` is not reactive, but `scenario` changes with it.
    void this.#session.shown.scenario;
    return tooLargeToSave(this.#session.toml());
  });

  /** Whether the playground still shows the run of the last visit, at the moment where it ended. */
  get continued(): boolean {
    return (
      this.#continuedAt !== undefined &&
      [this.#session.shown.time, this.#session.playback.target].includes(this.#continuedAt)
    );
  }

  dismiss(): void {
    this.#continuedAt = undefined;
  }

  /**
   * Starts saving, and returns the run of the last visit. A link to a comparison or a live view
   * wins over it. So does a link to a lesson or a trace, unless the page was reloaded there.
   */
  async find(): Promise<SavedRun | undefined> {
    const saved = await this.autosave.begin();
    const overridingLinks = saved?.lesson || saved?.replay ? [] : [isInLesson, isOfTrace];
    return [isOfComparison, liveToken, ...overridingLinks].some((matches) => matches(location.hash))
      ? undefined
      : saved;
  }

  /** Opens the saved run, else what the address asks for, or the first scenario. */
  async begin(saved: SavedRun | undefined): Promise<void> {
    if (saved?.isLinkRefused && (await this.openLink())) return;
    const problemOfLink = this.#session.feedback.problem;
    if (saved && (await this.#continue(saved))) {
      this.#session.feedback.problem ??= problemOfLink;
      return;
    }
    const problem = this.#session.feedback.problem;
    await this.startFresh();
    this.#session.feedback.problem ??= problem;
    if (saved?.replay && !this.#session.recordingOrTrace)
      this.#session.feedback.notice = "A recording or a trace isn't kept. Open its file again.";
  }

  /** Opens a saved run as it was left. Returns whether it could be opened. */
  async #continue(run: SavedRun): Promise<boolean> {
    const file = await this.#fileOf(run);
    if (run.replay && !file) return false;
    const isOpen = await this.#locator.open({ ...run, file });
    if (!isOpen) return false;
    if (run.pending?.length) await this.#session.actions.carryOut(...run.pending);
    // Use the moment shown instead of the saved one, because a pending action may have advanced the
    // time.
    if (!run.lesson && !run.replay) this.#continuedAt = this.#session.shown.time;
    return true;
  }

  /**
   * Gets the recording or the trace of a saved run again, if it is the example or stands in the
   * address.
   */
  async #fileOf({ replay }: SavedRun): Promise<RunSource | undefined> {
    if (replay === 'example') return fetchExample().catch(() => undefined);
    return replay && isOfTrace(location.hash)
      ? { trace: fromTraceFragment(location.hash).trace }
      : undefined;
  }

  /** Like `#continue`, but first removes the link from the address. */
  openSaved(run: SavedRun): Promise<boolean> {
    this.#clearAddress();
    return this.#continue(run);
  }

  /** Opens the scenario of the run again, without what was done by hand. */
  async startOver(): Promise<void> {
    this.dismiss();
    // An exercise's link is not opened again, because that would continue the student's saved work.
    if (!this.#session.shown.exercise && (await this.openLink())) return;
    if (this.#session.recordingOrTrace) return this.#session.playback.seek(0);
    await this.openOrigin(this.#session.provenance.origin ?? '');
  }

  /** Opens a run anew from its origin: the id of something built in, or a scenario's text. */
  async openOrigin(origin: string): Promise<void> {
    if (this.builtIn.some(({ id }) => id === origin)) await this.openBuiltIn(origin);
    else if (isExercise(origin)) await this.#beginExercise(origin);
    else if (origin === EXAMPLE) await openExample(this.#session);
    else await this.#session.open(origin);
  }

  /** Shows a run with this origin: the open one, else the newest saved one, else a new one. */
  async returnTo(origin = this.builtIn[0]?.id ?? ''): Promise<void> {
    if (origin === this.#session.provenance.origin) return;
    this.#clearAddress();
    const saved = (await this.autosave.recent()).find((run) => run.origin === origin);
    if (!saved || !(await this.#continue(saved))) await this.openOrigin(origin);
  }

  /**
   * Opens the link in the address, else the built-in scenario `id`, else the first one. A link that
   * doesn't open stays in the address.
   */
  async startFresh(id?: string): Promise<void> {
    this.dismiss();
    if ((await this.openLink()) || (id !== undefined && (await this.#openById(id)))) return;
    const problem = this.#session.feedback.problem;
    await this.#openById(this.builtIn[0]?.id ?? '');
    this.#session.feedback.problem ??= problem;
  }

  /** Opens a cluster on which nothing happens by itself. Returns whether it could be opened. */
  async openNewCluster(servers: number): Promise<boolean> {
    const file = `${HEADER}
name = "${servers} servers"
about = "A new cluster of ${servers} servers with two clients."
seed = 1
end = "60s"
nodes = ${servers}

[raft]
snapshot_chunk_bytes = 65536
snapshot_inflight = 16
trailing_entries = 0

[cache]
model_scores = false

[clients]
count = 2
`;
    const opened = await this.#session.open(file);
    if (opened) this.#clearAddress();
    return opened;
  }

  /** Opens a built-in scenario. Returns whether it could be opened. */
  async openBuiltIn(id: string): Promise<boolean> {
    if (!(await this.#openById(id))) return false;
    this.#clearAddress();
    return true;
  }

  #openById(id: string): Promise<boolean> {
    return this.#session.open(this.#session.queue.library('scenarioText', id), { basis: id }, id);
  }

  /**
   * Opens the run in a link's fragment. Returns false if there is none, or if it can't be opened.
   */
  async openLink(fragment = location.hash): Promise<boolean> {
    const token = liveToken(fragment);
    if (token !== undefined) return openLive(this.#session, token);

    let opened = false;
    let isContinued = false;
    await this.#showErrors("Can't open this link", async () => {
      if (isOfTrace(fragment)) {
        const { trace, time } = fromTraceFragment(fragment);
        opened = await this.#openTrace(trace, time);
        return;
      }

      const linked = fromFragment(fragment);
      if (linked === undefined) return;
      const { toml, lesson } = linked;
      const work = isUnansweredExercise(toml) ? await this.autosave.workOn(toml) : undefined;
      isContinued = work !== undefined && (await this.#continue(work));
      if (isContinued) return;

      opened = await this.#locator.open(
        lesson ? linked : { ...linked, toml: withoutFirstScreenExpect(toml) },
      );
      if (opened && lesson)
        this.#linkedLesson = { id: lesson.id, opened: this.#session.shown.opened };
      if (opened) this.linkedChanges = linked.changes ?? [];
    });
    if (opened) this.dismiss();
    if (fragment !== '' && fragment === location.hash)
      this.autosave.refusedLink = opened || isContinued ? undefined : fragment;
    return opened || isContinued;
  }

  chooseFile(): void {
    // The input is kept, because the browser closes the dialog of an element that nothing refers
    // to.
    this.#picker ??= document.createElement('input');
    const picker = this.#picker;
    // It has no `accept`: iOS disables all files whose extensions it doesn't know.
    picker.type = 'file';
    picker.value = '';
    picker.onchange = () => {
      const file = picker.files?.[0];
      if (file) void this.openFile(file);
    };
    picker.click();
  }

  async openFile(file: File): Promise<void> {
    if (await openAnyFile(this.#session, file, `Can't open ${file.name}`))
      await this.#renewAddress();
  }

  #openTrace(trace: string, time?: number): Promise<boolean> {
    return this.#session.open(
      { trace },
      { time, step: undefined },
      undefined,
      "Can't open this trace",
    );
  }

  /** Opens the trace of a failure that `test-raft` has found in its starter program. */
  async openExampleTrace(): Promise<void> {
    await this.openText(example);
  }

  /** Continues the work on an exercise, or else begins it. */
  async openExercise(id: string): Promise<void> {
    const work = await this.autosave.workOn(id);
    const isContinued = work ? await this.openSaved(work) : false;
    if (!isContinued) await this.#beginExercise(id);
  }

  async #beginExercise(id: string): Promise<void> {
    const title = "Can't open this exercise";
    if (await this.#session.open(exerciseText(id), undefined, id, title)) this.#clearAddress();
  }

  /** Opens a link, an address of the playground, or the text of a scenario or a trace. */
  async openText(text: string): Promise<boolean> {
    const link = /#[sr]\d+=\S*/.exec(text)?.[0];
    if (link !== undefined || hasTrace(text)) {
      const opened = await (hasTrace(text) ? this.#openTrace(text) : this.openLink(link));
      if (opened) await this.#renewAddress();
      return opened;
    }

    const query = queryOfAddress(text);
    if (query) {
      // The page loads that address, so that it means the same as in the address bar.
      query.delete('embed');
      location.assign(`${location.pathname}?${query}`);
      return true;
    }

    let opened = false;
    await this.#showErrors("Can't open this text", async () => {
      if (/^https?:\S+$/.test(text.trim()))
        throw new Error('This address names no run. Get a link with Share, then Copy link.');
      checkFileSize('The text', new Blob([text]).size);
      opened = await this.#session.open(text);
    });
    if (opened) this.#clearAddress();
    return opened;
  }

  /**
   * Returns a link to this moment in the current view and lesson; with `embed`, to the small form
   * of the playground.
   */
  link(embed = false): string {
    // Reuse a trace's fragment from the address, which is where an embedded frame got the trace.
    if (this.#session.shown.trace && isOfTrace(location.hash))
      return this.#addressOf(location.hash, embed);
    this.#session.checkIsScenario();
    const { toml, time, step, lesson, steps } = this.#locator.here;
    const compared = embed ? undefined : this.comparison?.();
    const fragment = toFragment(compared ?? { toml, time, step, ...(!embed && { lesson, steps }) });
    return this.#addressOf(fragment, embed);
  }

  #addressOf(fragment: string, embed = false): string {
    const query = new URLSearchParams(location.search);
    for (const name of ['embed', 'theme', 'home', 'scenario', 'exercise']) query.delete(name);
    if (embed) query.delete('lesson');
    const parts = [embed ? 'embed' : '', query.toString()].filter((part) => part !== '');
    const search = parts.length > 0 ? `?${parts.join('&')}` : '';
    return `${location.origin}${location.pathname}${search}${fragment}`;
  }

  /** Copies a link to this moment, and returns how that went. Throws if the run is too large. */
  async share(): Promise<string> {
    const { trace, time } = this.#session.shown;
    const link = trace ? this.#addressOf(await traceFragment(this.#session, time)) : this.link();
    history.replaceState(history.state, '', link);
    return (await copy(link)) ? 'Link copied' : 'The link is in the address bar';
  }

  save(): Promise<void> {
    return this.#showErrors("Can't save this run", async () => {
      if (this.#session.shown.trace) return saveTrace(this.#session);
      this.#session.checkIsScenario();
      saveToml(this.stem, await this.#session.finalToml());
    });
  }

  /** The run's file name, without an extension. */
  get stem(): string {
    return stem(this.#session.shown.scenario?.name ?? 'scenario');
  }

  /**
   * Clears the address. A trace, which is not saved, gets its link there if that fits, so that a
   * reload opens it.
   */
  async #renewAddress(): Promise<void> {
    this.#clearAddress();
    const { shown } = this.#session;
    const { trace } = shown;
    const fragment = trace && (await traceFragment(this.#session).catch(() => undefined));
    if (fragment && trace === shown.trace) history.replaceState(history.state, '', fragment);
  }

  /** Removes the link from the address, because it no longer describes the open run. */
  #clearAddress(): void {
    this.dismiss();
    if (location.hash !== '')
      history.replaceState(history.state, '', location.pathname + location.search);
  }

  async #showErrors(title: string, action: () => Promise<void>): Promise<void> {
    try {
      await action();
    } catch (error) {
      this.#session.feedback.problem = { title, text: errorText(error) };
    }
  }
}

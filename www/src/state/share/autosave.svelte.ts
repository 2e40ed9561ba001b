/** Saves the open run while it changes, and chooses the saved run that a visit continues. */
import { untrack } from 'svelte';
import { STARTED_AT } from '../session/playback.svelte';
import type { Session } from '../session/session.svelte';
import { RUN_PARAMETERS } from '../url-parameters';
import type { Locator } from './location';
import { EXAMPLE } from './recordings';
import { RunDatabase, readRunOfTab, type SavedRun, workOn, writeRunOfTab } from './saved-run';
import { tooLargeToSave } from './size-limits';

/**
 * How often the moment shown is saved, in milliseconds. A change is saved in the database at once.
 */
const SAVE_EVERY = 400;

/** `Address` gives a state to each entry of the history that the playground has shown. */
export const isReloaded = (): boolean => history.state !== null;

/** Compares two runs. Their large fields are mostly the same objects, which need no JSON. */
function isSameRun(one: SavedRun, other: SavedRun): boolean {
  const names = Object.keys({ ...one, ...other }) as (keyof SavedRun)[];
  return (
    one.toml === other.toml &&
    names.every(
      (name) =>
        one[name] === other[name] || JSON.stringify(one[name]) === JSON.stringify(other[name]),
    )
  );
}

export class Autosave {
  /**
   * The serial number (`session.shown.opened`) of a changed run that the browser has refused to
   * store.
   */
  refused: number | undefined = $state();

  /** The fragment of the link that was tried last, if it didn't open. */
  refusedLink: string | undefined;

  /**
   * Tells whether the open run only stands in for the visitor's own, as a rule's failure does for
   * an exercise. Until it is changed, it isn't saved, so that a reload returns to the own run.
   */
  isStandIn: () => boolean = () => false;

  readonly #database = new RunDatabase();
  /** The time of the last change of each run that can be opened again, by its file. */
  readonly #changedAt = new Map<string, number>();
  /** The run as it was seen last, with its serial number. */
  #last: { run: SavedRun; opened: number } | undefined;
  /** The run that was saved last. */
  #written: SavedRun | undefined;
  /** The run that the tab's storage still lacks. That blocks the page, so no edit waits for it. */
  #forTab: SavedRun | undefined;
  /**
   * Whether saving has begun. It stays false in an article's frame, which neither saves nor
   * continues runs.
   */
  #isEnabled = false;

  constructor(
    private readonly session: Session,
    private readonly locator: Locator,
  ) {
    $effect(() => {
      void session.shown.scenario;
      void session.tour;
      untrack(() => this.#save());
    });
  }

  async #read(): Promise<SavedRun[]> {
    const runs = await this.#database.read();
    for (const { toml, at } of runs) this.#changedAt.set(toml, at);
    return runs;
  }

  /** Lists the changed runs except the open one, the newest first. */
  async recent(): Promise<SavedRun[]> {
    const runs = await this.#read();
    const open = this.session.provenance.storedForm(this.session.toml());
    return runs.filter((run) => run.changed && run.toml !== open);
  }

  /** Finds the newest work on the exercise with this name or text. */
  async workOn(origin: string): Promise<SavedRun | undefined> {
    if (!this.#isEnabled) return undefined;
    return workOn(origin, await this.session.queue.whileBusy(() => this.#read()));
  }

  /**
   * Begins to save. Returns the run to continue, unless the address asks for another. If the last
   * visit ended in a lesson, it makes the address ask for that.
   */
  async begin(): Promise<SavedRun | undefined> {
    this.#isEnabled = true;
    this.#database.keepAuthor();
    window.setInterval(() => this.#saveInBoth(), SAVE_EVERY);
    document.addEventListener('visibilitychange', () => this.#saveBeforeClosing());
    addEventListener('pagehide', () => this.#saveBeforeClosing());

    const runs = await this.#read();
    const storedInTab = readRunOfTab();
    if (storedInTab) this.#changedAt.set(storedInTab.toml, storedInTab.at);

    // Only a reload continues a replay, or a lesson at this tab's own place.
    const isReload = isReloaded();
    if (
      isReload &&
      (storedInTab?.lesson || storedInTab?.replay) &&
      storedInTab.fragment === location.hash
    )
      return storedInTab;
    const ofTab = storedInTab?.replay
      ? undefined
      : storedInTab && { ...storedInTab, lesson: undefined };

    // This tab's run gives way to the newest work on the same exercise, unless it was changed and
    // is reloaded.
    const preferred = isReload && ofTab?.changed ? ofTab : (workOn(ofTab?.origin, runs) ?? ofTab);
    if (location.hash !== '') return ofTab?.fragment === location.hash ? preferred : undefined;
    if (isReload && preferred) return preferred;

    const query = new URLSearchParams(location.search);
    if (RUN_PARAMETERS.some((name) => query.has(name))) return undefined;
    if (runs[0]?.lessonId) {
      query.set('lesson', runs[0].lessonId);
      history.replaceState(history.state, '', `?${query}`);
      return undefined;
    }
    if (runs[0]?.storyStep !== undefined) return runs[0];

    // Prefer this tab's run if it is changed, then the newest changed run, then this tab's, then
    // the newest.
    return [preferred, ...runs].find((run) => run?.changed) ?? preferred ?? runs[0];
  }

  /** Describes the open run. It is undefined if the run would not open again. */
  #current(): Omit<SavedRun, 'at'> | undefined {
    const { session, locator } = this;
    const { scenario, toml, time, isReplay } = session.shown;
    if (scenario === undefined || session.queue.isOpening) return undefined;
    if (session.panic || tooLargeToSave(toml)) return undefined;
    const { isEdited } = session.provenance;
    if (this.isStandIn() && !isEdited) return undefined;

    const { file, ...location } = locator.here;
    if (locator.isBetweenRuns(location)) return undefined;
    const kind = session.provenance.sourceScenario === EXAMPLE && isReplay ? 'example' : 'file';
    return {
      ...location,
      toml: session.provenance.storedForm(location.toml),
      name: scenario.name,
      time,
      // Each try of a lesson's goal would count as a run, and push the visitor's own out.
      changed: isEdited && !location.lesson && !file,
      replay: file === undefined ? undefined : kind,
      pending: [],
      fragment: window.location.hash,
      isLinkRefused: window.location.hash === this.refusedLink,
      lessonId: locator.unfinishedLesson,
      storyStep: isEdited ? undefined : locator.storyStep,
    };
  }

  #save(): void {
    const current = this.#isEnabled ? this.#current() : undefined;
    if (current === undefined) return;
    const { opened } = this.session.shown;
    const before = this.#last?.opened === opened ? this.#last.run : undefined;
    const isEdit = before !== undefined && before.toml !== current.toml;
    // A lesson counts as new whenever it is opened, and a story at each step, so that the next
    // visit returns to it.
    const isNextStep = current.storyStep !== undefined && current.storyStep !== before?.storyStep;
    const storedAt = current.lesson ? undefined : this.#changedAt.get(current.toml);
    const changedAt = isEdit || isNextStep ? undefined : (before?.at ?? storedAt);
    const run: SavedRun = { ...current, at: changedAt ?? Date.now() };
    this.#last = { run, opened };
    if (run.changed) this.#changedAt.set(run.toml, run.at);

    // While a run opens or seeks, save only edits: its passing moment would replace the one at
    // which it was left.
    const isOpeningOrSeeking = before === undefined || this.session.playback.target !== undefined;
    if (isOpeningOrSeeking && !isEdit) return;
    if (this.#written && isSameRun(run, this.#written)) return;
    this.#written = run;
    this.#forTab = run;
    // The next visit need not continue a run that was only opened.
    const isOnlyOpened = !run.changed && run.time <= STARTED_AT;
    const isGuided = [run, before].some((saved) => saved?.lessonId ?? saved?.storyStep);
    if (run.replay || (isOnlyOpened && !isGuided)) return;

    // Another name means that the editor has put another scenario in its place.
    const earlier = run.changed && before?.changed && before.name === run.name ? before : undefined;
    if (earlier && isEdit) this.#changedAt.delete(earlier.toml);
    void this.#database
      .write({ ...run, lesson: undefined }, { earlier, isEdit })
      .then((isStored) => {
        this.refused = run.changed && !isStored ? opened : undefined;
      });
  }

  #saveInBoth(): void {
    this.#save();
    if (this.#forTab) writeRunOfTab(this.#forTab);
    this.#forTab = undefined;
  }

  /** Also saves the actions that the core has not answered yet. */
  #saveBeforeClosing(): void {
    this.#saveInBoth();
    const { pending } = this.session.actions;
    const run = pending.length > 0 && this.#current() && this.#last?.run;
    // The actions join the file when the run is opened again, where they take about as much room as
    // in JSON.
    if (!run || tooLargeToSave(run.toml + JSON.stringify(pending))) return;
    writeRunOfTab({ ...run, pending });
    this.#written = undefined;
  }
}

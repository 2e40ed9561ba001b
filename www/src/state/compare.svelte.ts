/**
 * The state of the view Compare: its subject (a scenario or a recording's incident), the settings
 * of the variants A and B, the runs that workers have made of them, and the core's report.
 */
import { untrack } from 'svelte';
import type {
  BranchView,
  CompareReport,
  CompareSetup,
  CompareSubject,
  LinkEnds,
  RunDot,
  RunOutcome,
  SettingChange,
} from '../engine/core';
import { errorText } from '../engine/error-text';
import type { Report } from '../engine/search/protocol';
import { Workers, workerCount } from '../engine/search/workers';
import type { Incidents } from './incidents.svelte';
import type { Panel } from './panel-state.svelte';
import { withoutProxies } from './session/command-queue.svelte';
import { REPLACED } from './session/replaced';
import type { Session } from './session/session.svelte';
import { removeChangesFromAddress } from './share/link';
import type { Scenarios } from './share/scenarios.svelte';
import { parseComparison, type StoredComparison } from './stored-comparison';
import type { Views } from './views.svelte';
import type { WorkKey, WorkStore } from './work-store.svelte';

/** The prefix of a setting's path that changes A, and B too unless that has a value of its own. */
export const BOTH = 'both.';
/** The path whose value is the scenario file of B. */
export const TEXT = 'scenario';
/** How many of the newest branches are offered for comparison. */
const MAX_BRANCHES = 4;

const isOfA = ({ path }: SettingChange): boolean => path.startsWith(BOTH);

/** Tells whether a branch is in a list. Its id isn't enough, because a new run reuses the ids. */
const includes = (branches: readonly BranchView[], { id, name }: BranchView): boolean =>
  branches.some((branch) => branch.id === id && branch.name === name);

export class Compare {
  subject: CompareSubject | undefined = $state.raw();
  /** The index of the compared incident in a recording's summary. */
  incident = $state(0);
  /** The branch that is the subject. */
  branch: number | undefined = $state();
  /** The rows of the form. */
  paths: string[] = $state([]);
  /** The row that the form was opened for. */
  focused: string | undefined = $state();
  /** What was typed into the form, by the paths of its changes. */
  drafts: Record<string, string | undefined> = $state({});
  isEditing = $state(true);
  /** Why the core refuses the subject or the settings. */
  refusal = $state('');
  setup: CompareSetup | undefined = $state.raw();
  report: CompareReport | undefined = $state.raw();
  isRunning = $state(false);
  #outcomes: RunOutcome[] = $state.raw([]);
  #changes: SettingChange[] = [];
  /**
   * The scenario files of the subject, and of its run that was opened last. With any other, the
   * subject is outdated.
   */
  #files: string[] = [];
  /** The file of a stored comparison's subject, and of the run that gives way to it. */
  #subjectToOpen: { toml: string; insteadOf: string | undefined } | undefined;
  /** Counts the requests for a subject, so that the answer to an outdated one is ignored. */
  #requestCount = 0;
  readonly #workers = new Workers((report) => this.#onReport(report));
  /** The worker that repeats the run of a clicked dot, so that it can be opened. */
  #opener: Workers | undefined;
  /** The branches that clicks on dots have created. They aren't offered for comparison. */
  #runBranches: BranchView[] = $state.raw([]);

  /** The number of runs to make. B has no runs until it differs. */
  readonly runs: number = $derived((this.setup?.seeds ?? 0) * (this.setup?.hasChange ? 2 : 1));
  readonly done: number = $derived(this.#outcomes.length);
  readonly branches = $derived.by(() =>
    this.session.branches.list
      .filter((branch) => branch.id !== this.branch && !includes(this.#runBranches, branch))
      .slice(-MAX_BRANCHES),
  );

  constructor(
    private readonly session: Session,
    private readonly panel: Panel,
    private readonly views: Views,
    scenarios: Scenarios,
    private readonly incidents: Incidents,
    private readonly work: WorkStore,
  ) {
    $effect(() => {
      void session.shown.opened;
      untrack(() => {
        this.#load();
        if (session.shown.opened > 1 && views.shown === 'compare') views.showUsual();
      });
    });

    $effect(() => {
      const changes = scenarios.linkedChanges;
      if (changes.length > 0) untrack(() => this.openWith(changes));
    });

    $effect(() => {
      views.offersCompare = this.subject !== undefined;
    });

    $effect(() => {
      const isShown = views.shown === 'compare' && session.shown.scenario !== undefined;
      // A recording always counts as current, or each update of a live one would restart the
      // comparison.
      const isCurrent = this.#files.includes(session.toml()) || session.shown.recording;
      if (isShown && (this.#files.length === 0 || !isCurrent))
        untrack(() => void this.#loadSubject());
    });
    // Once the reader leaves the view, a reload continues their run instead of the link's
    // comparison.
    $effect(() => (views.shown === 'compare' ? removeChangesFromAddress : undefined));

    scenarios.comparison = () => {
      const toml = views.shown === 'compare' ? this.subject?.toml : undefined;
      return toml == null ? undefined : { toml, changes: this.#changes };
    };
  }

  /** The comparison's name in the store. A recording has none, except for the example. */
  get #key(): WorkKey | undefined {
    const { origin, sourceScenario } = this.session.provenance;
    const id = origin ?? sourceScenario;
    return id === undefined ? undefined : { kind: 'comparison', id };
  }

  /**
   * Takes the changes for the open scenario from the store, or else clears them. Those of another
   * scenario may name servers and faults that this one lacks.
   */
  #load(): void {
    this.#reset();
    const stored = this.#key && this.work.read(this.#key, parseComparison);
    this.incident = stored?.incident ?? 0;
    this.paths = stored?.paths ?? [];
    this.drafts = stored?.drafts ?? {};
    this.#changes = stored?.changes ?? [];
    // The run of a dot may be open, but it is never the subject.
    const [toml, insteadOf] = stored?.files ?? [];
    this.#subjectToOpen = toml === undefined ? undefined : { toml, insteadOf };
  }

  /** Shows the stored comparison of the open scenario, in the run that it was made for. */
  openStored(): void {
    this.#load();
    const subject = this.#subjectToOpen;
    if (subject && subject.toml !== this.session.toml()) subject.insteadOf = this.session.toml();
    this.open();
    void this.#loadSubject();
  }

  /** Stores the reader's changes. They also replace those of a link, which a reload would open. */
  #keep(): void {
    const key = this.#key;
    if (key === undefined) return;
    removeChangesFromAddress();
    const { incident, paths, drafts } = this;
    if (this.#changes.length === 0 && Object.values(drafts).every((text) => text === undefined)) {
      this.work.forget(key);
      return;
    }
    const files = this.session.shown.recording ? [] : this.#files;
    const value: StoredComparison = { incident, paths, drafts, changes: this.#changes, files };
    const title = this.session.shown.scenario?.name ?? '';
    this.work.keep({ ...key, title, detail: 'Comparison', value });
  }

  /** Shows the comparison of the current run, with the reader's last changes for its scenario. */
  open(): void {
    this.panel.close();
    this.views.show('compare');
  }

  openIncident(index: number): void {
    this.incident = index;
    this.#reopen([]);
  }

  openLink({ from, to }: LinkEnds): void {
    const ends = [from, to].toSorted((a, b) => (a < b ? -1 : 1));
    const route =
      typeof from === 'number' ? `link.n${ends.join('-n')}` : `connection.${ends.join('-')}`;
    const paths = ['delay', 'bandwidth', 'loss'].map((quality) => `${route}.${quality}`);
    this.#reopen([], paths);
  }

  /** Compares the current run with these changes. */
  openWith(changes: readonly SettingChange[]): void {
    this.#reopen(changes);
  }

  /**
   * Compares two branches, by default with the current one. The faults have their meaning on the
   * older one, so that becomes A.
   */
  async openBranch(id: number, other = this.#shownBranch() ?? id): Promise<void> {
    const { branches, queue, feedback } = this.session;
    const older = Math.min(id, other);
    if (older !== this.#shownBranch()) await branches.show(older);
    const changes = await queue.ask('changesToBranch', Math.max(id, other));
    if (changes === REPLACED) return;
    feedback.clear();
    this.#reopen(changes);
    this.#keep();
  }

  #shownBranch(): number | undefined {
    return this.session.branches.list.find(({ shown }) => shown)?.id;
  }

  #reopen(changes: readonly SettingChange[], paths: string[] = []): void {
    this.#fillForm(changes, paths);
    this.#changes = withoutProxies([...changes]);
    this.focused = paths[0];
    this.open();
    void this.#loadSubject();
  }

  #fillForm(changes: readonly SettingChange[], paths: readonly string[]): void {
    const changed = changes.map((change) => change.path.slice(isOfA(change) ? BOTH.length : 0));
    this.paths = [...new Set([...paths, ...changed])];
    this.drafts = Object.fromEntries(changes.map(({ path, value }) => [path, value]));
  }

  /** Puts what the reader has typed or chosen into a field of the form. */
  type(path: string, text: string): void {
    this.drafts[path] = text;
    this.#keep();
  }

  remove(path: string): void {
    this.paths = this.paths.filter((other) => other !== path);
    this.drafts[path] = undefined;
    this.drafts[BOTH + path] = undefined;
    this.#keep();
  }

  #reset(): void {
    this.stop();
    this.#opener?.stop();
    this.#requestCount += 1;
    this.subject = undefined;
    this.setup = undefined;
    this.report = undefined;
    this.#outcomes = [];
    this.#files = [];
    this.refusal = '';
  }

  async #loadSubject(): Promise<void> {
    const { session, incidents } = this;
    this.#reset();
    const request = this.#requestCount;
    this.#files = [session.toml()];
    const earlier = this.#subjectToOpen;
    this.#subjectToOpen = undefined;
    try {
      // The subject is loaded again once its branch is shown.
      if (earlier?.insteadOf === session.toml())
        return await session.openAsBranch(earlier.toml, 'Compared');
      // Pause, because Compare hides the run, and the indexes of a recording's incidents must not
      // change.
      if (session.playback.playing) session.playback.togglePlay();
      if (session.shown.recording) await incidents.readSummary();
      await session.branches.refresh();
      const subject = await session.queue.ask('compareSubject', this.incident);
      if (request !== this.#requestCount) return;
      if (subject === REPLACED) return this.#loadSubject();
      const isKnown = (path: string): boolean =>
        subject.fields.some((field) => field.path === path);
      if (!this.paths.some(isKnown)) this.paths = [...subject.offered, ...this.paths];
      if (subject.toml == null) this.focused = this.paths[0];
      this.branch = this.#shownBranch();
      this.subject = subject;
      this.isEditing = this.#changes.length === 0;
      this.#start();
    } catch (error) {
      this.refusal = errorText(error);
    }
  }

  /** Starts a comparison with the values in the form. */
  submit(): void {
    const { fields = [], toml } = this.subject ?? {};
    const changes = fields.flatMap(({ path, value }) => {
      const a = this.drafts[BOTH + path]?.trim() ?? value;
      const b = this.drafts[path]?.trim() ?? a;
      return [
        ...(a === value ? [] : [{ path: BOTH + path, value: a }]),
        ...(b === a ? [] : [{ path, value: b }]),
      ];
    });
    const text = this.drafts[TEXT];
    if (text !== undefined && text !== toml) changes.push({ path: TEXT, value: text });
    this.#compare(changes);
    if (this.isEditing) this.refusal = 'Change a value of B, so that it differs from A.';
  }

  /**
   * Runs a ready-made comparison, and puts its changes into the form so that the reader can go on
   * from them.
   */
  ask(changes: SettingChange[]): void {
    this.#fillForm(changes, this.subject?.offered ?? []);
    this.#compare(changes);
  }

  #compare(changes: SettingChange[]): void {
    // A change of B can give A a workload, so only an incident keeps the runs of A.
    const keepsA = this.subject?.toml == null;
    this.#outcomes = this.#outcomes.filter(({ side }) => keepsA && side === 0);
    this.setup = undefined;
    this.report = undefined;
    this.#changes = changes;
    this.isEditing = changes.every(isOfA);
    this.#keep();
    this.#start();
  }

  /** Makes the runs that are missing. */
  resume(): void {
    this.#start();
  }

  #start(): void {
    this.stop();
    if (this.subject === undefined) return;
    this.isRunning = true;
    this.refusal = '';
    const subject = this.subject.encoded;
    const changes = this.#changes;
    const count = workerCount();
    const done = this.#outcomes;
    for (let index = 0; index < count; index += 1)
      this.#workers.start({ do: 'compare', subject, changes, done, index, count });
  }

  stop(): void {
    this.#workers.stop();
    this.isRunning = false;
  }

  #onReport(report: Report): void {
    if ('error' in report) {
      this.stop();
      this.refusal = report.error;
      this.isEditing = true;
      this.#changes = [];
      this.report = undefined;
      this.#offerNamedIn(report.error);
      return;
    }
    if ('setup' in report) this.setup ??= report.setup;
    if ('outcome' in report) this.#outcomes = [...this.#outcomes, report.outcome];
    if (this.done >= this.runs) this.stop();
    void this.#readReport();
  }

  /**
   * Adds a row for each setting that a refusal names, because a value may be refused on account of
   * another.
   */
  #offerNamedIn(refusal: string): void {
    const words = new Set(refusal.match(/\w+[._][\w.]+/g));
    const table = refusal.split('.')[0];
    for (const { path } of this.subject?.fields ?? []) {
      const isNamed = words.has(path) || words.has(path.replace(`${table}.`, ''));
      if (isNamed && !this.paths.includes(path)) this.paths.push(path);
    }
  }

  async #readReport(): Promise<void> {
    const { setup } = this;
    if (setup === undefined) return;
    const pending = this.session.queue.library('compareReport', setup, this.#outcomes);
    // A failure is ignored here, because the playground already reports a core that has stopped.
    const report = await pending.catch(() => undefined);
    if (setup === this.setup) this.report = report;
  }

  /** Opens a dot's run on a branch, at the moment at which its measurement begins. */
  watch(side: number, { seed, moment }: RunDot): void {
    const { session, views } = this;
    const name = `${'AB'[side]}, seed ${seed}`;
    const subject = this.subject?.encoded ?? '';
    const openRun = async (report: Report): Promise<void> => {
      this.#opener?.stop();
      if (!('encodedRun' in report)) throw new Error('error' in report ? report.error : '');
      // Add a history entry, so that Back leads to the comparison.
      history.pushState(history.state, '');
      views.showUsual();

      const before = session.branches.list;
      await session.openComparedRun(report.encodedRun, name);
      const created = session.branches.list.filter(
        (branch) => branch.shown && !includes(before, branch),
      );
      this.#runBranches = [...this.#runBranches, ...created];

      this.#files = [this.#files[0] ?? '', session.toml()];
      this.#keep();
      await session.playback.seek(moment);
      session.feedback.notice = `This is run ${name}, on a branch. The view Compare leads back.`;
    };

    this.#opener?.stop();
    this.#opener = new Workers((report) =>
      openRun(report).catch((error: unknown) => {
        session.feedback.problem = { title: "Can't open this run", text: errorText(error) };
      }),
    );
    this.#opener.start({ do: 'comparedRun', subject, changes: this.#changes, side, seed });
  }
}

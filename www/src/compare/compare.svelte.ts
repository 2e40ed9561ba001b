/** The comparison of two settings: what is compared, the runs that workers have made, and the core's report of them. */
import { untrack } from 'svelte';
import type { Page } from '../app/page.svelte';
import type {
  CompareReport,
  CompareSetup,
  CompareSubject,
  LinkEnds,
  RunDot,
  RunOutcome,
  SettingChange,
} from '../core/core';
import { errorText } from '../core/error-text';
import type { Report } from '../failure-search/protocol';
import { Workers, workerCount } from '../failure-search/workers';
import { withoutProxies } from '../session/command-queue.svelte';
import { REPLACED } from '../session/replaced';
import { removeChangesFromAddress } from '../share/link';

export class Compare {
  subject: CompareSubject | undefined = $state.raw();
  /** Of a recording, by its place in the summary. */
  incident = $state(0);
  /** The fields of the form by their paths, each with what was typed into it. */
  drafts: Record<string, string | undefined> = $state({});
  isEditing = $state(true);
  /** Why the core refuses the subject or the settings. */
  refusal = $state('');
  setup: CompareSetup | undefined = $state.raw();
  report: CompareReport | undefined = $state.raw();
  isRunning = $state(false);
  #outcomes: RunOutcome[] = $state.raw([]);
  /** The settings of B. */
  #changes: SettingChange[] = [];
  /** The scenario files of the subject, and of its run that was opened last. With any other, the subject is outdated. */
  #files: string[] = [];
  /** Counts the subjects that were asked for. */
  #asked = 0;
  readonly #workers = new Workers((report) => this.#onReport(report));
  #opener: Workers | undefined;

  /** B has no runs until it differs. */
  readonly runs: number = $derived((this.setup?.seeds ?? 0) * (this.setup?.hasChange ? 2 : 1));
  readonly done: number = $derived(this.#outcomes.length);

  constructor(private readonly page: Page) {
    const { session, scenarios, views } = page;
    $effect(() => {
      void session.shown.opened;
      untrack(() => {
        this.#forget();
        this.incident = 0;
        if (session.shown.opened > 1 && views.shown === 'compare') views.show('cluster');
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
      // A live recording has another end with each update.
      const isCurrent = this.#files.includes(session.toml()) || session.shown.recording;
      if (isShown && (this.#files.length === 0 || !isCurrent)) untrack(() => void this.#read());
    });
    // From then on, a reload continues the reader's run instead of the link's comparison.
    $effect(() => (views.shown === 'compare' ? removeChangesFromAddress : undefined));
    scenarios.comparison = () => {
      const toml = views.shown === 'compare' ? this.subject?.toml : undefined;
      return toml == null ? undefined : { toml, changes: this.#changes };
    };
  }

  /** Shows the comparison of the current run. The reader's settings stay from the last one. */
  open(): void {
    this.page.panel.close();
    this.page.views.show('compare');
  }

  openIncident(at: number): void {
    this.incident = at;
    this.#openAnew({}, []);
  }

  openLink({ from, to }: LinkEnds): void {
    const ends = [from, to].toSorted((a, b) => (a < b ? -1 : 1));
    const route =
      typeof from === 'number' ? `link.n${ends.join('-n')}` : `connection.${ends.join('-')}`;
    const paths = ['delay', 'bandwidth', 'loss'].map((quality) => `${route}.${quality}`);
    this.#openAnew(Object.fromEntries(paths.map((path) => [path, undefined])), []);
  }

  /** Compares the current run with these settings. */
  openWith(changes: readonly SettingChange[]): void {
    const drafts = Object.fromEntries(changes.map(({ path, value }) => [path, value]));
    this.#openAnew(drafts, withoutProxies([...changes]));
  }

  #openAnew(drafts: Record<string, string | undefined>, changes: SettingChange[]): void {
    [this.drafts, this.#changes] = [drafts, changes];
    this.open();
    void this.#read();
  }

  #forget(): void {
    this.stop();
    this.#opener?.stop();
    this.#asked += 1;
    [this.subject, this.setup, this.report] = [undefined, undefined, undefined];
    [this.#outcomes, this.#files, this.refusal] = [[], [], ''];
  }

  async #read(): Promise<void> {
    const { session, incidents } = this.page;
    this.#forget();
    const asked = this.#asked;
    this.#files = [session.toml()];
    try {
      // The run is not shown meanwhile, and the places of a recording's incidents must stay.
      if (session.playback.playing) session.playback.togglePlay();
      if (session.shown.recording) await incidents.readSummary();
      const subject = await session.queue.ask('compareSubject', this.incident);
      if (asked !== this.#asked) return;
      if (subject === REPLACED) return this.#read();
      const isKnown = (path: string): boolean => subject.fields.some((it) => it.path === path);
      const kept = Object.entries(this.drafts).filter(([path]) => isKnown(path));
      const offered = subject.offered.map((path) => [path, undefined]);
      this.drafts = Object.fromEntries(kept.length > 0 ? kept : offered);
      this.subject = subject;
      this.isEditing = this.#changes.length === 0;
      this.#start();
    } catch (error) {
      this.refusal = errorText(error);
    }
  }

  /** Compares with what the form has. */
  submit(): void {
    this.#changes = (this.subject?.fields ?? []).flatMap(({ path, value: given }) => {
      const value = this.drafts[path]?.trim() ?? given;
      return value === given ? [] : [{ path, value }];
    });
    this.#outcomes = this.#outcomes.filter(({ side }) => side === 0);
    [this.setup, this.isEditing] = [undefined, this.#changes.length === 0];
    this.#start();
    if (this.isEditing) this.refusal = 'Change a value first, so that B differs from A.';
  }

  /** Makes the runs that are missing. */
  resume(): void {
    this.#start();
  }

  #start(): void {
    this.stop();
    if (this.subject === undefined) return;
    [this.isRunning, this.refusal] = [true, ''];
    const [subject, changes, count] = [this.subject.encoded, this.#changes, workerCount()];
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
      [this.refusal, this.isEditing, this.#changes] = [report.error, true, []];
      this.report = undefined;
      return;
    }
    if ('setup' in report) this.setup ??= report.setup;
    if ('outcome' in report) this.#outcomes = [...this.#outcomes, report.outcome];
    if (this.done >= this.runs) this.stop();
    void this.#readReport();
  }

  async #readReport(): Promise<void> {
    const { setup } = this;
    if (setup === undefined) return;
    const asked = this.page.session.queue.library('compareReport', setup, this.#outcomes);
    // If the core has stopped, the page says so.
    const report = await asked.catch(() => undefined);
    if (setup === this.setup) this.report = report;
  }

  /** Opens one run on a branch, at the moment at which what its dot measures begins. */
  watch(side: number, { seed, moment }: RunDot): void {
    const { session, views } = this.page;
    const [name, subject] = [`${'AB'[side]}, seed ${seed}`, this.subject?.encoded ?? ''];
    const show = async (report: Report): Promise<void> => {
      this.#opener?.stop();
      if (!('encodedRun' in report)) throw new Error('error' in report ? report.error : '');
      views.show('cluster');
      await session.openComparedRun(report.encodedRun, name);
      this.#files = [this.#files[0] ?? '', session.toml()];
      await session.playback.goTo(moment);
      session.feedback.notice = `This is run ${name}, on a branch. The view Compare leads back.`;
    };
    this.#opener?.stop();
    this.#opener = new Workers((report) =>
      show(report).catch((error: unknown) => {
        session.feedback.problem = { title: "Can't open this run", text: errorText(error) };
      }),
    );
    this.#opener.start({ do: 'comparedRun', subject, changes: this.#changes, side, seed });
  }
}

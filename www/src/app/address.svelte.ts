/**
 * The address and the title in the browser, and its buttons Back and Forward.
 *
 * The address follows the playground. Home, and each scenario, lesson and exercise that comes with
 * the playground, gets an entry in the browser's history, however it was opened. All other runs
 * have the plain address. Back and Forward open an entry's run as it was left, and after a reload
 * what its address names. An address that fails to open stays, for a newer version to try.
 */
import { tick } from 'svelte';
import { on } from 'svelte/events';
import type { Page } from '../state/context';
import { isExercise } from '../state/exercises/catalogue';
import type { Problem } from '../state/session/feedback.svelte';
import { RUN_CLOSED } from '../state/session/session.svelte';
import type { Location } from '../state/share/location';
import { RUN_PARAMETERS } from '../state/url-parameters';

/** The parameters of an address that say what is open. */
const NAMES = ['home', ...RUN_PARAMETERS] as const;
const HOME = 'home';
/** The most runs that are kept for Back and Forward. Browsers keep no more entries for a tab. */
const MAX_LEFT_RUNS = 50;

/**
 * Returns the number of the current history entry's run. Entries of one run, as before and after
 * Home, share it.
 */
const runOfEntry = (): number | undefined =>
  typeof history.state === 'number' ? history.state : undefined;

/**
 * Returns the current address, changed to name `name` (such as `lesson=election`) and to end in
 * `fragment`.
 */
function addressOf(name: string, fragment: string): string {
  const others = new URLSearchParams(location.search);
  for (const parameter of [...NAMES, 'step']) others.delete(parameter);
  const query = [name, others.toString()].filter(Boolean).join('&');
  return `${location.pathname}${query && `?${query}`}${fragment}`;
}

export class Address {
  readonly #page: Page;
  /** The runs as they were left, by the numbers in their history entries. */
  readonly #leftRuns = new Map<number, Location>();
  /** What the playground showed when the address was written last. */
  #written = { run: 0, name: '', opened: 0, isHome: false };
  /** `session.shown.opened` of the first screen's run. */
  #firstOpened: number | undefined;
  /**
   * The number of navigations in progress. Until they end, the playground follows the address and
   * does not write it.
   */
  #pendingNavigations = $state(0);
  #arrived: Promise<void> = Promise.resolve();
  /** Why the last address didn't open, if it didn't. */
  #refusal: Problem | undefined = $state.raw();

  /** The name of the run, as in its address: `lesson=election`. */
  readonly #name: string = $derived.by(() => {
    const { lessons, session, scenarios } = this.#page;
    const { origin } = session.provenance;
    if (lessons.lesson) return `lesson=${lessons.lesson.id}`;
    if (isExercise(origin)) return `exercise=${origin}`;
    return scenarios.builtIn.some(({ id }) => id === origin) ? `scenario=${origin}` : '';
  });
  readonly #isHome: boolean = $derived.by(() => this.#page.panel.shown === 'home');
  readonly #title: string = $derived.by(() => {
    const { lessons, title } = this.#page;
    if (this.#isHome) return 'All chapters · Flotilla';
    return lessons.offered || title === '' ? 'Flotilla' : `${title} · Flotilla`;
  });

  /**
   * `start` opens the first run. The small page for frames has no `Address`: its history is that of
   * the article.
   */
  constructor(page: Page, start: () => Promise<void>) {
    this.#page = page;
    this.#navigate(async () => {
      await start();
      await this.#openAtStart();
    });
    $effect(() => on(window, 'popstate', () => this.#navigate(() => this.#openEntry())));
    $effect(() => {
      if (this.#pendingNavigations > 0) return;
      this.#write();
      // The title is set after the new entry exists, so that the previous entry keeps its own.
      document.title = this.#title;
    });
    $effect(() => {
      if (this.#pendingNavigations === 0) this.#remember();
    });
    // A visitor who has closed the problem is not interrupted, and gets the offer to reload.
    $effect(() => {
      const isWaiting = this.#refusal && this.#refusal === page.session.feedback.problem;
      if (isWaiting && page.offline.isReplaced) location.reload();
    });
  }

  /** Resolves when the playground shows what its address names. */
  get arrived(): Promise<void> {
    return this.#arrived;
  }

  #navigate(open: () => Promise<void>): void {
    this.#pendingNavigations += 1;
    this.#arrived = this.#arrived
      .then(async () => {
        const earlier = this.#page.session.feedback.problem;
        await open();
        this.#noteRefusal(earlier);
        // Wait for Svelte's effects, because one of them ends the lesson after another run has
        // opened.
        await tick();
        if (this.#pendingNavigations === 1) this.#adoptEntry();
      })
      .catch(reportError)
      .finally(() => {
        this.#pendingNavigations -= 1;
      });
  }

  /** Looks for a newer version if opening the address has caused another problem than `earlier`. */
  #noteRefusal(earlier: Problem | undefined): void {
    const { problem } = this.#page.session.feedback;
    const query = new URLSearchParams(location.search);
    const namesRun = location.hash !== '' || RUN_PARAMETERS.some((name) => query.has(name));
    this.#refusal = namesRun && problem !== earlier ? problem : undefined;
    if (this.#refusal) void this.#page.offline.updateNow();
  }

  /** Makes the current history entry stand for what the playground shows. */
  #adoptEntry(): void {
    const { session, lessons, scenarios } = this.#page;
    const { opened } = session.shown;
    if (lessons.offered) this.#firstOpened = opened;
    if (this.#isHome && this.#written.opened === opened) {
      this.#written.isHome = true;
      return;
    }
    const run = runOfEntry() ?? Math.random();
    this.#written = { run, name: this.#name, opened, isHome: this.#isHome };
    // The run of the last visit gets its name. A link stays, and so does a failed address.
    const query = new URLSearchParams(location.search);
    const needsName = scenarios.continued || NAMES.some((name) => query.has(name));
    const keepsAddress = !needsName || location.hash !== '' || this.#refusal !== undefined;
    const name = this.#isHome ? HOME : this.#name;
    history.replaceState(run, '', keepsAddress ? location.href : addressOf(name, ''));
  }

  /** Adds a history entry if the playground now shows something with another name. */
  #write(): void {
    const before = this.#written;
    const name = this.#name;
    const isHome = this.#isHome;
    const { opened } = this.#page.session.shown;
    if (isHome && before.isHome) return;
    if (!isHome && !before.isHome && name === before.name) {
      // The address still holds a copied link to the previous run, so the name is put back.
      if (opened !== before.opened && name !== '' && location.hash !== '')
        history.replaceState(before.run, '', addressOf(name, ''));
      before.opened = opened;
      return;
    }

    const isSameRun = name === before.name && opened === before.opened;
    const run = isSameRun ? before.run : Math.random();
    const fragment = run === runOfEntry() ? location.hash : '';
    history.pushState(run, '', addressOf(isHome ? HOME : name, fragment));
    this.#written = { run, name, opened, isHome };
  }

  /** Saves the current run and its moment for Back and Forward. */
  #remember(): void {
    const { session, lessons, locator } = this.#page;
    const { shown } = session;
    // While a command is in progress, the parts of the location may be of two runs.
    if (this.#isHome || session.queue.busy > 0) return;
    // A lesson's place is not reactive. It is up to date whenever one of these changes.
    void lessons.progress;
    void session.playback.playing;
    const here = locator.withoutMoment;
    if (locator.isBetweenRuns(here)) return;

    const { run } = this.#written;
    // A live view has an address, and a simulation after a recording leads back to the recording.
    if (shown.recording && (shown.recording.isLive || !shown.isReplay)) return;
    this.#leftRuns.delete(run);
    if (shown.opened === this.#firstOpened && !here.changed && here.lesson === undefined) return;
    // A recording or a trace can have many megabytes, so only the last one is kept.
    for (const [other, { file }] of here.file ? this.#leftRuns : [])
      if (file) this.#leftRuns.delete(other);
    this.#leftRuns.set(run, here);
    const [oldest = run] = this.#leftRuns.keys();
    if (this.#leftRuns.size > MAX_LEFT_RUNS) this.#leftRuns.delete(oldest);

    // Only this effect runs in every frame. It ends when the location is read again.
    $effect(() => {
      Object.assign(here, locator.moment);
    });
  }

  /**
   * Opens what the address names on loading. A reload continues a named scenario, and a link begins
   * it again.
   */
  async #openAtStart(): Promise<void> {
    const { session, scenarios, panel } = this.#page;
    if (session.shown.scenario === undefined) return;
    const query = new URLSearchParams(location.search);
    const named = query.get('exercise') ?? query.get('scenario');
    const isReloaded =
      runOfEntry() !== undefined && scenarios.continued && session.provenance.origin === named;
    if (!isReloaded && location.hash === '') await this.#openNamed(query);
    if (query.has(HOME)) panel.open('home');
  }

  /**
   * Opens the scenario, exercise or table of logs that `query` names, and returns whether it names
   * one.
   */
  async #openNamed(query: URLSearchParams): Promise<boolean> {
    const exercise = query.get('exercise');
    const scenario = query.get('scenario');
    const logs = query.get('logs');
    if (exercise !== null) await this.#page.scenarios.openExercise(exercise);
    else if (scenario !== null)
      await this.#page.story.showNamed(
        query,
        this.#page.openScenario(scenario, { keepsView: true }),
      );
    else if (logs !== null) await this.#page.customLogs.openWith(logs.replaceAll('/', '\n'));
    return (exercise ?? scenario ?? logs) !== null;
  }

  /**
   * Opens the current history entry: after Back or Forward, and after a link that differs only in
   * its fragment.
   */
  async #openEntry(): Promise<void> {
    const { session, scenarios, lessons, locator, panel, views } = this.#page;
    // A later entry is waiting.
    if (this.#pendingNavigations > 1 || session.shown.scenario === undefined) return;

    const query = new URLSearchParams(location.search);
    const run = runOfEntry();
    if (query.has(HOME) && run !== undefined) return panel.open('home');

    const isShown = run === this.#written.run && session.shown.opened === this.#written.opened;
    if (isShown || run === undefined) panel.drop('home');
    else panel.close();
    views.followAddress();
    if (isShown) return;

    const savedRun = this.#leftRuns.get(run ?? 0);
    const lesson = query.get('lesson');
    if (savedRun) await locator.open(savedRun);
    else if (location.hash !== '') await scenarios.openLink();
    else if (lesson !== null) await lessons.begin(lesson);
    else {
      const namesRun = await this.#openNamed(query);
      if (!namesRun && run !== undefined) await this.#openFirstScreen();
    }
    // The notice is needless here, because the browser's own buttons lead back to the closed run.
    if (session.feedback.notice === RUN_CLOSED) session.feedback.notice = '';
  }

  async #openFirstScreen(): Promise<void> {
    const { lessons } = this.#page;
    const openFirst = lessons.prepareFirst();
    if (await openFirst()) lessons.offerFirst();
  }
}

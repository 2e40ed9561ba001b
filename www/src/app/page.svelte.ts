/**
 * `Page` holds the stores that all components share, and the effects that connect them. Components
 * call `getPage`.
 */
import { tick, untrack } from 'svelte';
import type { NodeView } from '../engine/core';
import { FaultTool } from '../state/commands/fault-tool.svelte';
import type { MenuEntry, OpenMenu } from '../state/commands/menus';
import { Compare } from '../state/compare.svelte';
import { CustomLogs } from '../state/custom-logs.svelte';
import { isExercise } from '../state/exercises/catalogue';
import { Draft } from '../state/exercises/draft.svelte';
import { Exercises } from '../state/exercises/exercises.svelte';
import { Search } from '../state/failure-search.svelte';
import { Incidents } from '../state/incidents.svelte';
import { Keys } from '../state/keys.svelte';
import { Lessons } from '../state/lessons/lessons.svelte';
import { Offline } from '../state/offline.svelte';
import { Panel, type PanelId } from '../state/panel-state.svelte';
import { Presenting } from '../state/presenting.svelte';
import { CommandLine } from '../state/prompt/command-line.svelte';
import { Prompt } from '../state/prompt/prompt.svelte';
import { OwnRules } from '../state/rules.svelte';
import { ScenarioText } from '../state/scenario-text.svelte';
import { Focus } from '../state/session/focus.svelte';
import { InputQueue } from '../state/session/input-queue.svelte';
import { SequenceDiagram } from '../state/session/sequence.svelte';
import { Session } from '../state/session/session.svelte';
import { ThemeChoice } from '../state/session/theme.svelte';
import { Zoom } from '../state/session/zoom.svelte';
import { Locator } from '../state/share/location';
import { Scenarios } from '../state/share/scenarios.svelte';
import { RuleSource } from '../state/source/source.svelte';
import { readSetting, writeSetting } from '../state/stored-setting';
import { Figure } from '../state/stories/figure.svelte';
import { StoryProgress } from '../state/stories/progress.svelte';
import { Story } from '../state/stories/story.svelte';
import { Subject } from '../state/stories/subject.svelte';
import { Plans } from '../state/tour/plans';
import { Tour } from '../state/tour/tour.svelte';
import { Views } from '../state/views.svelte';
import { WalkthroughController } from '../state/walkthrough/controller.svelte';
import { CrashMoments } from '../state/walkthrough/crash-moments.svelte';
import { currentEvent } from '../state/walkthrough/current-event';
import { OwnWrites } from '../state/walkthrough/own-writes.svelte';
import { WalkthroughPlace } from '../state/walkthrough/place';
import { Recovery } from '../state/walkthrough/recovery.svelte';
import { Steps } from '../state/walkthrough/steps';
import { WorkStore } from '../state/work-store.svelte';
import { commandTable } from './commands/commands';
import { keepInputInOrder } from './input-order.svelte';

/** A sentence with a button, in the caption's place. */
export interface ViewNotice {
  text: string;
  tip: string;
  button: string;
  run: () => void;
}

/** A scenario about recovery. Its group in the list of scenarios identifies all the others. */
const RECOVERY_SCENARIO = 'another-life';
const STORIES_WITH_RECOVERY = [RECOVERY_SCENARIO, 'another-life-believed', 'both-followers-stale'];
const RECOVERY_LESSON = 'story-reconcile';

const LETTER_KEYS = 'flotilla.letter-keys';

export class Page {
  readonly work = new WorkStore();
  readonly session = new Session();
  readonly inputs = new InputQueue(this.session);
  readonly commands = commandTable(this.session);
  readonly lessons = new Lessons(this.session, this.work);
  readonly panel = new Panel(this.session);
  readonly views: Views = new Views(this.session.shown, () =>
    // A lesson in such a scenario's run speaks of the ring.
    this.lessons.lesson ? undefined : this.scenarios.sourceScenario,
  );
  readonly story = new Story(this.session, this.panel);
  readonly subject = new Subject(this.session.shown, this.story);
  readonly walkthroughs = new WalkthroughController(
    this.session,
    this.panel,
    this.views,
    this.story,
    this.lessons,
  );
  readonly recovery = new Recovery(this.session, this.story, this.walkthroughs);
  readonly crashMoments = new CrashMoments(this.session, this.panel, this.story, this.walkthroughs);
  readonly steps = new Steps(this.session, this.panel, this.story, this.walkthroughs, this.lessons);
  readonly #walkthrough = new WalkthroughPlace(
    this.session,
    this.story,
    this.walkthroughs,
    this.recovery,
  );
  readonly locator = new Locator(this.session, this.lessons, this.#walkthrough, this.views);
  readonly scenarios = new Scenarios(this.session, this.locator);
  readonly storyProgress = new StoryProgress(
    this.session,
    this.scenarios,
    this.story,
    this.lessons,
    this.work,
  );
  readonly ownWrites = new OwnWrites(this.session, this.scenarios, this.story, this.walkthroughs);
  readonly #plans = new Plans(
    this.session,
    this.story,
    this.walkthroughs,
    this.recovery,
    this.ownWrites,
  );
  readonly tour = new Tour(
    this.session,
    this.scenarios,
    this.story,
    this.walkthroughs,
    this.#plans,
    this.lessons,
    this.recovery,
  );
  readonly rules = new OwnRules(this.session, this.panel, this.work);
  readonly exercises = new Exercises(this.session, this.panel, this.views, this.rules, this.work);
  readonly draft = new Draft(this.session, this.work);
  readonly editor = new ScenarioText(this.session, this.work);
  /**
   * The failure search. There is one search at a time, and it goes on while its panel is closed.
   */
  readonly search = new Search();
  readonly customLogs = new CustomLogs(
    this.session,
    this.panel,
    this.views,
    this.scenarios,
    this.rules,
    this.work,
  );
  readonly keys: Keys = new Keys(
    this.session,
    this.panel,
    this.lessons,
    this.story,
    () => this.focus.diagnosis?.key,
  );
  readonly incidents = new Incidents(this.session, this.views, this.story, this.walkthroughs);
  readonly compare = new Compare(
    this.session,
    this.panel,
    this.views,
    this.scenarios,
    this.incidents,
    this.work,
  );
  readonly tool = new FaultTool(this.session);
  readonly zoom = new Zoom(this.session);
  readonly focus: Focus = new Focus(this.session, () => this.lessons.hidesBug);
  readonly figure: Figure = new Figure(
    this.session,
    this.panel,
    this.focus,
    this.story,
    () => this.isTeaching,
  );
  readonly source = new RuleSource(this.session, this.panel, this.focus);
  readonly diagram = new SequenceDiagram(this.session);
  readonly presenting = new Presenting(this.panel);
  readonly commandLine = new CommandLine(this.session, this.panel, this.presenting, this.lessons);
  readonly prompt = new Prompt(this.session, this.walkthroughs, this.story, this.commandLine);
  readonly theme = new ThemeChoice();
  readonly offline = new Offline();

  menu: OpenMenu | undefined = $state.raw();
  /** What the view says instead of the current event. */
  notice: ViewNotice | undefined = $state.raw();
  /** Whether the dialog Find anything is open. */
  finding = $state(false);
  /** The text that was typed for Find anything before its field had loaded. */
  typed = '';
  /** Whether the dialog Shortcuts and legend is open. */
  help = $state(false);
  /** Whether single letters are shortcuts. */
  letterKeys = $state(readSetting(LETTER_KEYS) !== 'off');
  /** The button of the speed menu, while that is open. */
  speedMenuAt: HTMLElement | undefined = $state.raw();

  /** The title of the lesson or the run. */
  readonly title = $derived(
    this.lessons.title ?? this.#recordingTitle() ?? this.session.shown.scenario?.name ?? '',
  );

  /**
   * Whether a lesson or an exercise of the playground is open. Like a story, it then hides what it
   * doesn't explain: alerts, status requests, and the text of housekeeping entries.
   */
  readonly isTeaching: boolean = $derived(
    this.lessons.lesson !== undefined || isExercise(this.exercises.origin),
  );

  /** The event that the caption, Why?, the editor and screen readers tell. */
  readonly event = $derived(
    currentEvent(this.session.shown, this.focus, this.story, this.lessons, this.isTeaching),
  );

  /** Whether the run's story passes over a recovery that has steps of its own. */
  readonly hasRecoveryInStory = $derived.by(() =>
    STORIES_WITH_RECOVERY.includes(this.scenarios.sourceScenario ?? ''),
  );

  readonly isAboutRecovery = $derived.by(() => {
    if (this.lessons.lesson?.id === RECOVERY_LESSON) return true;
    const { builtIn, sourceScenario } = this.scenarios;
    const groupOf = (wanted?: string) => builtIn.find(({ id }) => id === wanted)?.group;
    return sourceScenario !== undefined && groupOf(sourceScenario) === groupOf(RECOVERY_SCENARIO);
  });

  /**
   * Whether an embedded frame would show the story's steps. A changed run is shared for its changes
   * instead.
   */
  readonly embedsStory = $derived(
    this.views.showsServers && (this.story.written?.run ?? 'changed') !== 'changed',
  );

  constructor() {
    const { session, panel, focus, diagram, zoom, views, lessons } = this;
    keepInputInOrder(this);
    this.scenarios.autosave.isStandIn = () => this.rules.showsTestRun;

    $effect(() => {
      const { selected } = session.shown;
      untrack(() => {
        panel.updateCard();
        if (selected === undefined || !('message' in selected)) this.#resume();
      });
    });

    $effect(() => {
      void session.shown.opened;
      untrack(() => {
        this.tool.cancel();
        focus.close();
        diagram.reset();
        zoom.reset();
        panel.closeOfRun();
        if (session.shown.opened > 0) void this.#describeApplications();
      });
    });

    $effect(() => {
      if (session.shown.trace) untrack(() => views.dropUnoffered());
    });

    $effect(() => {
      // Close the panel at each step of a lesson and at its end, because the lesson's text needs
      // that place. A focused command line would open its card again, on top of the ending.
      const { isOver, step } = lessons;
      if (step === undefined) return;
      if (isOver) this.commandLine.hasFocus = false;
      untrack(panel.close);
      panel.clientTab = undefined;
    });

    // Show the cluster when a lesson begins, since its text is about that. A resumed lesson keeps
    // its link's view.
    $effect(() => {
      if (lessons.lesson && !lessons.isResumed) untrack(() => views.showUsual());
    });

    // Links are cut by drawing across them, and only the ring has any.
    $effect(() => {
      if (this.tool.fault?.id === 'cut' && untrack(() => views.shown) === 'logs')
        untrack(() => views.show('cluster'));
    });

    $effect(() => {
      if (this.scenarios.offeredStory) untrack(() => panel.open('about'));
    });

    // Dismiss the first visit's card when another view opens, because it is about the cluster.
    $effect(() => {
      if (views.shown !== 'cluster' && lessons.offered) untrack(() => lessons.decline());
    });

    $effect(() => {
      void [session.shown.scenario?.actions, session.shown.run];
      untrack(() => focus.refresh());
    });

    this.exercises.follow();
  }

  /**
   * Opens the description of a scenario with applications. It says what the failure search's
   * additional checks saw.
   */
  async #describeApplications(): Promise<void> {
    const { session, panel } = this;
    const hasDescription =
      (await session.queue.ask('hasApplications')) === true && session.shown.scenario?.about;
    if (hasDescription && panel.shown === undefined) panel.open('about');
  }

  #recordingTitle(): string | undefined {
    const { recording, isReplay } = this.session.shown;
    if (recording === undefined) return undefined;
    if (!isReplay) return 'Simulation after a recording';
    if (recording.isObserved) return 'Observed recording';
    return recording.isLive ? 'Live recording' : 'Recording';
  }

  toggleMenu(at: HTMLElement, label: string, entries: readonly MenuEntry[]): void {
    this.menu = this.menu?.at === at ? undefined : { label, at, entries };
  }

  /** Opens a new cluster and shows its servers, whatever panel or view was open. */
  async openNewCluster(servers: number): Promise<void> {
    if (!(await this.scenarios.openNewCluster(servers))) return;
    this.panel.close();
    this.views.showServers();
  }

  /** Opens a panel that needs a simulation. A run that is only shown gives way to a new cluster. */
  async openOnSimulation(id: PanelId): Promise<void> {
    const { trace, isObserved } = this.session.shown;
    if (trace || isObserved) await this.openNewCluster(3);
    this.panel.open(id);
  }

  /**
   * Opens a built-in scenario with its story, in the view that this was written for, or else with
   * its description.
   */
  async openScenario(id: string, { keepsView = false } = {}): Promise<void> {
    if (!(await this.scenarios.openBuiltIn(id))) return;
    const { hasStory } = this.session.shown;
    if (!hasStory) this.panel.open('about');
    if (!keepsView && (hasStory || this.views.showsServers)) this.views.showUsual();
  }

  /** Opens the first screen's run anew, and begins the tour in it. */
  async startTour(): Promise<void> {
    await this.session.queue.whileBusy(async () => {
      const openFirstScreen = this.lessons.prepareFirst();
      if (!(await openFirstScreen())) return;
      await this.#showCluster();
      await this.tour.begin();
    });
  }

  /** Returns to the tour in the open run, or else in a saved one. Without either, it starts one. */
  async continueTour(): Promise<void> {
    await this.session.queue.whileBusy(async () => {
      if (!this.tour.canResume) {
        const saved = await this.tour.findSaved();
        if (!saved || !(await this.scenarios.openSaved(saved))) return this.startTour();
      }
      await this.#showCluster();
      await this.tour.resume();
    });
  }

  /** Closes the panels, and waits for what follows from that and from a newly opened run. */
  async #showCluster(): Promise<void> {
    this.scenarios.dismiss();
    this.panel.clear();
    this.views.showUsual();
    await tick();
  }

  setLetterKeys(on: boolean): void {
    this.letterKeys = on;
    writeSetting(LETTER_KEYS, on ? 'on' : 'off');
  }

  /** Uses the chosen fault on the server, or opens its card. */
  clickServer(node: NodeView): void {
    if (!this.tool.clickServer(node)) this.session.select({ node: node.id });
  }

  /** Opens a message's card, and pauses the run until it closes. */
  openMessage(id: number): void {
    this.walkthroughs.playsOnLater ||= this.session.playback.playing;
    if (this.session.playback.playing) this.session.playback.togglePlay();
    this.session.select({ message: id });
  }

  #resume(): void {
    const { playback } = this.session;
    if (this.walkthroughs.playsOnLater && !playback.playing && !this.walkthroughs.actionWalkthrough)
      playback.togglePlay();
    this.walkthroughs.playsOnLater = false;
  }

  /** Opens what led to an event: to the current one, if none is given. */
  why(event?: number): void {
    this.focus.why(event ?? this.event?.id);
    if (this.focus.askedEvent !== undefined) this.panel.open('why');
  }

  /** Handles the Esc key, which closes or cancels one thing at a time. */
  escape(): void {
    const { session, tool, panel, lessons } = this;
    if (session.feedback.problem) session.feedback.problem = undefined;
    else if (tool.fault) tool.cancel();
    else if (session.playback.target !== undefined || session.playback.underway)
      session.playback.cancel();
    else if (panel.shown === undefined && lessons.offered) lessons.decline();
    else if (panel.shown === undefined && this.presenting.isOn) this.presenting.toggle();
    else {
      this.commandLine.hasFocus = false;
      panel.dismiss();
    }
  }
}

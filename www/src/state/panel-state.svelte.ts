/** The stack of panels that are open at the right of the stage. Only the top one is shown. */
import type { Session } from './session/session.svelte';

export type PanelId =
  /** The card of what is selected: a server, a message, a client or the model. */
  | 'card'
  /** The description of a scenario that was just opened. */
  | 'about'
  /** The steps of the walkthrough. Only `WalkthroughController` opens it. */
  | 'story'
  /** How the same crash ends after each step of the command that it has interrupted. */
  | 'crashes'
  /** The history of the key that is followed. */
  | 'key'
  /** What a student has to do in an exercise. */
  | 'task'
  | 'make-exercise'
  | 'why'
  /** The Rust of a rule. */
  | 'source'
  | 'events'
  | 'checks'
  | 'messages'
  | 'settings'
  | 'branches'
  /** The scenario as text. */
  | 'edit'
  /** The table of logs from which the run starts. */
  | 'table'
  | 'share'
  | 'bugs'
  | 'failure'
  /** The reader's own version of one of Raft's rules. */
  | 'rule'
  /** The list of all chapters. It takes the whole stage. */
  | 'home';

/** Sections of a server's card. */
export const SECTIONS = [
  'others',
  'log',
  'cache',
  'disk',
  'recovery',
  'members',
  'clock',
  'metrics',
] as const;
export type Section = (typeof SECTIONS)[number];

/** Sections of a server's card. */
export const SECTION_NAMES: Record<Section, { name: string; keywords: string }> = {
  others: { name: 'Other servers', keywords: 'followers match next in flight links cut heal' },
  log: { name: 'Log', keywords: 'entries snapshot older index' },
  cache: { name: 'Cache', keywords: 'keys values evictions sessions map size' },
  disk: {
    name: 'Disk',
    keywords:
      'files unstored data damage flip a bit cut off remove wipe copy restore new cluster crash',
  },
  recovery: { name: 'Recovery', keywords: 'report of the last start set aside' },
  members: { name: 'Members', keywords: 'voter learner remove membership change' },
  clock: { name: 'Clock', keywords: 'speed offset drift set forward back' },
  metrics: { name: 'Metrics', keywords: 'numbers explanations' },
};

/** The panels that close when another run opens. */
const RUN_PANELS: readonly PanelId[] = [
  'why',
  'source',
  'about',
  'story',
  'crashes',
  'key',
  'events',
  'messages',
];

/** The panels that work for a trace, which is the record of a run of a user's own Raft. */
const TRACE_PANELS: readonly PanelId[] = [
  'card',
  'about',
  'story',
  'why',
  'events',
  'checks',
  'messages',
  'share',
  'home',
];
/** The panels that work for a recording that is only observed. */
const OBSERVED_PANELS: readonly PanelId[] = [
  'card',
  'story',
  'key',
  'events',
  'messages',
  'share',
  'home',
];
const WIDE_PANELS: readonly (PanelId | undefined)[] = [
  'branches',
  'edit',
  'failure',
  'rule',
  'source',
  'table',
];

export class Panel {
  #open: readonly PanelId[] = $state.raw([]);
  /**
   * The open section of a server's card. It stays when another server is selected, so that the two
   * can be compared.
   */
  section: Section | undefined = $state();
  /** The entry that was clicked in the logs; the section Log shows it. */
  entry: number | undefined = $state();
  /** The setting or the injected bug that was chosen in Find anything, until its panel shows it. */
  wanted: string | undefined = $state();
  /** What a client's card shows, once the reader has chosen. */
  clientTab: 'connection' | 'request' | 'workload' | undefined = $state();
  /**
   * The open panels that can be shown. Those that need a simulation are hidden while a trace or an
   * observed recording is open.
   */
  readonly #usable = $derived.by(() => {
    const { trace, isObserved } = this.#session.shown;
    if (!trace && !isObserved) return this.#open;
    return this.#open.filter((id) => (trace ? TRACE_PANELS : OBSERVED_PANELS).includes(id));
  });
  readonly shown = $derived(this.#usable.at(-1));
  readonly isWide = $derived(this.section !== undefined || WIDE_PANELS.includes(this.shown));
  readonly hasEarlier = $derived(this.#usable.length > 1 || this.section !== undefined);
  /** Whether the last input was a key. If so, a panel that opens gets the focus. */
  byKey = false;
  /** Called when the panel of the walkthrough has closed. */
  onStepsClosed: (() => void) | undefined;
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  open(id: PanelId): void {
    if (id !== 'card') this.section = undefined;
    this.#open = [...this.#open.filter((other) => other !== id), id];
  }

  /** Opens a list at one of its items. */
  openAt(id: 'settings' | 'bugs', item: string): void {
    this.wanted = item;
    this.open(id);
  }

  /** Opens a panel without covering the one that is shown. */
  openBelow(id: PanelId): void {
    if (!this.has(id)) this.#open = [id, ...this.#open];
  }

  /** The open panels, from the bottom. */
  get stack(): readonly PanelId[] {
    return this.#open;
  }

  /** Tells whether a panel is open, even below another. */
  has(id: PanelId): boolean {
    return this.#open.includes(id);
  }

  /** Closes all panels except that of a story. */
  clear = (): void => {
    this.#retain((id) => id === 'story');
    this.section = undefined;
    this.#session.select(undefined);
  };

  /** Handles Esc and the button Close. A story closes only if it is on top. */
  dismiss = (): void => (this.shown === 'story' ? this.close() : this.clear());

  toggle(id: PanelId): void {
    if (this.shown === id) this.close();
    else this.open(id);
  }

  /** Returns to the previous panel, or from a section to its card. */
  back = (): void => {
    if (this.shown === 'card' && this.section !== undefined) this.section = undefined;
    else this.drop(this.shown);
  };

  close = (): void => {
    this.clear();
    this.drop('story');
  };

  #retain(stays: (id: PanelId) => boolean): void {
    const hadSteps = this.has('story');
    this.#open = this.#open.filter(stays);
    if (hadSteps && !this.has('story')) this.onStepsClosed?.();
  }

  /** Closes the panels that belong to one run, even below another panel. */
  closeOfRun(): void {
    this.#retain((id) => !RUN_PANELS.includes(id));
  }

  /** Opens the card if something is selected, and closes it otherwise. */
  updateCard(): void {
    const { selected } = this.#session.shown;
    if (selected === undefined || !('node' in selected)) this.section = undefined;
    if (selected !== undefined) this.open('card');
    else this.drop('card');
  }

  /** Closes one panel, also below another. */
  drop(id: PanelId | undefined): void {
    this.#retain((other) => other !== id);
    if (id === 'card' && this.#session.shown.selected !== undefined)
      this.#session.select(undefined);
  }
}

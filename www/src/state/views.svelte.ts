/**
 * Which view the stage shows: the one that the visitor has chosen, or else the run's usual one. The
 * address contains a choice, as in `?view=sequence`.
 */
import type { ShownRun } from './session/shown-run.svelte';

export const VIEWS = [
  { id: 'cluster', name: 'Cluster' },
  { id: 'logs', name: 'Logs' },
  { id: 'sequence', name: 'Sequence' },
  { id: 'requests', name: 'Requests' },
  { id: 'charts', name: 'Charts' },
  { id: 'summary', name: 'Summary' },
] as const;
/** The view Compare, which is offered only after a comparison was begun. */
const COMPARE = { id: 'compare', name: 'Compare' } as const;
type View = (typeof VIEWS)[number] | typeof COMPARE;
type ViewId = View['id'];

const TRACE_VIEWS = VIEWS.filter(({ id }) => ['cluster', 'logs', 'sequence'].includes(id));

const OBSERVED_VIEWS = VIEWS.filter(({ id }) => id !== 'charts');

/** The built-in scenarios whose point is the logs, besides those that begin with given logs. */
const ABOUT_LOGS: readonly (string | undefined)[] = [
  'story-conflict',
  'log-conflict',
  'both-followers-stale',
  'another-life',
  'another-life-believed',
];

const PARAMETER = 'view';
/** What a saved run has in place of a view's name if the visitor has chosen none. */
const NO_CHOICE = 'usual';
/** Names in old links. */
const OLD_NAMES: Readonly<Record<string, ViewId>> = {
  'space-time': 'sequence',
  clients: 'requests',
};

function findView(name: string | null | undefined): ViewId | undefined {
  const wanted = OLD_NAMES[name ?? ''] ?? name;
  return [...VIEWS, COMPARE].find((view) => view.id === wanted)?.id;
}
export const viewInAddress = (): string | null =>
  new URLSearchParams(location.search).get(PARAMETER);

export class Views {
  #chosen: ViewId | undefined = $state(findView(viewInAddress()));
  /** Whether charts compare the servers at the moment shown, instead of over time. */
  now = $state(false);

  offersCompare = $state(false);
  readonly offered: readonly View[] = $derived.by(() => {
    if (this.run.trace) return TRACE_VIEWS;
    if (this.run.isObserved) return OBSERVED_VIEWS;
    return this.offersCompare || this.#chosen === 'compare' ? [...VIEWS, COMPARE] : VIEWS;
  });
  readonly shown: ViewId = $derived.by(() => {
    const chosen = this.offered.find(({ id }) => id === this.#chosen)?.id;
    const isAboutLogs = this.run.stage?.table || ABOUT_LOGS.includes(this.sourceScenario());
    return chosen ?? (isAboutLogs ? 'logs' : 'cluster');
  });
  /** Whether the view draws the servers at one moment, so that it can show a step. */
  readonly showsServers: boolean = $derived(this.shown === 'cluster' || this.shown === 'logs');

  constructor(
    private readonly run: Pick<ShownRun, 'trace' | 'isObserved' | 'stage'>,
    private readonly sourceScenario: () => string | undefined,
  ) {}

  /** The visitor's choice, as `restore` reads it. */
  get choice(): string {
    return this.#chosen ?? NO_CHOICE;
  }

  /** Restores a choice, whose name may be from an older release. */
  restore(name: string): void {
    this.#choose(findView(name));
  }

  /** Shows the view that the address names, after Back or Forward. */
  followAddress(): void {
    this.#chosen = findView(viewInAddress());
  }

  show(view: ViewId): void {
    this.#choose(view);
  }

  /** Forgets the visitor's choice, and shows the run's usual view. */
  showUsual(): void {
    this.#choose(undefined);
  }

  /** Leaves a view that can't show a step. A choice between Cluster and Logs stays. */
  showServers(): void {
    if (this.#chosen !== 'cluster' && this.#chosen !== 'logs') this.showUsual();
  }

  /** Forgets a choice that the open run doesn't offer. */
  dropUnoffered(): void {
    if (this.#chosen !== this.shown) this.showUsual();
  }

  #choose(view: ViewId | undefined): void {
    this.#chosen = view;
    if (view === (viewInAddress() ?? undefined)) return;
    const url = new URL(location.href);
    if (view === undefined) url.searchParams.delete(PARAMETER);
    else url.searchParams.set(PARAMETER, view);
    history.replaceState(history.state, '', url);
  }

  next(): void {
    const index = this.offered.findIndex((view) => view.id === this.shown);
    this.show(this.offered[index + 1]?.id ?? 'cluster');
  }
}

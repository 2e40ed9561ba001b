/** Which view the stage shows. The address contains it, as in `?view=sequence`. */
import type { ShownRun } from './session/shown-run.svelte';

export const VIEWS = [
  { id: 'cluster', name: 'Cluster' },
  { id: 'sequence', name: 'Sequence' },
  { id: 'requests', name: 'Requests' },
  { id: 'charts', name: 'Charts' },
  { id: 'summary', name: 'Summary' },
] as const;
/** The view Compare, which is offered only after a comparison was begun. */
const COMPARE = { id: 'compare', name: 'Compare' } as const;
type View = (typeof VIEWS)[number] | typeof COMPARE;
type ViewId = View['id'];

const TRACE_VIEWS = VIEWS.filter(({ id }) => id === 'cluster' || id === 'sequence');

const OBSERVED_VIEWS = VIEWS.filter(({ id }) => id !== 'charts');

const PARAMETER = 'view';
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
  #shown: ViewId = $state(findView(viewInAddress()) ?? 'cluster');
  /** Whether charts compare the servers at the moment shown, instead of over time. */
  now = $state(false);

  offersCompare = $state(false);
  readonly offered: readonly View[] = $derived.by(() => {
    if (this.run.trace) return TRACE_VIEWS;
    if (this.run.isObserved) return OBSERVED_VIEWS;
    return this.offersCompare || this.#shown === 'compare' ? [...VIEWS, COMPARE] : VIEWS;
  });

  constructor(private readonly run: Pick<ShownRun, 'trace' | 'isObserved'>) {}

  get shown(): ViewId {
    return this.offered.some(({ id }) => id === this.#shown) ? this.#shown : 'cluster';
  }

  /** Shows the view with this name, which may be from an older release. */
  restore(name: string): void {
    this.show(findView(name) ?? 'cluster');
  }

  /** Shows the view that the address names, after Back or Forward. */
  followAddress(): void {
    this.#shown = findView(viewInAddress()) ?? 'cluster';
  }

  show(view: ViewId): void {
    this.#shown = view;
    if (view === (viewInAddress() ?? 'cluster')) return;
    const url = new URL(location.href);
    if (view === 'cluster') url.searchParams.delete(PARAMETER);
    else url.searchParams.set(PARAMETER, view);
    history.replaceState(history.state, '', url);
  }

  next(): void {
    const index = this.offered.findIndex((view) => view.id === this.shown);
    this.show(this.offered[index + 1]?.id ?? 'cluster');
  }
}

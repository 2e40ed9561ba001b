/** What the stage shows. The address contains it: `?view=sequence` */
export const VIEWS = [
  { id: 'cluster', name: 'Cluster' },
  { id: 'sequence', name: 'Sequence' },
  { id: 'requests', name: 'Requests' },
  { id: 'charts', name: 'Charts' },
  { id: 'summary', name: 'Summary' },
] as const;
type ViewId = (typeof VIEWS)[number]['id'];

const PARAMETER = 'view';
/** Names in old links. */
const OLD_NAMES: Readonly<Record<string, ViewId>> = {
  'space-time': 'sequence',
  clients: 'requests',
};

function findView(name: string | null | undefined): ViewId | undefined {
  const wanted = OLD_NAMES[name ?? ''] ?? name;
  return VIEWS.find((view) => view.id === wanted)?.id;
}
const viewInAddress = (): string | null => new URLSearchParams(location.search).get(PARAMETER);

export class Views {
  #shown: ViewId = $state(findView(viewInAddress()) ?? 'cluster');
  /** Charts compare the servers at the moment shown, instead of over time. */
  now = $state(false);

  get shown(): ViewId {
    return this.#shown;
  }

  /** Shows the view of the last visit, unless the address contains one. */
  restore(last: string | undefined): void {
    const known = findView(last);
    if (known !== undefined && viewInAddress() === null) this.show(known);
  }

  /** After Back or Forward. */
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
    const at = VIEWS.findIndex((view) => view.id === this.#shown);
    this.show(VIEWS[(at + 1) % VIEWS.length]?.id ?? 'cluster');
  }
}

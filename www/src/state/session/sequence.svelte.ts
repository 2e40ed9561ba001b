/** What the sequence diagram shows: which part of the run, which lanes, which messages. */

import { KIND_GROUPS } from '../../drawing/message-shapes';
import type { Span } from '../../drawing/time-axis';
import type { WindowView } from '../../engine/core';
import { REPLACED } from './replaced';
import type { Session } from './session.svelte';
import { VisiblePart } from './visible-part.svelte';

/** The part shown at first, in microseconds: one election. */
const INITIAL_LENGTH = 90_000;
const MAX_ARROWS_AND_MARKS = 4_000;
/** While time runs, the core is asked this often, in milliseconds. */
const FETCH_EVERY = 70;
/** With more messages than this, heartbeats are left out. */
const MAX_WITH_HEARTBEATS = 260;
/** The number of clients whose lanes are shown by default. */
const CLIENT_LANES = 4;

const HEARTBEATS = 'Heartbeats';

export class SequenceDiagram extends VisiblePart {
  /** Whether a table takes the place of the drawing. */
  table = $state(false);
  /** Whether writes, applied entries and the like are marked. */
  traces = $state(false);
  /** Groups of messages that the reader switched on or off. */
  #groupChoices: ReadonlyMap<string, boolean> = $state.raw(new Map());
  /** Lanes that the reader hid (true) or showed (false). */
  #laneChoices: ReadonlyMap<string, boolean> = $state.raw(new Map());
  view: WindowView | undefined = $state.raw();
  /** Whether the core is still reading a long run. */
  reading = $state(false);
  #crowded = $state(false);

  /** Groups of messages that are left out. */
  readonly hiddenGroups: ReadonlySet<string> = $derived.by(() => {
    const hidden = KIND_GROUPS.map((group) => group.name).filter((name) => {
      const choice = this.#groupChoices.get(name);
      return choice === undefined ? name === HEARTBEATS && this.#crowded : !choice;
    });
    return new Set(hidden);
  });

  readonly hiddenLanes: ReadonlySet<number> = $derived.by(() => {
    const lanes = this.view?.lanes ?? [];
    const hidden = new Set<number>();
    lanes.forEach((name, lane) => {
      const isHiddenByDefault = name === 'model' ? !this.#isModelUsed() : this.#isExtraClient(name);
      const isServer = lane < (this.view?.servers ?? 0);
      if (this.#laneChoices.get(name) ?? (isHiddenByDefault && !isServer)) hidden.add(lane);
    });
    return hidden;
  });

  /**
   * What `view` was fetched for. `key` stands for the filters, and `version` for the state of the
   * run.
   */
  #fetched: { key: string; version: string; span: Span } | undefined;
  /** The run that the pending query is about. If the run was replaced, no answer comes. */
  #pendingRun: number | undefined;
  #queriedAt = 0;
  #timer = 0;

  constructor(session: Session) {
    super(session, INITIAL_LENGTH);
  }

  #isModelUsed(): boolean {
    const service = this.session.shown.service;
    return service !== undefined && (service.used || service.mode !== 'works');
  }

  #isExtraClient = (name: string): boolean =>
    name.startsWith('c') && Number(name.slice(1)) > CLIENT_LANES;

  hideLane(name: string, hide: boolean): void {
    this.#laneChoices = new Map([...this.#laneChoices, [name, hide]]);
  }

  showGroup(name: string, show: boolean): void {
    this.#groupChoices = new Map([...this.#groupChoices, [name, show]]);
  }

  override reset(): void {
    super.reset();
    this.#laneChoices = new Map();
  }

  // Reading from the core.

  /** Reads from the core what is missing in `view`. */
  fetch(): void {
    const key = JSON.stringify([[...this.hiddenGroups], this.traces]);
    const { run, headTime, scenario } = this.session.shown;
    const version = `${run} ${headTime} ${scenario?.actions.length}`;
    if (this.#isCached(key, version)) return;
    if (this.#pendingRun === run) return;
    const wait = this.session.playback.moving
      ? this.#queriedAt + FETCH_EVERY - performance.now()
      : 0;
    if (wait > 0) {
      if (this.#timer === 0)
        this.#timer = window.setTimeout(() => {
          this.#timer = 0;
          this.fetch();
        }, wait);
      return;
    }
    void this.#query(key, version);
  }

  /** Tells whether the fetched data is current, and covers the visible span in enough detail. */
  #isCached(key: string, version: string): boolean {
    const fetched = this.#fetched;
    if (fetched === undefined || fetched.key !== key || fetched.version !== version || this.reading)
      return false;
    const { from, to } = this.span;
    // The core merges arrows in a crowded span, so fetch again after zooming in on less than an
    // eighth of it.
    const coarse = (fetched.span.to - fetched.span.from) / Math.max(1, to - from) > 8;
    const exact = this.view?.mergedWithin === 0;
    return fetched.span.from <= from && fetched.span.to >= to && (exact || !coarse);
  }

  async #query(key: string, version: string): Promise<void> {
    const { run } = this.session.shown;
    this.#pendingRun = run;
    this.#queriedAt = performance.now();

    const margin = (this.span.to - this.span.from) / 2;
    const span = {
      from: Math.max(0, Math.floor(this.span.from - margin)),
      to: Math.ceil(this.span.to + margin),
    };
    const kinds = this.view?.kinds ?? [];
    const hidden = KIND_GROUPS.filter((group) => this.hiddenGroups.has(group.name)).flatMap(
      (group) => group.kinds,
    );
    const without = kinds.flatMap((kind, index) => (hidden.includes(kind) ? [index] : []));

    try {
      const query = { ...span, limit: MAX_ARROWS_AND_MARKS, without, traces: this.traces };
      const view = await this.session.queue.ask('window', query);
      if (view === REPLACED) return;
      this.view = view;
      this.reading = view.readTo < Math.min(span.to, this.session.shown.headTime);
      this.#fetched = { key, version, span };
      const messageCount = view.counts.reduce((sum, count) => sum + count, 0);
      // With its margins, the fetched span is twice as long as the visible one.
      this.#crowded = messageCount / 2 > MAX_WITH_HEARTBEATS;
    } finally {
      if (this.#pendingRun === run) this.#pendingRun = undefined;
    }
    this.fetch();
  }
}

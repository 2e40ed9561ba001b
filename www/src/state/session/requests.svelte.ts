/**
 * The requests that the view Requests shows: the core keeps all, the playground reads those of the
 * visible part.
 */

import { fitRequests, type LabeledRequest } from '../../drawing/request-chart';
import type { HistoryView } from '../../engine/core';
import { REPLACED } from './replaced';
import type { Session } from './session.svelte';
import { VisiblePart } from './visible-part.svelte';

/** The most requests that one query returns. */
const LIMIT = 500;
/** The interval between queries while time runs, in milliseconds. */
const READ_EVERY = 250;
/** The length shown before the first request, in microseconds. */
const INITIAL_LENGTH = 500_000;

export class RequestHistory extends VisiblePart {
  view: HistoryView | undefined = $state.raw();
  /** The requests to draw, including those after the moment shown that were read earlier. */
  operations: readonly LabeledRequest[] = $state.raw([]);
  /** The key by which requests are filtered, or empty for all keys. */
  key = $state('');
  /** The contradiction (a set of answers that no order explains) by which requests are filtered. */
  contradiction: number | undefined = $state();
  /** How many requests have room for their names. */
  room = $state(30);
  /**
   * Whether the view fits itself to the newest requests, as it does until the reader chooses a
   * part.
   */
  #autoFits = $state(true);
  /** The latest start of a request that is needed, or undefined to read the newest ones. */
  readonly until = $derived(this.#autoFits ? undefined : Math.ceil(this.span.to));
  /**
   * The run, actions and filters that `operations` were read for. If one changes, none of them are
   * kept.
   */
  #cacheKey: readonly unknown[] = [];
  #requestCount = 0;
  #readAt = 0;
  #timer = 0;

  constructor(session: Session) {
    super(session, INITIAL_LENGTH);
  }

  // Choosing the visible part.

  override remember(): void {
    super.remember();
    this.#autoFits = false;
  }

  override zoom(factor: number, about?: number): void {
    this.#autoFits = false;
    super.zoom(factor, about);
  }

  override pan(by: number): void {
    this.#autoFits = false;
    super.pan(by);
  }

  /** Shows the newest requests again. */
  fit(): void {
    this.reset();
    this.#autoFits = true;
    this.follow();
  }

  protected override get usualLength(): number {
    return this.span.to - this.span.from;
  }

  override follow(): void {
    if (!this.#autoFits) {
      super.follow();
      return;
    }
    const { time } = this.session.shown;
    const span = fitRequests(this.operations, time, this.room, this.span);
    if (span !== undefined) this.span = span;
  }

  choose(key: string, contradiction: number | undefined): void {
    this.key = key;
    this.contradiction = contradiction;
    this.fit();
  }

  // Reading from the core.

  /** Reads the requests again, now or soon. */
  refresh(): void {
    const wait = this.session.playback.moving ? this.#readAt + READ_EVERY - performance.now() : 0;
    clearTimeout(this.#timer);
    if (wait > 0) this.#timer = window.setTimeout(() => void this.#read(), wait);
    else void this.#read();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }

  async #read(): Promise<void> {
    this.#readAt = performance.now();
    this.#requestCount += 1;
    const request = this.#requestCount;
    const { key, contradiction, until, session } = this;
    const answer = await session.queue.ask('history', {
      key: key === '' ? undefined : key,
      contradiction,
      ...(until === undefined ? {} : { until }),
      limit: LIMIT,
    });
    // Only the answer to the last question is shown.
    if (answer === REPLACED || request !== this.#requestCount) return;

    const { history: view, labels } = answer;
    const labeled = view.operations.flatMap((operation, index) =>
      labels[index] ? [{ ...operation, label: labels[index] }] : [],
    );
    const cacheKey = [session.shown.run, session.shown.scenario?.actions, key, contradiction];
    const isSame = cacheKey.every((input, index) => input === this.#cacheKey[index]);
    const later = isSame ? this.#laterThan(session.shown.time) : [];

    this.#cacheKey = cacheKey;
    this.view = view;
    const replaced = new Set(later.map(({ id }) => id));
    this.operations = [...labeled.filter(({ id }) => !replaced.has(id)), ...later].sort(
      (a, b) => a.id - b.id,
    );
    this.follow();
  }

  #laterThan(time: number): LabeledRequest[] {
    const { headTime } = this.session.shown;
    return this.operations.filter(({ began, ended }) => began <= headTime && (ended ?? 0) > time);
  }
}

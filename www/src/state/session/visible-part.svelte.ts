/** Which part of the run a view with a time axis shows. */
import { clampSpan, type Span, zoomSpan } from '../../drawing/time-axis';
import type { Session } from './session.svelte';

/** The moment shown stays between these shares of the length. */
const MAX_POSITION = 0.82;
const MIN_POSITION = 0.1;
/**
 * The real time in seconds that playing takes to cross the visible part, until the reader zooms.
 */
const SECONDS_SHOWN = 4;
const MAX_BACK_STEPS = 50;

export class VisiblePart {
  span: Span = $state.raw({ from: 0, to: 0 });
  /** What a drag has selected so far, to be shown next. */
  selection: Span | undefined = $state.raw();
  /** Whether the view moves along with the moment shown. */
  #following = true;
  /** Whether the reader chose how much is shown. */
  #isUserChosen = false;
  #previousSpans: Span[] = $state.raw([]);

  readonly whole: Span = $derived.by(() => ({
    from: 0,
    to: Math.max(this.session.shown.headTime, this.session.shown.time, 50_000) * 1.02,
  }));
  readonly canGoBack = $derived(this.#previousSpans.length > 0);

  /** `initialLength` is the length of the span shown at first, in microseconds. */
  constructor(
    protected readonly session: Session,
    readonly initialLength: number,
  ) {
    this.span = { from: 0, to: initialLength };
  }

  reset(): void {
    this.span = { from: 0, to: this.initialLength };
    this.#previousSpans = [];
    this.#isUserChosen = false;
    this.#following = true;
  }

  /** Shows another part. `back` returns to the current one. */
  show(span: Span): void {
    this.#isUserChosen = true;
    this.remember();
    this.span = clampSpan(span, this.whole);
    const { time } = this.session.shown;
    if (time < this.span.from || time > this.span.to) this.#following = false;
  }

  /**
   * Zooms by one of the many small steps of a wheel or a pinch, which `back` does not return to.
   */
  zoom(factor: number, about = this.#middle()): void {
    this.#isUserChosen = true;
    this.span = zoomSpan(this.span, about, factor, this.whole);
  }

  /** Zooms by one step of a key or a button, around the moment shown if that is visible. */
  zoomStep(factor: number): void {
    const { time } = this.session.shown;
    const visible = time >= this.span.from && time <= this.span.to;
    this.show(zoomSpan(this.span, visible ? time : this.#middle(), factor, this.whole));
  }

  pan(by: number): void {
    const { from, to } = this.span;
    this.#following = false;
    this.span = clampSpan({ from: from + by, to: to + by }, this.whole);
  }

  /** Makes `back` return to the current part. */
  remember(): void {
    this.#previousSpans = [...this.#previousSpans, this.span].slice(-MAX_BACK_STEPS);
  }

  back(): void {
    const last = this.#previousSpans.at(-1);
    if (last === undefined) return;
    this.#previousSpans = this.#previousSpans.slice(0, -1);
    this.span = last;
  }

  protected get usualLength(): number {
    return Math.max(
      this.initialLength,
      Math.min(this.session.playback.speed, 1) * SECONDS_SHOWN * 1e6,
    );
  }

  #middle(): number {
    return (this.span.from + this.span.to) / 2;
  }

  /** Moves along with the moment shown, unless the reader looks at another part. */
  follow(): void {
    const { time } = this.session.shown;
    const { from, to } = this.span;
    this.#following ||= time >= from && time <= to;
    if (!this.#following) return;
    const length = this.#isUserChosen ? to - from : this.usualLength;
    const position = (time - from) / length;
    if (position > MAX_POSITION) this.#moveTo(time - length * MAX_POSITION, length);
    else if (position < MIN_POSITION) this.#moveTo(time - length * MIN_POSITION, length);
    else if (length !== to - from) this.#moveTo(from, length);
  }

  #moveTo(from: number, length: number): void {
    const begin = Math.max(0, from);
    this.span = { from: begin, to: begin + length };
  }
}

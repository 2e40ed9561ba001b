/** Which part of the run the timeline shows. */
import { clampSpan, type Span, zoomSpan } from '../../drawing/time-axis';
import type { Session } from './session.svelte';

/** If the moment shown leaves the visible part, it comes back at this share of its length. */
const MARGIN = 0.1;
/** A pointer this far above or below the timeline still points at it, in pixels. */
const HIT_DISTANCE = 16;

/** The least length of a timeline that isn't zoomed, in microseconds. */
const MIN_LENGTH = 1_000_000;
/** The timeline grows when this share of it was played. */
const MAX_FILLED = 0.9;
/**
 * The lengths that the timeline takes, times a power of ten. It grows in steps so that marks stay
 * in place.
 */
const STEPS = [1, 1.25, 1.6, 2, 2.5, 3.2, 4, 5, 6.4, 8, 10];

function lengthFor(time: number): number {
  const wanted = Math.max(MIN_LENGTH, time / MAX_FILLED);
  const power = 10 ** Math.floor(Math.log10(wanted));
  return (STEPS.find((step) => step * power >= wanted) ?? 10) * power;
}

export class Zoom {
  /** The timeline's element. */
  timeline: HTMLElement | undefined = $state.raw();
  /** Where a message would be dropped that is dragged over the timeline. */
  dropTime: number | undefined = $state();
  /** The span that the reader has zoomed to, or undefined if all that was played is visible. */
  #zoomedSpan: Span | undefined = $state.raw();
  /**
   * The length that the timeline keeps while the pointer is on it, so that marks don't move away.
   * Otherwise 0.
   */
  #heldLength = $state(0);

  /** The fixed length of a recorded file or a trace, after whose end nothing happens. */
  readonly #recordedLength = $derived.by(() => {
    const { recording, trace, endTime } = this.session.shown;
    if (trace) return endTime;
    return recording && !recording.isLive && recording.simulatedFrom == null ? endTime : undefined;
  });
  readonly whole: Span = $derived.by(() => ({
    from: 0,
    to:
      this.#recordedLength ??
      Math.max(this.session.shown.endTime, lengthFor(this.session.shown.headTime)),
  }));
  /**
   * The length of `#played`. It is derived apart, so that the span, on which much depends, changes
   * only with it.
   */
  readonly #playedLength = $derived.by(() => {
    const { headTime } = this.session.shown;
    return (
      this.#recordedLength ?? (headTime < this.#heldLength ? this.#heldLength : lengthFor(headTime))
    );
  });
  readonly #played: Span = $derived({ from: 0, to: this.#playedLength });
  readonly span: Span = $derived(
    this.#zoomedSpan ? clampSpan(this.#zoomedSpan, this.whole) : this.#played,
  );
  readonly zoomed = $derived(this.#zoomedSpan !== undefined);

  constructor(private readonly session: Session) {}

  show(span: Span): void {
    const middle = (span.from + span.to) / 2;
    // Zooming by 1 only enforces the least length and the limits.
    this.#zoomedSpan = zoomSpan(span, middle, 1, this.whole);
  }

  /** Zooms in by a factor below 1, out by one above, around the moment shown if it is visible. */
  step(factor: number): void {
    const { time } = this.session.shown;
    const { from, to } = this.span;
    const about = time >= from && time <= to ? time : (from + to) / 2;
    this.show(zoomSpan(this.span, about, factor, this.whole));
  }

  /** Returns the time at a point of the window; undefined if it is not on the timeline. */
  timeAt(x: number, y: number): number | undefined {
    const box = this.timeline?.getBoundingClientRect();
    if (box === undefined || box.width === 0) return undefined;
    if (
      x < box.left ||
      x > box.right ||
      y < box.top - HIT_DISTANCE ||
      y > box.bottom + HIT_DISTANCE
    )
      return undefined;
    const { from, to } = this.span;
    return Math.round(from + ((x - box.left) / box.width) * (to - from));
  }

  hold = (): void => {
    this.#heldLength = this.#played.to;
  };

  release = (): void => {
    this.#heldLength = 0;
  };

  reset = (): void => {
    this.#zoomedSpan = undefined;
  };

  /** Shows all that was played, or the whole scenario if that is visible already. */
  showAll(): void {
    this.#zoomedSpan = this.#zoomedSpan === undefined ? this.whole : undefined;
  }

  /** Moves the visible part to the moment shown. */
  follow(): void {
    const { time } = this.session.shown;
    const { from, to } = this.span;
    if (this.#zoomedSpan === undefined || (time >= from && time <= to)) return;
    if (this.#heldLength > 0 && this.session.playback.moving) return;
    const begin = time - (to - from) * (time > to ? MARGIN : 1 - MARGIN);
    this.#zoomedSpan = clampSpan({ from: begin, to: begin + to - from }, this.whole);
  }
}

/** The time axis of the views with a row for each server or client. On phones, time runs down. */

import { pastMinute, timeOfDay } from './time-of-day';

/** A part of the run, in microseconds. */
export interface Span {
  from: number;
  to: number;
}

export interface TimeAxis {
  span: Span;
  /** Where the axis begins and ends, in pixels. */
  begin: number;
  end: number;
  vertical: boolean;
}

export const pixelAt = ({ begin, end, span }: TimeAxis, time: number): number =>
  begin + ((time - span.from) / Math.max(1, span.to - span.from)) * (end - begin);

export const timeAt = ({ begin, end, span }: TimeAxis, at: number): number =>
  span.from + ((at - begin) / Math.max(1, end - begin)) * (span.to - span.from);

export interface Tick {
  /** The position on the axis, in pixels. */
  at: number;
  text: string;
}

/** The least distance between two ticks, in pixels. */
const TICK_SPACING = { vertical: 48, horizontal: 90, extraForTimeOfDay: 30 };

/** Returns ticks at round times, at least `room` pixels apart. */
export function ticks(
  axis: TimeAxis,
  room = axis.vertical ? TICK_SPACING.vertical : TICK_SPACING.horizontal,
): Tick[] {
  const { span, vertical } = axis;
  // A recording's labels are times of day, which need more room. Only there does `timeOfDay` return
  // a text.
  const extraRoom = !vertical && timeOfDay(0, 0) ? TICK_SPACING.extraForTimeOfDay : 0;
  const minInterval = Math.max(1, timeAt(axis, room + extraRoom) - timeAt(axis, 0));
  const power = 10 ** Math.floor(Math.log10(minInterval));
  const interval = ([1, 2, 5].find((by) => by * power >= minInterval) ?? 10) * power;
  const digits = Math.max(0, 6 - Math.floor(Math.log10(interval)));

  // Shift the ticks so that a recording's fall on round times of day.
  const shift = pastMinute();
  const first = Math.ceil((span.from + shift) / interval);
  return Array.from(
    { length: Math.floor((span.to + shift) / interval) - first + 1 },
    (_, index) => {
      const time = (first + index) * interval - shift;
      // Phones have no room for `hh:mm:ss`, so drop the hours, and with decimals the minutes too.
      const dropped = digits === 0 ? 'hh:' : 'hh:mm:';
      const ofDay = timeOfDay(time, digits)?.slice(vertical ? dropped.length : 0);
      if (ofDay !== undefined) return { at: pixelAt(axis, time), text: ofDay };
      const seconds = (time / 1_000_000).toFixed(digits);
      return { at: pixelAt(axis, time), text: vertical ? seconds : `${seconds} s` };
    },
  );
}

/** The shortest span that zooming reaches, in microseconds. */
const MIN_SPAN = 200;

/** Makes a span longer or shorter; the time `about` stays at its place. */
export function zoomSpan(span: Span, about: number, factor: number, limits: Span): Span {
  const whole = limits.to - limits.from;
  const length = Math.min(whole, Math.max(MIN_SPAN, (span.to - span.from) * factor));
  const part = (about - span.from) / Math.max(1, span.to - span.from);
  return clampSpan({ from: about - length * part, to: about + length * (1 - part) }, limits);
}

/** Moves a span into the limits. It becomes shorter only if it doesn't fit. */
export function clampSpan(span: Span, limits: Span): Span {
  const length = Math.min(span.to - span.from, limits.to - limits.from);
  const from = Math.min(Math.max(span.from, limits.from), limits.to - length);
  return { from, to: from + length };
}

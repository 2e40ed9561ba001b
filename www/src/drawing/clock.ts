/** A server's own clock beside simulated time, in words. */
import type { ClockView } from '../engine/core';
import { formatDuration } from './format';

/** Returns how far the clock is ahead of simulated time, in microseconds; behind if negative. */
const clockOffset = (clock: ClockView, time: number): number =>
  clock.ahead + Math.trunc(((time - clock.changedAt) * clock.driftPpm) / 1_000_000);

/** Returns `exact`, or how far the clock is off. */
export function clockText(clock: ClockView, time: number): string {
  const off = clockOffset(clock, time);
  if (off === 0) return clock.driftPpm === 0 ? 'exact' : 'exact now';
  return `${formatDuration(Math.abs(off))} ${off > 0 ? 'ahead' : 'behind'}`;
}

export function driftText({ driftPpm }: ClockView): string {
  if (driftPpm === 0) return 'It runs at normal speed.';
  return `It ${driftPpm > 0 ? 'gains' : 'loses'} ${formatDuration(Math.abs(driftPpm))} per second.`;
}

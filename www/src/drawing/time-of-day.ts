/** Converts the times of a real cluster's recording into times of day. */

/**
 * The wall-clock time at time 0 of the open run, in microseconds since 1970. A simulation has none.
 */
let began: number | undefined;

export function setCalendar(timeZero: number | undefined): void {
  began = timeZero;
}

/** How far time 0 lies after a whole minute, in microseconds. */
export const pastMinute = (): number => (began ?? 0) % 60_000_000;

/**
 * Formats a time in this browser's time zone, with `digits` decimals. Returns undefined in a
 * simulation.
 */
export function timeOfDay(time: number, digits: number): string | undefined {
  if (began === undefined) return undefined;
  const us = Math.round(began + time);
  const date = new Date(us / 1000);
  const parts = [date.getHours(), date.getMinutes(), date.getSeconds()];
  const whole = parts.map((part) => String(part).padStart(2, '0')).join(':');
  const fraction = String(us % 1_000_000)
    .padStart(6, '0')
    .slice(0, digits);
  return digits > 0 ? `${whole}.${fraction}` : whole;
}

/**
 * Converts a log's timestamp into the run's time. From feature level 2 on, real servers count from
 * 1970. Such a timestamp is recognized by its size: it is near `began`, and the others are near 0.
 */
export const ofLogTime = (time: number): number =>
  began !== undefined && time > began / 2 ? time - began : time;

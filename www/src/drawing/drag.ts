/**
 * What dragging a message does. Back along its route: delay. Forward: deliver now. Aside: drop. On
 * the timeline: deliver it at that moment.
 */
import type { MessageView } from '../engine/core';
import type { Point, Route } from './geometry';

export type DragEffect =
  | { do: 'nothing' }
  /** `at` is the new time of arrival. Both are in microseconds. */
  | { do: 'delay'; by: number; at: number }
  | { do: 'deliver' }
  | { do: 'drop' }
  | { do: 'duplicate' };

/** This far from its route, a message is dropped, in pixels. */
const DROP_DISTANCE = 44;
/** A shorter movement back along the route does nothing, in pixels. */
const MIN_DISTANCE = 6;
/** This far forward along its route, a message is delivered, in pixels. */
const DELIVER_DISTANCE = 24;
/** The longest delay that a drag can add, in microseconds. */
const MAX_DELAY = 10_000_000;

/**
 * Returns the effect of a drag from one point to another. Half a route back delays by the time of
 * flight; each further half doubles that, so that short drags are exact and long ones delay by
 * seconds.
 */
export function dragEffect(
  message: MessageView,
  route: Route,
  from: Point,
  to: Point,
  duplicate: boolean,
): DragEffect {
  const moved = { x: to.x - from.x, y: to.y - from.y };
  if (duplicate) return { do: 'duplicate' };
  const forward = moved.x * route.direction.x + moved.y * route.direction.y;
  const aside = Math.abs(moved.x * -route.direction.y + moved.y * route.direction.x);
  if (aside > DROP_DISTANCE) return { do: 'drop' };
  if (forward > DELIVER_DISTANCE) return { do: 'deliver' };
  if (-forward < MIN_DISTANCE) return { do: 'nothing' };
  const half = Math.hypot(route.to.x - route.from.x, route.to.y - route.from.y) / 2 || 1;
  const flight = Math.max(1_000, message.arrivesAt - message.sentAt);
  const delay = flight * (2 ** ((-forward - MIN_DISTANCE) / half) - 1);
  // The playground shows tenths of a millisecond.
  const by = Math.min(MAX_DELAY, Math.max(100, Math.round(delay / 100) * 100));
  return { do: 'delay', by, at: message.arrivesAt + by };
}

/**
 * Returns the effect of dropping a message on the timeline. It can arrive later or now, but not in
 * between.
 */
export function timelineDropEffect(message: MessageView, time: number, now: number): DragEffect {
  if (time <= now) return { do: 'nothing' };
  const by = time - message.arrivesAt;
  return by > 0 ? { do: 'delay', by, at: time } : { do: 'deliver' };
}

/** Returns how far a message has traveled, from 0 (just sent) to 1 (arrived). */
export const flightProgress = (time: number, sentAt: number, arrivesAt: number): number =>
  Math.max(0, Math.min(1, (time - sentAt) / Math.max(1, arrivesAt - sentAt)));

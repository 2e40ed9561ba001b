/** Where messages are on the stage, and which one is at a point. */
import type { MessageView } from '../engine/core';
import { flightProgress } from './drag';
import { hasStopped, type Point, pointOnRoute, type Route } from './geometry';

export interface PlacedMessage {
  message: MessageView;
  route: Route;
  at: Point;
}

/**
 * Places the messages at `time`. Leaves out those that have stopped at a cut, and those from or to
 * a client that is not drawn.
 */
export function placeMessages(
  messages: readonly MessageView[],
  routeOf: (message: MessageView) => Route | undefined,
  time: number,
): PlacedMessage[] {
  return messages.flatMap((message) => {
    const route = routeOf(message);
    const progress = flightProgress(time, message.sentAt, message.arrivesAt);
    if (route === undefined || hasStopped(route, progress)) return [];
    return { message, route, at: pointOnRoute(route, progress) };
  });
}

/**
 * Returns the nearest message within a distance. In a tie it is the last one, which is drawn on
 * top.
 */
export function nearestMessage(
  placed: readonly PlacedMessage[],
  to: Point,
  within: number,
): MessageView | undefined {
  let found: MessageView | undefined;
  let shortest = within;
  for (const { message, at } of placed) {
    const distance = Math.hypot(at.x - to.x, at.y - to.y);
    if (distance <= shortest) {
      found = message;
      shortest = distance;
    }
  }
  return found;
}

/**
 * How far along its link a message is drawn during a walkthrough. A message that a step is about
 * stops at a readable place, and the others on its link make room so that their order stays true.
 */
import type { MessageState, MessageView } from '../engine/core';
import { flightProgress } from './drag';

/** Where a step shows a message, from 0 at its sender to 1 at its receiver. */
export const RESTS_AT: Record<MessageState, number> = {
  unsent: 0.2,
  inFlight: 0.5,
  blocked: 0.5,
  lost: 0.5,
  arrived: 0.7,
};

/** A period in which a message stands still for a step. */
export interface Stop {
  from: number;
  until: number;
  state: MessageState;
}

/** A message with its stops, in the order of time. */
export interface Journey {
  view: MessageView;
  stops: readonly Stop[];
}

/** Returns how far a message has come. Between its stops, it moves at a constant speed. */
function progressOf({ view, stops }: Journey, time: number): number {
  let [since, start] = [view.sentAt, 0];
  for (const { from, until, state } of stops) {
    const place = RESTS_AT[state];
    if (time < from) return start + (place - start) * flightProgress(time, since, from);
    if (time <= until) return place;
    [since, start] = [until, place];
  }
  return start + (1 - start) * flightProgress(time, since, view.arrivesAt);
}

/** Tells whether `a` is sent before `b` over the same link, and also arrives first. */
const precedes = (a: MessageView, b: MessageView): boolean =>
  a.from === b.from && a.to === b.to && a.id < b.id && a.arrivesAt <= b.arrivesAt;

/** Returns the progress of each message by its id. */
export function progressInOrder(journeys: readonly Journey[], time: number): Map<number, number> {
  const progress = new Map(journeys.map((journey) => [journey.view.id, progressOf(journey, time)]));
  const isResting = ({ stops }: Journey): boolean =>
    stops.some(({ from, until }) => from <= time && time <= until);
  // Resting messages come last, so that no other pushes them from their places.
  const stopping = journeys
    .filter(({ stops }) => stops.length > 0)
    .sort((a, b) => Number(isResting(a)) - Number(isResting(b)));

  for (const journey of stopping) {
    const place = progressOf(journey, time);
    progress.set(journey.view.id, place);
    // Squeeze the others into the ends of the link. Squaring leaves a gap for the chip, which
    // closes smoothly as the chip nears an end.
    for (const { view } of journeys) {
      const own = progress.get(view.id) ?? 0;
      if (precedes(view, journey.view)) progress.set(view.id, 1 - (1 - own) * (1 - place) ** 2);
      else if (precedes(journey.view, view)) progress.set(view.id, own * place ** 2);
    }
  }
  return progress;
}

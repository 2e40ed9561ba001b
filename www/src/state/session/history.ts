/** The events and markers that the playground has received. A frame contains only new ones. */
import type { EventKind, EventView, Frame, Marker } from '../../engine/core';

/** The most events that the playground keeps. The core has them all. */
const MAX_EVENTS = 3_000;

export interface History {
  /** Events until the moment shown. */
  readonly past: readonly EventView[];
  /** Known events after it: the run was already shown up to there. */
  readonly future: readonly EventView[];
}

export const EMPTY_HISTORY: History = { past: [], future: [] };

/** Merges a frame's events into the history, and divides it at the frame's moment. */
export function updateHistory(before: History, frame: Frame): History {
  const known = withoutReplacedFuture(before, frame);
  const first = frame.events[0];
  if (!frame.eventsReplaced) {
    const last = frame.events.at(-1);
    if (last === undefined) return known;
    const past = [...known.past, ...frame.events].slice(-MAX_EVENTS);
    return { past, future: known.future.filter((event) => event.id > last.id) };
  }

  const knownEvents = [...known.past, ...known.future];
  const oldest = knownEvents[0];
  // If the known events don't adjoin the frame's, start anew, so that the list has no gap.
  if (first === undefined || oldest === undefined || oldest.step > frame.step + 1) {
    const future = frame.step === 0 ? knownEvents : [];
    return { past: frame.events, future };
  }

  const newest = knownEvents.at(-1);
  const joined = newest !== undefined && newest.step >= first.step;
  const earlier = joined ? knownEvents.filter((event) => event.id < first.id) : [];
  const future = knownEvents.filter((event) => event.step > frame.step);
  return { past: [...earlier, ...frame.events].slice(-MAX_EVENTS), future };
}

/**
 * Drops the events beyond the frame's last step, because an action in the past replaces everything
 * after it.
 */
function withoutReplacedFuture(known: History, frame: Frame): History {
  const last = known.future.at(-1);
  if (last === undefined || last.step <= frame.headStep) return known;
  const future = known.future.filter((event) => event.step <= frame.headStep);
  return { past: known.past, future };
}

export function updateMarkers(known: readonly Marker[], frame: Frame): readonly Marker[] {
  if (frame.markersReplaced) return frame.markers;
  return frame.markers.length === 0 ? known : [...known, ...frame.markers];
}

/** The importance of each weight of events. Those of the weight `story` are the key events. */
const RANK = { story: 2, detail: 1, trace: 0 } as const;

/** The kinds of events that the caption shows while time runs, besides key events. */
const ALSO_SHOWN: ReadonlySet<string> = new Set<EventKind>([
  'asks',
  'committed',
  'answered',
  'connection',
]);

/** The kinds of events that follow from a more informative event of the same step. */
const CONSEQUENCES: readonly string[] = ['alert', 'recovered', 'restarted'] satisfies EventKind[];
/**
 * The kinds of events that a rule decides. They say more than the message or the new term before
 * them.
 */
const DECISIONS: ReadonlySet<string> = new Set<EventKind>([
  'pre-vote-granted',
  'pre-vote-refused',
  'vote-granted',
  'vote-refused',
  'appended',
  'append-rejected',
  'commit-learned',
  'snapshot-received',
  'snapshot-ignored',
]);

/** Ranks the events of one step that have the same weight. */
function tieBreakRank({ kind }: EventView): number {
  if (CONSEQUENCES.includes(kind)) return CONSEQUENCES.indexOf(kind);
  return CONSEQUENCES.length + (DECISIONS.has(kind) ? 1 : 0);
}

/**
 * Returns the most important event of the step shown, or the last important one if time has run
 * here. A fault that concerns several servers matters more than what each of them does in the same
 * step.
 */
export function currentEvent(history: History, hasRun: boolean): EventView | undefined {
  const event = importantEvent(history, hasRun);
  const fault = history.past.findLast(
    ({ step, place, weight }) => step === event?.step && place === 'world' && weight === 'story',
  );
  return fault ?? event;
}

/**
 * Whether the drawing has moved on from an event. A client shows its own request, so what it did is
 * outdated by whatever follows. What a server did is outdated when it does the same again: it
 * commits the next entry.
 */
export function isOutdated(event: EventView, { past }: History): boolean {
  if (event.place.startsWith('c')) return true;
  const last = past.findLast(({ place, kind }) => place === event.place && kind === event.kind);
  return last !== undefined && last.step > event.step;
}

function importantEvent(history: History, hasRun: boolean): EventView | undefined {
  const isShown = ({ weight, kind }: EventView): boolean =>
    weight === 'story' || ALSO_SHOWN.has(kind);
  const last = hasRun ? history.past.findLast(isShown) : undefined;
  const step = (last ?? history.past.at(-1))?.step;
  const candidates = history.past.filter(
    (event) => event.step === step && (last === undefined || isShown(event)),
  );
  return candidates.reduce<EventView | undefined>((best, event) => {
    if (best === undefined) return event;
    const rankDifference =
      RANK[event.weight] - RANK[best.weight] || tieBreakRank(event) - tieBreakRank(best);
    // Among equals, the last event wins while time runs, and the first wins after a single step.
    return rankDifference > 0 || (rankDifference === 0 && last !== undefined) ? event : best;
  }, undefined);
}

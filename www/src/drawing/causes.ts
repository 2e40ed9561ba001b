/** Shortens the chain of causes that the panel "Why?" shows for an event. */
import type { CauseView, EventKind, EventView, WhyView } from '../engine/core';
import { hasKind } from '../engine/event-kinds';

/** A row that stands for a cause and its earlier repetitions. */
export interface CauseRow {
  /** The newest of them. */
  cause: CauseView;
  times: number;
  /** When the oldest happened. */
  since: number;
}

/**
 * The longest cycle that is folded. An election that is tried again takes about this many causes
 * each time.
 */
const MAX_CYCLE_LENGTH = 8;

/**
 * Folds a repeated cause into one row, and a repeated cycle into one row for each of its causes.
 */
export function foldRepetitions(causes: readonly CauseView[]): CauseRow[] {
  const rows: CauseRow[] = [];
  for (let start = 0; start < causes.length;) {
    const { length, times } = longestRepetition(causes, start);
    const lastCycleStart = start + (times - 1) * length;
    for (const [offset, cause] of causes.slice(start, start + length).entries())
      rows.push({ cause, times, since: causes[lastCycleStart + offset]?.time ?? cause.time });
    start = lastCycleStart + length;
  }
  return rows;
}

/** Finds the cycle that begins at `at` and saves the most rows. */
function longestRepetition(
  causes: readonly CauseView[],
  at: number,
): { length: number; times: number } {
  let best = { length: 1, times: 1 };
  for (let length = 1; length <= MAX_CYCLE_LENGTH; length += 1) {
    let end = at + length;
    while (end < causes.length && causes[end]?.short === causes[end - length]?.short) end += 1;
    const times = Math.floor((end - at) / length);
    if (length * (times - 1) > best.length * (best.times - 1)) best = { length, times };
  }
  return best;
}

const FAULTS: ReadonlySet<string> = new Set<EventKind>([
  'crashed',
  'killed',
  'shut-down',
  'stopped',
  'start-failed',
  'paused',
  'cut',
  'dropped',
  'delayed',
]);

/**
 * Tells whether an event began a fault. A hung disk, a throttle and a stalled connection share
 * their kinds with harmless events, so they count only if the core traces a silence back to them.
 */
export const isFault = (event: EventView, causedSilence: boolean): boolean =>
  FAULTS.has(event.kind) ||
  (causedSilence && hasKind(event, 'disk', 'server-slowed', 'message-stuck'));

/**
 * Returns the causes back to a leader's regular heartbeat. Older ones are left out: a fault among
 * them only led to that leader's election, and the cluster has worked since.
 */
export function recentCauses({ causes }: WhyView): readonly CauseView[] {
  const heartbeat = causes.findIndex(
    ({ events, leadsTo }) =>
      events.some((event) => hasKind(event, 'leader')) &&
      leadsTo.some(({ kind }) => kind === 'timer'),
  );
  return heartbeat < 0 ? causes : causes.slice(0, heartbeat);
}

/**
 * Returns the steps at which a server fell silent, and which lie further back than the answer goes.
 */
export function silencesBeyond(why: WhyView): number[] {
  const oldest = why.causes.at(-1)?.step ?? why.event.step;
  const reasons = [...why.reasons, ...recentCauses(why).flatMap((cause) => cause.leadsTo)];
  const beyond = reasons.filter(({ kind, cause }) => kind === 'silence' && cause < oldest);
  return [...new Set(beyond.map(({ cause }) => cause))].sort((a, b) => b - a);
}

/**
 * Cuts the chain at the oldest fault. In a busy cluster, it would go on to whichever command last
 * set a timer.
 */
export function sinceFault(why: WhyView, faults: readonly EventView[]): WhyView {
  const oldest = why.causes.findIndex(({ step }) => step === faults.at(-1)?.step);
  return oldest < 0 ? why : { ...why, causes: why.causes.slice(0, oldest + 1), more: false };
}

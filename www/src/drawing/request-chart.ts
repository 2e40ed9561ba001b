/**
 * The layout of the view Requests: a row per client, and a bar per request from its start to its
 * answer.
 */
import type { ContradictionView, OperationView, RequestLabel } from '../engine/core';
import { formatDuration, formatTime, shorten } from './format';
import { pixelAt, type Span, type TimeAxis } from './time-axis';

/** The sizes of a request's bar, in pixels. */
const BAR = { thickness: 26, verticalThickness: 22, minSpacing: 4, padding: 6 };
/** The room for labels above the first row and after the end of the axis, in pixels. */
const LABEL_ROOM = 36;
/** The gap between a label and what follows it, in pixels. */
const LABEL_GAP = { nextRow: 7, nextBar: 8, nowLine: 7 };
/**
 * By what factor a fitted span exceeds its requests, and where in it they begin or end, from 0 to
 * 1.
 */
const FIT = { headroom: 1.08, oldestAt: 0.04, newestAt: 0.94 };
const MAX_VALUE_LETTERS = 16;

export interface LabeledRequest extends OperationView {
  label: RequestLabel;
}

/**
 * The factor by which the visible span may be too long before it is fitted again. Its length is a
 * power of `STEP`.
 */
const SLACK = 1.25;
const STEP = 1.12;
/** The shortest span that is shown, in microseconds. */
const MIN_LENGTH = 20_000;

/**
 * Returns the time span that shows the newest `maxRequests` requests. Its length changes in steps,
 * so that it seldom changes while time runs.
 */
export function fitRequests(
  requests: readonly LabeledRequest[],
  time: number,
  maxRequests: number,
  shown: Span,
): Span | undefined {
  const past = requests.filter(({ began }) => began <= time);
  // Back at a moment that is visible, later requests stay where they are.
  if (past.length < requests.length && time >= shown.from && time <= shown.to) return shown;

  const newest = past.slice(-maxRequests);
  const first = newest[0]?.began;
  if (first === undefined) return undefined;
  const last = Math.max(...newest.map(({ ended }) => Math.min(ended ?? time, time)));
  // Long after the last request, the span stays as it is, and the moment shown lies beyond it.
  const end = Math.min(time, last + (last - first) / 2 + MIN_LENGTH);

  const needed = Math.max(MIN_LENGTH, (end - first) * FIT.headroom);
  const shownLength = shown.to - shown.from;
  const length =
    shownLength >= needed && shownLength <= needed * SLACK
      ? shownLength
      : STEP ** Math.ceil(Math.log(needed) / Math.log(STEP));
  const from =
    past.length > maxRequests ? end - length * FIT.newestAt : first - length * FIT.oldestAt;
  return { from, to: from + length };
}

export interface Bar {
  operation: LabeledRequest;
  /** Where the bar begins on the time axis. All positions are in pixels. */
  begin: number;
  /** Where the bar ends, which is beyond the axis if there is no answer yet. */
  end: number;
  /** The position of the bar's middle, perpendicular to the time axis. */
  across: number;
}

/** A request and its answer, as far as there is room. */
export interface Label {
  operation: LabeledRequest;
  text: string;
  /**
   * Where the label begins on the time axis, or where it ends if `ends` is set. `across` is the
   * middle of its bar.
   */
  along: number;
  across: number;
  ends: boolean;
}

export interface Row {
  client: number;
  across: number;
}

export interface RequestChart {
  rows: Row[];
  bars: Bar[];
  labels: Label[];
  /** The thickness of a bar across the time axis, in pixels. */
  thickness: number;
  gap: number;
  /** The position of the last lane across the time axis. Lanes are `gap` apart. */
  breadth: number;
  /**
   * The order that explains the answers, through the moments at which the requests may have taken
   * effect.
   */
  order: { operation: LabeledRequest; along: number; across: number }[];
}

/** The least distance between rows, in pixels. */
const MIN_GAP = 14;
const MAX_GAP = 150;
/** The distances between rows that labels need to stand above the bars, and inside them. */
const GAP_FOR_LABELS = 46;
const GAP_FOR_INNER_LABELS = 24;
const LETTER_WIDTH = 6.9;
/** The width of a letter on phones. */
const SMALL_LETTER_WIDTH = 6.1;
const LINE_HEIGHT = 16;
/** The least length of a bar, so that a short request is still visible. */
const MIN_BAR = 7;

/**
 * Lays out the chart. `first` and `last` are where the outermost rows may be, `now` is the moment
 * shown.
 */
export function layoutRequests(
  operations: readonly LabeledRequest[],
  axis: TimeAxis,
  { first, last }: { first: number; last: number },
  now: number,
): RequestChart {
  const clients = [...new Set(operations.map(({ client }) => client))].sort((a, b) => a - b);
  const lanes = assignLanes(operations);
  const laneCounts = clients.map((client) =>
    operations.reduce(
      (most, operation) =>
        operation.client === client ? Math.max(most, (lanes.get(operation) ?? 0) + 1) : most,
      1,
    ),
  );
  const totalLanes = laneCounts.reduce((sum, count) => sum + count, 0);

  const gapWithin = (length: number): number =>
    Math.min(MAX_GAP, Math.max(MIN_GAP, length / Math.max(1, totalLanes - 1)));
  // Without labels above the bars, the rows begin earlier.
  const begin =
    gapWithin(last - first) < GAP_FOR_LABELS && !axis.vertical ? first - LABEL_ROOM : first;
  const gap = gapWithin(last - begin);
  const top = Math.max(begin, (begin + last - gap * (totalLanes - 1)) / 2);
  const fullThickness = axis.vertical ? BAR.verticalThickness : BAR.thickness;
  const thickness =
    gap < GAP_FOR_LABELS ? Math.min(BAR.thickness, gap - BAR.minSpacing) : fullThickness;

  const starts = new Map<number, number>();
  const rows: Row[] = [];
  let lane = 0;
  clients.forEach((client, index) => {
    const count = laneCounts[index] ?? 1;
    starts.set(client, top + lane * gap);
    rows.push({ client, across: top + (lane + (count - 1) / 2) * gap });
    lane += count;
  });

  /**
   * How far bars are laid out beyond the axis, because the drawing may be panned before its next
   * layout.
   */
  const margin = (axis.end - axis.begin) / 2;
  const farEnd = axis.end + margin;
  const bars = operations.map((operation): Bar => {
    const { began, ended, client } = operation;
    const begin = pixelAt(axis, began);
    return {
      operation,
      begin,
      end: ended === undefined ? farEnd : Math.max(begin + MIN_BAR, pixelAt(axis, ended)),
      across: (starts.get(client) ?? 0) + (lanes.get(operation) ?? 0) * gap,
    };
  });
  const visibleBars = bars.filter((bar) => bar.end >= axis.begin - margin && bar.begin <= farEnd);
  return {
    rows,
    bars: visibleBars,
    labels: [...new Set(visibleBars.map(({ across }) => across))].flatMap((across) => {
      const row = visibleBars.filter((bar) => bar.across === across);
      return axis.vertical
        ? labelsBeside(row, gap - thickness - LABEL_GAP.nextRow)
        : labelsAlong(row, axis, gap, pixelAt(axis, now));
    }),
    thickness,
    gap,
    breadth: top + (totalLanes - 1) * gap,
    order: linearizationPoints(bars, axis),
  };
}

/**
 * Gives each request a lane in its client's row, so that overlapping requests stand below each
 * other.
 */
function assignLanes(operations: readonly LabeledRequest[]): Map<LabeledRequest, number> {
  const lanes = new Map<LabeledRequest, number>();
  const laneEndsByClient = new Map<number, number[]>();
  for (const operation of operations) {
    const laneEnds = laneEndsByClient.get(operation.client) ?? [];
    laneEndsByClient.set(operation.client, laneEnds);
    const free = laneEnds.findIndex((end) => end <= operation.began);
    const lane = free === -1 ? laneEnds.length : free;
    laneEnds[lane] = operation.ended ?? Number.POSITIVE_INFINITY;
    lanes.set(operation, lane);
  }
  return lanes;
}

/** Returns the longest label that fits: the full one, the one without the value, or none. */
function fittingLabel(operation: LabeledRequest, letters: number): string {
  return (
    [operation.label.full, operation.label.short].find(({ length }) => length <= letters) ?? ''
  );
}

/** Places a row's labels for a vertical time axis: right of the bars, one below the other. */
function labelsBeside(row: readonly Bar[], room: number): Label[] {
  const labels: Label[] = [];
  for (const { operation, begin: along, across } of row) {
    if (along < (labels.at(-1)?.along ?? Number.NEGATIVE_INFINITY) + LINE_HEIGHT) continue;
    const text = fittingLabel(operation, room / SMALL_LETTER_WIDTH);
    if (text) labels.push({ operation, text, along, across, ends: false });
  }
  return labels;
}

/**
 * Places a row's labels above its bars, or in them if the rows are close. The newest have priority.
 */
function labelsAlong(row: readonly Bar[], axis: TimeAxis, gap: number, now: number): Label[] {
  if (gap < GAP_FOR_INNER_LABELS) return [];

  const inside = gap < GAP_FOR_LABELS;
  const labels: Label[] = [];
  /** Where the next bar or its label begins. */
  let occupiedFrom = axis.end + LABEL_ROOM;
  for (const { operation, begin, end, across } of row.toReversed()) {
    const from = Math.max(begin, axis.begin) + (inside ? BAR.padding : 0);
    // End the label before the line of the moment shown, which would otherwise cross it.
    const nowLine = begin < now ? now : Number.POSITIVE_INFINITY;
    const freeUntil = Math.min(occupiedFrom - LABEL_GAP.nextBar, nowLine - LABEL_GAP.nowLine);
    const until = inside ? Math.min(freeUntil, end - BAR.padding) : freeUntil;

    const fullWidth = operation.label.full.length * LETTER_WIDTH;
    const isNewestShown = occupiedFrom > Math.min(nowLine, axis.end);
    const overflowsRight = from + fullWidth > until;
    const fitsLeftward = end >= axis.begin + fullWidth;
    if (!inside && isNewestShown && overflowsRight && fitsLeftward) {
      // Keep the newest label whole: align it right, at the expense of older labels.
      const along = Math.min(end, until);
      labels.push({ operation, text: operation.label.full, along, across, ends: true });
      occupiedFrom = along - fullWidth;
    } else {
      const text = fittingLabel(operation, (until - from) / LETTER_WIDTH);
      if (text) labels.push({ operation, text, along: from, across, ends: false });
      occupiedFrom = Math.min(occupiedFrom, begin);
    }
  }
  return labels;
}

/**
 * Returns a linearization point for each request, in the order that the check has found.
 *
 * The point is when a server sent the answer, clamped to the times that keep the order: if a first
 * answer was lost, the request took effect before the second one was sent. Without any answer, it
 * is the middle of those times, which is easiest to see.
 */
function linearizationPoints(bars: readonly Bar[], axis: TimeAxis): RequestChart['order'] {
  const ordered = bars
    .filter(({ operation }) => operation.point !== undefined)
    .sort((a, b) => compareByLinearization(a.operation, b.operation));
  const deadlines = effectDeadlines(ordered);

  let previousTime = 0;
  return ordered.map(({ operation, across }, index) => {
    const { began, sent: answerSent } = operation;
    const earliest = Math.max(previousTime, began);
    const latest = Math.max(earliest, deadlines[index] ?? earliest);
    const time =
      answerSent === undefined
        ? (earliest + latest) / 2
        : Math.min(latest, Math.max(earliest, answerSent));
    previousTime = time;
    return { operation, along: pixelAt(axis, time), across };
  });
}

/** Compares by the answer before which each request took effect, and then by rank in the order. */
function compareByLinearization(a: LabeledRequest, b: LabeledRequest): number {
  return (a.pointId ?? 0) - (b.pointId ?? 0) || (a.place ?? 0) - (b.place ?? 0);
}

/**
 * Returns by when each request must have taken effect: before it or any later one in the order
 * ended. For a request without an end, the time that the check has found counts.
 */
function effectDeadlines(ordered: readonly Bar[]): number[] {
  const deadlines: number[] = [];
  let deadline = Number.POSITIVE_INFINITY;
  for (const { operation } of ordered.toReversed()) {
    deadline = Math.min(deadline, operation.ended ?? operation.point ?? deadline);
    deadlines.unshift(deadline);
  }
  return deadlines;
}

export interface Reason {
  /** The contradicted request, and the one before it that it ignores. */
  wrong: LabeledRequest;
  before: LabeledRequest | undefined;
  text: string;
}

/**
 * Says why the answers contradict each other, in a few words: `asked 28 ms after blue was written`.
 */
export function contradictionReason(
  contradiction: ContradictionView,
  operations: readonly LabeledRequest[],
): Reason | undefined {
  const members = operations.filter(({ id }) => contradiction.operations.includes(id));
  const wrong = members.findLast(({ fate }) => fate === 'contradicted');
  if (wrong === undefined) return undefined;
  const before = members
    .filter(({ ended }) => ended !== undefined && ended <= wrong.began)
    .sort((a, b) => (b.ended ?? 0) - (a.ended ?? 0))[0];
  if (before?.ended === undefined) return { wrong, before: undefined, text: contradiction.why };
  const value = before.label.value ?? undefined;
  const what = value === undefined ? before.label.full : shorten(value, MAX_VALUE_LETTERS);
  const access = before.writes ? 'was written' : 'was read';
  const done = value === undefined ? 'was answered' : access;
  const after = formatDuration(wrong.began - before.ended);
  return { wrong, before, text: `asked ${after} after ${what} ${done}` };
}

const OUTCOMES: Record<LabeledRequest['fate'], string> = {
  inFlight: 'No answer yet',
  explained: 'This answer fits the order found',
  unknown: 'No answer came, so it may still take effect, or never',
  notApplied: 'It did not take effect',
  maybeStale: 'A stale read may find an old value, so this answer is not checked',
  answered: 'The log gives it its place in the order',
  undecided: 'The check gave up before it reached this answer',
  contradicted: 'No order of the requests explains this answer',
};

export const outcomeText = (operation: LabeledRequest): string => OUTCOMES[operation.fate];

/**
 * Describes a request for tips: `c1 asked at 0.350 s: SET color red. Answered after 21 ms: OK. …`
 */
export function requestText(request: LabeledRequest): string {
  const answer =
    request.ended === undefined
      ? ''
      : ` Answered after ${formatDuration(request.ended - request.began)}: ${request.answer ?? 'unknown'}.`;
  return `c${request.client} asked at ${formatTime(request.began)}: ${request.text}.${answer} ${outcomeText(request)}.`;
}

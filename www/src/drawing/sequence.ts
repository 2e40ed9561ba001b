/** The layout of the sequence diagram: a row for each client and server, along which time runs. */
import type { ReasonView, WindowView } from '../engine/core';
import { pixelAt, type Span, type TimeAxis } from './time-axis';

export interface DiagramLayout extends TimeAxis {
  width: number;
  height: number;
  /** The position of each lane; undefined if it is hidden. */
  lanes: readonly (number | undefined)[];
  /** Where the lines that cross all lanes begin and end. */
  first: number;
  last: number;
  /** The thickness of a server's band. */
  band: number;
  /**
   * How many lanes are servers. They come first in the view, and after the clients in the drawing.
   */
  servers: number;
}

export interface DiagramSize {
  width: number;
  height: number;
  vertical: boolean;
}

const MAX_BAND = 26;
const MAX_GAP = 150;
/** The height in pixels below which the rows get smaller margins. */
const FLAT = 280;
/** The margins before the first lane and after the last one, in pixels. */
const LANE_MARGINS = {
  vertical: { before: 66, after: 38 },
  flat: { before: 82, after: 58 },
  normal: { before: 112, after: 88 },
};
/** The margins at both ends of the time axis, in pixels. */
const TIME_MARGINS = { vertical: { before: 60, after: 24 }, normal: { before: 104, after: 40 } };
/** How far the grid reaches beyond the outer lanes, in pixels. */
const OVERHANG = { before: 30, after: 34, afterIfVertical: 24 };
/** The share of the distance between two lanes that a band takes. */
const BAND_SHARE = 0.55;
/** The number by which the core says that a message was lost. */
export const FATE_LOST = 1;

export function layoutDiagram(
  { width, height, vertical }: DiagramSize,
  span: Span,
  view: Pick<WindowView, 'lanes' | 'servers'>,
  hidden: ReadonlySet<number>,
): DiagramLayout {
  const allLanes = view.lanes.map((_, lane) => lane);
  const shown = [...allLanes.slice(view.servers), ...allLanes.slice(0, view.servers)].filter(
    (lane) => !hidden.has(lane),
  );

  const { before, after } = LANE_MARGINS.normal;
  const isFlat = height < Math.max(FLAT, before + after + MAX_BAND * (shown.length - 1));
  const rowMargins = isFlat ? LANE_MARGINS.flat : LANE_MARGINS.normal;
  const laneMargins = vertical ? LANE_MARGINS.vertical : rowMargins;
  const timeMargins = vertical ? TIME_MARGINS.vertical : TIME_MARGINS.normal;
  const top = laneMargins.before;
  const bottom = (vertical ? width : height) - laneMargins.after;

  // A sheet can leave less room than the margins take.
  const room = Math.max(1, bottom - top);
  const gap = Math.min(MAX_GAP, room / Math.max(1, shown.length - 1));
  const start = vertical ? top : top + (bottom - top - gap * (shown.length - 1)) / 2;

  const lanes: (number | undefined)[] = allLanes.map(() => undefined);
  shown.forEach((lane, at) => {
    lanes[lane] = start + gap * at;
  });
  const lastLane = start + gap * (shown.length - 1);

  return {
    width,
    height,
    vertical,
    begin: timeMargins.before,
    end: (vertical ? height : width) - timeMargins.after,
    span,
    lanes,
    first: start - OVERHANG.before,
    last: lastLane + (vertical ? OVERHANG.afterIfVertical : OVERHANG.after),
    band: Math.min(MAX_BAND, gap * BAND_SHARE),
    servers: view.servers,
  };
}

export interface Point {
  x: number;
  y: number;
}

export function pointAt(layout: DiagramLayout, time: number, across: number): Point {
  const at = pixelAt(layout, time);
  return layout.vertical ? { x: across, y: at } : { x: at, y: across };
}

/** What is under the pointer: an index into the arrows or marks of the view. */
export type Hit = { arrow: number } | { mark: number };

const HIT_RADIUS = 9;

/**
 * Returns a mark's position across the lanes: on its server's lane, or above all lanes for the
 * network.
 */
export const markAcross = (layout: DiagramLayout, lane: number): number | undefined =>
  lane < 0 ? layout.first : layout.lanes[lane];

/** Returns the nearest mark, or else the nearest arrow. */
export function hitTest(layout: DiagramLayout, view: WindowView, pointer: Point): Hit | undefined {
  let best: Hit | undefined;
  let nearest = HIT_RADIUS;
  const { marks, arrows } = view;

  for (let index = 0; index < marks.id.length; index += 1) {
    const across = markAcross(layout, marks.lane[index] ?? -1);
    if (across === undefined) continue;
    const where = pointAt(layout, marks.time[index] ?? 0, across);
    const distance = Math.hypot(where.x - pointer.x, where.y - pointer.y);
    // Favor important marks, whose weight is higher, because they are drawn on top.
    const weighted = distance - (marks.weight[index] ?? 0);
    if (weighted < nearest) {
      nearest = weighted;
      best = { mark: index };
    }
  }
  if (best !== undefined) return best;

  for (let index = 0; index < arrows.id.length; index += 1) {
    const ends = arrowEnds(layout, view, index);
    if (ends === undefined) continue;
    const distance = distanceToLine(pointer, ends.from, ends.to);
    if (distance < nearest) {
      nearest = distance;
      best = { arrow: index };
    }
  }
  return best;
}

/**
 * Returns an arrow's ends, on the edges of two bands, or undefined if one of its lanes is hidden.
 */
export function arrowEnds(
  layout: DiagramLayout,
  { arrows }: WindowView,
  index: number,
): { from: Point; to: Point } | undefined {
  const sender = arrows.from[index] ?? -1;
  const receiver = arrows.to[index] ?? -1;
  const from = layout.lanes[sender];
  const to = layout.lanes[receiver];
  if (from === undefined || to === undefined) return undefined;
  const direction = Math.sign(to - from);
  const lost = arrows.fate[index] === FATE_LOST;
  const sentAt = arrows.sentAt[index] ?? 0;
  const endedAt = arrows.endedAt[index] ?? 0;
  // A message that is lost as soon as it is sent ends on its way.
  const lostAt = sentAt === endedAt ? (from + to) / 2 : to;
  const end = lost ? lostAt : to - direction * halfBand(layout, receiver);
  return {
    from: pointAt(layout, sentAt, from + direction * halfBand(layout, sender)),
    to: pointAt(layout, endedAt, end),
  };
}

/**
 * Returns the line from a cause to its effect. Within one lane, it follows the band's edge, which
 * has no text.
 */
export function reasonEnds(
  layout: DiagramLayout,
  view: WindowView,
  reason: ReasonView,
): { from: Point; to: Point } | undefined {
  const toLane = view.lanes.indexOf(reason.to);
  const causeLane = view.lanes.indexOf(reason.from);
  const fromLane = layout.lanes[causeLane] === undefined ? toLane : causeLane;
  const from = layout.lanes[fromLane];
  const to = layout.lanes[toLane];
  if (from === undefined || to === undefined) return undefined;
  const direction = Math.sign(to - from);
  return {
    from: pointAt(layout, reason.since, from + (direction || 1) * halfBand(layout, fromLane)),
    to: pointAt(layout, reason.until, to + (-direction || 1) * halfBand(layout, toLane)),
  };
}

const halfBand = (layout: DiagramLayout, lane: number): number =>
  lane < layout.servers ? layout.band / 2 : 0;

function distanceToLine(at: Point, from: Point, to: Point): number {
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const squaredLength = dx * dx + dy * dy || 1;
  const part = Math.max(
    0,
    Math.min(1, ((at.x - from.x) * dx + (at.y - from.y) * dy) / squaredLength),
  );
  return Math.hypot(from.x + dx * part - at.x, from.y + dy * part - at.y);
}

/**
 * Where the sides of a partition have their labels and their dividing line. The core says what each
 * can do.
 */
import type { StageSide } from '../engine/core';
import {
  around,
  type Box,
  distanceToBox,
  overlap,
  type Point,
  type Route,
  type StageLayout,
} from './geometry';
import { noteBoxes } from './notes';

/**
 * The label of one side. Its `box` extends that side's colored area if the label does not fit
 * inside.
 */
export interface GroupLabel {
  lines: readonly string[];
  box: Box;
}

/** The height of a label's line. All sizes here are in pixels. */
const LINE_HEIGHT = 20;
const HALF_MESSAGE = 11;
/** The distance between two places that are tried. */
const PITCH = 8;
const PADDING = 6;
/** The room for the ring of a selected server, or its alert. */
const AROUND_SERVER = 12;
/** The box around a server's crown and badge. Its heights count from the server's circle. */
const CROWN_BOX = { side: 28, above: 26, aboveIfNarrow: 18, below: 12 };
const CLIENT_CLEARANCE = { side: 60, above: 70, below: 80 };

/**
 * The penalty for each flaw of a place, as pixels of extra distance from the middle of the group.
 */
const COSTS = { line: 4000, link: 2000, cutLink: 800, foreign: 700, outside: 50, shortened: 60 };

/** How far the dividing line reaches beyond the ring, in radii of a server. */
const LINE_OVERHANG = 0.9;

export type Line = readonly [Point, Point];

/**
 * Tries a grid of places for each group's label, and takes the cheapest. Each label adjoins the
 * area of its group, beside the routes of messages. A label is undefined if it would cover a server
 * or a client everywhere. Little is lost then, because the area's color also shows what the group
 * can do.
 */
export function placeGroupLabels(
  groups: readonly StageSide[],
  stage: StageLayout,
  room: Box,
  narrow: boolean,
): (GroupLabel | undefined)[] {
  const { nodes, clients, radius } = stage;
  const { side, above, below } = stage.clientRoom;
  const divider = dividingLine(groups, stage);
  /** The estimated width of a letter. */
  const letterWidth = narrow ? 6.2 : 7;
  const crown = radius + (narrow ? CROWN_BOX.aboveIfNarrow : CROWN_BOX.above);

  const obstacles: Box[] = [
    // Crowns and badges.
    ...nodes.map((at) => around(at, CROWN_BOX.side, crown, radius + CROWN_BOX.below)),
    ...noteBoxes(stage),
    ...stage.caches,
    // Closer to a client, a label would read as what that client can do.
    ...clients.map((at) =>
      stage.clientSize === 'card'
        ? around(at, side, above, below + PADDING)
        : around(at, CLIENT_CLEARANCE.side, CLIENT_CLEARANCE.above, CLIENT_CLEARANCE.below),
    ),
  ];

  const placesOf = ({ servers }: StageSide): Point[] =>
    servers.flatMap((id) => nodes[id - 1] ?? []);
  const areas = groups.map(placesOf);
  const links = nodes.flatMap((node, at) =>
    nodes.slice(at + 1).map((other) => ({
      line: [node, other] as const,
      cost: areas.some((area) => area.includes(node) && area.includes(other))
        ? COSTS.link
        : COSTS.cutLink,
    })),
  );
  // Of the links that a label crosses, the one that costs most counts.
  links.sort((one, other) => other.cost - one.cost);
  const areaTests = areas.map((places) => areaTest(places, radius + AREA_MARGIN));

  return groups.map(({ share, can, isDown }, group) => {
    if (isDown) return undefined;
    const places = areas[group] ?? [];
    const others = areaTests.filter((_, other) => other !== group);
    // The forms of the label as lists of lines, from the widest to the narrowest. Later forms cost
    // more.
    const texts = [[`${share}: ${can}`], [`${share}:`, can], [can], can.split(/ (?=a )/)];
    const middle = {
      x: places.reduce((sum, at) => sum + at.x, 0) / Math.max(1, places.length),
      y: places.reduce((sum, at) => sum + at.y, 0) / Math.max(1, places.length),
    };

    let best: GroupLabel | undefined;
    /** The lowest cost so far: the distance to the middle, plus the penalties. */
    let lowestCost = Number.POSITIVE_INFINITY;
    for (const [formIndex, lines] of texts.entries()) {
      const halfWidth =
        (Math.max(...lines.map(({ length }) => length)) * letterWidth) / 2 + PADDING;
      const height = lines.length * LINE_HEIGHT;
      const minX = room.left + halfWidth;
      const maxX = room.right - halfWidth;
      const minY = room.top + height;

      // Besides the grid's rows, try the one just above the crown, which suits a group of one
      // server.
      const rows = [...steps(minY, room.bottom), Math.max(minY, middle.y - crown - 1)];
      for (const x of [...steps(minX, maxX), maxX, middle.x]) {
        if (x < minX || x > maxX) continue;
        for (const y of rows) {
          const center = { x, y: y - height / 2 };
          const baseCost =
            Math.hypot(center.x - middle.x, center.y - middle.y) +
            formIndex ** 2 * COSTS.shortened +
            // Prefer the right side, because the clients stand at the left.
            (x < middle.x ? PITCH : 0);
          // Even without penalties, this place would not be better.
          if (baseCost >= lowestCost) continue;
          const box = { left: x - halfWidth, right: x + halfWidth, top: y - height, bottom: y };
          if (
            nodes.some((at) => distanceToBox(at, box) < radius + AROUND_SERVER) ||
            obstacles.some((obstacle) => overlap(obstacle, box)) ||
            (divider && sideOf(divider, center) !== sideOf(divider, middle))
          )
            continue;

          const edge = [
            { x: box.left, y: box.top },
            { x: box.left, y: box.bottom },
            { x, y: box.top },
            { x, y: box.bottom },
            { x: box.right, y: box.top },
            { x: box.right, y: box.bottom },
          ];
          const pointsInside = edge.filter((point) => areaTests[group]?.(point)).length;
          const outsideCost = pointsInside === edge.length ? 0 : COSTS.outside;
          if (pointsInside === 0 || baseCost + outsideCost >= lowestCost) continue;

          const pointsInOthers = edge.filter((point) => others.some((isIn) => isIn(point))).length;
          const padded = grow(box, HALF_MESSAGE);
          const crossed = links.find(({ line }) => crosses(line, padded));
          const cost =
            baseCost +
            outsideCost +
            pointsInOthers * COSTS.foreign +
            (divider && crosses(divider, grow(box, -PADDING)) ? COSTS.line : 0) +
            (crossed?.cost ?? 0);
          if (cost < lowestCost) {
            best = { lines, box };
            lowestCost = cost;
          }
        }
      }
    }
    if (best) obstacles.push(best.box);
    return best;
  });
}

const steps = (from: number, to: number): number[] =>
  Array.from(
    { length: Math.max(0, Math.floor((to - from) / PITCH) + 1) },
    (_, step) => from + step * PITCH,
  );

/** Tells on which side of the infinitely extended line a point lies. */
const sideOf = ([from, to]: Line, { x, y }: Point): boolean =>
  (to.x - from.x) * (y - from.y) > (to.y - from.y) * (x - from.x);

/** Tells whether a part of the line lies in the box, by clipping it on each axis (Liang–Barsky). */
export function crosses([from, to]: Line, { left, right, top, bottom }: Box): boolean {
  let first = 0;
  let last = 1;
  for (const [start, end, low, high] of [
    [from.x, to.x, left, right],
    [from.y, to.y, top, bottom],
  ] as const) {
    const length = end - start;
    if (length === 0 && (start < low || start > high)) return false;
    if (length === 0) continue;
    const a = (low - start) / length;
    const b = (high - start) / length;
    first = Math.max(first, Math.min(a, b));
    last = Math.min(last, Math.max(a, b));
  }
  return first <= last;
}

/**
 * Returns where a route meets the dividing line, from 0 to 1, or its middle if there is no such
 * line.
 */
export function cutOnRoute({ from, to }: Route, line: Line | undefined): number {
  if (line === undefined) return 0.5;
  const [a, b] = line;
  const side = ({ x, y }: Point): number => (b.x - a.x) * (y - a.y) - (b.y - a.y) * (x - a.x);
  const across = side(from) - side(to);
  // A route that is parallel to the line, or has no length, never meets it.
  return across === 0 ? 0.5 : side(from) / across;
}

export const grow = ({ left, right, top, bottom }: Box, by: number): Box => ({
  left: left - by,
  right: right + by,
  top: top - by,
  bottom: bottom + by,
});
/** How far the area of a group goes beyond its servers, in pixels. */
export const AREA_MARGIN = 24;

/** Returns a test of whether a point is in the area around these servers, which stand in a ring. */
function areaTest(places: readonly Point[], reach: number): (point: Point) => boolean {
  const edges = places.map((from, at): Line => [from, places[(at + 1) % places.length] ?? from]);
  const xs = places.map(({ x }) => x);
  const ys = places.map(({ y }) => y);
  const left = Math.min(...xs) - reach;
  const right = Math.max(...xs) + reach;
  const top = Math.min(...ys) - reach;
  const bottom = Math.max(...ys) + reach;
  return (point) =>
    !(point.x < left || point.x > right || point.y < top || point.y > bottom) &&
    ((places.length > 2 && edges.every((edge) => sideOf(edge, point))) ||
      edges.some((edge) => distanceToLine(edge, point) < reach));
}
export function distanceToLine([from, to]: Line, { x, y }: Point): number {
  const dx = to.x - from.x;
  const dy = to.y - from.y;
  const part = ((x - from.x) * dx + (y - from.y) * dy) / (dx * dx + dy * dy || 1);
  const along = Math.max(0, Math.min(1, part));
  return Math.hypot(x - from.x - dx * along, y - from.y - dy * along);
}

/**
 * Returns the straight line between exactly two groups, through the middles of their two gaps, if
 * one fits.
 */
export function dividingLine(
  groups: readonly StageSide[],
  { nodes, radius }: StageLayout,
): Line | undefined {
  const [one, other] = groups;
  if (groups.length !== 2 || one === undefined || other === undefined || nodes.length < 3)
    return undefined;

  const positionOf = (id: number): Point => nodes[id - 1] ?? { x: 0, y: 0 };
  const next = (id: number): number => (id % nodes.length) + 1;
  const gaps = [...one.servers, ...other.servers]
    .filter((id) => one.servers.includes(id) !== one.servers.includes(next(id)))
    .map((id) => {
      const a = positionOf(id);
      const b = positionOf(next(id));
      return { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 };
    });
  const [p, q] = gaps;
  if (gaps.length !== 2 || p === undefined || q === undefined) return undefined;

  const length = Math.hypot(q.x - p.x, q.y - p.y) || 1;
  const overhang = (LINE_OVERHANG * radius) / length;
  const by = { x: (q.x - p.x) * overhang, y: (q.y - p.y) * overhang };
  const line: Line = [
    { x: p.x - by.x, y: p.y - by.y },
    { x: q.x + by.x, y: q.y + by.y },
  ];
  return nodes.every((node) => distanceToLine(line, node) > radius + 2) ? line : undefined;
}

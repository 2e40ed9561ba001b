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
import { middleOf, noteBoxes } from './notes';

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

/** What a group's label must keep clear of, or stay inside. */
interface Surroundings {
  stage: StageLayout;
  obstacles: readonly Box[];
  divider: Line | undefined;
  /** The links between servers, with the penalty for crossing each, the highest first. */
  links: readonly { line: Line; cost: number }[];
  /** The middle of the group's servers. */
  middle: Point;
  isInOwnArea: (point: Point) => boolean;
  isInOtherArea: (point: Point) => boolean;
}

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
  const { nodes, radius } = stage;
  /** The estimated width of a letter. */
  const letterWidth = narrow ? 6.2 : 7;
  const crown = radius + (narrow ? CROWN_BOX.aboveIfNarrow : CROWN_BOX.above);
  const obstacles = obstaclesOn(stage, crown);
  const divider = dividingLine(groups, stage);

  const areas = groups.map(({ servers }) => servers.flatMap((id) => nodes[id - 1] ?? []));
  const areaTests = areas.map((places) => areaTest(places, radius + AREA_MARGIN));
  const links = linksBetween(nodes, areas);

  return groups.map(({ share, can, isDown }, group) => {
    if (isDown) return undefined;
    const middle = middleOf(areas[group] ?? []);

    // The forms of the label as lists of lines, from the widest to the narrowest.
    const forms = [[`${share}: ${can}`], [`${share}:`, can], [can], can.split(/ (?=a )/)];
    const aboveCrown = { x: middle.x, y: middle.y - crown - 1 };

    const label = cheapest(forms, (lines) => boxesFor(lines, letterWidth, room, aboveCrown), {
      stage,
      obstacles,
      divider,
      links,
      middle,
      isInOwnArea: (point) => areaTests[group]?.(point) === true,
      isInOtherArea: (point) => areaTests.some((isIn, other) => other !== group && isIn(point)),
    });
    if (label) obstacles.push(label.box);
    return label;
  });
}

/** Lists the boxes that no label may cover. `crown` is how far a crown reaches above its server. */
function obstaclesOn(stage: StageLayout, crown: number): Box[] {
  const { side, above, below } = stage.clientRoom;
  return [
    // Crowns and badges.
    ...stage.nodes.map((at) => around(at, CROWN_BOX.side, crown, stage.radius + CROWN_BOX.below)),
    ...noteBoxes(stage),
    ...stage.caches,
    // Closer to a client, a label would read as what that client can do.
    ...stage.clients.map((at) =>
      stage.clientSize === 'card'
        ? around(at, side, above, below + PADDING)
        : around(at, CLIENT_CLEARANCE.side, CLIENT_CLEARANCE.above, CLIENT_CLEARANCE.below),
    ),
  ];
}

function linksBetween(nodes: readonly Point[], areas: readonly Point[][]): Surroundings['links'] {
  const lines = nodes.flatMap((node, at) => nodes.slice(at + 1).map((to): Line => [node, to]));
  const isCut = (line: Line): boolean =>
    !areas.some((area) => line.every((end) => area.includes(end)));
  return lines
    .map((line) => ({ line, cost: isCut(line) ? COSTS.cutLink : COSTS.link }))
    .sort((one, other) => other.cost - one.cost);
}

/**
 * Lists the boxes of a label on a grid that fills the room. The grid gets a column and a row for
 * the label that stands on `aboveCrown`, which suits a group of one server.
 */
function* boxesFor(
  lines: string[],
  letterWidth: number,
  room: Box,
  aboveCrown: Point,
): Iterable<Box> {
  const halfWidth = (Math.max(...lines.map(({ length }) => length)) * letterWidth) / 2 + PADDING;
  const height = lines.length * LINE_HEIGHT;
  const minX = room.left + halfWidth;
  const maxX = room.right - halfWidth;
  const minY = room.top + height;

  const columns = [...steps(minX, maxX), maxX, aboveCrown.x].filter((x) => minX <= x && x <= maxX);
  const rows = [...steps(minY, room.bottom), Math.max(minY, aboveCrown.y)];
  for (const x of columns) for (const y of rows) yield around({ x, y }, halfWidth, height, 0);
}

const centerOf = ({ left, right, top, bottom }: Box): Point => ({
  x: (left + right) / 2,
  y: (top + bottom) / 2,
});

function distanceCost(box: Box, middle: Point): number {
  const { x, y } = centerOf(box);
  // Prefer the right side, because the clients stand at the left. Half a pixel is no side.
  return Math.hypot(x - middle.x, y - middle.y) + (x < middle.x - 0.5 ? PITCH : 0);
}

/** Chooses a form and a box for a label. Later forms cost more. */
function cheapest(
  forms: readonly string[][],
  boxesOf: (lines: string[]) => Iterable<Box>,
  surroundings: Surroundings,
): GroupLabel | undefined {
  let best: GroupLabel | undefined;
  let lowestCost = Number.POSITIVE_INFINITY;
  for (const [form, lines] of forms.entries()) {
    for (const box of boxesOf(lines)) {
      const baseCost = distanceCost(box, surroundings.middle) + form ** 2 * COSTS.shortened;
      // Penalties are slow to work out, and only add to the cost.
      if (baseCost >= lowestCost) continue;
      const cost = baseCost + penaltyOf(box, surroundings);
      if (cost < lowestCost) {
        best = { lines, box };
        lowestCost = cost;
      }
    }
  }
  return best;
}

/** Adds up the flaws of a place. The result is infinite if no label may stand there. */
function penaltyOf(box: Box, surroundings: Surroundings): number {
  const { stage, obstacles, divider, links, middle, isInOwnArea, isInOtherArea } = surroundings;
  const center = centerOf(box);
  const isBlocked =
    stage.nodes.some((at) => distanceToBox(at, box) < stage.radius + AROUND_SERVER) ||
    obstacles.some((obstacle) => overlap(obstacle, box)) ||
    (divider && sideOf(divider, center) !== sideOf(divider, middle));
  if (isBlocked) return Number.POSITIVE_INFINITY;

  const columns = [box.left, center.x, box.right];
  const pointsAt = (y: number): Point[] => columns.map((x) => ({ x, y }));
  const edge = [...pointsAt(box.top), ...pointsAt(box.bottom)];
  if (!edge.some(isInOwnArea)) return Number.POSITIVE_INFINITY;

  const padded = grow(box, HALF_MESSAGE);
  return (
    (edge.every(isInOwnArea) ? 0 : COSTS.outside) +
    edge.filter(isInOtherArea).length * COSTS.foreign +
    (divider && crosses(divider, grow(box, -PADDING)) ? COSTS.line : 0) +
    (links.find(({ line }) => crosses(line, padded))?.cost ?? 0)
  );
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

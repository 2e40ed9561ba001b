/**
 * Places the chips of a step so that they cover nothing. A chip may slide along its link, move to
 * one side of it, or take a shorter form. Each of these has a cost, and the cheapest place wins.
 */
import { CHIP, type ChipForm, type ChipLine } from './chips';
import { widthOf } from './fit-text';
import {
  around,
  type Box,
  distance,
  distanceToBox,
  type Point,
  pointOnRoute,
  type Route,
} from './geometry';
import { crosses, grow, type Line } from './partition';

export interface ChipRequest {
  route: Route;
  /** The preferred position on the route, from 0 to 1. */
  restsAt: number;
  /** The ways to write the chip's content, the fullest first. */
  forms: readonly ChipForm[];
}

export interface ChipPlace {
  lines: ChipForm;
  width: number;
  height: number;
  /** The position on the route, from 0 to 1. */
  along: number;
  /** The offset of the chip's center from that point of the route. */
  offset: Point;
}

/** What chips must not cover, and the room that they must not leave. */
export interface Surroundings {
  servers: readonly Point[];
  radius: number;
  boxes: readonly Box[];
  /** The lines that chips avoid if they can. */
  lines: readonly Line[];
  room: Box;
}

/** The distance from a chip's edge to the center of its arrow. All sizes here are in pixels. */
const ARROW_GAP = 8;
const HALF_ARROW = 6;
/** The precision of the arrow's position, as a share of the route. */
const ARROW_STEP = 0.01;
/** The least distance from a chip to anything else. */
const MARGIN = 2;
/** How far a chip may slide, as shares of its route. */
const SLIDES = [0, -0.07, 0.07, -0.14, 0.14, -0.2, 0.2];
/** The farthest that a blocked message gets, as a share of the way to the cut. */
const BEFORE_CUT = 0.6;

const GRID = { pitch: 8, reach: 14 };
const GRID_STEPS = Array.from(
  { length: 2 * GRID.reach + 1 },
  (_, at) => (at - GRID.reach) * GRID.pitch,
);
/** The offsets that are tried, nearest first. */
const OFFSETS = GRID_STEPS.flatMap((x) =>
  GRID_STEPS.map((y) => ({ x, y, length: Math.hypot(x, y) })),
).sort((a, b) => a.length - b.length);

/** The cost of each flaw of a place, compared with an offset of one pixel. */
const COSTS = {
  /** The cost of a slide over the whole route. */
  slide: 60,
  /** The cost of each pixel between a chip and its route. */
  gap: 3,
  /** The cost of each skipped form. It is minor if the message is blocked, or repeats another. */
  shorterForm: { major: 300, minor: 80 },
  /** The cost of leaving no room for the arrow before the route's end or cut. */
  noArrow: 60,
  /** The cost of each covered line: that of a partition, or another chip's route. */
  line: 130,
  /** The cost of each pixel by which a chip reaches into something else. */
  overlap: 1000,
};

function lineWidth({ lead = '', text, value }: ChipLine): number {
  const left = widthOf(`${lead} ${text}`, CHIP.fontSize);
  const right = value === undefined ? 0 : CHIP.padding + widthOf(value, CHIP.fontSize);
  return Math.ceil(left + right) + 2 * CHIP.padding;
}

/** Returns a chip's box while it is at a point of its route. */
export const boxAt = ({ x, y }: Point, { width, height, offset }: ChipPlace): Box =>
  around({ x: x + offset.x, y: y + offset.y }, width / 2, height / 2, height / 2);

/** Returns where the route leaves a chip that is at `progress`. The chip's arrow is drawn there. */
export function arrowProgress(route: Route, place: ChipPlace, progress: number): number {
  const box = boxAt(pointOnRoute(route, progress), place);
  let ahead = progress;
  while (ahead < 1 && distanceToBox(pointOnRoute(route, ahead), box) < ARROW_GAP)
    ahead += ARROW_STEP;
  return ahead;
}

/** Returns how far a box reaches into its surroundings and beyond their room, in total. */
function overlapDepth(box: Box, { servers, radius, boxes, room }: Surroundings): number {
  const { left, right, top, bottom } = box;
  let depth = Math.max(
    0,
    room.left - left,
    right - room.right,
    room.top - top,
    bottom - room.bottom,
  );
  for (const server of servers) depth += Math.max(0, radius - distanceToBox(server, box));
  for (const other of boxes)
    depth += Math.max(
      0,
      Math.min(right - other.left, other.right - left, bottom - other.top, other.bottom - top),
    );
  return depth;
}

/** Returns the cheapest place for a chip, or undefined if it has no form. */
function placeChip(
  { route, restsAt, forms }: ChipRequest,
  surroundings: Surroundings,
  isRepeated: boolean,
): ChipPlace | undefined {
  const { cut } = route;
  const end = pointOnRoute(route, cut ?? 1);
  const preferred = cut === undefined ? restsAt : Math.min(restsAt, BEFORE_CUT);
  let best: ChipPlace | undefined;
  let lowestCost = Number.POSITIVE_INFINITY;

  for (const [rank, lines] of forms.entries()) {
    const width = Math.max(...lines.map(lineWidth));
    const height = lines.length * CHIP.line;
    const formCost = rank * COSTS.shorterForm[isRepeated || cut !== undefined ? 'minor' : 'major'];

    for (const slide of SLIDES) {
      const along = (preferred + slide) * (cut ?? 1);
      const at = pointOnRoute(route, along);
      for (const offset of OFFSETS) {
        let cost = formCost + Math.abs(slide) * COSTS.slide + offset.length;
        if (cost >= lowestCost) break;

        const place = { lines, width, height, along, offset };
        const box = boxAt(at, place);
        if (cut !== undefined && isBeyond(box, at, end)) continue;
        cost += distanceToBox(at, box) * COSTS.gap;
        if (distanceToBox(end, box) < ARROW_GAP) cost += COSTS.noArrow;
        cost += overlapDepth(grow(box, MARGIN), surroundings) * COSTS.overlap;
        if (cost >= lowestCost) continue;
        cost += surroundings.lines.filter((line) => crosses(line, box)).length * COSTS.line;
        if (cost >= lowestCost) continue;
        best = place;
        lowestCost = cost;
      }
    }
  }
  return best;
}

/** Tells whether the center of a box lies beyond `end`, as seen from `from`. */
function isBeyond({ left, right, top, bottom }: Box, from: Point, end: Point): boolean {
  const x = (left + right) / 2 - end.x;
  const y = (top + bottom) / 2 - end.y;
  return x * (end.x - from.x) + y * (end.y - from.y) > 0;
}

const markAt = (route: Route, progress: number): Box =>
  around(pointOnRoute(route, progress), HALF_ARROW, HALF_ARROW, HALF_ARROW);

/** Places the chips one by one. The longest route goes first: it has most room for a full form. */
export function placeChips(
  chips: readonly ChipRequest[],
  surroundings: Surroundings,
): (ChipPlace | undefined)[] {
  const lineOf = ({ route }: ChipRequest): Line => [
    route.from,
    pointOnRoute(route, route.cut ?? 1),
  ];
  const lengthOf = (chip: ChipRequest): number => distance(...lineOf(chip));
  const cuts = chips.flatMap(({ route }) =>
    route.cut === undefined ? [] : markAt(route, route.cut),
  );
  const boxes = [...surroundings.boxes, ...cuts];
  const places = new Map<ChipRequest, ChipPlace>();
  const contents = new Set<string>();

  for (const chip of chips.toSorted((a, b) => lengthOf(b) - lengthOf(a))) {
    const content = JSON.stringify(chip.forms);
    const routes = chips.filter((other) => other !== chip).map(lineOf);
    const lines = [...surroundings.lines, ...routes];
    const place = placeChip(chip, { ...surroundings, boxes, lines }, contents.has(content));
    if (place === undefined) continue;
    const { route } = chip;
    places.set(chip, place);
    contents.add(content);
    boxes.push(
      boxAt(pointOnRoute(route, place.along), place),
      markAt(route, arrowProgress(route, place, place.along)),
    );
  }
  return chips.map((chip) => places.get(chip));
}

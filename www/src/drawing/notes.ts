/**
 * Where the words stand that a lesson adds to the drawing: notes at servers, and the names of
 * majorities.
 */
import {
  around,
  type Box,
  badgeOf,
  distanceToBox,
  NOTE,
  overlap,
  type Point,
  type StageLayout,
} from './geometry';

/** Servers that have decided something together. */
export interface Majority {
  readonly servers: readonly number[];
  readonly term: number;
  /** The index of the entry that they have stored. */
  readonly entry?: number;
  /** The two lines of the label that says what they did. */
  readonly lines: readonly [string, string];
}

/** The size of a note of two lines, beside a server. */
const BESIDE = { gap: 8, width: 80, height: 34 };
/** The distance from a server to a note below it, which leaves room for the badge. */
const GAP_BELOW = 13;
const SERVER_CLEARANCE = 3;

/**
 * Returns the room for each server's note: below it, or else at its right. The result is empty
 * unless all have room, because readers would take a missing note to mean something.
 */
export function noteBoxes(stage: StageLayout, taken: readonly Box[] = []): Box[] {
  const { nodes, radius, noteRoom, right } = stage;
  if (noteRoom === 0) return [];

  const boxes: Box[] = [];
  const isFree = (box: Box): boolean =>
    box.right <= right &&
    nodes.every((node) => distanceToBox(node, box) > radius + SERVER_CLEARANCE) &&
    ![...taken, ...boxes].some((other) => overlap(other, box));

  for (const { x, y } of nodes) {
    const below = { x, y: y + radius + GAP_BELOW * badgeOf(radius).scale };
    const beside = { x: x + radius + BESIDE.gap + BESIDE.width / 2, y };
    const box = [
      around(below, NOTE.width / 2, 0, NOTE.height),
      around(beside, BESIDE.width / 2, BESIDE.height, 0),
    ].find(isFree);
    if (box === undefined) return [];
    boxes.push(box);
  }
  return boxes;
}

export interface PlacedMajority extends Majority {
  places: readonly Point[];
  /** The box of the majority's name. */
  box: Box;
  /** Whether its name lies on its area. */
  inside: boolean;
}

const NAME = { width: 76, height: 34 };

/**
 * Places each majority's name between its servers, or further out if they are too close for that.
 */
export function placeMajorities(
  majorities: readonly Majority[],
  { nodes, radius }: StageLayout,
): PlacedMajority[] {
  const center = middleOf(nodes);
  return majorities.map((majority) => {
    const places = majority.servers.flatMap((id) => nodes[id - 1] ?? []);
    const middle = middleOf(places);
    // If the same servers form both majorities, stack the two names.
    const withSameServers = majorities.filter(
      ({ servers }) => servers.join() === majority.servers.join(),
    );
    const row = withSameServers.indexOf(majority) - (withSameServers.length - 1) / 2;
    const boxAt = (x: number, y: number): Box =>
      around({ x, y: y + row * NAME.height }, NAME.width / 2, NAME.height / 2, NAME.height / 2);
    const between = boxAt(middle.x, middle.y);
    const side = Math.sign(Math.round(middle.x - center.x));
    const inside = side === 0 || places.every((place) => distanceToBox(place, between) > radius);
    const box = inside
      ? between
      : boxAt(middle.x + side * (radius + NAME.width / 2), middle.y - radius);
    return { ...majority, places, box, inside };
  });
}

export function middleOf(places: readonly Point[]): Point {
  const mean = (axis: 'x' | 'y'): number =>
    places.reduce((sum, place) => sum + place[axis], 0) / places.length;
  return { x: mean('x'), y: mean('y') };
}

/**
 * Routes the line between two sites (data centers): from a link in one, through the pipe between
 * them, to the other.
 */
import { type Box, interpolate, type Point, piecesOf } from './geometry';
import { distanceToLine } from './partition';

/** The height that a site leaves free for the pipe between its two neighbors. All in pixels. */
export const BYPASS = 62;
/** The distance from the edge of an area to a line that follows it. */
const INSET = 6;
/** The distance from the bottom of the outer sites to the pipe that bypasses the middle one. */
const BYPASS_INSET = 28;
const SERVER_CLEARANCE = 3;
/** The part of a link on which a line may begin, from 0 to 1. */
const LINK_MIDDLE = { from: 0.3, to: 0.7 };
/** An area has its name at the top, so its servers stand this far below its middle. */
export const LOWERED = 10;

export const middleOf = ({ left, right, top, bottom }: Box): Point => ({
  x: (left + right) / 2,
  y: (top + bottom) / 2,
});

export const linksOf = (servers: readonly Point[]): [Point, Point][] =>
  servers.flatMap((server, at) =>
    servers.slice(at + 1).map((other): [Point, Point] => [server, other]),
  );

/**
 * Returns the gate, where the pipe to another area leaves this one. Between neighbors, pipes are
 * level or upright.
 */
export function gateOf(area: Box, toward: Box, areas: readonly Box[]): Point {
  const left = Math.max(area.left, toward.left);
  const right = Math.min(area.right, toward.right);
  const top = Math.max(area.top, toward.top);
  const bottom = Math.min(area.bottom, toward.bottom);
  const x = toward.left > area.left ? area.right : area.left;
  const y = toward.top > area.top ? area.bottom : area.top;
  if (left < right) return { x: (left + right) / 2, y };
  if (top >= bottom) return { x, y };
  const isBypass =
    areas.length === 3 && areas.some((site) => site.left > right && site.right < left);
  return { x, y: isBypass ? bottom - BYPASS_INSET : (top + bottom) / 2 + LOWERED };
}

/**
 * Returns the line from the servers of an area to a gate. It begins on one of `links` if one is in
 * reach, because a server at its start would seem to forward the messages of the others.
 */
export function lineToGate(
  gate: Point,
  area: Box,
  servers: readonly Point[],
  radius: number,
  links = linksOf(servers),
): Point[] {
  const isLevel = gate.x === area.left || gate.x === area.right;
  const [along, across] = isLevel ? (['y', 'x'] as const) : (['x', 'y'] as const);
  const inside = {
    ...gate,
    [across]: gate[across] + INSET * Math.sign(middleOf(area)[across] - gate[across]),
  };
  const onLinks = links.flatMap(([a, b]) => {
    const straight = (gate[along] - a[along]) / (b[along] - a[along]);
    return [straight, 0.5]
      .filter((part) => part > LINK_MIDDLE.from && part < LINK_MIDDLE.to)
      .map((part) => interpolate(a, b, part));
  });

  const length = ({ x, y }: Point): number => Math.abs(x - gate.x) + Math.abs(y - gate.y);
  const lines = (starts: readonly Point[]): Point[][] =>
    starts
      .toSorted((a, b) => length(a) - length(b))
      .map((start) => [start, { ...inside, [along]: start[along] }, inside, gate]);
  const isClear = (line: readonly Point[]): boolean =>
    piecesOf(line).every((piece) =>
      servers.every(
        (at) => at === line[0] || distanceToLine(piece, at) > radius + SERVER_CLEARANCE,
      ),
    );

  const linked = links.length > 0 ? [...new Set(links.flat())] : servers;
  const opposite = linked.filter((at) => Math.abs(at[along] - gate[along]) < 1);
  return [...lines(onLinks), ...lines(opposite)].find(isClear) ?? lines(linked)[0] ?? [gate];
}

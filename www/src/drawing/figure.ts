/**
 * Finds room on the stage for a story's figure, which is a small card or chart about one server. It stands near
 * that server if it covers nothing there. Otherwise the cluster gives up a column at its side, or a strip below it.
 */
import type { Evidence, LagView } from '../engine/core';
import { arrangeStage, CACHE, cacheBox, roomOf, viewSwitchOf } from './arrangement';
import { widthOf } from './fit';
import {
  around,
  type Box,
  distanceToBox,
  overlap,
  type Point,
  type StageArea,
  type StageLayout,
} from './geometry';
import { crosses, grow } from './partition';
import type { Group } from './sites';

/** A figure's server, and its size in pixels. */
interface FigureSize {
  server: number;
  width: number;
  height: number;
  /** Its height as a strip. */
  strip: number;
}
export interface Additions {
  figure: FigureSize | undefined;
  /** How many keys the caches show. */
  keys: number;
  /** Whether clients without cards get a line each for their commands and answers. */
  tellsOfClients: boolean;
}
export interface FigurePlace {
  box: Box;
  isStrip: boolean;
  /** The line from the edge of the server, or of its cache, to the figure, if nothing lies between them. */
  pointer?: readonly [Point, Point] | undefined;
}
interface Arranged {
  layout: StageLayout;
  place: FigurePlace | undefined;
  clientLines: number;
}

export const CLIENT_LINE = 17;
const MAX_CLIENT_LINES = 2;
/** The rows that fit into a strip. Further rows stand in more columns. */
export const STRIP_ROWS = 3;
const MARGIN = 8;
const MAX_POINTER = 130;
/** The least room that the cluster keeps, in pixels. `wide` is its width on a wide stage. */
const MIN_CLUSTER = { width: 400, wide: 760, height: 130 };

export const evidenceSize = ({ server, rows, verdict }: Evidence): FigureSize => ({
  server,
  width: Math.max(236, Math.ceil(widthOf(verdict, 13)) + 26),
  height: 60 + 23 * rows.length,
  strip: 66,
});
export const chartSize = ({ server }: LagView): FigureSize => ({
  server,
  width: 280,
  height: 170,
  strip: 92,
});

/** Arranges the stage with room for a figure and for the clients' lines. */
export function arrangeWith(
  { figure, keys, tellsOfClients }: Additions,
  area: StageArea,
  servers: number,
  clients: number,
  groups: readonly Group[],
): Arranged {
  const within = (rest: StageArea, place?: FigurePlace): Arranged => {
    const layout = arrangeStage(rest, servers, clients, groups);
    // In a low ring, messages and partition labels would cover the servers, so the clients give up their cards.
    const isLow = ringHeight(layout) < 3;
    if (!tellsOfClients || !rest.narrow || (layout.clientSize === 'card' && !isLow))
      return { layout, place, clientLines: 0 };
    const clientLines = Math.min(clients, MAX_CLIENT_LINES);
    const above = { ...rest, names: true, bottom: rest.bottom + clientLines * CLIENT_LINE };
    return { layout: arrangeStage(above, servers, clients, groups), place, clientLines };
  };

  const whole = within(area);
  if (figure === undefined) return whole;
  const near = placeNear(figure, area, whole.layout, keys);
  if (near) return { ...whole, place: near };

  const room = roomOf(area);
  const wide = room.right - room.left;
  const hasColumn = wide - figure.width >= (area.narrow ? MIN_CLUSTER.width : MIN_CLUSTER.wide);
  if (hasColumn && room.bottom - room.top >= figure.height) {
    const { nodes, radius } = whole.layout;
    const center = nodes.reduce((sum, { x }) => sum + x, 0) / nodes.length;
    // On a wide stage, the clients' cards would stand between a left column and the servers.
    const isLeft = area.narrow && (nodes[figure.server - 1]?.x ?? center) < center - radius;
    const side = isLeft ? 'left' : 'right';
    const beside = within({ ...area, [side]: area[side] + figure.width + MARGIN });
    const x = isLeft ? room.left + figure.width / 2 : room.right - figure.width / 2;
    const middle = { x, y: (room.top + room.bottom) / 2 };
    const place = { box: boxAt(middle, figure), isStrip: false };
    return { ...beside, place: placeNear(figure, area, beside.layout, keys) ?? place };
  }

  const taken = figure.strip + MARGIN;
  if (room.bottom - room.top - taken < MIN_CLUSTER.height) return whole;
  const foot = { x: room.left + wide / 2, y: room.bottom };
  const box = around(foot, Math.min(wide / 2, figure.width), figure.strip, 0);
  const rest = area.narrow ? { bottom: area.bottom + taken } : { height: area.height - taken };
  return within({ ...area, ...rest }, { box, isStrip: true });
}

/** Returns how far the highest server is above the lowest, in radii of a server. */
export function ringHeight({ nodes, radius }: StageLayout): number {
  const heights = nodes.map(({ y }) => y);
  return (Math.max(...heights) - Math.min(...heights)) / radius;
}

const boxAt = (middle: Point, { width, height }: FigureSize): Box =>
  around(middle, width / 2, height / 2, height / 2);

/** Finds the nearest free place from which a straight line leads to the server. */
function placeNear(
  size: FigureSize,
  area: StageArea,
  stage: StageLayout,
  keys: number,
): FigurePlace | undefined {
  const { nodes, radius, clientRoom } = stage;
  const server = nodes[size.server - 1];
  if (server === undefined) return undefined;
  const room = { ...roomOf(area), bottom: Math.min(roomOf(area).bottom, stage.bottom) };
  const unused = Math.max(0, stage.cacheRows - Math.max(1, keys)) * CACHE.row;
  const cards = [
    ...stage.caches.map((box, at) =>
      cacheBox(box, box.bottom - box.top - unused, nodes[at] ?? server),
    ),
    ...stage.clients.map((at) => around(at, clientRoom.side, clientRoom.above, clientRoom.above)),
    ...(area.model ? [around(stage.model, 50, 30, 60)] : []),
  ];
  const crowns = nodes.map((at) => around(at, 28, radius * 1.4, radius + 12));
  const taken = [...cards, ...crowns, ...stage.sites, ...viewSwitchOf(area)];
  const links = nodes.flatMap((one, at) => nodes.slice(at + 1).map((to) => [one, to] as const));
  const isFree = (box: Box): boolean =>
    nodes.every((node) => distanceToBox(node, box) > radius + 20 + stage.noteRoom) &&
    !taken.some((other) => overlap(other, grow(box, MARGIN))) &&
    !links.some((link) => crosses(link, grow(box, 3 * MARGIN)));

  let best: FigurePlace | undefined;
  let shortest = radius + 2 * MAX_POINTER;
  const cache = stage.caches.length > 0 ? cards[size.server - 1] : undefined;
  for (let x = room.left + size.width / 2; x <= room.right - size.width / 2; x += MARGIN / 2)
    for (let y = room.top + size.height / 2; y <= room.bottom - size.height / 2; y += MARGIN / 2) {
      const box = boxAt({ x, y }, size);
      const distance = distanceToBox(server, box);
      if (distance >= shortest || !isFree(box)) continue;
      const pointer = pointerTo(box, server, radius, cache);
      if (distanceToBox(pointer[0], box) > MAX_POINTER) continue;
      if (cards.some((card) => crosses(pointer, card))) continue;
      [best, shortest] = [{ box, isStrip: false, pointer }, distance];
    }
  return best;
}

/** Returns the line from a server to its figure. It ends underneath the figure, whose corners are round. */
function pointerTo(
  box: Box,
  server: Point,
  radius: number,
  cache: Box | undefined,
): readonly [Point, Point] {
  const { left, right, top, bottom } = grow(box, -MARGIN);
  const x = Math.max(left, Math.min(right, server.x)) - server.x;
  const y = Math.max(top, Math.min(bottom, server.y)) - server.y;
  const along = (part: number): Point => ({ x: server.x + x * part, y: server.y + y * part });
  const line = [along((radius + 4) / Math.hypot(x, y)), along(1)] as const;
  if (y !== 0 || !cache || !crosses(line, cache)) return line;
  return [{ x: x > 0 ? cache.right + 1 : cache.left - 1, y: server.y }, line[1]];
}

/**
 * Finds room on the stage for a story's figure, which is a small card or chart about one server. It
 * stands near that server if it covers nothing there. Otherwise the cluster gives up a column at
 * its side, or a strip below it. All figures of a walkthrough share one place, so that nothing
 * moves from step to step.
 */
import type { Evidence, LagView } from '../engine/core';
import { arrangeStage, roomOf, viewSwitchOf } from './arrangement';
import { widthOf } from './fit-text';
import {
  around,
  type Box,
  distanceToBox,
  modelBox,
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
  /** Whether steps are told. On a small stage, clients then show only their names. */
  isTold: boolean;
  /** Whether a small stage gives clients without a card a line each, for command and answer. */
  hasClientLines: boolean;
}
export interface FigurePlace {
  box: Box;
  isStrip: boolean;
}
interface Arranged {
  layout: StageLayout;
  place: FigurePlace | undefined;
  clientLines: number;
}

export const CLIENT_LINE = 17;
const MAX_CLIENT_LINES = 3;
/** The rows that fit into a strip. More rows stand side by side, in a higher strip. */
export const STRIP_ROWS = 3;
const MARGIN = 8;
/** The gap between a server and the line to its figure. */
const POINTER_GAP = 4;
/** The least room that the cluster keeps, in pixels. `wide` is its width on a wide stage. */
const MIN_CLUSTER = { width: 400, wide: 760, height: 130 };
/** A ring of fewer server radii than this in height counts as low. */
const LOW_RING = 3;
/** The least distance from a figure to a server. */
const SERVER_CLEARANCE = 20;
/** The box around a server's crown and badge. */
const CROWN_BOX = { side: 28, radiiAbove: 1.4, belowCircle: 12 };
/** The sizes of an evidence card. `frame` is its height without rows. */
const EVIDENCE = { minWidth: 236, fontSize: 13, padding: 26, frame: 60, row: 23, ruler: 16 };
const STRIP_HEIGHT = { normal: 66, high: 88 };

/** Returns the size of an evidence card. With `showsTerms`, it has a ruler for the indexes. */
export function evidenceSize({ server, rows, verdict }: Evidence, showsTerms = false): FigureSize {
  const ruler = showsTerms ? EVIDENCE.ruler : 0;
  return {
    server,
    width: Math.max(
      EVIDENCE.minWidth,
      Math.ceil(widthOf(verdict, EVIDENCE.fontSize)) + EVIDENCE.padding,
    ),
    height: EVIDENCE.frame + ruler + EVIDENCE.row * rows.length,
    strip: rows.length > STRIP_ROWS ? STRIP_HEIGHT.high : STRIP_HEIGHT.normal + ruler,
  };
}
export const chartSize = ({ server }: LagView): FigureSize => ({
  server,
  width: 280,
  height: 170,
  strip: 92,
});

/** Returns a size that holds each of these figures, near the first one's server. */
export function roomForAll(sizes: readonly FigureSize[]): FigureSize | undefined {
  const [first] = sizes;
  if (first === undefined) return undefined;
  return {
    server: first.server,
    width: Math.max(...sizes.map(({ width }) => width)),
    height: Math.max(...sizes.map(({ height }) => height)),
    strip: Math.max(...sizes.map(({ strip }) => strip)),
  };
}

/** Arranges the stage with room for a figure and for the clients' lines. */
export function arrangeWith(
  { figure, isTold, hasClientLines }: Additions,
  area: StageArea,
  servers: number,
  clients: number,
  groups: readonly Group[],
): Arranged {
  const arrangeIn = (rest: StageArea, place?: FigurePlace): Arranged => {
    const layout = arrangeStage(rest, servers, clients, groups);
    // In a low ring, a step's messages and partition labels would cover the servers, so the clients
    // give up their cards.
    const isLow = isTold && ringHeight(layout) < LOW_RING;
    const keepsCards = layout.clientSize === 'card' && !isLow;
    if (!(isTold || hasClientLines) || !rest.narrow || keepsCards)
      return { layout, place, clientLines: 0 };
    const clientLines = hasClientLines ? Math.min(clients, MAX_CLIENT_LINES) : 0;
    const above = { ...rest, names: isTold, bottom: rest.bottom + clientLines * CLIENT_LINE };
    return { layout: arrangeStage(above, servers, clients, groups), place, clientLines };
  };

  const whole = arrangeIn(area);
  if (figure === undefined) return whole;
  const near = placeNear(figure, area, whole.layout);
  if (near) return { ...whole, place: near };

  const room = roomOf(area);
  const roomWidth = room.right - room.left;
  const hasColumn =
    roomWidth - figure.width >= (area.narrow ? MIN_CLUSTER.width : MIN_CLUSTER.wide);
  if (hasColumn && room.bottom - room.top >= figure.height) {
    const { nodes, radius } = whole.layout;
    const center = nodes.reduce((sum, { x }) => sum + x, 0) / nodes.length;
    // On a wide stage, the clients' cards would stand between a left column and the servers.
    const isLeft = area.narrow && (nodes[figure.server - 1]?.x ?? center) < center - radius;
    const side = isLeft ? 'left' : 'right';
    const beside = arrangeIn({ ...area, [side]: area[side] + figure.width + MARGIN });
    const x = isLeft ? room.left + figure.width / 2 : room.right - figure.width / 2;
    const middle = { x, y: (room.top + room.bottom) / 2 };
    const place = { box: boxAt(middle, figure), isStrip: false };
    return { ...beside, place: placeNear(figure, area, beside.layout) ?? place };
  }

  const stripHeight = figure.strip + MARGIN;
  if (room.bottom - room.top - stripHeight < MIN_CLUSTER.height) return whole;
  const foot = { x: room.left + roomWidth / 2, y: room.bottom };
  const box = around(foot, Math.min(roomWidth / 2, figure.width), figure.strip, 0);
  const rest = area.narrow
    ? { bottom: area.bottom + stripHeight }
    : { height: area.height - stripHeight };
  return arrangeIn({ ...area, ...rest }, { box, isStrip: true });
}

/** Returns how far the highest server is above the lowest, in radii of a server. */
export function ringHeight({ nodes, radius }: StageLayout): number {
  const heights = nodes.map(({ y }) => y);
  return (Math.max(...heights) - Math.min(...heights)) / radius;
}

const boxAt = (middle: Point, { width, height }: FigureSize): Box =>
  around(middle, width / 2, height / 2, height / 2);

/** Returns the boxes of the caches and the clients. */
function cardsOf({ caches, clients, clientRoom }: StageLayout): Box[] {
  const { side, above } = clientRoom;
  return [...caches, ...clients.map((at) => around(at, side, above, above))];
}

/** Finds the free place that is nearest to the figure's server. */
function placeNear(size: FigureSize, area: StageArea, stage: StageLayout): FigurePlace | undefined {
  const { nodes, radius } = stage;
  const server = nodes[size.server - 1];
  if (server === undefined) return undefined;
  const room = { ...roomOf(area), bottom: Math.min(roomOf(area).bottom, stage.bottom) };
  const cards = [...cardsOf(stage), ...(area.model ? [modelBox(stage.model, area.narrow)] : [])];
  const crowns = nodes.map((at) =>
    around(at, CROWN_BOX.side, radius * CROWN_BOX.radiiAbove, radius + CROWN_BOX.belowCircle),
  );
  const obstacles = [...cards, ...crowns, ...stage.sites, ...viewSwitchOf(area)];
  const links = nodes.flatMap((node, index) =>
    nodes.slice(index + 1).map((to) => [node, to] as const),
  );
  const isFree = (box: Box): boolean =>
    nodes.every((node) => distanceToBox(node, box) > radius + SERVER_CLEARANCE + stage.noteRoom) &&
    !obstacles.some((other) => overlap(other, grow(box, MARGIN))) &&
    !links.some((link) => crosses(link, grow(box, 3 * MARGIN)));

  let best: FigurePlace | undefined;
  let shortest = Number.POSITIVE_INFINITY;
  for (let x = room.left + size.width / 2; x <= room.right - size.width / 2; x += MARGIN / 2)
    for (let y = room.top + size.height / 2; y <= room.bottom - size.height / 2; y += MARGIN / 2) {
      const box = boxAt({ x, y }, size);
      const distance = distanceToBox(server, box);
      if (distance >= shortest || !isFree(box)) continue;
      best = { box, isStrip: false };
      shortest = distance;
    }
  return best;
}

/**
 * Returns the line from a server to its figure, unless it would cross a card or another server. It
 * ends underneath the figure, whose corners are round.
 */
export function pointerTo(
  box: Box,
  id: number,
  stage: StageLayout,
): readonly [Point, Point] | undefined {
  const { nodes, radius } = stage;
  const server = nodes[id - 1];
  if (server === undefined) return undefined;

  const { left, right, top, bottom } = grow(box, -MARGIN);
  const x = Math.max(left, Math.min(right, server.x)) - server.x;
  const y = Math.max(top, Math.min(bottom, server.y)) - server.y;
  const length = Math.hypot(x, y);
  const start = radius + POINTER_GAP;
  // A figure takes its place at once, while the servers glide to theirs and may pass underneath it.
  if (length <= start) return undefined;

  const along = (part: number): Point => ({ x: server.x + x * part, y: server.y + y * part });
  const line = [along(start / length), along(1)] as const;

  const others = nodes
    .filter((node) => node !== server)
    .map((node) => around(node, radius, radius, radius));
  return [...cardsOf(stage), ...others].some((other) => crosses(line, other)) ? undefined : line;
}

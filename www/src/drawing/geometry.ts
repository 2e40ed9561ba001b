/**
 * Positions of servers, clients and messages on the stage, which is the area that shows the
 * cluster. All are in pixels.
 */
export interface Point {
  x: number;
  y: number;
}

/** The outline of a leader's crown, which stands on a circle that begins at y = 0. */
export const CROWN = 'M-14-5L-17.5-18L-8-12L0-23L8-12L17.5-18L14-5Q0-9-14-5Z';

/**
 * The number of servers that are drawn while the core loads, as the first visit and the first
 * scenario have.
 */
export const USUAL_SERVERS = 3;

/** The stage, and how much of it a lesson (left) and a panel (right) cover, in pixels. */
export interface StageArea {
  withoutCaches?: boolean;
  width: number;
  height: number;
  left: number;
  right: number;
  top: number;
  /** The height that lessons and panels cover on phones, where they are at the bottom. */
  bottom: number;
  narrow: boolean;
  /** Whether a lesson has notes below the servers. */
  notes?: boolean;
  /** Whether servers keep their size on a lower stage, for a projector. */
  large?: boolean;
  /** Whether clients show only their names, because their commands are written elsewhere. */
  names?: boolean;
  /** Whether the eviction model is drawn. */
  model?: boolean;
  /** Whether a panel or a lesson is open. The view switch is then small. */
  panel?: boolean;
  /** Whether steps are open. They replace the stage's texts and buttons, except for one line. */
  steps?: boolean;
  /** The space that the servers leave free around them, for caches and cards. */
  spare?: { side: number; above: number; below: number };
}

export interface StageLayout {
  /** The radius of a server. */
  radius: number;
  /** The height of a note below a server's term, or 0 without notes. */
  noteRoom: number;
  nodes: readonly Point[];
  clients: readonly Point[];
  /** The area of each site, and last that of the servers without one. Empty without sites. */
  sites: readonly Box[];
  /** The room for each server's cache. Empty if there is none. */
  caches: readonly Box[];
  cacheRows: number;
  /**
   * How clients are drawn. A card has a command and its reply. Many clients have names only, very
   * many are dots.
   */
  clientSize: 'card' | 'full' | 'name' | 'dot';
  /** How far a client extends from its center, with its request and its button. */
  clientRoom: { side: number; above: number; below: number };
  model: Point;
  /** The horizontal center of the servers. */
  middle: number;
  /** The left and right edges of the area that lessons and panels leave free. */
  left: number;
  right: number;
  /** Where a caption or a lesson above the servers ends. */
  top: number;
  /** Where a sheet begins, or the end of the stage. */
  bottom: number;
}

/** The width of a request beside its client, on a phone with two clients. */
const REQUEST_WIDTH = 76;
/** The width of a client with the text of its request. */
const CLIENT_WIDTH = 132;
/** The width of a client above a sheet on phones, where its request has two lines. */
const SMALL_CLIENT_WIDTH = 96;
const SMALL_CLIENT_HEIGHT = 92;
/** The height of the caption, which is above the servers on phones. */
const CAPTION_HEIGHT = 68;
/** The height of the crown above a server and the badge below it. */
const CROWN_AND_BADGE = 30;
/** The size of a client's card. */
export const CARD = { width: 172, height: 66 };
/** The size of the widest note. */
export const NOTE = { width: 128, height: 21 };
const MIN_RADIUS = 20;
/**
 * The height below which a stage counts as flat, as on a phone held sideways. Its caption is lower,
 * too.
 */
export const FLAT = 350;
/** The height below which a wide stage counts as low, as in a laptop's window. */
export const LOW = 530;
/** The radius for which crowns and badges are designed. */
const FULL_RADIUS = 64;
/** Servers above this radius have room for full labels. */
export const LARGE_RADIUS = 40;
/** How far a crown and a badge reach beyond the circle of a server of `FULL_RADIUS`. */
export const CROWN_HEIGHT = 25;
export const BADGE_OVERHANG = 11;
const HALF_CROWN_WIDTH = 22;
const MIN_CROWN_SCALE = 0.75;
/** The space that other servers and messages keep from a server's circle. */
const SERVER_MARGIN = 12;
/** The factor by which overlapping servers shrink in each attempt. */
const SHRINK_FACTOR = 0.95;

/** The heights at which the servers of a wide stage have their base radius. */
const BASE_HEIGHT = { flat: 400, projector: 440, normal: 480 };
/** On a wide stage beyond this size, servers grow by up to `maxScale`. */
const GROWTH = { width: 850, height: 580, maxScale: 1.6 };
/** The size of a narrow stage whose servers have their base radius, and the limits of scaling. */
const NARROW = { width: 400, height: 400, heightAboveSheet: 300, minScale: 0.6, maxScale: 1.3 };
/** The width of lessons and panels at which the ring moves farthest from the clients' side. */
const FULL_SQUEEZE_WIDTH = 350;
/** What a full squeeze adds to the clients' column. */
const SQUEEZE_COLUMN = 68;
/** The space around the ring of servers. */
const RING_MARGIN = {
  top: { aboveSheet: 34, flat: 28, manyServers: 34, normal: 42 },
  bottom: { aboveSheet: 22, clientRow: 118, narrow: 40, oneLine: 58, normal: 96 },
  left: { narrow: 12, withoutClients: 44, withClients: { share: 0.2, min: 108, max: 168 } },
  right: { narrow: 16, normal: 32 },
};
/** The largest ratio of the ring's width to its height, measured between servers' centers. */
const MAX_RING_ASPECT = { upToThree: 1.9, more: 2.6 };
/** Two limits for the ring's height, of which the larger one applies. */
const MAX_RING_HEIGHT = { inHalfWidths: 2.2, inRadii: 5 };
/** A row of clients: its margin at both ends, and its distance below the servers. */
const CLIENT_ROW = { margin: 24, distance: 62 };
const CLIENT_COLUMN = { minX: 64, maxClients: 24, maxPitch: 124, spacing: 24 };
/** The distances from the model's center to the edges of the stage. */
const MODEL_INSET = { narrow: { right: 46, top: 48 }, right: 64, top: 116, bottom: 150 };

/**
 * Places the servers on an ellipse, the first one at its top, and shrinks them until none overlap.
 */
export function layoutStage(area: StageArea, servers: number, clients: number): StageLayout {
  const scale = area.narrow ? narrowScale(area) : wideScale(area);

  // Keep the radius positive even if panels cover more than the whole stage.
  let radius = Math.max(1, baseRadius(area, servers) * scale);
  let layout = layoutWithRadius(area, radius, servers, clients);
  while (radius > MIN_RADIUS && overlaps(layout)) {
    radius *= SHRINK_FACTOR;
    layout = layoutWithRadius(area, radius, servers, clients);
  }
  return layout;
}

/** Returns the radius of a server before it is scaled to the stage. */
function baseRadius({ narrow }: StageArea, servers: number): number {
  if (servers <= 3) return narrow ? 46 : FULL_RADIUS;
  if (servers <= 5) return narrow ? 38 : 54;
  if (servers <= 7) return narrow ? 30 : 44;
  return narrow ? 30 : 36;
}

function wideScale(area: StageArea): number {
  const height = openHeight(area);
  if (height < FLAT) return height / BASE_HEIGHT.flat;
  if (height < LOW) return Math.min(1, height / BASE_HEIGHT[area.large ? 'projector' : 'normal']);
  const scale = Math.min(height / GROWTH.height, openWidth(area) / GROWTH.width);
  return clamp(scale, 1, GROWTH.maxScale);
}

function narrowScale(area: StageArea): number {
  const height = area.height - area.top - area.bottom;
  const baseHeight = isAboveSheet(area) ? NARROW.heightAboveSheet : NARROW.height;
  const scale = Math.min(height / baseHeight, openWidth(area) / NARROW.width);
  return clamp(scale, NARROW.minScale, NARROW.maxScale);
}

const isAboveSheet = ({ narrow, bottom }: StageArea): boolean => narrow && bottom > 0;
/** Returns how far lessons and panels narrow the stage, from 0 to 1. */
const squeezeOf = ({ left, right, panel }: StageArea): number =>
  panel ? 1 : Math.min(1, (left + right) / FULL_SQUEEZE_WIDTH);
const openWidth = ({ width, left, right }: StageArea): number => width - left - right;
/** Returns the height without what covers the top of a wide stage. */
const openHeight = ({ height, top, narrow }: StageArea): number => (narrow ? height : height - top);
const clamp = (value: number, low: number, high: number): number =>
  Math.max(low, Math.min(high, value));

export function overlaps({
  nodes,
  radius,
  noteRoom,
}: Pick<StageLayout, 'nodes' | 'radius' | 'noteRoom'>): boolean {
  const serverHeight = 2 * radius + CROWN_AND_BADGE + noteRoom;
  return nodes.some((node, index) =>
    nodes.slice(index + 1).some((other) => {
      const x = Math.abs(node.x - other.x);
      const y = Math.abs(node.y - other.y);
      return Math.hypot(x, y) < 2 * radius + SERVER_MARGIN || (x < 2 * radius && y < serverHeight);
    }),
  );
}

/** Places the servers, the clients and the model, for servers of a given radius. */
export function layoutWithRadius(
  area: StageArea,
  radius: number,
  servers: number,
  clients: number,
): StageLayout {
  const {
    width,
    height,
    left,
    right,
    bottom,
    narrow,
    spare = { side: 0, above: 0, below: 0 },
  } = area;
  const aboveSheet = isAboveSheet(area);
  const noteRoom = area.notes ? NOTE.height + 3 : 0;

  const middle = left + (openWidth(area) + clientColumnWidth(area, clients)) / 2;
  const top = topMargin(area, servers) + radius + spare.above;
  const maxY = height - radius - noteRoom - bottomMargin(area, clients) - spare.below;
  const leftRoom = middle - left - leftMargin(area, clients);
  const rightRoom = width - right - middle - rightMargin(area, radius);
  const maxHalfWidth = Math.min(leftRoom, rightRoom) - radius - spare.side;

  // On a tall stage, the servers stay in the middle.
  const maxHeight = Math.max(
    MAX_RING_HEIGHT.inHalfWidths * maxHalfWidth,
    MAX_RING_HEIGHT.inRadii * radius,
  );
  const unused = Math.max(0, maxY - top - maxHeight) / 2;
  const highest = top + unused;
  const lowest = Math.max(top, maxY) - unused;
  const maxAspect = servers > 3 ? MAX_RING_ASPECT.more : MAX_RING_ASPECT.upToThree;
  const halfWidth = narrow
    ? maxHalfWidth
    : Math.min(maxHalfWidth, (maxAspect * (lowest - highest)) / 2);
  const nodes = ellipse(servers, middle, highest, lowest, Math.max(0, halfWidth));

  const ringLeft = Math.min(...nodes.map((node) => node.x)) - radius - spare.side;
  const clientSize = clientSizeFor(area, clients, lowest - highest + 2 * radius);
  const x = aboveSheet
    ? SMALL_CLIENT_WIDTH / 2
    : Math.max(left + CLIENT_COLUMN.minX, ringLeft - CLIENT_WIDTH);
  const clientPositions =
    narrow && !aboveSheet
      ? evenlySpaced(clients, CLIENT_ROW.margin, width - CLIENT_ROW.margin).map((at) => ({
          x: clients === 2 ? at - REQUEST_WIDTH / 2 : at,
          y: lowest + radius + noteRoom + CLIENT_ROW.distance + spare.below,
        }))
      : clientColumns(clients, x, highest - radius, lowest + radius);
  return {
    radius,
    noteRoom,
    nodes,
    clients: clientPositions,
    sites: [],
    caches: [],
    cacheRows: 0,
    clientSize,
    clientRoom: aboveSheet
      ? { side: 44, above: 66, below: 34 }
      : { side: 60, above: narrow ? 24 : 55, below: 62 },
    model: placeModel(area, nodes),
    middle,
    left,
    right: width - right,
    top: area.top,
    bottom: height - bottom,
  };
}

/**
 * Returns the width that the clients take at the left. Above a sheet, there is no height for a row
 * of them.
 */
function clientColumnWidth(area: StageArea, clients: number): number {
  if (clients === 0) return 0;
  if (isAboveSheet(area)) return SMALL_CLIENT_WIDTH;
  return area.narrow ? 0 : SQUEEZE_COLUMN * squeezeOf(area);
}

function topMargin(area: StageArea, servers: number): number {
  const margin = RING_MARGIN.top;
  if (isAboveSheet(area)) return area.top + margin.aboveSheet;
  if (area.narrow) return CAPTION_HEIGHT + margin.normal;
  if (openHeight(area) < FLAT) return area.top + margin.flat;
  return area.top + (servers > 3 ? margin.manyServers : margin.normal);
}

function bottomMargin(area: StageArea, clients: number): number {
  const margin = RING_MARGIN.bottom;
  if (isAboveSheet(area)) return area.bottom + margin.aboveSheet;
  if (area.narrow) return area.bottom + (clients > 0 ? margin.clientRow : margin.narrow);
  return area.steps || openHeight(area) < FLAT ? margin.oneLine : margin.normal;
}

function leftMargin(area: StageArea, clients: number): number {
  if (area.narrow) return clientColumnWidth(area, clients) + RING_MARGIN.left.narrow;
  if (clients === 0) return RING_MARGIN.left.withoutClients;
  const { share, min, max } = RING_MARGIN.left.withClients;
  return clamp(share * openWidth(area), min, max);
}

function rightMargin({ narrow, notes }: StageArea, radius: number): number {
  const noteOverhang = notes ? NOTE.width / 2 + 4 - radius : 0;
  return Math.max(narrow ? RING_MARGIN.right.narrow : RING_MARGIN.right.normal, noteOverhang);
}

/** Returns the most clients that are drawn in full, and the most that are drawn with names. */
function clientLimits(area: StageArea): { full: number; named: number } {
  if (isAboveSheet(area)) return { full: 2, named: 6 };
  return { full: area.narrow ? 3 : 5, named: 12 };
}

function clientSizeFor(
  area: StageArea,
  clients: number,
  columnHeight: number,
): StageLayout['clientSize'] {
  const limits = clientLimits(area);
  // Above a sheet, the column may be too short for the clients with their requests.
  const isCramped = isAboveSheet(area) && clients * SMALL_CLIENT_HEIGHT > columnHeight;
  if (clients <= limits.full && !isCramped) return 'full';
  return clients <= limits.named ? 'name' : 'dot';
}

function placeModel(area: StageArea, nodes: readonly Point[]): Point {
  if (area.narrow) {
    const top = isAboveSheet(area) ? area.top : CAPTION_HEIGHT;
    return { x: area.width - MODEL_INSET.narrow.right, y: top + MODEL_INSET.narrow.top };
  }
  const topRight = {
    x: area.width - area.right - MODEL_INSET.right,
    y: area.top + MODEL_INSET.top,
  };
  return farthestFrom(nodes, topRight, area.height - MODEL_INSET.bottom);
}

/** Returns the point, or the one at another height, if that is farther from all servers. */
function farthestFrom(nodes: readonly Point[], preferred: Point, otherHeight: number): Point {
  const room = ({ x, y }: Point): number =>
    Math.min(...nodes.map((node) => Math.hypot(node.x - x, node.y - y)));
  const other = { x: preferred.x, y: otherHeight };
  return room(other) > room(preferred) ? other : preferred;
}

/**
 * Returns points on an ellipse between the heights `top` and `bottom`. The outermost ones are
 * `halfWidth` from `middle`.
 */
function ellipse(
  count: number,
  middle: number,
  top: number,
  bottom: number,
  halfWidth: number,
): Point[] {
  const centerY = (bottom + top) / 2;
  if (count === 1) return [{ x: middle, y: centerY }];
  if (count === 2) return [-1, 1].map((side) => ({ x: middle + side * halfWidth, y: centerY }));

  const angles = Array.from({ length: count }, (_, index) => (index / count) * 2 * Math.PI);
  const halfHeight = (bottom - top) / (1 - Math.min(...angles.map(Math.cos)));
  const reach = halfWidth / Math.max(...angles.map(Math.sin));
  return angles.map((angle) => ({
    x: middle + reach * Math.sin(angle),
    y: top + halfHeight * (1 - Math.cos(angle)),
  }));
}

const evenlySpaced = (count: number, from: number, to: number): number[] =>
  Array.from({ length: count }, (_, index) => from + ((to - from) * (index + 0.5)) / count);

/** Places the clients at the left, in two columns if there are many. */
function clientColumns(count: number, x: number, top: number, bottom: number): Point[] {
  const columns = count > CLIENT_COLUMN.maxClients ? 2 : 1;
  const rows = Math.ceil(count / columns);
  // A few clients stand close to the middle.
  const height = Math.min(bottom - top, rows * CLIENT_COLUMN.maxPitch);
  const middle = (top + bottom) / 2;
  const heights = evenlySpaced(rows, middle - height / 2, middle + height / 2);
  return Array.from({ length: count }, (_, index) => ({
    x: x + (columns - 1) * CLIENT_COLUMN.spacing * ((index % columns) - 0.5),
    y: heights[Math.floor(index / columns)] ?? middle,
  }));
}

export const crownScale = (radius: number): number =>
  Math.max(MIN_CROWN_SCALE, radius / FULL_RADIUS);

/** Returns the size of the badge that shows the term, on the lower edge of a server's circle. */
export const badgeOf = (radius: number): { scale: number; width: number } => ({
  scale: Math.max(1, radius / FULL_RADIUS),
  width: radius > LARGE_RADIUS ? 56 : 24,
});

/** How far a badge or a crown reaches from its circle's center: to each side, and up or down. */
interface Extent {
  side: number;
  far: number;
}
/**
 * A sender or receiver. Its messages begin and end at `radius` from its center, or outside its
 * badge and crown.
 */
export interface Place {
  at: Point;
  radius: number;
  badge?: Extent;
  crown?: Extent;
}

/** Half of a message, in pixels. */
const HALF_MESSAGE = 8;
export function serverPlace(at: Point, radius: number, noteRoom = 0): Place {
  const { scale, width } = badgeOf(radius);
  const crown = crownScale(radius);
  return {
    at,
    radius: radius + SERVER_MARGIN,
    badge: {
      side: (noteRoom > 0 ? NOTE.width / 2 : (width / 2) * scale) + HALF_MESSAGE,
      far: radius + BADGE_OVERHANG * scale + noteRoom + HALF_MESSAGE,
    },
    crown: {
      side: HALF_CROWN_WIDTH * crown + HALF_MESSAGE,
      far: radius + CROWN_HEIGHT * crown + HALF_MESSAGE,
    },
  };
}

export function cardPlace(at: Point, { width, height }: { width: number; height: number }): Place {
  const outline = { side: width / 2 + HALF_MESSAGE, far: height / 2 + HALF_MESSAGE };
  return { at, radius: outline.far, badge: outline, crown: outline };
}

/** The share of a route's first or last segment that a badge or a crown may take. */
const MAX_EDGE_SHARE = { straight: 0.45, curved: 0.8, throughPipe: 0.9 };

/**
 * Returns where a line leaves a place. A badge or crown takes no more than the share `limit` of the
 * line.
 */
function exitPoint(
  { at, radius, badge, crown }: Place,
  toward: Point,
  limit = MAX_EDGE_SHARE.straight,
): Point {
  const x = toward.x - at.x;
  const y = toward.y - at.y;
  const length = Math.hypot(x, y) || 1;
  const extent = y > 0 ? badge : crown;
  const outside = extent ? Math.min(extent.side / Math.abs(x), extent.far / Math.abs(y)) : 0;
  // The limit leaves messages some distance to travel between places that are close.
  const share = Math.max(radius / length, Math.min(outside, limit));
  return { x: at.x + x * share, y: at.y + y * share };
}

/** The path of a message between the edges of two places. It may go around other servers. */
export interface Route {
  from: Point;
  to: Point;
  /** The unit vector from the sender to the receiver. */
  direction: Point;
  /** The control point of a quadratic curve. */
  bend?: Point;
  /** The corners of the line between two sites, which is used instead of `bend`. */
  via?: readonly Point[];
  /** Where a blocked message stops, from 0 to 1. */
  cut?: number;
}

const directionTo = (a: Point, b: Point): Point => {
  const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
  return { x: (b.x - a.x) / length, y: (b.y - a.y) / length };
};

export const straightRoute = (a: Place, b: Place): Route => ({
  from: exitPoint(a, b.at),
  to: exitPoint(b, a.at),
  direction: directionTo(a.at, b.at),
});

export const routeThrough = (a: Place, b: Place, via: readonly Point[]): Route => {
  // The line to a pipe can begin at the server itself.
  const corners = via.filter((at) => [a, b].every((end) => distance(at, end.at) > end.radius));
  return {
    from: exitPoint(a, corners[0] ?? b.at, MAX_EDGE_SHARE.throughPipe),
    to: exitPoint(b, corners.at(-1) ?? a.at, MAX_EDGE_SHARE.throughPipe),
    direction: directionTo(a.at, b.at),
    via: corners,
  };
};

export const distance = (a: Point, b: Point): number => Math.hypot(b.x - a.x, b.y - a.y);
export const piecesOf = (points: readonly Point[]): [Point, Point][] =>
  points.slice(1).map((point, index) => [points[index] ?? point, point]);

/**
 * Returns the ends of the straight segment that lies at `part` of a route, and how far along it
 * that point is.
 */
function pieceOf({ from, to }: Route, via: readonly Point[], part: number): [Point, Point, number] {
  const pieces = piecesOf([from, ...via, to]);
  const lengths = pieces.map(([a, b]) => Math.hypot(b.x - a.x, b.y - a.y));
  let remaining = part * lengths.reduce((sum, length) => sum + length);
  for (const [index, [a, b]] of pieces.entries()) {
    const length = lengths[index] ?? 0;
    if (remaining < length) return [a, b, remaining / length];
    remaining -= length;
  }
  return [via.at(-1) ?? from, to, 1];
}

/**
 * How far a route bends, relative to its length. The first one that stays on the stage, away from
 * all servers, is used.
 */
const BENDS = [0.2, 0.1, 0, -0.15, -0.3, 0.4, 0.6, -0.5, 0.8, -0.7, 0.3, 0.5, -0.07, -0.22, -0.4];
/** The distance that a route should keep from the edge of a server, in pixels. */
const CLEARANCE = 12;

/** Returns a curved route that avoids the `others` and the `boxes` as well as it can. */
export function routeAround(
  from: Place,
  to: Place,
  others: readonly Point[],
  { radius, top, bottom }: Pick<StageLayout, 'radius' | 'top' | 'bottom'>,
  boxes: readonly Box[] = [],
): Route {
  const a = from.at;
  const b = to.at;
  const direction = directionTo(a, b);
  const length = Math.hypot(b.x - a.x, b.y - a.y);
  // Both directions between two places bend upwards.
  const up =
    direction.x >= 0 ? { x: direction.y, y: -direction.x } : { x: -direction.y, y: direction.x };

  const routes = BENDS.map((part) => {
    const by = part * length;
    const bend = { x: (a.x + b.x) / 2 + up.x * by, y: (a.y + b.y) / 2 + up.y * by };
    const route: Route = {
      from: exitPoint(from, bend, MAX_EDGE_SHARE.curved),
      to: exitPoint(to, bend, MAX_EDGE_SHARE.curved),
      direction,
      bend,
    };
    const distances = [0, 0.1, 0.2, 0.3, 0.4, 0.5, 0.6, 0.7, 0.8, 0.9].flatMap((share) => {
      const at = pointOnRoute(route, share);
      const inside = Math.min(at.y - top, bottom - at.y) - HALF_MESSAGE;
      return [
        inside,
        ...others.map((other) => Math.hypot(at.x - other.x, at.y - other.y) - radius),
        // To cross a cache or a card is better than to cross a server.
        ...boxes.map((box) => distanceToBox(at, box) + 1),
      ];
    });
    return { route, room: Math.min(CLEARANCE, ...distances) };
  });
  return routes.reduce((best, candidate) => (candidate.room > best.room ? candidate : best)).route;
}

export const interpolate = (a: Point, b: Point, part: number): Point => ({
  x: a.x + (b.x - a.x) * part,
  y: a.y + (b.y - a.y) * part,
});

export const hasStopped = ({ cut }: Route, progress: number): boolean =>
  cut !== undefined && progress >= cut;

/** Returns a message's position. `progress` is 0 at the start of the route and 1 at its end. */
export function pointOnRoute(route: Route, progress: number): Point {
  const { from, to, bend, via, cut = 1 } = route;
  const part = Math.min(progress, cut);
  if (via) return interpolate(...pieceOf(route, via, part));
  return bend
    ? interpolate(interpolate(from, bend, part), interpolate(bend, to, part), part)
    : interpolate(from, to, part);
}

export function directionOnRoute(route: Route, progress: number): Point {
  const { from, to, direction, bend, via, cut = 1 } = route;
  const part = Math.min(progress, cut);
  if (via) {
    const [a, b] = pieceOf(route, via, part);
    return directionTo(a, b);
  }
  if (!bend) return direction;
  return directionTo(interpolate(from, bend, part), interpolate(bend, to, part));
}

export const routePath = ({ from, to, bend, via }: Route): string =>
  `M${from.x} ${from.y}${via?.map(({ x, y }) => `L${x} ${y}`).join('') ?? ''}${bend ? `Q${bend.x} ${bend.y} ` : 'L'}${to.x} ${to.y}`;

/**
 * Returns an SVG path through these servers. A wide, round stroke turns it into the area around
 * them.
 */
export const areaPath = (places: readonly Point[]): string =>
  places.length === 0 ? '' : `M${places.map(({ x, y }) => `${x} ${y}`).join('L')}Z`;

/** Colors repeat after this many terms. */
export const TERM_COLORS = 8;
export const termClass = (term: number): string =>
  term === 0 ? 'term-0' : `term-${((term - 1) % TERM_COLORS) + 1}`;

export interface Box {
  left: number;
  right: number;
  top: number;
  bottom: number;
}

export const around = ({ x, y }: Point, side: number, above: number, below: number): Box => ({
  left: x - side,
  right: x + side,
  top: y - above,
  bottom: y + below,
});
/** Returns what the eviction model covers, with its hit rate. A `narrow` stage has no curve. */
export const modelBox = (center: Point, narrow: boolean): Box =>
  around(center, 50, 30, narrow ? 60 : 92);
export const distanceToBox = ({ x, y }: Point, { left, right, top, bottom }: Box): number =>
  Math.hypot(Math.max(left - x, 0, x - right), Math.max(top - y, 0, y - bottom));
export const overlap = (a: Box, b: Box): boolean =>
  a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom;

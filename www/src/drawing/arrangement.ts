/**
 * Makes room on the stage for the servers' caches and the clients' cards. It tries arrangements
 * from the one that shows most to the one that shows least, and takes the first in which nothing
 * overlaps. The result depends on sizes alone, so nothing moves while a run plays.
 */
import {
  around,
  BADGE_OVERHANG,
  type Box,
  badgeOf,
  CARD,
  CROWN_HEIGHT,
  crownScale,
  distanceToBox,
  FLAT,
  LARGE_RADIUS,
  LOW,
  layoutStage,
  layoutWithRadius,
  modelBox,
  overlap,
  overlaps,
  type Point,
  type StageArea,
  type StageLayout,
} from './geometry';
import { noteBoxes } from './notes';
import { crosses, grow } from './partition';
import { type Group, layoutSites } from './sites';

/** The parts of a cache, in pixels. `overhang` is that of a text on its lower edge. */
export const CACHE = { title: 21, row: 22, footer: 16, padding: 4, overhang: 6 };
export const MAX_CARDS = 4;
const GAP = 12;
const CARD_MARGIN = 20;
/** The least distance from a client's card to a server. */
const CARD_CLEARANCE = { narrow: 20, wide: 28 };
const CACHE_CLEARANCE = 6;
/** How far a cache beside its server may move up or down, best first. */
const CACHE_SHIFTS = [0, 14, -14, 28, -28, 42, 56];
/** The least radius at which a server still shows its role. */
const READABLE_RADIUS = { narrow: 30, manyServers: 35, normal: 41 };
const MIN_RADIUS = 20;
/** The factors by which servers shrink to make room, best first. */
const SHRINK_FACTORS = { withNames: [0.7], normal: [0.9, 0.78, 0.66] };
/** The least length of a link, in radii of a server. */
const MIN_LINK = { manyServers: 2.8, normal: 3.7 };
const STAGE_MARGIN = {
  side: 6,
  top: 8,
  bottom: 4,
  captionAbove: 76,
  captionBelow: 60,
  lineBelow: 46,
};
/** The corner that the view switch takes, with a margin. */
const VIEW_SWITCH = { width: 460, smallWidth: 170, height: 62 };
/** How far the ring may move right to clear the clients' cards, best first. */
const INDENTS = [0, 48, 96, CARD.width + GAP];
/** How far the ring may move down, so that the top server's cache clears the view switch. */
const DROPS = [0, 24];
/** The least width of a stage with the widest caches. A narrower one needs it for its links. */
const ROOMY_WIDTH = 1000;
const NAME_PITCH = 52;
const BUTTON_HEIGHT = 40;
/** How far a client that shows only its name extends from its center. */
const NAME_EXTENT = { side: 22, sideWithMargin: 24, vertical: 14 };
/** A column of cards: its top margins, its rise above the servers, and the gap within a pair. */
const CARD_COLUMN = { top: 36, topWithSteps: 6, rise: 48, pairGap: 44 };
/** The least height of the ring, beyond the radius of a server. */
const MIN_RING_RISE = 24;
const HALF_CROWN_WIDTH = 20;
/** The gap from a cache to its server, by where it stands, and to another cache. */
const CACHE_GAP = { besideLarge: 20, besideSmall: 10, below: 16, above: 26, toCache: 6 };

interface CacheSize {
  width: number;
  rows: number;
  hasTitle: boolean;
}
const SIZES: readonly CacheSize[] = [
  { width: 164, rows: 3, hasTitle: true },
  { width: 144, rows: 3, hasTitle: true },
  { width: 144, rows: 2, hasTitle: true },
  { width: 144, rows: 1, hasTitle: true },
  { width: 120, rows: 1, hasTitle: false },
  { width: 92, rows: 1, hasTitle: false },
];
/** Returns a cache's height. One with three rows has a footer, which counts its other keys. */
export const cacheHeight = (
  rows: number,
  hasTitle: boolean,
  hasFooter: boolean = rows > 2,
): number =>
  rows * CACHE.row +
  2 * CACHE.padding +
  (hasTitle ? CACHE.title : 0) +
  (hasFooter ? CACHE.footer : 0);

/**
 * Returns a cache's box within its `room`. If it needs less height, it stays close to its server.
 */
export function cacheBox(room: Box, height: number, server: Point): Box {
  const top = Math.max(room.top, Math.min(room.bottom - height, server.y - height / 2));
  return { ...room, top, bottom: top + height };
}

/**
 * How the clients are drawn. Cards stand in the corner that the ring of servers leaves free, or in
 * a row of their own. On the narrowest phones, that corner has their names.
 */
type ClientStyle = 'corner' | 'row' | 'small' | 'names';

interface Plan {
  size: CacheSize;
  clients: ClientStyle;
  radius: number;
  margins: Margins;
}

/** The space that the servers leave free for caches and cards, in pixels. */
interface Margins {
  side: number;
  above: number;
  below: number;
  /** More space at the left. */
  indent: number;
  /** Whether each cache must be beside its server, and neither above nor below it. */
  isBeside: boolean;
}

export function arrangeStage(
  area: StageArea,
  servers: number,
  clients: number,
  groups: readonly Group[] = [],
): StageLayout {
  if (groups.length > 0) return layoutSites(area, groups, clients);
  const plain = layoutStage(area, servers, clients);
  if (area.notes && noteBoxes(plain).length === 0)
    return arrangeStage({ ...area, notes: false }, servers, clients);
  if (area.withoutCaches) return plain;
  for (const plan of plans(area, plain)) {
    const stage = placeActors(area, plan, servers, clients);
    const caches = placeCaches(area, stage, plan);
    if (caches) return { ...stage, caches, cacheRows: plan.size.rows };
  }
  if (!area.names || clients > 2) return plain;

  // No caches fit. With the clients' names in a corner, the ring still gets the whole width.
  return withClientNames(layoutStage(area, servers, 0), roomOf(area), clients);
}

/** Yields the arrangements to try, best first. */
function* plans(area: StageArea, plain: StageLayout): Generator<Plan> {
  const { narrow, names } = area;
  const sizes = cacheSizes(area, plain.nodes.length);
  const cardStyles: ClientStyle[] = narrow ? ['corner', 'row'] : ['corner'];
  const cards = plain.clients.length > MAX_CARDS ? [] : cardStyles;
  // Smaller servers lose their words, so they come last.
  const readableIfWide =
    plain.nodes.length > 5 ? READABLE_RADIUS.manyServers : READABLE_RADIUS.normal;
  const readable = Math.min(plain.radius, narrow ? READABLE_RADIUS.narrow : readableIfWide);
  const radii = (names ? SHRINK_FACTORS.withNames : SHRINK_FACTORS.normal).map((factor) =>
    Math.max(readable, plain.radius * factor),
  );
  const smallest = [Math.max(MIN_RADIUS, readable * 0.8), MIN_RADIUS];
  const namesOnly = names && plain.clients.length <= 2;

  // Each round pairs ways to draw the clients with radii for the servers. A round without such ways
  // is skipped.
  const rounds: [ClientStyle[], number[]][] = [
    [namesOnly ? ['names'] : cards, radii],
    [namesOnly ? ['names'] : [], smallest],
    [['small'], radii],
    [['small'], smallest],
    [narrow && plain.clients.length <= 2 ? ['names'] : [], [readable, ...smallest]],
  ];
  for (const [kinds, roundRadii] of rounds)
    for (const size of sizes)
      for (const radius of new Set(roundRadii))
        for (const clients of kinds)
          for (const margins of marginsFor(area, size, clients))
            yield { size, clients, radius, margins };
}

/** Returns the sizes of caches that leave enough of the stage to the servers, largest first. */
function cacheSizes(area: StageArea, servers: number): CacheSize[] {
  if (area.names) return SIZES.filter(({ hasTitle }) => !hasTitle);
  if (servers > 5) return SIZES.filter(({ rows }) => rows === 1);
  if (servers > 3 && area.height < LOW) return SIZES.filter(({ rows }) => rows <= 2);
  return SIZES.slice(area.width - area.left - area.right < ROOMY_WIDTH ? 1 : 0);
}

/**
 * Yields the margins to try, best first. A wide stage prefers caches beside their servers, and a
 * narrow one the widest ring.
 */
function* marginsFor(
  { narrow }: StageArea,
  size: CacheSize,
  clients: ClientStyle,
): Generator<Margins> {
  const { width } = size;
  const height = cacheHeight(size.rows, size.hasTitle);
  const beside = [width - GAP, width + GAP];
  const shifts = (narrow || clients !== 'corner' ? [0] : INDENTS).flatMap((indent) =>
    (narrow ? [0] : DROPS).map((above) => ({ indent, above })),
  );

  for (const side of narrow ? [] : beside)
    for (const shift of shifts) yield { ...shift, side, below: 0, isBeside: true };
  for (const below of [0, narrow ? height : height - GAP])
    for (const side of [0, width / 4, width / 2, ...beside])
      for (const shift of shifts) yield { ...shift, side, below, isBeside: false };
}

/** Returns what the caption and other texts leave of the stage. */
export function roomOf({ width, height, left, right, top, bottom, narrow, steps }: StageArea): Box {
  const caption = steps ? STAGE_MARGIN.lineBelow : STAGE_MARGIN.captionBelow;
  return {
    left: left + STAGE_MARGIN.side,
    right: width - right - STAGE_MARGIN.side,
    top: narrow && bottom === 0 ? STAGE_MARGIN.captionAbove : top + STAGE_MARGIN.top,
    bottom: height - bottom - (narrow ? STAGE_MARGIN.bottom : caption),
  };
}

/** Returns the box of the view switch, or no box if the stage has none. */
export function viewSwitchOf(area: StageArea): Box[] {
  const room = roomOf(area);
  const left =
    room.right -
    (area.panel || area.left > 0 || area.height < FLAT
      ? VIEW_SWITCH.smallWidth
      : VIEW_SWITCH.width);
  return area.narrow || area.large ? [] : [{ ...room, left, bottom: VIEW_SWITCH.height }];
}

/** Adds clients that show only their names, in the top left corner of the room. */
function withClientNames(stage: StageLayout, room: Box, clients: number): StageLayout {
  const { side, vertical } = NAME_EXTENT;
  return {
    ...stage,
    clients: Array.from({ length: clients }, (_, index) => ({
      x: room.left + (index + 0.5) * NAME_PITCH,
      y: room.top + vertical,
    })),
    clientSize: 'name',
    clientRoom: { side, above: vertical, below: vertical },
  };
}

/** Places the servers and the clients according to a plan. */
function placeActors(area: StageArea, plan: Plan, servers: number, clients: number): StageLayout {
  const { indent, ...spare } = plan.margins;
  if (plan.clients === 'small')
    return layoutWithRadius({ ...area, spare }, plan.radius, servers, clients);

  if (plan.clients === 'row') spare.above = CARD.height + 2;
  const left = area.left + indent;
  const stage = layoutWithRadius({ ...area, left, spare }, plan.radius, servers, 0);
  const room = roomOf(area);

  if (plan.clients === 'names') return withClientNames(stage, room, clients);

  const halfWidth = CARD.width / 2;
  const halfHeight = CARD.height / 2;
  const ringLeft = Math.min(...stage.nodes.map(({ x }) => x)) - stage.radius;
  // In a larger ring, the leftmost server's cache is at the height of the cards.
  const gapToRing = 2 * GAP + indent + (servers > 3 ? plan.size.width + CARD_MARGIN : 0);
  const x = Math.max(
    room.left + (area.narrow ? 2 : GAP) + halfWidth,
    ringLeft - gapToRing - halfWidth,
  );

  const highest = Math.min(...stage.nodes.map(({ y }) => y));
  const topMargin = area.steps ? CARD_COLUMN.topWithSteps : CARD_COLUMN.top;
  const y = area.narrow
    ? room.top + halfHeight
    : Math.max(room.top + topMargin + halfHeight, highest - CARD_COLUMN.rise);
  const pitch = CARD.height + (clients > 2 || servers > 3 ? GAP : CARD_COLUMN.pairGap);
  const positionOf = (index: number): Point =>
    plan.clients === 'row' ? { x: x + index * (CARD.width + GAP), y } : { x, y: y + index * pitch };

  return {
    ...stage,
    left: area.left,
    clients: Array.from({ length: clients }, (_, at) => positionOf(at)),
    clientSize: 'card',
    // A single client has a button below it.
    clientRoom: {
      side: halfWidth,
      above: halfHeight,
      below:
        halfHeight +
        (clients === 1 && !area.narrow && !area.panel && area.left === 0 ? BUTTON_HEIGHT : 0),
    },
  };
}

/** Returns the boxes of a server's crown and of its term's badge. */
export function serverBoxes(at: Point, radius: number): Box[] {
  const crown = crownScale(radius);
  const { scale, width } = badgeOf(radius);
  return [
    around(at, HALF_CROWN_WIDTH * crown, radius + CROWN_HEIGHT * crown, 0),
    around(at, (width / 2) * scale, 0, radius + BADGE_OVERHANG * scale),
  ];
}

export function clientBox(at: Point, { clientSize, clientRoom }: StageLayout): Box {
  return clientSize === 'name' || clientSize === 'dot'
    ? around(at, NAME_EXTENT.sideWithMargin, NAME_EXTENT.vertical, NAME_EXTENT.vertical)
    : around(at, clientRoom.side, clientRoom.above, clientRoom.below);
}

/**
 * Returns a box for each cache, or undefined unless all fit, because a server without a cache looks
 * crashed.
 */
function placeCaches(area: StageArea, stage: StageLayout, plan: Plan): Box[] | undefined {
  const { nodes, radius, clientSize } = stage;
  const room = roomOf(area);
  const links = nodes.flatMap((node, index) =>
    nodes.slice(index + 1).map((other) => [node, other] as const),
  );
  const shortest = Math.min(...links.map(([a, b]) => Math.hypot(a.x - b.x, a.y - b.y)));
  // Links must be long enough to show their messages.
  if (
    overlaps(stage) ||
    shortest < radius * (nodes.length > 3 ? MIN_LINK.manyServers : MIN_LINK.normal)
  )
    return undefined;
  const heights = nodes.map(({ y }) => y);
  // In a flatter ring, a link would run through a server.
  if (nodes.length > 2 && Math.max(...heights) - Math.min(...heights) < radius + MIN_RING_RISE)
    return undefined;

  const model = area.model ? [modelBox(stage.model, area.narrow)] : [];
  const notes = noteBoxes(stage, model);
  if (area.notes && notes.length === 0) return undefined;

  const obstacles = [
    ...nodes.flatMap((at) => serverBoxes(at, radius)),
    ...notes,
    ...model,
    ...viewSwitchOf(area),
  ];
  const mayCoverLinks = nodes.length > 3 && plan.size === SIZES.at(-1);
  const isFree = (box: Box, distance: number): boolean =>
    box.left >= room.left &&
    box.right <= room.right &&
    box.top >= room.top &&
    box.bottom <= room.bottom &&
    nodes.every((node) => distanceToBox(node, box) >= radius + distance) &&
    !obstacles.some((other) => overlap(other, box)) &&
    (mayCoverLinks || !links.some((link) => crosses(link, box)));

  const clientBoxes: Box[] = [];
  for (const at of stage.clients) {
    const box = clientBox(at, stage);
    if (
      clientSize === 'card' &&
      !isFree(box, area.narrow ? CARD_CLEARANCE.narrow : CARD_CLEARANCE.wide)
    )
      return undefined;
    // Keep a margin around a card, because a cache that touches it would seem to be that client's.
    clientBoxes.push(clientSize === 'card' ? grow(box, area.narrow ? 4 : CARD_MARGIN) : box);
  }
  obstacles.push(...clientBoxes);

  const caches: Box[] = [];
  for (const node of nodes) {
    const isNearestToOwner = (box: Box): boolean =>
      nodes.every(
        (other) => distanceToBox(other, box) >= distanceToBox(node, box) - stage.noteRoom,
      );
    const box = candidateBoxes(node, stage, plan, room).find(
      (candidate) => isFree(candidate, CACHE_CLEARANCE) && isNearestToOwner(candidate),
    );
    if (box === undefined) return undefined;
    caches.push(box);
    obstacles.push(grow(box, CACHE_GAP.toCache));
  }
  return caches;
}

/**
 * Returns the candidate boxes for a server's cache, best first: at the server's outer side, below
 * it, above it.
 */
function candidateBoxes(
  { x, y }: Point,
  stage: StageLayout,
  { size, margins }: Plan,
  room: Box,
): Box[] {
  const { radius, middle, noteRoom } = stage;
  const halfWidth = size.width / 2;
  const halfHeight = cacheHeight(size.rows, size.hasTitle) / 2;
  const outward = x < middle - 1 ? -1 : 1;
  const beside =
    x +
    outward *
      (radius +
        (radius > LARGE_RADIUS ? CACHE_GAP.besideLarge : CACHE_GAP.besideSmall) +
        halfWidth);
  const columns = (margins.isBeside ? [] : [x, x + outward * (halfWidth - radius)]).map((at) =>
    Math.max(room.left + halfWidth, Math.min(room.right - halfWidth, at)),
  );

  return [
    ...CACHE_SHIFTS.map((by) => ({ x: beside, y: y + by })),
    // Both sides of a server in the middle are outer sides.
    ...(Math.abs(x - middle) < 1 && stage.nodes.length > 3 ? CACHE_SHIFTS : []).map((by) => ({
      x: 2 * x - beside,
      y: y + by,
    })),
    ...columns.map((at) => ({ x: at, y: y + radius + CACHE_GAP.below + noteRoom + halfHeight })),
    // With three servers, a cache above its server would seem to belong to the one at the top.
    ...(stage.nodes.length > 3 ? columns : []).map((at) => ({
      x: at,
      y: y - radius - CACHE_GAP.above * crownScale(radius) - halfHeight,
    })),
  ].map((at) => around(at, halfWidth, halfHeight, halfHeight));
}

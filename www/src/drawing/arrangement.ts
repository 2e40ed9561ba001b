/**
 * Makes room on the stage for the servers' caches and the clients' cards. It tries arrangements
 * from the one that shows most to the one that shows least, and takes the first in which nothing
 * overlaps. The result depends on sizes alone, so nothing moves while a run plays.
 */
import {
  around,
  BADGE_OVERHANG,
  type Box,
  CARD,
  CROWN_HEIGHT,
  crownScale,
  distanceToBox,
  LARGE_RADIUS,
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

/** The parts of a cache, in pixels. */
export const CACHE = { title: 21, row: 22, footer: 16, padding: 4 };
const MAX_CARDS = 4;
const GAP = 12;
const CARD_MARGIN = 28;
/** The least distance from a client's card to a server. */
const CARD_CLEARANCE = { narrow: 20, wide: 48 };
const CACHE_CLEARANCE = 6;
/** How far a cache beside its server may move up or down, best first. */
const CACHE_SHIFTS = [0, 14, -14, 28, -28];
/** The least radius at which a server still shows its role. */
const READABLE_RADIUS = { narrow: 30, manyServers: 35, normal: 41 };
const MIN_RADIUS = 20;
/** The factors by which servers shrink to make room, best first. */
const SHRINK_FACTORS = { withNames: [0.7], normal: [0.9, 0.78, 0.66] };
/** The least length of a link, in radii of a server. */
const MIN_LINK = { manyServers: 2.8, normal: 3.7 };
const STAGE_MARGIN = { side: 6, top: 8, bottom: 4, captionAbove: 76, captionBelow: 60 };
const VIEW_SWITCH = { width: 352, smallWidth: 150, height: 56 };
const NAME_PITCH = 52;
const BUTTON_HEIGHT = 40;

interface CacheSize {
  width: number;
  rows: number;
  hasTitle: boolean;
}
const SIZES: readonly CacheSize[] = [
  { width: 164, rows: 3, hasTitle: true },
  { width: 144, rows: 3, hasTitle: true },
  { width: 144, rows: 1, hasTitle: true },
  { width: 120, rows: 1, hasTitle: false },
  { width: 92, rows: 1, hasTitle: false },
];
/** Returns a cache's height. One with several rows has a footer, which counts its other keys. */
export const cacheHeight = (
  rows: number,
  hasTitle: boolean,
  hasFooter: boolean = rows > 1,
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
 * a column or a row of their own. On the narrowest phones, that corner has their names.
 */
type Clients = 'corner' | 'column' | 'row' | 'small' | 'names';

interface Plan {
  size: CacheSize;
  clients: Clients;
  radius: number;
  /** The space that the servers leave free for caches, in pixels. */
  side: number;
  below: number;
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
    const caches = placeCaches(area, stage, plan.size);
    if (caches) return { ...stage, caches, cacheRows: plan.size.rows };
  }
  return plain;
}

/** Yields the arrangements to try, best first. */
function* plans({ narrow, names }: StageArea, plain: StageLayout): Generator<Plan> {
  const sizes = SIZES.filter(({ rows, hasTitle }) =>
    names ? !hasTitle : rows === 1 || plain.nodes.length <= 5,
  );
  const cards: Clients[] =
    plain.clients.length > MAX_CARDS ? [] : ['corner', narrow ? 'row' : 'column'];
  // Smaller servers lose their words, so they come last.
  const readableIfWide =
    plain.nodes.length > 5 ? READABLE_RADIUS.manyServers : READABLE_RADIUS.normal;
  const readable = Math.min(plain.radius, narrow ? READABLE_RADIUS.narrow : readableIfWide);
  const radii = (names ? SHRINK_FACTORS.withNames : SHRINK_FACTORS.normal).map((part) =>
    Math.max(readable, plain.radius * part),
  );
  const smallest = [Math.max(MIN_RADIUS, readable * 0.8), MIN_RADIUS];
  const brief = names && plain.clients.length <= 2;

  // Each round pairs ways to draw the clients with radii for the servers. A round without such ways
  // is skipped.
  const rounds: [Clients[], number[]][] = [
    [brief ? ['names'] : cards, radii],
    [brief ? ['names'] : [], smallest],
    [['small'], radii],
    [['small'], smallest],
    [narrow && plain.clients.length <= 2 ? ['names'] : [], [readable, ...smallest]],
  ];
  for (const [kinds, tried] of rounds)
    for (const size of sizes) {
      const wide = size.width;
      const tall = cacheHeight(size.rows, size.hasTitle);
      for (const radius of tried)
        for (const clients of kinds)
          for (const below of [0, narrow ? tall : tall - GAP])
            for (const side of [0, wide / 4, wide / 2, wide - GAP, wide + GAP])
              yield { size, clients, radius, side, below };
    }
}

/** Returns what the caption and other texts leave of the stage. */
export function roomOf({ width, height, left, right, top, bottom, narrow }: StageArea): Box {
  return {
    left: left + STAGE_MARGIN.side,
    right: width - right - STAGE_MARGIN.side,
    top: narrow && bottom === 0 ? STAGE_MARGIN.captionAbove : top + STAGE_MARGIN.top,
    bottom: height - bottom - (narrow ? STAGE_MARGIN.bottom : STAGE_MARGIN.captionBelow),
  };
}

/** Returns the box of the view switch, or no box if the stage has none. */
export function viewSwitchOf(area: StageArea): Box[] {
  const room = roomOf(area);
  const left =
    room.right - (area.left + area.right > 0 ? VIEW_SWITCH.smallWidth : VIEW_SWITCH.width);
  return area.narrow || area.large ? [] : [{ ...room, left, bottom: VIEW_SWITCH.height }];
}

/** Places the servers and the clients according to a plan. */
function placeActors(area: StageArea, plan: Plan, servers: number, clients: number): StageLayout {
  const spare = { side: plan.side, below: plan.below, above: 0 };
  if (plan.clients === 'small')
    return layoutWithRadius({ ...area, spare }, plan.radius, servers, clients);

  if (plan.clients === 'row') spare.above = CARD.height + 2;
  const left = area.left + (plan.clients === 'column' ? CARD.width + GAP : 0);
  const stage = layoutWithRadius({ ...area, left, spare }, plan.radius, servers, 0);
  const room = roomOf(area);

  if (plan.clients === 'names') {
    const place = (at: number): Point => ({
      x: room.left + (at + 0.5) * NAME_PITCH,
      y: room.top + 14,
    });
    return {
      ...stage,
      clients: Array.from({ length: clients }, (_, at) => place(at)),
      clientSize: 'name',
      clientRoom: { side: 22, above: 14, below: 14 },
    };
  }

  const side = CARD.width / 2;
  const half = CARD.height / 2;
  const first = Math.min(...stage.nodes.map(({ x }) => x)) - stage.radius;
  const before = plan.clients === 'column' ? plan.size.width + 2 * GAP : 2 * GAP;
  const x = Math.max(room.left + (area.narrow ? 2 : GAP) + side, first - before - side);

  const highest = Math.min(...stage.nodes.map(({ y }) => y));
  const y = area.narrow ? room.top + half : Math.max(room.top + 36 + half, highest - 24);
  const pitch = clients > 2 ? CARD.height + GAP : CARD.height + 44;
  const place = (at: number): Point =>
    plan.clients === 'row' ? { x: x + at * (CARD.width + GAP), y } : { x, y: y + at * pitch };

  return {
    ...stage,
    left: area.left,
    clients: Array.from({ length: clients }, (_, at) => place(at)),
    clientSize: 'card',
    // A single client has a button below it.
    clientRoom: {
      side,
      above: half,
      below: half + (clients === 1 && !area.narrow ? BUTTON_HEIGHT : 0),
    },
  };
}

/**
 * Returns a box for each cache, or undefined unless all fit, because a server without a cache looks
 * crashed.
 */
function placeCaches(area: StageArea, stage: StageLayout, size: CacheSize): Box[] | undefined {
  const { nodes, radius, clientRoom, clientSize } = stage;
  const room = roomOf(area);
  const links = nodes.flatMap((node, at) =>
    nodes.slice(at + 1).map((other) => [node, other] as const),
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
  if (nodes.length > 2 && Math.max(...heights) - Math.min(...heights) < radius + 24)
    return undefined;

  const model = area.model ? [modelBox(stage.model)] : [];
  const notes = noteBoxes(stage, model);
  if (area.notes && notes.length === 0) return undefined;

  const taken = [
    ...nodes.map((at) =>
      around(at, 20, radius + CROWN_HEIGHT * crownScale(radius), radius + BADGE_OVERHANG),
    ),
    ...notes,
    ...model,
    ...viewSwitchOf(area),
  ];
  const mayCoverLinks = nodes.length > 3 && size === SIZES.at(-1);
  const isFree = (box: Box, distance: number): boolean =>
    box.left >= room.left &&
    box.right <= room.right &&
    box.top >= room.top &&
    box.bottom <= room.bottom &&
    nodes.every((node) => distanceToBox(node, box) >= radius + distance) &&
    !taken.some((other) => overlap(other, box)) &&
    (mayCoverLinks || !links.some((link) => crosses(link, box)));

  for (const at of stage.clients) {
    const isTiny = clientSize === 'name' || clientSize === 'dot';
    const box = isTiny
      ? around(at, 24, 14, 14)
      : around(at, clientRoom.side, clientRoom.above, clientRoom.below);
    if (
      clientSize === 'card' &&
      !isFree(box, area.narrow ? CARD_CLEARANCE.narrow : CARD_CLEARANCE.wide)
    )
      return undefined;
    // Keep a margin around a card, because a cache that touches it would seem to be that client's.
    taken.push(clientSize === 'card' ? grow(box, area.narrow ? 4 : CARD_MARGIN) : box);
  }

  const caches: Box[] = [];
  for (const node of nodes) {
    const isOwn = (box: Box): boolean =>
      nodes.every(
        (other) => distanceToBox(other, box) >= distanceToBox(node, box) - stage.noteRoom,
      );
    const box = placesAround(node, stage, size, room).find(
      (candidate) => isFree(candidate, CACHE_CLEARANCE) && isOwn(candidate),
    );
    if (box === undefined) return undefined;
    caches.push(box);
    taken.push({ ...box, left: box.left - 4, right: box.right + 4 });
  }
  return caches;
}

/**
 * Returns the candidate boxes for a server's cache, best first: at the server's outer side, below
 * it, above it.
 */
function placesAround({ x, y }: Point, stage: StageLayout, size: CacheSize, room: Box): Box[] {
  const { radius, middle, noteRoom } = stage;
  const side = size.width / 2;
  const half = cacheHeight(size.rows, size.hasTitle) / 2;
  const outward = x < middle - 1 ? -1 : 1;
  const beside = x + outward * (radius + (radius > LARGE_RADIUS ? 20 : 10) + side);
  const columns = [x, x + outward * (side - radius)].map((at) =>
    Math.max(room.left + side, Math.min(room.right - side, at)),
  );

  return [
    ...CACHE_SHIFTS.map((by) => ({ x: beside, y: y + by })),
    ...columns.map((at) => ({ x: at, y: y + radius + 16 + noteRoom + half })),
    // With three servers, a cache above its server would seem to belong to the one at the top.
    ...(stage.nodes.length > 3 ? columns : []).map((at) => ({
      x: at,
      y: y - radius - 26 * crownScale(radius) - half,
    })),
  ].map((at) => around(at, side, half, half));
}

/**
 * Makes room on the stage for the servers' caches and the clients' cards. It tries arrangements from the one that
 * shows most to the one that shows least, and takes the first in which nothing overlaps. The result depends on
 * sizes alone, so nothing moves while a run plays.
 */
import {
  around,
  type Box,
  CARD,
  crownScale,
  distanceToBox,
  layoutStage,
  layoutWithRadius,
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

/** Returns a cache's box within its `room`. If it needs less height, it stays close to its server. */
export function cacheBox(room: Box, height: number, server: Point): Box {
  const top = Math.max(room.top, Math.min(room.bottom - height, server.y - height / 2));
  return { ...room, top, bottom: top + height };
}

/**
 * How the clients are drawn. Cards stand in the corner that the ring of servers leaves free, or in a column or a
 * row of their own. On the narrowest phones, that corner has their names.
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
  const readable = Math.min(plain.radius, narrow ? 30 : plain.nodes.length > 5 ? 35 : 41);
  const radii = (names ? [0.7] : [0.9, 0.78, 0.66]).map((part) =>
    Math.max(readable, plain.radius * part),
  );
  const smallest = [Math.max(20, readable * 0.8), 20];
  const brief = names && plain.clients.length <= 2;

  // Each round pairs ways to draw the clients with radii for the servers. A round without such ways is skipped.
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
    left: left + 6,
    right: width - right - 6,
    top: narrow && bottom === 0 ? 76 : top + 8,
    bottom: height - bottom - (narrow ? 4 : 60),
  };
}

/** Returns the box of the view switch, or no box if the stage has none. */
export function viewSwitchOf(area: StageArea): Box[] {
  const room = roomOf(area);
  const left = room.right - (area.left + area.right > 0 ? 150 : 352);
  return area.narrow || area.large ? [] : [{ ...room, left, bottom: 56 }];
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
    const place = (at: number): Point => ({ x: room.left + 26 + at * 52, y: room.top + 14 });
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
    clientRoom: { side, above: half, below: half + (clients === 1 && !area.narrow ? 40 : 0) },
  };
}

/** Returns a box for each cache, or undefined unless all fit, because a server without a cache looks crashed. */
function placeCaches(area: StageArea, stage: StageLayout, size: CacheSize): Box[] | undefined {
  const { nodes, radius, clientRoom, clientSize } = stage;
  const room = roomOf(area);
  const links = nodes.flatMap((node, at) =>
    nodes.slice(at + 1).map((other) => [node, other] as const),
  );
  const shortest = Math.min(...links.map(([a, b]) => Math.hypot(a.x - b.x, a.y - b.y)));
  // Links must be long enough to show their messages.
  if (overlaps(stage) || shortest < radius * (nodes.length > 3 ? 2.8 : 3.7)) return undefined;
  const heights = nodes.map(({ y }) => y);
  // In a flatter ring, a link would run through a server.
  if (nodes.length > 2 && Math.max(...heights) - Math.min(...heights) < radius + 24)
    return undefined;

  const model = area.model ? [around(stage.model, 50, 30, 60)] : [];
  const notes = noteBoxes(stage, model);
  if (area.notes && notes.length === 0) return undefined;
  const taken = [
    ...nodes.map((at) => around(at, 20, radius + 25 * crownScale(radius), radius + 11)),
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
    if (clientSize === 'card' && !isFree(box, area.narrow ? 20 : 48)) return undefined;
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
      (candidate) => isFree(candidate, 6) && isOwn(candidate),
    );
    if (box === undefined) return undefined;
    caches.push(box);
    taken.push({ ...box, left: box.left - 4, right: box.right + 4 });
  }
  return caches;
}

/** Returns the candidate boxes for a server's cache, best first: at the server's outer side, below it, above it. */
function placesAround({ x, y }: Point, stage: StageLayout, size: CacheSize, room: Box): Box[] {
  const { radius, middle, noteRoom } = stage;
  const side = size.width / 2;
  const half = cacheHeight(size.rows, size.hasTitle) / 2;
  const outward = x < middle - 1 ? -1 : 1;
  const beside = x + outward * (radius + (radius > 40 ? 20 : 10) + side);
  const columns = [x, x + outward * (side - radius)].map((at) =>
    Math.max(room.left + side, Math.min(room.right - side, at)),
  );
  return [
    ...[0, 14, -14, 28, -28].map((by) => ({ x: beside, y: y + by })),
    ...columns.map((at) => ({ x: at, y: y + radius + 16 + noteRoom + half })),
    // With three servers, a cache above its server would seem to belong to the one at the top.
    ...(stage.nodes.length > 3 ? columns : []).map((at) => ({
      x: at,
      y: y - radius - 26 * crownScale(radius) - half,
    })),
  ].map((at) => around(at, side, half, half));
}

/**
 * Lays out a cluster with sites (data centers). Each site is an area with its servers on a ring.
 * The connection between two sites is drawn as a pipe, which leaves each area at a point called its
 * gate.
 */
import type { StageNetwork } from '../engine/core';
import {
  around,
  BADGE_OVERHANG,
  type Box,
  CARD,
  CROWN_HEIGHT,
  crownScale,
  distanceToBox,
  FLAT,
  overlap,
  overlaps,
  type Point,
  piecesOf,
  type StageArea,
  type StageLayout,
} from './geometry';
import { crosses, grow } from './partition';
import { BYPASS, gateOf, LOWERED, lineToGate, linksOf, middleOf } from './site-lines';
import type { Bends } from './stroke';

/** The servers of a site. The group without a name has the servers that are in no site. */
export interface Group {
  name?: string;
  servers: readonly number[];
}

/**
 * Returns -1 for a name with "west", 1 for one with "east" and otherwise 0, to order sites as on a
 * map.
 */
const eastward = (name: string): number => Number(/east/i.test(name)) - Number(/west/i.test(name));

/**
 * Returns the groups from left to right, in an order that moving servers doesn't change. Empty
 * without sites.
 */
export function groupsOf(network: StageNetwork | undefined, servers: number): Group[] {
  const sites = (network?.sites ?? [])
    .map((site) => ({ name: site.name, servers: site.servers }))
    .sort((a, b) => eastward(a.name) - eastward(b.name) || a.name.localeCompare(b.name, 'en'));
  if (network && sites.length === 3) {
    // Put the two sites with the longest delay between them outside. A tie keeps the present middle
    // one.
    const delays = sites.map(({ name }) => {
      const opposite = network.links.find(({ ends }) => ends.from !== name && ends.to !== name);
      return opposite?.own.delay ?? network.usual.delay ?? 0;
    });
    const middle = [1, 0, 2].find((at) => delays[at] === Math.max(...delays)) ?? 1;
    sites.splice(1, 0, ...sites.splice(middle, 1));
  }
  const others = Array.from({ length: servers }, (_, at) => at + 1).filter((id) =>
    sites.every((site) => !site.servers.includes(id)),
  );
  return sites.length > 0 && others.length > 0 ? [...sites, { servers: others }] : sites;
}

/** The space above and below the servers of an area. All sizes here are in pixels. */
const PADDING = 7;
/** The space beside the servers, for the lines to pipes. */
const MARGIN = 12;
/** The height of a cache with one key, without a title. */
const CACHE_HEIGHT = 30;
const BADGE = 14;
const MIN_RADIUS = 12;
/**
 * How far three servers may spread, in their radii, so that a few stay together in a large area.
 */
const MAX_SPREAD = 6;
const MAX_RADIUS = { narrow: 40, normal: 48, projector: 56 };
/** The space around all sites. */
const STAGE_MARGINS = {
  narrow: { side: 6, top: 8, bottom: 16 },
  flat: { side: 24, top: 36, bottom: 48 },
  normal: { side: 24, top: 62, bottom: 70 },
};
/** Where the caption ends, which is above the sites on phones. */
const CAPTION_BOTTOM = 76;
/** The gap between two sites: its limits, and its share of the stage's width. */
const SITE_GAP = { min: 84, max: 260, share: 0.27, narrowShare: 0.2 };
/** The least gap between three sites in a row: its limits, and its share of the width. */
const GAP_OF_THREE = { min: 44, max: 84, share: 1 / 8 };
/** The largest gap between two rows of sites, and the share of the height for all such gaps. */
const ROW_GAP = { max: 60, share: 0.16 };
/** The least width and height of a ring, in radii of a server. */
const MIN_RING_SIZE = 1.3;
const CACHE_CLEARANCE = 4;
const HALF_CROWN_WIDTH = 24;
/** The height that two sites need for each size of the clients between them. */
const MIN_SITE_HEIGHT = { full: 270, card: 330 };
/** The width of each size of client in a row, and the height of a stage with full ones. */
const CLIENT_ROW = { fullWidth: 120, nameWidth: 46, minHeightForFull: 440 };
/** The corner that the eviction model takes, and the distances from its center to the edges. */
const MODEL = { width: 110, height: 90, right: 52, bottom: 56 };

/**
 * The column and row of each area, from 0 to 1, by the number of areas. More than five use `RING`.
 */
const CELLS: Readonly<Record<number, readonly (readonly [number, number])[]>> = {
  1: [[0, 0]],
  4: [
    [0, 0],
    [1, 0],
    [1, 1],
    [0, 1],
  ],
  5: [
    [0, 0],
    [1, 0],
    [1, 1],
    [0.5, 1],
    [0, 1],
  ],
};
const RING = [
  [0, 0],
  [0.5, 0],
  [1, 0],
  [1, 0.5],
  [1, 1],
  [0.5, 1],
  [0, 1],
  [0, 0.5],
  [0.5, 0.5],
] as const;

export function layoutSites(
  area: StageArea,
  groups: readonly Group[],
  clients: number,
): StageLayout {
  const { width, height, narrow } = area;
  const room = roomForSites(area);
  const gapShare = narrow ? SITE_GAP.narrowShare : SITE_GAP.share;
  const gap = Math.max(SITE_GAP.min, Math.min(SITE_GAP.max, (room.right - room.left) * gapShare));

  const hasClientsBetween = groups.length === 2 && clients <= 2 && !area.model;
  const row = clientRow(room, clients, area.model === true);
  const sites = areasOf(groups, hasClientsBetween ? room : { ...room, bottom: row.top }, gap);
  const actors = hasClientsBetween ? clientsBetween(sites, clients, gap) : row;
  const base = {
    noteRoom: 0,
    sites,
    clients: actors.clients,
    clientSize: actors.clientSize,
    clientRoom: CLIENT_ROOMS[actors.clientSize],
    model: { x: room.right - MODEL.right, y: room.bottom - MODEL.bottom },
    middle: middleOf(room).x,
    left: area.left,
    right: width - area.right,
    top: area.top,
    bottom: height - area.bottom,
    cacheRows: 1,
  };

  const largestIfWide = area.large ? MAX_RADIUS.projector : MAX_RADIUS.normal;
  const largest = narrow ? MAX_RADIUS.narrow : largestIfWide;
  // Smaller servers lose their words, so the caches shrink first.
  const attempts = [
    { cacheWidth: 120, smallest: 41, mayCoverLines: false },
    { cacheWidth: 92, smallest: narrow ? 20 : 28, mayCoverLines: false },
    { cacheWidth: 92, smallest: narrow ? 20 : 28, mayCoverLines: true },
    { cacheWidth: 0, smallest: MIN_RADIUS, mayCoverLines: true },
  ].filter(({ cacheWidth }) => cacheWidth === 0 || !area.withoutCaches);
  for (const { cacheWidth, smallest, mayCoverLines } of attempts)
    for (let radius = largest; radius >= smallest; radius -= 1) {
      const placed = placeServers(groups, sites, { radius, cacheWidth, mayCoverLines });
      if (placed.fits || radius === MIN_RADIUS)
        return { ...base, radius, nodes: placed.nodes, caches: placed.caches };
    }
  throw new Error('the smallest servers are always placed');
}

function roomForSites(area: StageArea): Box {
  const { width, height, left, right, top, bottom, narrow, large, steps } = area;
  const wideMargins = height - top < FLAT ? STAGE_MARGINS.flat : STAGE_MARGINS.normal;
  const margins = narrow ? STAGE_MARGINS.narrow : wideMargins;
  // Like a phone, a projector has no view switch to leave room for.
  const topMargin = large ? STAGE_MARGINS.narrow.top : margins.top;
  return {
    left: left + margins.side,
    right: width - right - margins.side,
    top: narrow && bottom === 0 ? CAPTION_BOTTOM : top + topMargin,
    bottom: height - bottom - (steps && !narrow ? STAGE_MARGINS.flat : margins).bottom,
  };
}

const CLIENT_ROOMS = {
  card: { side: CARD.width / 2, above: CARD.height / 2, below: CARD.height / 2 },
  full: { side: 40, above: 56, below: 26 },
  name: { side: 22, above: 14, below: 14 },
  dot: { side: 6, above: 6, below: 6 },
};
type Clients = Pick<StageLayout, 'clients' | 'clientSize'>;

/**
 * Places up to two clients midway between two sites: the first above their pipe, and the second
 * below it.
 */
function clientsBetween([leftSite]: readonly Box[], count: number, gap: number): Clients {
  const { right = 0, top = 0, bottom = 0 } = leftSite ?? {};
  const height = bottom - top;
  const fitsCard = gap > CARD.width + 16 && height > MIN_SITE_HEIGHT.card;
  const sizeWithoutCard = height < MIN_SITE_HEIGHT.full ? 'name' : 'full';
  const clientSize = fitsCard ? 'card' : sizeWithoutCard;
  const { above, below } = CLIENT_ROOMS[clientSize];
  const heights = [top + above + 2, bottom - below - 2].slice(0, count);
  return { clientSize, clients: heights.map((y) => ({ x: right + gap / 2, y })) };
}

function clientRow(room: Box, count: number, hasModel: boolean): Clients & { top: number } {
  const width = room.right - room.left - (hasModel ? MODEL.width : 0);
  const isTall = room.bottom - room.top > CLIENT_ROW.minHeightForFull;
  const compactSize = count * CLIENT_ROW.nameWidth <= width ? 'name' : 'dot';
  const clientSize = isTall && count * CLIENT_ROW.fullWidth <= width ? 'full' : compactSize;
  const { above, below } = CLIENT_ROOMS[clientSize];
  const clients = Array.from({ length: count }, (_, at) => ({
    x: room.left + (width * (at + 0.5)) / count,
    y: room.bottom - below,
  }));
  const height = Math.max(hasModel ? MODEL.height : 0, count > 0 ? above + below + 6 : 0);
  return { clientSize, clients, top: room.bottom - height };
}

function areasOf(groups: readonly Group[], room: Box, gap: number): Box[] {
  // Keep a least size, even if panels cover more than the whole stage.
  const totalWidth = Math.max(room.right - room.left, 2 * gap);
  const totalHeight = Math.max(room.bottom - room.top, 4 * MIN_RADIUS);
  const count = groups.length;
  if (count === 2 || count === 3) {
    const between =
      count === 2
        ? gap
        : Math.max(
            GAP_OF_THREE.min,
            gap / 2,
            Math.min(GAP_OF_THREE.max, totalWidth * GAP_OF_THREE.share),
          );
    // A site's width grows with its servers. Two need no more than one, because they stand one
    // above the other.
    const weights = groups.map(({ servers }) => Math.sqrt(Math.max(2, servers.length) - 1));
    const unit =
      (totalWidth - between * (count - 1)) / weights.reduce((sum, weight) => sum + weight);
    let right = room.left - between;
    return weights.map((weight, at) => {
      const left = right + between;
      right = left + weight * unit;
      const lifted = count === 3 && at === 1 ? Math.min(BYPASS, totalHeight / 3) : 0;
      return { left, right, top: room.top, bottom: room.top + totalHeight - lifted };
    });
  }

  const { columns, rows } = gridFor(count);
  const columnGap = gap / (columns - 1 || 1);
  const rowGap = Math.min(ROW_GAP.max, (totalHeight * ROW_GAP.share) / (rows - 1 || 1));
  const width = (totalWidth - columnGap * (columns - 1)) / columns;
  const height = (totalHeight - rowGap * (rows - 1)) / rows;
  // The groups are ordered from west to east, so fill the columns from the left, each bottom up.
  const cells = (CELLS[count] ?? RING.slice(0, count)).toSorted(
    ([columnA, rowA], [columnB, rowB]) => columnA - columnB || rowB - rowA,
  );
  return cells.map(([column, row]) => {
    const left = room.left + column * (totalWidth - width);
    const top = room.top + row * (totalHeight - height);
    return { left, right: left + width, top, bottom: top + height };
  });
}

function gridFor(sites: number): { columns: number; rows: number } {
  if (sites === 1) return { columns: 1, rows: 1 };
  if (sites <= 4) return { columns: 2, rows: 2 };
  return { columns: 3, rows: sites === 5 ? 2 : 3 };
}

interface Sizes {
  radius: number;
  /** The width of a cache, or 0 without caches. */
  cacheWidth: number;
  /** Whether caches and servers may stand on the way of messages. */
  mayCoverLines: boolean;
}

function placeServers(
  groups: readonly Group[],
  areas: readonly Box[],
  sizes: Sizes,
): { nodes: Point[]; caches: Box[]; fits: boolean } {
  const nodes: Point[] = [];
  const caches: Box[] = [];
  let fits = true;
  for (const [areaIndex, area] of areas.entries()) {
    const { name, servers = [] } = groups[areaIndex] ?? {};
    const gates = areas
      .filter((other, index) => name && groups[index]?.name && other !== area)
      .map((other) => gateOf(area, other, areas));
    let site = placeInArea(servers.length, area, gates, { ...sizes, mayCoverLines: false });
    if (!site.fits && sizes.mayCoverLines) site = placeInArea(servers.length, area, gates, sizes);
    fits &&= site.fits;
    // The smallest servers are placed even if they don't fit.
    if (!fits && sizes.radius > MIN_RADIUS) break;
    servers.forEach((id, index) => {
      nodes[id - 1] = site.ring[index] ?? middleOf(area);
      const cache = site.caches[index];
      if (cache) caches[id - 1] = cache;
    });
  }
  return { nodes, caches, fits };
}

/** Left (-1) or right (1). */
type Side = -1 | 1;

/**
 * Places the servers of one site on the first ring that has room for them and their caches. If none
 * fits, they are squeezed in without caches.
 */
function placeInArea(
  count: number,
  area: Box,
  gates: readonly Point[],
  sizes: Sizes,
): { ring: Point[]; caches: Box[]; fits: boolean } {
  const { radius, cacheWidth, mayCoverLines } = sizes;
  const gateSide = gates.some(({ x }) => x === area.left) ? -1 : 1;

  for (const ring of candidateRings(count, area, gateSide, sizes)) {
    if (overlaps({ nodes: ring, radius, noteRoom: 0 })) continue;
    const lines = gates.map((gate) => lineToGate(gate, area, ring, radius));
    // A server at the start of a line would seem to forward the messages of the others.
    const startsAtServer = lines.some(([start]) => ring.some((server) => server === start));
    if (startsAtServer && count > 1 && !mayCoverLines) continue;

    const linesToAvoid = mayCoverLines ? [] : [...linksOf(ring), ...lines.flatMap(piecesOf)];
    const caches = cacheWidth > 0 ? placeCaches(ring, area, linesToAvoid, sizes) : [];
    if (caches !== undefined) return { ring, caches, fits: true };
  }

  const tight = { ...grow(area, -radius - 2), top: area.top + 2 * LOWERED + radius };
  return { ring: ringIn(tight, count, GAP_AT.side, gateSide, radius), caches: [], fits: false };
}

/** The rotations of a ring, in full turns, by where they put a gap between two servers. */
const GAP_AT = { side: 0, top: 0.25, bottom: 0.75 };

/** Returns the ways to arrange the servers of a site, best first. */
function candidateRings(
  count: number,
  area: Box,
  gateSide: Side,
  { radius, cacheWidth }: Sizes,
): Point[][] {
  const verticalInset = radius + BADGE + PADDING;
  const cacheRoom = cacheWidth > 0 ? CACHE_HEIGHT + 2 : 0;
  const farSide = gateSide === 1 ? -1 : 1;

  // Prefer rings that also leave room for caches above the servers.
  const rings = [cacheRoom, 0].flatMap((roomAbove) => {
    const inner = {
      left: area.left + radius + MARGIN,
      right: area.right - radius - MARGIN,
      top: area.top + 2 * LOWERED + verticalInset + roomAbove,
      bottom: area.bottom - verticalInset - cacheRoom,
    };
    // In a flatter ring, a link would run through a server.
    const least = count > 2 ? MIN_RING_SIZE * radius : 0;
    if (Math.min(inner.right - inner.left, inner.bottom - inner.top) < least) return [];
    return [
      // A gap that faces the gate keeps the line to it clear of servers.
      ringIn(inner, count, GAP_AT.side, gateSide, radius),
      ringIn(inner, count, GAP_AT.top, farSide, radius),
      ringIn(inner, count, GAP_AT.bottom, farSide, radius),
    ];
  });

  // In a narrow area, the second of three moves down, so that its cache is below its link to the
  // third.
  const [first, second, third] = rings[0] ?? [];
  if (count === 3 && first && second && third)
    rings.splice(1, 0, [first, { ...second, y: third.y - CACHE_HEIGHT - CACHE_CLEARANCE }, third]);

  return rings;
}

/**
 * Places each cache below its server, or else above it if no other server is closer. Returns
 * undefined unless all fit.
 */
function placeCaches(
  ring: readonly Point[],
  area: Box,
  lines: readonly [Point, Point][],
  { radius, cacheWidth }: Sizes,
): Box[] | undefined {
  const halfWidth = cacheWidth / 2;
  const crown = radius + CROWN_HEIGHT * crownScale(radius) + CACHE_CLEARANCE;
  const minX = area.left + halfWidth + CACHE_CLEARANCE;
  const maxX = area.right - halfWidth - CACHE_CLEARANCE;
  const caches: Box[] = [];
  const isFree = (box: Box): boolean =>
    box.top >= area.top + 2 * LOWERED &&
    ring.every(
      (at) =>
        distanceToBox(at, box) > radius + CACHE_CLEARANCE &&
        !overlap(box, around(at, HALF_CROWN_WIDTH, crown, radius + BADGE_OVERHANG)),
    ) &&
    !caches.some((other) => overlap(grow(other, 2), box)) &&
    // The margin leaves room for the messages on the lines.
    !lines.some((line) => crosses(line, grow(box, CACHE_CLEARANCE)));

  for (const { x, y } of ring) {
    const columns = [x, x - halfWidth + radius, x + halfWidth - radius].map((at) =>
      Math.max(minX, Math.min(maxX, at)),
    );
    const isNearestToOwner = (box: Box): boolean =>
      ring.every((at) => distanceToBox(at, box) >= distanceToBox({ x, y }, box));
    const box = [y + radius + BADGE, y - crown - CACHE_HEIGHT - 1]
      .flatMap((top) => columns.map((at) => around({ x: at, y: top }, halfWidth, 0, CACHE_HEIGHT)))
      .find((candidate) => isFree(candidate) && (candidate.top > y || isNearestToOwner(candidate)));
    if (box === undefined || minX > maxX) return undefined;
    caches.push(box);
  }
  return caches;
}

/**
 * Places servers on a ring. Angles count from `startSide` over the top, and the gap before the
 * first server is at `turn`.
 */
function ringIn(box: Box, count: number, turn: number, startSide: Side, radius: number): Point[] {
  const angles = Array.from(
    { length: count },
    (_, at) => ((at + 0.5) / count + turn) * 2 * Math.PI,
  );
  const spread = (values: readonly number[], low: number, high: number): number[] => {
    const least = Math.min(...values);
    const most = Math.max(...values);
    const length = Math.min(high - low, MAX_SPREAD * radius * Math.sqrt(count / 3));
    const part = (value: number): number =>
      most - least < 0.01 ? 0 : (value - least) / (most - least) - 0.5;
    return values.map((value) => (low + high) / 2 + part(value) * length);
  };
  const xs = spread(
    angles.map((angle) => startSide * Math.cos(angle)),
    box.left,
    box.right,
  );
  const ys = spread(
    angles.map((angle) => -Math.sin(angle)),
    box.top,
    box.bottom,
  );
  return xs.map((x, at) => ({ x, y: ys[at] ?? 0 }));
}

/**
 * Returns the lines between all sites, and a function that finds the line between two servers of
 * different sites.
 */
export function siteLines(
  groups: readonly Group[],
  { sites, nodes, radius }: StageLayout,
  isCut: (from: number, to: number) => boolean,
): { lines: Point[][]; bends: Bends } {
  const halfLine = (from: number, to: number): Point[] => {
    const [area, other] = [from, to].map((at) => groups[at]?.name && sites[at]);
    if (!area || !other || from === to) return [];
    const servers = groups[from]?.servers.flatMap((id) => nodes[id - 1] ?? []) ?? [];
    const uncutLinks = linksOf(servers).filter(
      ([a, b]) => !isCut(nodes.indexOf(a) + 1, nodes.indexOf(b) + 1),
    );
    return lineToGate(gateOf(area, other, sites), area, servers, radius, uncutLinks);
  };
  const linesByPair = groups.map((_, from) =>
    groups.map((_, to) => [...halfLine(from, to), ...halfLine(to, from).reverse()]),
  );
  const groupOf = (id: number): number => groups.findIndex(({ servers }) => servers.includes(id));
  return {
    lines: linesByPair.flatMap((row, from) => row.slice(from + 1)),
    bends: (from, to) => {
      const line = linesByPair[groupOf(from)]?.[groupOf(to)];
      return line?.length ? line : undefined;
    },
  };
}

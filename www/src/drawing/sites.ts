/** The layout of a cluster with sites: an area for each, its servers on a ring inside, and a pipe between each two. */
import type { StageSite } from '../core/core';
import {
  around,
  type Box,
  CARD,
  crownScale,
  distanceToBox,
  overlap,
  overlaps,
  type Point,
  type StageArea,
  type StageLayout,
} from './geometry';

/** A site, or without a name the servers that stand in none. */
export interface Group {
  name?: string;
  servers: readonly number[];
}

/** Empty without sites. */
export function groupsOf(sites: readonly StageSite[], servers: number): Group[] {
  const others = Array.from({ length: servers }, (_, at) => at + 1).filter((id) =>
    sites.every((site) => !site.servers.includes(id)),
  );
  return sites.length > 0 && others.length > 0 ? [...sites, { servers: others }] : [...sites];
}

/** All in pixels. */
const NAME_HEIGHT = 22;
const PADDING = 7;
/** One key, without a title. */
const CACHE_HEIGHT = 30;
const BADGE = 14;
const MIN_RADIUS = 12;
/** In radii, so that a few stay together in a large area. */
const MAX_SPREAD = 6.5;

/** The column and the row of each area, from 0 to 1, by their number. More than four stand around the ninth. */
const CELLS: Readonly<Record<number, readonly (readonly [number, number])[]>> = {
  1: [[0, 0]],
  3: [
    [0, 0],
    [1, 0],
    [0.5, 1],
  ],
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

const middleOf = ({ left, right, top, bottom }: Box): Point => ({
  x: (left + right) / 2,
  y: (top + bottom) / 2,
});

export function layoutSites(
  area: StageArea,
  groups: readonly Group[],
  clients: number,
): StageLayout {
  const { width, height, narrow } = area;
  const isFlat = height - area.top < 350;
  const room: Box = {
    left: area.left + (narrow ? 6 : 24),
    right: width - area.right - (narrow ? 6 : 24),
    top:
      narrow && area.bottom === 0 ? 76 : area.top + (narrow || area.large ? 8 : isFlat ? 36 : 62),
    bottom: height - area.bottom - (narrow ? 16 : isFlat ? 48 : 70),
  };
  const gap = Math.max(84, Math.min(260, (room.right - room.left) * (narrow ? 0.2 : 0.27)));
  const isBetween = groups.length === 2 && clients <= 2 && !area.model;
  const row = clientRow(room, clients, area.model === true);
  const sites = areasOf(groups, isBetween ? room : { ...room, bottom: row.top }, gap);
  const actors = isBetween ? clientsBetween(sites, clients, gap) : row;
  const base = {
    noteRoom: 0,
    sites,
    clients: actors.clients,
    clientSize: actors.clientSize,
    clientRoom: CLIENT_ROOMS[actors.clientSize],
    model: { x: room.right - 52, y: room.bottom - 56 },
    middle: middleOf(room).x,
    left: area.left,
    right: width - area.right,
    top: area.top,
    bottom: height - area.bottom,
    cacheRows: 1,
  };
  const largest = narrow ? 40 : area.large ? 56 : 48;
  // Smaller servers lose their words, so the caches go first.
  for (const [cacheWidth, smallest] of [
    [120, 41],
    [92, narrow ? 22 : 30],
    [0, MIN_RADIUS],
  ] as const)
    for (let radius = largest; radius >= smallest; radius -= 1) {
      const placed = placeServers(groups, sites, base.middle, radius, cacheWidth);
      if (placed.fits || radius === MIN_RADIUS)
        return { ...base, radius, nodes: placed.nodes, caches: placed.caches };
    }
  throw new Error('the smallest servers are always placed');
}

const CLIENT_ROOMS = {
  card: { side: CARD.width / 2, above: CARD.height / 2, below: CARD.height / 2 },
  full: { side: 40, above: 56, below: 26 },
  name: { side: 22, above: 14, below: 14 },
  dot: { side: 6, above: 6, below: 6 },
};
type Clients = Pick<StageLayout, 'clients' | 'clientSize'>;

/** A client is as close to one site as to the other: above their pipe, and the second below it. */
function clientsBetween([one]: readonly Box[], count: number, gap: number): Clients {
  const { right = 0, top = 0, bottom = 0 } = one ?? {};
  const tall = bottom - top;
  const clientSize = tall < 270 ? 'name' : gap > CARD.width + 16 && tall > 330 ? 'card' : 'full';
  const { above, below } = CLIENT_ROOMS[clientSize];
  const heights = [top + above + 2, bottom - below - 2].slice(0, count);
  return { clientSize, clients: heights.map((y) => ({ x: right + gap / 2, y })) };
}

function clientRow(room: Box, count: number, hasModel: boolean): Clients & { top: number } {
  const wide = room.right - room.left - (hasModel ? 110 : 0);
  const isTall = room.bottom - room.top > 440;
  const clientSize = isTall && count * 120 <= wide ? 'full' : count * 46 <= wide ? 'name' : 'dot';
  const { above, below } = CLIENT_ROOMS[clientSize];
  const clients = Array.from({ length: count }, (_, at) => ({
    x: room.left + (wide * (at + 0.5)) / count,
    y: room.bottom - below,
  }));
  const tall = Math.max(hasModel ? 90 : 0, count > 0 ? above + below + 6 : 0);
  return { clientSize, clients, top: room.bottom - tall };
}

function areasOf(groups: readonly Group[], room: Box, gap: number): Box[] {
  // Panels can leave less than no room.
  const wide = Math.max(room.right - room.left, 2 * gap);
  const tall = Math.max(room.bottom - room.top, 4 * MIN_RADIUS);
  const [right, bottom] = [room.left + wide, room.top + tall];
  if (groups.length === 2) {
    // Two servers stand one above the other.
    const [one = 1, other = 1] = groups.map(({ servers }) =>
      Math.sqrt(Math.max(2, servers.length) - 1),
    );
    const end = room.left + ((wide - gap) * one) / (one + other);
    return [
      { ...room, right: end, bottom },
      { ...room, left: end + gap, right, bottom },
    ];
  }
  const count = groups.length;
  // On a wide stage, the third of three stands between the others, below their pipe.
  const isStaggered = count === 3 && wide > 1.6 * tall;
  const columns = count === 1 ? 1 : count < 5 && !isStaggered ? 2 : 3;
  const rows = count === 1 ? 1 : count < 6 ? 2 : 3;
  const [beside, below] = [gap / (columns - 1 || 1), Math.min(60, (tall * 0.16) / (rows - 1 || 1))];
  const width = (wide - beside * (columns - 1)) / columns;
  const height = isStaggered ? tall * 0.62 : (tall - below * (rows - 1)) / rows;
  return (CELLS[count] ?? RING.slice(0, count)).map(([column, row]) => {
    const [left, top] = [room.left + column * (wide - width), room.top + row * (tall - height)];
    return { left, right: left + width, top, bottom: top + height };
  });
}

/** `cacheWidth` is 0 without caches. */
function placeServers(
  groups: readonly Group[],
  areas: readonly Box[],
  middle: number,
  radius: number,
  cacheWidth: number,
): { nodes: Point[]; caches: Box[]; fits: boolean } {
  const crown = 25 * crownScale(radius);
  const side = Math.max(radius, cacheWidth / 2) + PADDING;
  const cacheOf = ({ x, y }: Point): Box =>
    around({ x, y: y + radius + BADGE }, cacheWidth / 2, 0, CACHE_HEIGHT);
  const hasRoom = (ring: readonly Point[]): boolean =>
    !overlaps({ nodes: ring, radius, noteRoom: 0 }) &&
    (cacheWidth === 0 ||
      ring.every((one) =>
        ring.every(
          (other) =>
            one === other ||
            (distanceToBox(other, cacheOf(one)) > radius + 4 &&
              !overlap(cacheOf(one), cacheOf(other)) &&
              !overlap(cacheOf(one), around(other, 24, radius + crown, 0))),
        ),
      ));
  const nodes: Point[] = [];
  let fits = true;
  groups.forEach(({ servers }, at) => {
    const area = areas[at];
    if (area === undefined) return;
    const inner = {
      left: area.left + side,
      right: area.right - side,
      top: area.top + NAME_HEIGHT + crown + radius,
      bottom: area.bottom - radius - BADGE - (cacheWidth > 0 ? CACHE_HEIGHT : 0) - PADDING,
    };
    const outward = Math.sign(Math.round(middleOf(area).x - middle));
    const [facing, turned] = [
      ringIn(inner, servers.length, 0, outward || -1, radius),
      // The first server, which mostly leads, is next to the pipe.
      ringIn(inner, servers.length, 0.25, -outward || -1, radius),
    ];
    // An area in the middle has the others above it.
    const rings = outward === 0 ? [turned, facing] : [facing, turned];
    const ring = rings.find(hasRoom);
    // In a flatter ring, a link would run through a server.
    const least = servers.length > 2 ? 1.3 * radius : 0;
    fits &&=
      ring !== undefined && Math.min(inner.right - inner.left, inner.bottom - inner.top) >= least;
    servers.forEach((id, place) => {
      nodes[id - 1] = (ring ?? rings[0])?.[place] ?? middleOf(inner);
    });
  });
  return { nodes, caches: cacheWidth > 0 ? nodes.map(cacheOf) : [], fits };
}

/** Unless it is turned, a gap of the ring faces the other sites, so that no link to them crosses a server. */
function ringIn(box: Box, count: number, turn: number, outward: number, radius: number): Point[] {
  const angles = Array.from(
    { length: count },
    (_, at) => ((at + 0.5) / count + turn) * 2 * Math.PI,
  );
  const spread = (values: readonly number[], low: number, high: number): number[] => {
    const [least, most] = [Math.min(...values), Math.max(...values)];
    const length = Math.min(high - low, MAX_SPREAD * radius * Math.sqrt(count / 3));
    const part = (value: number): number =>
      most - least < 0.01 ? 0 : (value - least) / (most - least) - 0.5;
    return values.map((value) => (low + high) / 2 + part(value) * length);
  };
  const xs = spread(
    angles.map((angle) => -outward * Math.cos(angle)),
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

/** Where the pipe between two areas leaves the first, and where it enters the second. */
export function pipeBetween(one: Box, other: Box): [Point, Point] {
  const gate = (box: Box, toward: Box): Point => {
    const [from, to] = [middleOf(box), middleOf(toward)];
    const [x, y] = [to.x - from.x, to.y - from.y];
    const part = Math.min((box.right - from.x) / Math.abs(x), (box.bottom - from.y) / Math.abs(y));
    return { x: from.x + x * part, y: from.y + y * part };
  };
  return [gate(one, other), gate(other, one)];
}

/** The pipe that a message between two servers takes; undefined unless they stand in two sites. */
export function pipeOfLink(
  groups: readonly Group[],
  areas: readonly Box[],
  from: number,
  to: number,
): [Point, Point] | undefined {
  const [one, other] = [from, to].map(
    (id) => areas[groups.findIndex(({ name, servers }) => name && servers.includes(id))],
  );
  return one && other && one !== other ? pipeBetween(one, other) : undefined;
}

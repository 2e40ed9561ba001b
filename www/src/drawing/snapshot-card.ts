/**
 * The content and the place of the card that shows a server's snapshot. It stands next to that
 * server's cache, and gives up lines where the stage has no room.
 */
import type { SnapshotRole, StageKey, StepSnapshot } from '../engine/core';
import { boxAt, placeChips, type Surroundings } from './chip-places';
import { CHIP, type ChipForm, fitted } from './chips';
import { formatCount } from './format';
import { around, type Box, type Point, pointOnRoute, type StageLayout } from './geometry';
import { distanceToLine, grow, type Line } from './partition';

export interface PlacedCard {
  lines: ChipForm;
  box: Box;
  /** The way of the data, between the cache and the card. */
  arrow: Line | undefined;
}

const ROLE_TEXTS: Record<SnapshotRole, (server: string) => string> = {
  taken: (server) => `of ${server}'s cache`,
  onDisk: (server) => `on ${server}'s disk`,
  installed: (server) => `installed by ${server}`,
  setAside: (server) => `set aside by ${server}`,
  trusted: (server) => `trusted by ${server}`,
};
/** The length of the arrow, in pixels. */
const ARROW = 16;
/** How far the card's route reaches both ways, so that the fullest form can clear a cache. */
const REACH = 200;

/** Returns the ways to write a snapshot, the fullest first. `shown` are the keys of the caches. */
function formsOf(snapshot: StepSnapshot, shown: readonly StageKey[]): ChipForm[] {
  const { server, last, role, isForeign, values, moreKeys } = snapshot;
  const title = { lead: `snapshot to ${last}`, text: '' };
  const origin = isForeign ? [{ text: 'from another cluster' }] : [];
  const fate = { text: ROLE_TEXTS[role](`n${server}`) };
  const head = [title, ...origin, ...(isForeign && role !== 'setAside' ? [] : [fate])];

  // The keys of the caches keep their order, so that the eye can compare them.
  const rowOf = (name: string): number => shown.findIndex(({ key }) => key.name === name);
  const all = values.map(([{ name }, value]) => ({
    row: rowOf(name),
    text: fitted(name, CHIP.maxValue),
    value: fitted(value, CHIP.maxValue),
  }));
  const shared = all.filter(({ row }) => row >= 0);
  const rows = shared.length > 0 ? shared : all;
  const [newest] = rows;
  if (newest === undefined) return [head, [title]];

  const withCount = (lines: ChipForm): ChipForm => {
    const hidden = values.length + moreKeys - lines.length;
    return hidden > 0 ? [...lines, { text: formatCount(hidden, 'more key') }] : lines;
  };
  const name = isForeign ? { lead: 'foreign snapshot', text: '' } : title;
  return [
    [...head, ...withCount(rows.toSorted((a, b) => a.row - b.row))],
    [...head, ...withCount([newest])],
    [name, ...withCount([newest])],
    [name, newest],
    [{ lead: 'snapshot', text: '' }, newest],
    [{ lead: 'snapshot', text: '' }],
  ];
}

const centerOf = ({ left, right, top, bottom }: Box): Point => ({
  x: (left + right) / 2,
  y: (top + bottom) / 2,
});
const nearestIn = ({ left, right, top, bottom }: Box, { x, y }: Point): Point => ({
  x: Math.max(left, Math.min(right, x)),
  y: Math.max(top, Math.min(bottom, y)),
});

/** Returns the shortest line from one box to the other, a little apart from both. */
function lineBetween(from: Box, to: Box): Line {
  const start = nearestIn(grow(from, 2), centerOf(to));
  return [start, nearestIn(grow(to, 2), start)];
}

/** Places the card. If the server shows no cache, the card prefers the place of that. */
export function placeCard(
  snapshot: StepSnapshot,
  shown: readonly StageKey[],
  stage: StageLayout,
  hasCache: boolean,
  surroundings: Surroundings,
): PlacedCard | undefined {
  const { nodes, caches, radius } = stage;
  const server = nodes[snapshot.server - 1];
  if (server === undefined) return undefined;
  const cache = caches[snapshot.server - 1];
  const serverBox = around(server, radius, radius, radius);
  const home = cache ?? serverBox;
  const movesData = ['taken', 'installed', 'trusted'].includes(snapshot.role);
  const hasArrow = movesData && hasCache && cache !== undefined;

  // The card is placed like a chip whose route runs through its home.
  const { x, y } = centerOf(home);
  const forms = formsOf(snapshot, shown);
  const links = nodes.flatMap((from, at) => nodes.slice(at + 1).map((to): Line => [from, to]));
  const arrowRoom = { ...home, top: home.top - ARROW, bottom: home.bottom + ARROW };
  const crowded = {
    ...surroundings,
    boxes: [...surroundings.boxes, ...(hasArrow ? [arrowRoom] : [])],
    lines: [...surroundings.lines, ...links],
  };
  const placeAlong = (direction: Point): Omit<PlacedCard, 'arrow'> | undefined => {
    const at = (way: number): Point => ({ x: x + way * direction.x, y: y + way * direction.y });
    const route = { from: at(-REACH), to: at(REACH), direction };
    const [place] = placeChips([{ route, restsAt: 0.5, forms }], crowded);
    return place && { lines: place.lines, box: boxAt(pointOnRoute(route, place.along), place) };
  };

  const isNearOther = ({ box }: Omit<PlacedCard, 'arrow'>): boolean => {
    const distance = (at: Point): number => {
      const nearest = nearestIn(box, at);
      return Math.hypot(nearest.x - at.x, nearest.y - at.y);
    };
    return nodes.some((other) => distance(other) < distance(server));
  };

  // It goes to one side only if it would otherwise lose all its keys, or seem to be another
  // server's.
  let placed = placeAlong({ x: 0, y: 1 });
  if (placed?.lines.length === 1) placed = placeAlong({ x: 1, y: 0 });
  else if (placed && isNearOther(placed)) {
    const beside = placeAlong({ x: 1, y: 0 });
    if (beside && beside.lines.length >= placed.lines.length) placed = beside;
  }
  if (placed === undefined) return undefined;

  // If the server stands between its cache and the card, the arrow only reaches the server.
  const { lines, box } = placed;
  const direct = lineBetween(home, box);
  const isBlocked = distanceToLine(direct, server) < radius;
  const [atCache, atCard] = isBlocked ? lineBetween(serverBox, box) : direct;
  const arrow: Line = snapshot.role === 'taken' ? [atCache, atCard] : [atCard, atCache];
  const isLongEnough = Math.hypot(atCache.x - atCard.x, atCache.y - atCard.y) > ARROW / 2;
  return { lines, box, arrow: hasArrow && isLongEnough ? arrow : undefined };
}

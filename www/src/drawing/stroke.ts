/**
 * Works out which links a stroke would cut or heal. The visitor draws one across links or around
 * servers.
 */
import type { CutView } from '../engine/core';
import { type Point, piecesOf } from './geometry';

/** Two servers, by number, the lower first. */
export type Link = readonly [number, number];

/** The points at which the link between two servers bends. */
export type Bends = (from: number, to: number) => readonly Point[] | undefined;

export interface StrokeEffect {
  crossed: readonly Link[];
  /** Whether the stroke heals, because all crossed links are already cut in both directions. */
  heals: boolean;
  /** Servers that still reach each other afterwards. */
  groups: readonly (readonly number[])[];
}

/** Returns the links between servers that a stroke crosses; the first server is number 1. */
function crossedLinks(path: readonly Point[], servers: readonly Point[], bends?: Bends): Link[] {
  const pairs: Link[] = [];
  servers.forEach((from, a) => {
    servers.slice(a + 1).forEach((to, b) => {
      // `b` counts from the server after `a`, so the two servers' numbers are `a + 1` and
      // `a + b + 2`.
      const pieces = piecesOf([from, ...(bends?.(a + 1, a + b + 2) ?? []), to]);
      const meets = piecesOf(path).some((segment) =>
        pieces.some((other) => intersect(...segment, ...other)),
      );
      if (meets) pairs.push([a + 1, a + b + 2]);
    });
  });
  return pairs;
}

/** If a stroke ends this close to its start, it goes around servers, in pixels. */
const CLOSING_DISTANCE = 56;
const MIN_LOOP_POINTS = 8;

/** Returns the servers inside a closed stroke, by the even-odd rule. */
function enclosedServers(path: readonly Point[], servers: readonly Point[]): number[] {
  const first = path[0];
  const last = path.at(-1);
  if (path.length < MIN_LOOP_POINTS || !first || !last) return [];
  if (Math.hypot(first.x - last.x, first.y - last.y) > CLOSING_DISTANCE) return [];
  return servers.flatMap(({ x, y }, at) => {
    let inside = false;
    path.forEach((a, index) => {
      const b = path[(index + 1) % path.length] ?? a;
      const spansY = a.y > y !== b.y > y;
      if (spansY && x < ((b.x - a.x) * (y - a.y)) / (b.y - a.y) + a.x) inside = !inside;
    });
    return inside ? [at + 1] : [];
  });
}

/** Returns all links between a group and the other servers. */
function linksBetween(group: readonly number[], servers: number): Link[] {
  const others = Array.from({ length: servers }, (_, at) => at + 1).filter(
    (id) => !group.includes(id),
  );
  return group.flatMap((a) => others.map((b): Link => (a < b ? [a, b] : [b, a])));
}

export function strokeEffect(
  path: readonly Point[],
  servers: readonly Point[],
  cuts: readonly CutView[],
  bends?: Bends,
): StrokeEffect {
  const isCut = (from: number, to: number): boolean =>
    cuts.some((cut) => cut.from === from && cut.to === to);
  const enclosed = enclosedServers(path, servers);
  const encloses = enclosed.length > 0 && enclosed.length < servers.length;
  const crossed = encloses
    ? linksBetween(enclosed, servers.length)
    : crossedLinks(path, servers, bends);
  const heals = crossed.length > 0 && crossed.every(([a, b]) => isCut(a, b) && isCut(b, a));
  const isCrossed = (a: number, b: number): boolean =>
    crossed.some(([lower, higher]) => lower === Math.min(a, b) && higher === Math.max(a, b));
  const isDisconnected = (a: number, b: number): boolean =>
    isCrossed(a, b) ? !heals : isCut(a, b) && isCut(b, a);
  return { crossed, heals, groups: connectedGroups(servers.length, isDisconnected) };
}

/** Returns the groups of servers that reach each other, directly or through others. */
function connectedGroups(
  count: number,
  isDisconnected: (a: number, b: number) => boolean,
): number[][] {
  const unvisited = new Set(Array.from({ length: count }, (_, at) => at + 1));
  const groups: number[][] = [];
  for (const first of unvisited) {
    unvisited.delete(first);
    const group = [first];
    // The group grows during this loop.
    for (const member of group) {
      for (const other of unvisited) {
        if (isDisconnected(member, other)) continue;
        unvisited.delete(other);
        group.push(other);
      }
    }
    groups.push(group.sort((a, b) => a - b));
  }
  return groups;
}

/** Whether the line from `a` to `b` crosses the one from `c` to `d`. */
function intersect(a: Point, b: Point, c: Point, d: Point): boolean {
  return side(a, b, c) !== side(a, b, d) && side(c, d, a) !== side(c, d, b);
}

/** On which side of the line from `a` to `b` a point lies. */
const side = (a: Point, b: Point, at: Point): boolean =>
  (b.x - a.x) * (at.y - a.y) - (b.y - a.y) * (at.x - a.x) > 0;

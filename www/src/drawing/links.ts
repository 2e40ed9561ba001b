/**
 * Identifies links between servers and connections between sites (data centers), and places their
 * pipes. A pipe is the thick line, with words beside it, that shows the delay, bandwidth and loss
 * of one of them.
 */
import type { CutView, LinkEnds, MessageView, StageLink, StageNetwork } from '../engine/core';
import { widthOf } from './fit-text';
import {
  around,
  type Box,
  distance,
  interpolate,
  LARGE_RADIUS,
  type Point,
  type StageLayout,
} from './geometry';
import { gateOf } from './site-lines';
import type { Group } from './sites';

export const isBetweenSites = (ends: LinkEnds): ends is { from: string; to: string } =>
  typeof ends.from === 'string';

/** Tells whether two links have the same ends, in either direction. */
export const isSameLink = (one: LinkEnds, other: LinkEnds): boolean =>
  (one.from === other.from && one.to === other.to) ||
  (one.from === other.to && one.to === other.from);

/** Names a link by its ends, such as `n1 and n2` or `West and East`. */
export const linkName = (ends: LinkEnds): string =>
  isBetweenSites(ends) ? `${ends.from} and ${ends.to}` : `n${ends.from} and n${ends.to}`;

export const siteOf = (network: StageNetwork | undefined, server: number): string | undefined =>
  network?.sites.find(({ servers }) => servers.includes(server))?.name;

/** Returns both directions of a link, or of all links between two sites. */
export function directionsOf(ends: LinkEnds, network: StageNetwork | undefined): CutView[] {
  const [one = [], other = []] = [ends.from, ends.to].map((end) =>
    typeof end === 'number' ? [end] : network?.sites.find(({ name }) => name === end)?.servers,
  );
  return one.flatMap((a) =>
    other.flatMap((b) => [
      { from: a, to: b },
      { from: b, to: a },
    ]),
  );
}

export const isCut = (cuts: readonly CutView[], { from, to }: CutView): boolean =>
  cuts.some((cut) => cut.from === from && cut.to === to);

export interface PipeLine {
  text: string;
  tone: 'values' | 'full' | 'cut';
  /** The middle of the text's baseline. */
  at: Point;
}

export interface PlacedPipe {
  link: StageLink;
  from: Point;
  to: Point;
  thickness: number;
  isCut: boolean;
  lines: readonly PipeLine[];
  /** What its words cover, with a margin, so that no label reads as a part of them. */
  boxes: readonly Box[];
}

const LINE_HEIGHT = 16;
/** With more pipes, only the selected one and the full ones have words. */
const MAX_LABELED = 3;
const THICKNESS = { large: 22, small: 12 };
/** The shares of its room that a pipe always takes, and that depend on its delay. */
const LENGTH_SHARE = { fixed: 0.6, byDelay: 0.4 };
/** How far a diagonal pipe moves, as a share of the room at its end. */
const DIAGONAL_SHIFT = 0.7;
/** A pipe counts as level if it rises by less than this share of its length. */
const MAX_LEVEL_RISE = 0.3;
const TEXT_WIDTH = { minIfLevel: 80, steep: 130 };
/** The offsets of a text's baseline, by where it stands relative to its pipe. */
const BASELINE = { above: 8, below: 18, beside: 12 };
const TEXT_GAP = 6;
const TEXT_BOX = { margin: 20, ascent: 13, descent: 4 };
/** The gap between a server and a pipe, and the largest share of the link before the pipe. */
const PIPE_INSET = { gap: 22, maxShare: 0.4 };

export function placePipes(
  network: StageNetwork | undefined,
  cuts: readonly CutView[],
  groups: readonly Group[],
  stage: StageLayout,
  selected: LinkEnds | undefined,
): PlacedPipe[] {
  const links = network?.links ?? [];
  const fontSize = pipeFontSize(stage);
  const spans = links.flatMap((link) => {
    const ends = pipeOf(link.ends, groups, stage);
    return ends ? { link, ends, room: distance(...ends), delay: delayOf(link, network) } : [];
  });
  return spans.map((span) => {
    const { link } = span;
    // Wherever its ends stand, a pipe is shorter than each one with a longer delay.
    const lengths = spans
      .filter(({ delay }) => delay >= span.delay)
      .map(
        ({ room, delay }) =>
          room * (LENGTH_SHARE.fixed + (LENGTH_SHARE.byDelay * (span.delay + 1)) / (delay + 1)),
      );
    const spare = (1 - Math.min(...lengths) / (span.room || 1)) / 2;
    const [a, b] = span.ends;
    // Move a diagonal pipe off the middle, where it would hide the one that crosses it.
    const shift =
      isBetweenSites(link.ends) && a.x !== b.x && a.y !== b.y ? spare * DIAGONAL_SHIFT : 0;
    const from = interpolate(a, b, spare - shift);
    const to = interpolate(a, b, 1 - spare - shift);

    const cut = directionsOf(link.ends, network).every((direction) => isCut(cuts, direction));
    const isLarge = isBetweenSites(link.ends) && links.length <= MAX_LABELED;
    const thickness = isLarge ? THICKNESS.large : THICKNESS.small;
    const isFull = link.filledBy != null && !cut;
    const isLabeled =
      links.length <= MAX_LABELED || isFull || (selected && isSameLink(selected, link.ends));

    const length = Math.hypot(to.x - from.x, to.y - from.y);
    const isLevel = Math.abs(to.y - from.y) < length * MAX_LEVEL_RISE;
    const room = isLevel ? Math.max(TEXT_WIDTH.minIfLevel, span.room) : TEXT_WIDTH.steep;
    const words = [...link.words, ...(link.isOneWay ? ['one way'] : [])];
    const values = wrap(
      words.map((word, at) => (at < words.length - 1 ? `${word},` : word)),
      room,
      fontSize,
    );

    const fullLines = isFull
      ? wrap(`full: ${link.filledBy}`.split(/ (?!n\d)/), room, fontSize)
      : [];
    const state = cut ? ['cut'] : fullLines;
    const stateTone = cut ? 'cut' : 'full';
    const texts = isLabeled ? [...values, ...state] : [];

    const middle = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 };
    const halfTextWidth = Math.max(0, ...texts.map((text) => widthOf(text, fontSize))) / 2;
    // Beside a steep pipe, the words stand on its outer side.
    const aside = (halfTextWidth + thickness + TEXT_GAP) * (middle.x < stage.middle - 1 ? -1 : 1);
    const x = Math.max(
      stage.left + halfTextWidth,
      Math.min(stage.right - halfTextWidth, middle.x + (isLevel ? 0 : aside)),
    );

    const lines = texts.map((text, row): PipeLine => {
      const isValue = row < values.length;
      const y = isLevel
        ? (row - values.length) * LINE_HEIGHT +
          (isValue ? BASELINE.above - thickness / 2 : thickness / 2 + BASELINE.below)
        : (row - texts.length / 2) * LINE_HEIGHT + BASELINE.beside;
      return { text, tone: isValue ? 'values' : stateTone, at: { x, y: middle.y + y } };
    });
    const boxes = lines.map(({ text, at }) =>
      around(at, widthOf(text, fontSize) / 2 + TEXT_BOX.margin, TEXT_BOX.ascent, TEXT_BOX.descent),
    );
    return { link, from, to, thickness, isCut: cut, lines, boxes };
  });
}

/**
 * Returns the link between two servers if it has limits of its own, and then the connection that it
 * runs through.
 */
function linksBetween(from: number, to: number, network: StageNetwork | undefined): StageLink[] {
  const sites = { from: siteOf(network, from) ?? '', to: siteOf(network, to) ?? '' };
  return [{ from, to }, sites].flatMap(
    (wanted) => network?.links.find(({ ends }) => isSameLink(ends, wanted)) ?? [],
  );
}

function delayOf({ ends, own }: StageLink, network: StageNetwork | undefined): number {
  // The first result is this link itself, and the second the connection that it runs through.
  const shared = isBetweenSites(ends) ? undefined : linksBetween(ends.from, ends.to, network)[1];
  return own.delay ?? shared?.own.delay ?? network?.usual.delay ?? 0;
}

/**
 * Keeps only the first message in each pipe, because a pipe's own words leave room for just one
 * label.
 */
export function onePerPipe(
  messages: readonly MessageView[],
  network: StageNetwork | undefined,
): MessageView[] {
  const usedPipes = new Set<StageLink>();
  // Clients and the model become 0, which is no server's id and so matches no link.
  const server = (address: string): number =>
    address.startsWith('n') ? Number(address.slice(1)) : 0;
  return messages.filter(({ from, to }) => {
    const pipe = linksBetween(server(from), server(to), network).at(-1);
    if (pipe === undefined) return true;

    const isFirst = !usedPipes.has(pipe);
    usedPipes.add(pipe);
    return isFirst;
  });
}

export const pipeFontSize = ({ radius }: StageLayout): number => (radius > LARGE_RADIUS ? 14 : 12);

function pipeOf(
  ends: LinkEnds,
  groups: readonly Group[],
  stage: StageLayout,
): [Point, Point] | undefined {
  if (isBetweenSites(ends)) {
    const [one, other] = [ends.from, ends.to].map(
      (end) => stage.sites[groups.findIndex(({ name }) => name === end)],
    );
    return one && other && [gateOf(one, other, stage.sites), gateOf(other, one, stage.sites)];
  }
  const a = stage.nodes[ends.from - 1];
  const b = stage.nodes[ends.to - 1];
  if (a === undefined || b === undefined) return undefined;
  const margin = Math.min(
    PIPE_INSET.maxShare,
    (stage.radius + PIPE_INSET.gap) / Math.hypot(b.x - a.x, b.y - a.y),
  );
  return [interpolate(a, b, margin), interpolate(a, b, 1 - margin)];
}

function wrap(words: readonly string[], room: number, fontSize: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && widthOf(longer, fontSize) <= room) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

/** The distances from a link to the center of the word "cut", which is wider than it is high. */
const CUT_LABEL_DISTANCE = { x: 36, y: 26 };

/** Returns the center of the word beside a link that is cut only from `a` to `b`. */
export function cutLabelAt(a: Point, b: Point): Point {
  const { x, y } = interpolate(a, b, 0.5);
  const length = distance(a, b) || 1;
  return {
    x: x - (CUT_LABEL_DISTANCE.x * (b.y - a.y)) / length,
    y: y + (CUT_LABEL_DISTANCE.y * (b.x - a.x)) / length,
  };
}

/** Returns the boxes of the words beside all links that are cut in one direction. */
export function cutLabelBoxes(cuts: readonly CutView[], servers: readonly Point[]): Box[] {
  return cuts.flatMap(({ from, to }) => {
    const a = servers[from - 1];
    const b = servers[to - 1];
    const isOneWay = !cuts.some((back) => back.from === to && back.to === from);
    return a && b && isOneWay ? around(cutLabelAt(a, b), 12, 7, 7) : [];
  });
}

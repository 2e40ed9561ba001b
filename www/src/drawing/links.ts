/** Links between servers and connections between sites: which is which, and where their pipes and words stand. */
import type { CutView, LinkEnds, StageLink, StageNetwork } from '../core/core';
import { widthOf } from './fit';
import { around, type Box, type Point, type StageLayout } from './geometry';
import { type Group, pipeBetween } from './sites';

export const isBetweenSites = (ends: LinkEnds): ends is { from: string; to: string } =>
  typeof ends.from === 'string';

/** In either direction. */
export const isSameLink = (one: LinkEnds, other: LinkEnds): boolean =>
  (one.from === other.from && one.to === other.to) ||
  (one.from === other.to && one.to === other.from);

/** `n1 and n2`, `West and East` */
export const linkName = (ends: LinkEnds): string =>
  isBetweenSites(ends) ? `${ends.from} and ${ends.to}` : `n${ends.from} and n${ends.to}`;

export const siteOf = (network: StageNetwork | undefined, server: number): string | undefined =>
  network?.sites.find(({ servers }) => servers.includes(server))?.name;

/** Both directions of all its links. */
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
  /** Of the middle of its baseline. */
  at: Point;
}

export interface PlacedPipe {
  link: StageLink;
  from: Point;
  to: Point;
  thickness: number;
  isCut: boolean;
  lines: readonly PipeLine[];
  /** What its words cover. */
  boxes: readonly Box[];
}

const LINE_HEIGHT = 16;
/** With more pipes, only the selected one and the full ones have words. */
const MAX_WORDED = 3;

export function placePipes(
  network: StageNetwork | undefined,
  cuts: readonly CutView[],
  groups: readonly Group[],
  stage: StageLayout,
  selected: LinkEnds | undefined,
): PlacedPipe[] {
  const links = network?.links ?? [];
  const size = pipeFontSize(stage);
  return links.flatMap((link) => {
    const [from, to] = pipeOf(link.ends, groups, stage) ?? [];
    if (from === undefined || to === undefined) return [];
    const cut = directionsOf(link.ends, network).every((one) => isCut(cuts, one));
    const isLarge = isBetweenSites(link.ends) && links.length <= MAX_WORDED;
    const thickness = isLarge ? 22 : 12;
    const isFull = link.filledBy != null && !cut;
    const isWorded =
      links.length <= MAX_WORDED || isFull || (selected && isSameLink(selected, link.ends));
    const length = Math.hypot(to.x - from.x, to.y - from.y);
    const isLevel = Math.abs(to.y - from.y) < length * 0.3;
    const room = isLevel ? Math.max(80, length) : 130;
    const words = [...link.words, ...(link.isOneWay ? ['one way'] : [])];
    const values = wrap(
      words.map((word, at) => (at < words.length - 1 ? `${word},` : word)),
      room,
      size,
    );
    const state = cut
      ? ['cut']
      : isFull
        ? wrap(`full: ${link.filledBy}`.split(/ (?!n\d)/), room, size)
        : [];
    const texts = isWorded ? [...values, ...state] : [];
    const middle = { x: (from.x + to.x) / 2, y: (from.y + to.y) / 2 };
    const half = Math.max(0, ...texts.map((text) => widthOf(text, size))) / 2;
    // Beside a steep pipe, the words stand on its outer side.
    const aside = (half + thickness + 6) * (middle.x < stage.middle - 1 ? -1 : 1);
    const x = Math.max(
      stage.left + half,
      Math.min(stage.right - half, middle.x + (isLevel ? 0 : aside)),
    );
    const lines = texts.map((text, row): PipeLine => {
      const isValue = row < values.length;
      const y = isLevel
        ? (row - values.length) * LINE_HEIGHT + (isValue ? 8 - thickness / 2 : thickness / 2 + 18)
        : (row - texts.length / 2) * LINE_HEIGHT + 12;
      return { text, tone: isValue ? 'values' : cut ? 'cut' : 'full', at: { x, y: middle.y + y } };
    });
    const boxes = lines.map(({ text, at }) => around(at, widthOf(text, size) / 2, 13, 4));
    return { link, from, to, thickness, isCut: cut, lines, boxes };
  });
}

export const pipeFontSize = ({ radius }: StageLayout): number => (radius > 40 ? 14 : 12);

function pipeOf(
  ends: LinkEnds,
  groups: readonly Group[],
  stage: StageLayout,
): [Point, Point] | undefined {
  if (isBetweenSites(ends)) {
    const [one, other] = [ends.from, ends.to].map(
      (end) => stage.sites[groups.findIndex(({ name }) => name === end)],
    );
    return one && other && pipeBetween(one, other);
  }
  const [a, b] = [stage.nodes[ends.from - 1], stage.nodes[ends.to - 1]];
  if (a === undefined || b === undefined) return undefined;
  const margin = Math.min(0.4, (stage.radius + 22) / Math.hypot(b.x - a.x, b.y - a.y));
  const at = (part: number): Point => ({
    x: a.x + (b.x - a.x) * part,
    y: a.y + (b.y - a.y) * part,
  });
  return [at(margin), at(1 - margin)];
}

function wrap(words: readonly string[], room: number, size: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`;
    if (lines.length > 0 && widthOf(longer, size) <= room) lines[lines.length - 1] = longer;
    else lines.push(word);
  }
  return lines;
}

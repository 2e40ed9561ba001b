/** Labels of messages: their positions, and which ones have enough space. */
import type { MessageView } from '../engine/core';
import { flightProgress } from './drag';
import { widthOf } from './fit-text';
import { shorten, withoutPadding } from './format';
import {
  around,
  type Box,
  directionOnRoute,
  overlap,
  type Point,
  pointOnRoute,
  type Route,
  type StageLayout,
} from './geometry';
import { isHeartbeat } from './message-shapes';

/** The vertical offsets of a label from its message, in pixels. */
const OFFSET = { above: -19, farAbove: -37, below: 11 };
/** The vertical offsets of a label beside its message, best first. */
const OFFSETS_BESIDE = [5, -5, 15, -15] as const;
/** A route counts as level if it rises by less than this share of its length. */
const MAX_LEVEL_RISE = 0.3;

const MAX_LETTERS = 28;
/** The font size of a label. All sizes here are in pixels. */
const FONT_SIZE = 14;
export const LINE_HEIGHT = 18;
/** The distance from a message to the label beside it. */
const BESIDE = 17;
const HALF_SHAPE = 9;
/** The least distance from a label to what covers the stage. */
const EDGE_MARGIN = 4;
/** Two labels in one line that are closer than this read as one. */
const MIN_LABEL_GAP = 28;
/** The box around a server's crown and badge. */
const CROWN_BOX = { radiiAside: 0.4, radiiAbove: 1.4, belowCircle: 12 };
const SERVER_CLEARANCE = 4;
const CACHE_TEXT_OVERHANG = 6;
/** How far a label reaches below its baseline. */
const DESCENT = 5;

export interface Label {
  text: string;
  /** The position of the label's last line, relative to the message. */
  x: number;
  y: number;
  anchor: 'start' | 'middle' | 'end';
}

/**
 * Tells whether a message gets a label. A heartbeat does only if the core gives it one, and its
 * answer never does.
 */
export const hasLabel = ({ kind, label }: MessageView): boolean =>
  kind === 'heartbeat' ? label !== '' : !isHeartbeat(kind);

/**
 * Returns the forms of a label, widest first: `no, my log ends at 3` in one line, in two, and `no`.
 */
export function labelTexts(label: string, letters: number): readonly [string, ...string[]] {
  const whole = withoutPadding(label);
  // The first clause: up to a comma, or up to and including a question mark.
  const firstClause = /^[a-z][^,?]*(\?(?= )|(?=, ))/.exec(whole)?.[0];
  if (firstClause === undefined) return [shorten(whole, letters)];
  return whole.length > letters
    ? [shorten(firstClause, letters)]
    : [whole, whole.replace(/([,?]) /, '$1\n'), firstClause];
}
function sizeOf(text: string): { width: number; height: number } {
  const widths = text.split('\n').map((line) => widthOf(line, FONT_SIZE));
  return { width: Math.max(...widths), height: widths.length * LINE_HEIGHT };
}
const textsOf = (message: MessageView): readonly [string, ...string[]] =>
  hasLabel(message) ? labelTexts(message.label, MAX_LETTERS) : [''];

/**
 * Returns where a label may stand, best first: above a message that moves horizontally, else on its
 * outer side. It is never cut off.
 */
function labelCandidates(
  text: string,
  at: Point,
  direction: Point,
  { middle, left, right: end }: Pick<StageLayout, 'middle' | 'left' | 'right'>,
): readonly [Label, ...Label[]] {
  const { width, height } = sizeOf(text);
  const below = OFFSET.below + height;
  const minX = left + width / 2 + EDGE_MARGIN;
  const maxX = end - width / 2 - EDGE_MARGIN;
  const x = Math.max(minX, Math.min(maxX, at.x)) - at.x;
  const above: Label = { text, x, y: OFFSET.above, anchor: 'middle' };
  if (Math.abs(direction.y) < MAX_LEVEL_RISE) {
    const shifted = [width / 3, -width / 3].map((by): Label => ({ ...above, x: x + by }));
    return [above, { ...above, y: below }, ...shifted];
  }

  const beside = (right: boolean, y: number): Label => ({
    text,
    x: right ? BESIDE : -BESIDE,
    y,
    anchor: right ? 'start' : 'end',
  });
  const prefersRight =
    at.x >= middle
      ? at.x + BESIDE + width + EDGE_MARGIN <= end
      : at.x - BESIDE - width - EDGE_MARGIN < left;
  const others = [prefersRight, !prefersRight].flatMap((right) =>
    OFFSETS_BESIDE.map((y) => beside(right, y)),
  );
  // Also try places above and below, because a long label has no room beside a short link.
  const farther = [OFFSET.above, below, OFFSET.farAbove].flatMap((y) =>
    [x, minX - at.x, maxX - at.x]
      .filter((shift) => Math.abs(shift) <= width / 2 + BESIDE)
      .map((shift): Label => ({ ...above, x: shift, y })),
  );
  return [beside(prefersRight, OFFSETS_BESIDE[0]), ...others, ...farther];
}
export const placeLabel = (
  message: MessageView,
  at: Point,
  direction: Point,
  stage: StageLayout,
): Label => labelCandidates(textsOf(message)[0], at, direction, stage)[0];

/**
 * Returns, by message, the labels that can be placed without covering a server, a client, a
 * message, one of the `others` or an earlier label.
 */
export function readableLabels(
  messages: readonly MessageView[],
  routeOf: (message: MessageView) => Route | undefined,
  time: number,
  stage: StageLayout,
  others: readonly Box[] = [],
): ReadonlyMap<number, Label> {
  const { nodes, clients, clientRoom, radius } = stage;
  const obstacles: Box[] = [
    ...others,
    // A cache's box includes the words on its lower edge.
    ...stage.caches.map((box) => ({ ...box, bottom: box.bottom + CACHE_TEXT_OVERHANG })),
    ...clients.map((at) => around(at, clientRoom.side, clientRoom.above, clientRoom.below)),
    // A server's box includes its crown and its term.
    ...nodes.map((at) =>
      around(
        at,
        radius * CROWN_BOX.radiiAside,
        radius * CROWN_BOX.radiiAbove,
        radius + CROWN_BOX.belowCircle,
      ),
    ),
  ];
  const isFree = (box: Box): boolean =>
    !obstacles.some((obstacle) => overlap(obstacle, box)) &&
    nodes.every(
      ({ x, y }) =>
        Math.hypot(
          Math.max(box.left - x, 0, x - box.right),
          Math.max(box.top - y, 0, y - box.bottom),
        ) >=
        radius + SERVER_CLEARANCE,
    );

  const shown = new Map<number, Label>();
  const placed = messages.flatMap((message) => {
    const route = routeOf(message);
    if (route === undefined) return [];
    const progress = flightProgress(time, message.sentAt, message.arrivesAt);
    const at = pointOnRoute(route, progress);
    return [{ message, at, direction: directionOnRoute(route, progress) }];
  });
  obstacles.push(...placed.map(({ at }) => around(at, HALF_SHAPE, HALF_SHAPE, HALF_SHAPE)));

  for (const { message, at, direction } of placed) {
    const candidates = textsOf(message).flatMap((text) =>
      labelCandidates(text, at, direction, stage),
    );
    for (const label of candidates) {
      const { width, height } = sizeOf(label.text);
      const left = at.x + label.x - { start: 0, middle: width / 2, end: width }[label.anchor];
      const top = at.y + label.y + DESCENT - height;
      const box = { left, right: left + width, top, bottom: top + height };
      const isOutside =
        box.left < stage.left || box.right > stage.right || top < 0 || box.bottom > stage.bottom;
      if (isOutside || !isFree(box)) continue;
      obstacles.push({ ...box, left: box.left - MIN_LABEL_GAP, right: box.right + MIN_LABEL_GAP });
      shown.set(message.id, label);
      break;
    }
  }
  return shown;
}

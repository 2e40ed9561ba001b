/** Draws the sequence diagram. Of many arrows, those that look alike are drawn in one stroke. */

import type { BandRole, BandView, ReasonView, WindowView } from '../engine/core';
import { CANVAS_FONT } from './format';
import { TERM_COLORS } from './geometry';
import { labelTexts } from './labels';
import {
  arrowEnds,
  type DiagramLayout,
  FATE_LOST,
  type Hit,
  markAcross,
  type Point,
  pointAt,
  reasonEnds,
} from './sequence';
import { pixelAt, ticks } from './time-axis';

type Context = CanvasRenderingContext2D;

export interface Palette {
  stage: string;
  line: string;
  wire: string;
  ink: string;
  soft: string;
  faint: string;
  bad: string;
  onTerm: string;
  /** The colors of terms, as fills and as lines. */
  terms: readonly string[];
  edges: readonly string[];
}

/**
 * Reads the theme's colors. A canvas can't use CSS variables, so each is resolved as the color of
 * `probe`.
 */
export function readPalette(probe: HTMLElement): Palette {
  const token = (name: string): string => {
    probe.style.color = `var(--${name})`;
    return getComputedStyle(probe).color;
  };
  const numbers = Array.from({ length: TERM_COLORS }, (_, at) => at + 1);
  return {
    stage: token('stage'),
    line: token('line'),
    wire: token('wire'),
    ink: token('ink'),
    soft: token('soft'),
    faint: token('faint'),
    bad: token('bad'),
    onTerm: token('on-term'),
    terms: numbers.map((term) => token(`t${term}`)),
    edges: numbers.map((term) => token(`e${term}`)),
  };
}

export interface Scene {
  view: WindowView;
  /** The moment shown. */
  now: number;
  violations: readonly { time: number }[];
  /** The selected event. */
  event: number | undefined;
  hovered: Hit | undefined;
  /** The chain of causes in the answer to "Why?". */
  chain: readonly ReasonView[];
  /** The part that the pointer selects, in microseconds. */
  selection: { from: number; to: number } | undefined;
}

/** With more arrows than this, they are thin lines without labels. */
const MAX_STRONG = 300;
/** With more, they have no heads either. */
const MAX_HEADS = 1_500;
/**
 * The least thickness of a band that shows its role, in pixels. A band is a server's time in one
 * role and term.
 */
const MIN_NAMED = 15;
/**
 * The least length of a labeled arrow along the time axis, in pixels. An overview thus has no
 * labels.
 */
const MIN_LABELED = 12;
/** The average distance in pixels below which commits are drawn as thin lines. */
const MIN_COMMIT_DISTANCE = 24;

const MAX_LABEL_LETTERS = 20;
/** Where a label stands along its arrow, from 0 to 1, by the end at which a client is. */
const LABEL_POSITION = { from: 0.25, none: 0.5, to: 0.75 };
/** The length of an arrow's head, in pixels. */
const HEAD_LENGTH = { thin: 7, strong: 10, highlighted: 11 };
/** Half the width of an arrow's head, as a share of its length. */
const HEAD_SPREAD = 0.47;
/** Half the size of the cross at the end of a lost message, in pixels. */
const CROSS_RADIUS = 4;
/** The distance from the start of a band to its text, in pixels. */
const BAND_PADDING = 10;
const DOTTED = [0, 7];
const LOST_DASHES = [1, 5];
const OPACITY = { nonLeaderBand: 0.3, futureCover: 0.6, selection: 0.12 };

// The sizes below are in pixels.
const RADIUS = { bandCorner: 6, arrowStart: 3, chainDot: 5, nowDot: 5, highlight: 9 };
const BAND_GAP = 2;
/** The length that a band needs for its text: in all if vertical, or else beyond the text. */
const BAND_TEXT_ROOM = { vertical: 22, horizontal: 16 };
/** The distance from the start of a vertical band to the middle of its text. */
const BAND_TEXT_OFFSET = { down: 13, running: 14 };
const TICK_LABEL = { left: 12, belowRows: 18 };
/** The distance from a line to the text beside it. */
const TEXT_GAP = 8;
const TEXT_PADDING = 4;
const HEAD_CLEARANCE = 7;
const HALF_MINOR_MARK = 3;
const COMMIT_OVERHANG = 5;
const CUT_LINE_INSET = 6;
const FADE_OVERHANG = 8;

const font = (size: number, weight: number): string => `${weight} ${size}px ${CANVAS_FONT}`;
const FONTS = {
  tick: font(12, 400),
  annotation: font(12, 600),
  arrow: font(13, 500),
  down: font(13, 600),
};

/** Returns which end of an arrow is a client, if any. The lanes of servers come first. */
function clientEnd(from: number, to: number, servers: number): 'from' | 'to' | undefined {
  if (from >= servers) return 'from';
  return to >= servers ? 'to' : undefined;
}

export function drawDiagram(
  ctx: Context,
  layout: DiagramLayout,
  scene: Scene,
  palette: Palette,
): void {
  ctx.clearRect(0, 0, layout.width, layout.height);
  ctx.lineCap = 'butt';
  ctx.lineJoin = 'round';
  ctx.textBaseline = 'middle';
  drawAxis(ctx, layout, palette);

  ctx.save();
  clipToTime(ctx, layout);
  drawRows(ctx, layout, scene, palette);
  const texts = drawBands(ctx, layout, scene, palette);
  const labeled = drawArrows(ctx, layout, scene, palette);
  drawChain(ctx, layout, scene, palette);
  drawLabels(ctx, layout, labeled, palette);
  drawMarks(ctx, layout, scene, palette, texts);
  drawCuts(ctx, layout, scene, palette);

  fadeFuture(ctx, layout, scene, palette);
  drawHighlights(ctx, layout, scene, palette);
  drawFailures(ctx, layout, scene, palette);
  drawSelection(ctx, layout, scene, palette);
  ctx.restore();

  drawNow(ctx, layout, scene, palette);
}

/** Clips drawing to the time axis, which keeps the names of the rows free. */
function clipToTime(ctx: Context, layout: DiagramLayout): void {
  const { begin, end, width, height } = layout;
  ctx.beginPath();
  if (layout.vertical) ctx.rect(0, begin, width, end - begin);
  else ctx.rect(begin, 0, end - begin, height);
  ctx.clip();
}

/** Adds to the path a line across all rows at a moment. */
function addMoment(
  ctx: Context,
  { vertical, first, last }: Pick<DiagramLayout, 'vertical' | 'first' | 'last'>,
  at: number,
): void {
  if (vertical) {
    ctx.moveTo(first, at);
    ctx.lineTo(last, at);
  } else {
    ctx.moveTo(at, first);
    ctx.lineTo(at, last);
  }
}

function drawAxis(ctx: Context, layout: DiagramLayout, palette: Palette): void {
  const axisTicks = ticks(layout);
  ctx.strokeStyle = palette.line;
  ctx.lineWidth = 1;
  ctx.beginPath();
  for (const { at } of axisTicks) addMoment(ctx, layout, Math.round(at) + 0.5);
  ctx.stroke();
  ctx.font = FONTS.tick;
  ctx.fillStyle = palette.soft;
  ctx.textAlign = layout.vertical ? 'left' : 'center';
  for (const { at, text } of axisTicks) {
    if (layout.vertical) ctx.fillText(text, TICK_LABEL.left, at);
    else ctx.fillText(text, at, layout.last + TICK_LABEL.belowRows);
  }
}

const isDown = ({ role }: BandView): boolean =>
  role === 'down' || role === 'failed' || role === 'unrecorded';

/** Draws a line for each client, and a dotted one for a server that is down. */
function drawRows(ctx: Context, layout: DiagramLayout, scene: Scene, palette: Palette): void {
  const line = (from: number, to: number, across: number): void =>
    drawLines(ctx, [{ from: pointAt(layout, from, across), to: pointAt(layout, to, across) }]);

  ctx.lineWidth = 2;
  ctx.strokeStyle = palette.wire;
  layout.lanes.forEach((across, lane) => {
    if (across !== undefined && lane >= layout.servers)
      line(layout.span.from, layout.span.to, across);
  });

  ctx.strokeStyle = palette.faint;
  ctx.lineCap = 'round';
  ctx.setLineDash(DOTTED);
  for (const band of scene.view.bands.filter(isDown)) {
    const across = layout.lanes[band.lane];
    if (across !== undefined) line(band.from, band.to, across);
  }
  ctx.setLineDash([]);
  ctx.lineCap = 'butt';
}

const ROLE_NAMES: Record<BandRole, string> = {
  down: 'down',
  failed: 'stopped',
  unrecorded: 'not recorded',
  follower: 'follower',
  preCandidate: 'pre-candidate',
  candidate: 'candidate',
  leader: 'leader',
};

/** What a text covers of its row. */
interface TextExtent {
  lane: number;
  from: number;
  to: number;
}

/**
 * Draws each server's roles as bands in the colors of their terms. Returns where their names are.
 */
function drawBands(
  ctx: Context,
  layout: DiagramLayout,
  scene: Scene,
  palette: Palette,
): TextExtent[] {
  const { vertical, band: thickness } = layout;
  const texts: TextExtent[] = [];
  const newest = Math.max(...scene.view.bands.map((band) => band.to));
  for (const band of scene.view.bands) {
    const across = layout.lanes[band.lane];
    if (across === undefined) continue;
    const from = Math.max(layout.begin, pixelAt(layout, band.from));
    // Extend the newest bands to the moment shown, because during playback they are fetched only at
    // intervals.
    const until = band.to === newest ? Math.max(newest, scene.now) : band.to;
    const to = Math.min(layout.end, pixelAt(layout, until));
    if (to <= from) continue;

    const name = ROLE_NAMES[band.role];
    const termText = vertical ? `${band.term}` : `term ${band.term}, ${name}`;
    const text = isDown(band) ? name : termText;
    if (isDown(band)) {
      ctx.font = FONTS.down;
      if (!vertical && ctx.measureText(text).width > to - from) continue;
      ctx.textAlign = vertical ? 'center' : 'left';
      const at = vertical
        ? { x: across, y: from + BAND_TEXT_OFFSET.down }
        : { x: from + TEXT_GAP, y: across };
      drawOutlinedText(ctx, text, at, palette.bad, palette);
      continue;
    }

    const isLeader = band.role === 'leader';
    const color = band.term === 0 ? palette.wire : palette.terms[(band.term - 1) % TERM_COLORS];
    ctx.fillStyle = color ?? palette.wire;
    ctx.globalAlpha = isLeader ? 1 : OPACITY.nonLeaderBand;
    const length = Math.max(1, to - from - BAND_GAP);
    ctx.beginPath();
    const box = vertical
      ? ([across - thickness / 2, from, thickness, length] as const)
      : ([from, across - thickness / 2, length, thickness] as const);
    ctx.roundRect(...box, Math.min(RADIUS.bandCorner, length / 2, thickness / 2));
    ctx.fill();
    ctx.globalAlpha = 1;

    ctx.fillStyle = isLeader ? palette.onTerm : palette.ink;
    if (thickness < MIN_NAMED) continue;
    ctx.font = FONTS.annotation;
    if (vertical) {
      ctx.textAlign = 'center';
      if (length > BAND_TEXT_ROOM.vertical)
        ctx.fillText(text, across, from + BAND_TEXT_OFFSET.running);
    } else {
      ctx.textAlign = 'left';
      const short = `term ${band.term}`;
      const fitting = [text, short].find(
        (candidate) => ctx.measureText(candidate).width + BAND_TEXT_ROOM.horizontal < length,
      );
      if (fitting === undefined) continue;
      ctx.fillText(fitting, from + BAND_PADDING, across + 0.5);
      texts.push({
        lane: band.lane,
        from,
        to: from + BAND_PADDING + ctx.measureText(fitting).width,
      });
    }
  }
  return texts;
}

/** Draws text on top of lines, with an outline in the color of the background. */
function drawOutlinedText(
  ctx: Context,
  text: string,
  { x, y }: Point,
  color: string,
  palette: Palette,
): void {
  ctx.lineWidth = 6;
  ctx.strokeStyle = palette.stage;
  ctx.strokeText(text, x, y);
  ctx.fillStyle = color;
  ctx.fillText(text, x, y);
}

interface Line {
  from: Point;
  to: Point;
}

interface Arrow extends Line {
  label: string;
  /**
   * The end that is a client, if any. A client's arrows are long, so their labels stand near it.
   */
  client: 'from' | 'to' | undefined;
}

/** Groups the arrows by color, and by whether their messages arrive. */
function groupArrows(
  layout: DiagramLayout,
  view: WindowView,
  palette: Palette,
): Map<string, { arrived: Arrow[]; lost: Arrow[] }> {
  const { arrows } = view;
  const bands = view.lanes.map((_, lane) => view.bands.filter((band) => band.lane === lane));
  const colors = new Map<string, { arrived: Arrow[]; lost: Arrow[] }>();
  for (let index = 0; index < arrows.id.length; index += 1) {
    const ends = arrowEnds(layout, view, index);
    if (ends === undefined) continue;
    const from = arrows.from[index] ?? 0;
    const to = arrows.to[index] ?? 0;
    // An arrow has the color of the sender's term.
    const sent = arrows.sentAt[index] ?? 0;
    const term = bands[from]?.find((band) => band.from <= sent && sent <= band.to)?.term ?? 0;
    const color = (term > 0 && palette.edges[(term - 1) % TERM_COLORS]) || palette.faint;
    const group = colors.get(color) ?? { arrived: [], lost: [] };
    colors.set(color, group);
    const client = clientEnd(from, to, layout.servers);
    const label = labelTexts(arrows.label[index] ?? '', MAX_LABEL_LETTERS)[0];

    (arrows.fate[index] === FATE_LOST ? group.lost : group.arrived).push({
      ...ends,
      label,
      client,
    });
  }
  return colors;
}

/** Draws the arrows, and returns those that may get a label. */
function drawArrows(ctx: Context, layout: DiagramLayout, scene: Scene, palette: Palette): Arrow[] {
  const colors = groupArrows(layout, scene.view, palette);
  const count = scene.view.arrows.id.length;
  const strong = count <= MAX_STRONG;
  const lost = [...colors.values()].flatMap((group) => group.lost);
  drawLost(ctx, lost, palette);

  for (const [color, { arrived }] of colors) {
    ctx.strokeStyle = color;
    ctx.fillStyle = color;
    ctx.lineWidth = strong ? 2 : 1.25;
    drawLines(ctx, arrived);
    if (count <= MAX_HEADS) drawHeads(ctx, arrived, strong ? HEAD_LENGTH.strong : HEAD_LENGTH.thin);
    if (!strong) continue;
    ctx.beginPath();
    for (const { from } of arrived) {
      ctx.moveTo(from.x + RADIUS.arrowStart, from.y);
      ctx.arc(from.x, from.y, RADIUS.arrowStart, 0, 2 * Math.PI);
    }
    ctx.fill();
  }
  return strong ? [...colors.values()].flatMap((group) => group.arrived) : [];
}

function drawLines(ctx: Context, lines: readonly Line[]): void {
  ctx.beginPath();
  for (const { from, to } of lines) {
    ctx.moveTo(from.x, from.y);
    ctx.lineTo(to.x, to.y);
  }
  ctx.stroke();
}

function drawHeads(ctx: Context, lines: readonly Line[], size: number): void {
  ctx.beginPath();
  for (const { from, to } of lines) {
    const length = Math.hypot(to.x - from.x, to.y - from.y);
    if (length < 2 * size) continue;
    const ux = (to.x - from.x) / length;
    const uy = (to.y - from.y) / length;
    const bx = to.x - ux * size;
    const by = to.y - uy * size;
    ctx.moveTo(to.x, to.y);
    ctx.lineTo(bx - uy * size * HEAD_SPREAD, by + ux * size * HEAD_SPREAD);
    ctx.lineTo(bx + uy * size * HEAD_SPREAD, by - ux * size * HEAD_SPREAD);
    ctx.closePath();
  }
  ctx.fill();
}

function drawLost(ctx: Context, arrows: readonly Arrow[], palette: Palette): void {
  ctx.strokeStyle = palette.wire;
  ctx.lineWidth = 1.5;
  ctx.lineCap = 'round';
  ctx.setLineDash(LOST_DASHES);
  drawLines(ctx, arrows);
  ctx.setLineDash([]);

  ctx.strokeStyle = palette.faint;
  ctx.lineWidth = 1.6;
  ctx.beginPath();
  for (const { to } of arrows) {
    ctx.moveTo(to.x - CROSS_RADIUS, to.y - CROSS_RADIUS);
    ctx.lineTo(to.x + CROSS_RADIUS, to.y + CROSS_RADIUS);
    ctx.moveTo(to.x + CROSS_RADIUS, to.y - CROSS_RADIUS);
    ctx.lineTo(to.x - CROSS_RADIUS, to.y + CROSS_RADIUS);
  }
  ctx.stroke();
  ctx.lineCap = 'butt';
}

/** The offsets from a label's preferred place that are tried, as shares of its arrow. */
const LABEL_SHIFTS = [0, -0.12, 0.12, -0.22, 0.22];

/**
 * Draws each label near the middle of its arrow, unless it would cover another label, an arrowhead
 * or a band.
 */
function drawLabels(
  ctx: Context,
  layout: DiagramLayout,
  arrows: readonly Arrow[],
  palette: Palette,
): void {
  ctx.font = FONTS.arrow;
  ctx.textAlign = 'center';
  const halfHeight = 9;
  const servers = layout.lanes.slice(0, layout.servers).filter((at) => at !== undefined);
  const obstacles = arrows.map(({ to }) => ({
    left: to.x - HEAD_CLEARANCE,
    right: to.x + HEAD_CLEARANCE,
    y: to.y,
  }));

  for (const { from, to, label, client } of arrows) {
    const length = layout.vertical ? to.y - from.y : to.x - from.x;
    if (label === '' || length < MIN_LABELED) continue;

    const part = LABEL_POSITION[client ?? 'none'];
    const halfWidth = ctx.measureText(label).width / 2 + TEXT_PADDING;
    const reach = layout.band / 2 + (layout.vertical ? halfWidth : halfHeight);
    const places = LABEL_SHIFTS.map((by) => ({
      x: from.x + (to.x - from.x) * (part + by),
      y: from.y + (to.y - from.y) * (part + by),
    }));
    const free = places.find(({ x, y }) => {
      const across = layout.vertical ? x : y;
      const covers = (obstacle: (typeof obstacles)[number]): boolean =>
        Math.abs(obstacle.y - y) < 2 * halfHeight &&
        obstacle.left < x + halfWidth &&
        x - halfWidth < obstacle.right;
      return !servers.some((at) => Math.abs(at - across) < reach - 2) && !obstacles.some(covers);
    });
    if (free === undefined) continue;

    obstacles.push({ left: free.x - halfWidth, right: free.x + halfWidth, y: free.y });
    drawOutlinedText(ctx, label, free, palette.ink, palette);
  }
}

/**
 * Draws commits as lines across the leader's band, and the minor events that the reader asked for
 * as short ticks.
 */
function drawMarks(
  ctx: Context,
  layout: DiagramLayout,
  scene: Scene,
  palette: Palette,
  texts: TextExtent[],
): void {
  const { marks, bands } = scene.view;
  const { vertical, band: thickness } = layout;
  const addMark = (time: number, across: number, reach: number): void => {
    const ends = { vertical, first: across - reach, last: across + reach };
    addMoment(ctx, ends, pixelAt(layout, time));
  };

  const commits: { lane: number; time: number; index: number }[] = [];
  ctx.strokeStyle = palette.ink;
  ctx.lineWidth = 1.5;
  ctx.beginPath();
  marks.id.forEach((_, markIndex) => {
    const lane = marks.lane[markIndex] ?? -1;
    const time = marks.time[markIndex] ?? 0;
    const across = layout.lanes[lane];
    if (across === undefined) return;
    // The index is 0 unless the event is a commit. A weight of 0 marks a minor event.
    const index = marks.commits[markIndex] ?? 0;
    if (index > 0 && marks.weight[markIndex] !== 0) commits.push({ lane, time, index });
    else if (marks.weight[markIndex] === 0)
      addMark(time, across + (vertical ? 0 : thickness / 2 - HALF_MINOR_MARK), HALF_MINOR_MARK);
  });
  ctx.stroke();

  const visible = commits.filter(({ time }) => layout.span.from <= time && time <= layout.span.to);
  const isDense = visible.length > (layout.end - layout.begin) / MIN_COMMIT_DISTANCE;
  ctx.lineWidth = isDense ? 1 : 2.5;
  ctx.lineCap = isDense ? 'butt' : 'round';
  ctx.beginPath();
  for (const { lane, time } of commits)
    addMark(time, layout.lanes[lane] ?? 0, thickness / 2 + (isDense ? 0 : COMMIT_OVERHANG));
  ctx.stroke();
  ctx.lineCap = 'butt';

  if (vertical || isDense || thickness < MIN_NAMED) return;

  ctx.font = FONTS.annotation;
  ctx.textAlign = 'left';
  ctx.fillStyle = palette.onTerm;
  const ticks = commits.map(({ lane, time }) => ({ lane, at: pixelAt(layout, time) }));

  for (const { lane, time, index } of visible) {
    const band = bands.find(
      (candidate) => candidate.lane === lane && candidate.from <= time && time <= candidate.to,
    );
    if (band?.role !== 'leader') continue;

    const text = `commits ${index}`;
    const at = pixelAt(layout, time);
    const textWidth = ctx.measureText(text).width;
    // The text goes after the commit's line, or else before it.
    const from = [at + TEXT_GAP, at - TEXT_GAP - textWidth].find((left) => {
      const right = left + textWidth;
      const inBand = left > pixelAt(layout, band.from) && right < pixelAt(layout, band.to);
      const free = texts.every(
        (label) => label.lane !== lane || right < label.from || label.to + TEXT_GAP < left,
      );
      return (
        inBand &&
        free &&
        !ticks.some(
          (tick) => tick.lane === lane && left < tick.at && tick.at < right + TEXT_PADDING,
        )
      );
    });
    if (from === undefined) continue;

    ctx.fillText(text, from, (layout.lanes[lane] ?? 0) + 0.5);
    texts.push({ lane, from, to: from + textWidth });
  }
}

/** Draws a dotted line above the rows for each period in which links were cut. */
function drawCuts(ctx: Context, layout: DiagramLayout, { view }: Scene, palette: Palette): void {
  const spans = new Map<string, { from: number; to: number; ways: number[][] }>();
  for (const { from, to, fromLane, toLane } of view.cuts) {
    const key = `${from} ${to}`;
    const period = spans.get(key) ?? { from, to, ways: [] };
    period.ways.push([fromLane, toLane]);
    spans.set(key, period);
  }

  for (const { from, to, ways } of spans.values()) {
    const across = layout.first + (layout.vertical ? 0 : CUT_LINE_INSET);
    const start = pointAt(layout, Math.max(from, layout.span.from), across);
    const end = pointAt(layout, Math.min(to, layout.span.to), across);

    ctx.strokeStyle = palette.bad;
    ctx.lineWidth = 2;
    ctx.lineCap = 'round';
    ctx.setLineDash(DOTTED);
    drawLines(ctx, [{ from: start, to: end }]);
    ctx.setLineDash([]);
    ctx.lineCap = 'butt';

    if (layout.vertical) continue;
    const names = ways.map((way) => way.map((lane) => view.lanes[lane]).join(' to '));
    const label = ways.length === 1 ? `${names[0]} cut` : 'network cut';
    ctx.font = FONTS.annotation;
    ctx.textAlign = 'left';
    if (ctx.measureText(label).width + 2 * TEXT_PADDING < end.x - start.x)
      drawOutlinedText(ctx, label, { x: start.x + TEXT_PADDING, y: start.y }, palette.bad, palette);
  }
}

/** Fades everything after the moment shown. */
function fadeFuture(ctx: Context, layout: DiagramLayout, { now }: Scene, palette: Palette): void {
  const from = Math.max(layout.begin, pixelAt(layout, now));
  const length = layout.end + 2 - from;
  if (length <= 0) return;
  ctx.globalAlpha = OPACITY.futureCover;
  ctx.fillStyle = palette.stage;
  const first = layout.first - FADE_OVERHANG;
  const across = layout.last - layout.first + 2 * FADE_OVERHANG;
  if (layout.vertical) ctx.fillRect(first, from, across, length);
  else ctx.fillRect(from, first, length, across);
  ctx.globalAlpha = 1;
}

function drawChain(ctx: Context, layout: DiagramLayout, scene: Scene, palette: Palette): void {
  const lines = scene.chain.flatMap((reason) => reasonEnds(layout, scene.view, reason) ?? []);
  const outline = { width: 7, color: palette.stage };
  const stroke = { width: 3, color: palette.ink };
  for (const { width, color } of [outline, stroke]) {
    ctx.lineWidth = width;
    ctx.strokeStyle = color;
    drawLines(ctx, lines);
  }

  ctx.fillStyle = palette.ink;
  ctx.strokeStyle = palette.stage;
  ctx.lineWidth = 2;
  for (const end of lines.flatMap(({ from, to }) => [from, to])) {
    ctx.beginPath();
    ctx.arc(end.x, end.y, RADIUS.chainDot, 0, 2 * Math.PI);
    ctx.fill();
    ctx.stroke();
  }
}

/** Highlights the selected event, and the arrow or mark under the pointer. */
function drawHighlights(ctx: Context, layout: DiagramLayout, scene: Scene, palette: Palette): void {
  const { view, hovered } = scene;
  const { marks } = view;
  ctx.strokeStyle = palette.ink;
  ctx.fillStyle = palette.ink;

  if (hovered && 'arrow' in hovered) {
    const ends = arrowEnds(layout, view, hovered.arrow);
    if (ends) {
      ctx.lineWidth = 3;
      drawLines(ctx, [ends]);
      drawHeads(ctx, [ends], HEAD_LENGTH.highlighted);
    }
  }

  const pointed = hovered && 'mark' in hovered ? hovered.mark : -1;
  for (const markIndex of new Set([pointed, marks.id.indexOf(scene.event ?? -1)])) {
    const across = markAcross(layout, marks.lane[markIndex] ?? -1);
    if (markIndex < 0 || across === undefined) continue;
    const { x, y } = pointAt(layout, marks.time[markIndex] ?? 0, across);
    ctx.lineWidth = 2.5;
    ctx.beginPath();
    ctx.arc(x, y, RADIUS.highlight, 0, 2 * Math.PI);
    ctx.stroke();
  }
}

function drawFailures(ctx: Context, layout: DiagramLayout, scene: Scene, palette: Palette): void {
  const first = scene.violations[0];
  if (first === undefined) return;
  ctx.strokeStyle = palette.bad;
  ctx.lineWidth = 2;
  ctx.beginPath();
  for (const { time } of scene.violations) addMoment(ctx, layout, pixelAt(layout, time));
  ctx.stroke();
  ctx.font = FONTS.annotation;
  ctx.textAlign = 'left';
  const at = pixelAt(layout, first.time);
  const where = layout.vertical
    ? { x: layout.first + TEXT_GAP, y: at - 12 }
    : { x: at + TEXT_GAP, y: layout.last - TEXT_GAP };
  drawOutlinedText(ctx, 'check failed', where, palette.bad, palette);
}

function drawSelection(
  ctx: Context,
  layout: DiagramLayout,
  { selection }: Scene,
  palette: Palette,
): void {
  if (selection === undefined) return;
  const from = pixelAt(layout, selection.from);
  const length = pixelAt(layout, selection.to) - from;
  ctx.globalAlpha = OPACITY.selection;
  ctx.fillStyle = palette.ink;
  if (layout.vertical) ctx.fillRect(0, from, layout.width, length);
  else ctx.fillRect(from, 0, length, layout.height);
  ctx.globalAlpha = 1;
}

/** Draws the moment shown: the same line and dot as in the other views. */
function drawNow(ctx: Context, layout: DiagramLayout, { now }: Scene, palette: Palette): void {
  const at = pixelAt(layout, now);
  if (at < layout.begin || at > layout.end) return;
  ctx.strokeStyle = palette.ink;
  ctx.fillStyle = palette.ink;
  ctx.lineWidth = 2;
  ctx.beginPath();
  addMoment(ctx, layout, at);
  ctx.stroke();
  ctx.beginPath();
  const [x, y] = layout.vertical ? [layout.first, at] : [at, layout.first];
  ctx.arc(x, y, RADIUS.nowDot, 0, 2 * Math.PI);
  ctx.fill();
}

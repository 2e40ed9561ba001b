/** Chips, which draw the messages of a step with their content: what they say, and where. */
import type { StageView, StepMessage } from '../engine/core';
import { cutTo, widthOf } from './fit';
import { around, type Box, type Point } from './geometry';
import { labelTexts } from './labels';
import { formatBytes, formatCount, KIND_NAMES, withoutPadding } from './words';

/** A line of a chip. `lead` is bold, and `value` stands at the right. */
export interface ChipLine {
  lead?: string;
  text: string;
  value?: string;
  /** The term of the entry that the line shows. */
  term?: number;
}

/** One way to write a message's content. */
export type ChipForm = readonly ChipLine[];

export interface ChipShape {
  lines: ChipForm;
  width: number;
  height: number;
  /** How far the chip's center stands to the right of its link. */
  shift: number;
}

interface Choice {
  shape: ChipShape;
  /** The area that it covers or loses, in square pixels. */
  cost: number;
}

/** The sizes of a chip, in pixels. */
export const CHIP = { line: 22, padding: 8, fontSize: 13, maxText: 150, maxValue: 64 };
/** An append with more entries than this shows only their range. */
const MAX_ENTRY_LINES = 3;
const MAX_LETTERS = 28;
/** How much worse it is for a chip to be cut off than to cover something. */
const OUTSIDE_WEIGHT = 10;

const fitted = (text: string, room: number = CHIP.maxText): string =>
  cutTo(withoutPadding(text), room, CHIP.fontSize);

/** Returns the ways to write a message's content, the fullest first. The last is a mere hint. */
export function chipForms(message: StepMessage, stage: StageView | undefined): ChipForm[] {
  if (message.snapshot) return snapshotForms(message.snapshot, stage);
  if (message.entries.length > 0) return entryForms(message.entries, stage);

  const { label, kind, to } = message.view;
  const isVote = kind === 'voteResponse';
  const texts = labelTexts(label || KIND_NAMES[kind].toLowerCase(), MAX_LETTERS);
  const short = texts.at(-1) ?? '';
  return [[{ text: isVote ? `${short} for ${to}` : texts[0] }], [{ text: short }]];
}

function entryForms(groups: StepMessage['entries'], stage: StageView | undefined): ChipForm[] {
  const first = groups[0]?.first ?? 0;
  const { last = first, term = 0 } = groups.at(-1) ?? {};
  const count = last - first + 1;
  const range = count === 1 ? `${first}` : `${first} ${count === 2 ? 'and' : 'to'} ${last}`;
  const summary = [{ text: `${count === 1 ? 'entry' : 'entries'} ${range}`, term }];
  const hint = [{ lead: range, text: '', term }];

  const entries = groups.flatMap((group) =>
    (stage?.entries ?? []).filter(
      ({ index, term }) => term === group.term && group.first <= index && index <= group.last,
    ),
  );
  if (count > MAX_ENTRY_LINES || entries.length < count) return [summary, hint];

  const lines = entries.map(({ index, text, term }) => ({
    lead: `${index}`,
    text: fitted(text),
    term,
  }));
  return count === 1 ? [lines, hint] : [lines, summary, hint];
}

function snapshotForms(
  { last, bytes, chunk }: NonNullable<StepMessage['snapshot']>,
  stage: StageView | undefined,
): ChipForm[] {
  const title: ChipLine = { lead: `snapshot to ${last}`, text: '' };
  if (chunk) {
    const size = formatBytes(chunk.end - chunk.offset);
    const part = chunk.offset === 0 ? `first ${size}` : `${size} at ${formatBytes(chunk.offset)}`;
    const line: ChipLine = { text: `${part} of ${formatBytes(bytes)}` };
    return [[title, line], [line], [{ text: chunk.offset === 0 ? 'first chunk' : 'chunk' }]];
  }

  const withSize = [{ ...title, text: formatBytes(bytes) }];
  const content = stage?.snapshots.find(
    (snapshot) => snapshot.last === last && !snapshot.isForeign,
  );
  const rows = (stage?.keys ?? []).flatMap(({ key, rank }, row) => {
    const value = content?.values[row];
    if (value == null) return [];
    return { rank, text: fitted(key.name, CHIP.maxValue), value: fitted(value, CHIP.maxValue) };
  });
  const [main] = rows.toSorted((a, b) => a.rank - b.rank);
  if (content === undefined || main === undefined) return [withSize, [title]];

  const hidden = content.keys - rows.length;
  const more = hidden > 0 ? [{ text: formatCount(hidden, 'more key') }] : [];
  const inOneLine = [{ ...title, text: `${main.text} = ${main.value}` }];
  return [[title, ...rows, ...more], inOneLine, [title]];
}

function lineWidth({ lead = '', text, value }: ChipLine): number {
  const left = widthOf(`${lead} ${text}`, CHIP.fontSize);
  const right = value === undefined ? 0 : CHIP.padding + widthOf(value, CHIP.fontSize);
  return Math.ceil(left + right) + 2 * CHIP.padding;
}

/** Returns a form centered on its link, and then moved to each side while it still touches it. */
function shapesOf(lines: ChipForm): ChipShape[] {
  const width = Math.max(...lines.map(lineWidth));
  const height = lines.length * CHIP.line;
  const reach = width / 2 - CHIP.padding;
  return [0, -0.5, 0.5, -1, 1].map((share) => ({ lines, width, height, shift: share * reach }));
}

const boxAt = ({ x, y }: Point, { width, height, shift }: ChipShape): Box =>
  around({ x: x + shift, y }, width / 2, height / 2, height / 2);

function sharedArea(a: Box, b: Box): number {
  const width = Math.min(a.right, b.right) - Math.max(a.left, b.left);
  const height = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
  return Math.max(0, width) * Math.max(0, height);
}

/**
 * Chooses the fullest shape for each chip that covers nothing, or else the one that covers least.
 * The chip with the most room goes first. It always shows its content, so the others may be hints.
 */
export function shapeChips(
  chips: readonly { id: number; at: Point; forms: readonly ChipForm[] }[],
  obstacles: readonly Box[],
  room: Box,
): Map<number, ChipShape> {
  // Each chip keeps the room for its hint until its shape is chosen.
  const boxes = new Map<number, Box>();
  for (const { id, at, forms } of chips) {
    const [hint] = shapesOf(forms.at(-1) ?? []);
    if (hint) boxes.set(id, boxAt(at, hint));
  }

  function bestShape({ id, at, forms }: (typeof chips)[number], mayHint: boolean): Choice {
    const occupied = [
      ...obstacles,
      ...[...boxes].flatMap(([other, box]) => (other === id ? [] : box)),
    ];
    const choices = (mayHint ? forms : forms.slice(0, -1)).flatMap(shapesOf).map((shape) => {
      const box = boxAt(at, shape);
      const outside = sharedArea(box, box) - sharedArea(box, room);
      const covered = occupied.reduce((sum, other) => sum + sharedArea(box, other), 0);
      return { shape, cost: covered + OUTSIDE_WEIGHT * outside };
    });
    return choices.reduce((best, choice) => (choice.cost < best.cost ? choice : best));
  }

  const shapes = new Map<number, ChipShape>();
  for (const chip of chips.toSorted(
    (a, b) => bestShape(a, false).cost - bestShape(b, false).cost,
  )) {
    const { shape } = bestShape(chip, shapes.size > 0);
    shapes.set(chip.id, shape);
    boxes.set(chip.id, boxAt(chip.at, shape));
  }
  return shapes;
}

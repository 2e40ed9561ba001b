/** The content of chips, which draw the messages of a step. `chip-places.ts` places them. */
import type { StageView, StepMessage } from '../engine/core';
import { cutTo } from './fit-text';
import { formatBytes, formatCount, KIND_NAMES, withoutPadding } from './format';
import { labelTexts } from './labels';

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

/** The sizes of a chip, in pixels. */
export const CHIP = { line: 22, padding: 8, fontSize: 13, maxText: 150, maxValue: 64 };
/** An append with more entries than this shows only their range. */
const MAX_ENTRY_LINES = 3;
const MAX_LETTERS = 28;

export const fitted = (text: string, room: number = CHIP.maxText): string =>
  cutTo(withoutPadding(text), room, CHIP.fontSize);

/** Returns the ways to write a message's content, the fullest first. The last is a mere hint. */
export function chipForms(message: StepMessage, stage: StageView | undefined): ChipForm[] {
  if (message.snapshot) return snapshotForms(message.snapshot, stage);
  if (message.entries.length > 0) return entryForms(message.entries, stage);

  const { label, kind, to } = message.view;
  const isVote = kind === 'voteResponse';
  // An acknowledgment waits at its sender until it is true.
  const words = message.state === 'unsent' ? label.replace(/^stored/, 'storing') : label;
  const texts = labelTexts(words || KIND_NAMES[kind].toLowerCase(), MAX_LETTERS);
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

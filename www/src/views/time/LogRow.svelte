<script lang="ts">
import { cutTo, widthOf, wrapTo } from '../../drawing/fit-text';
import { withoutPadding } from '../../drawing/format';
import { termClass } from '../../drawing/geometry';
import {
  fitting,
  GAP,
  INDEX_WIDTH,
  isNarrow,
  type LogAxis,
  placeBars,
  placeCells,
  textScale,
  textWidth,
} from '../../drawing/log-axis';
/**
 * One row of logs, in the strip or in the view Logs: cells for entries, and bars for snapshots and
 * other files. It is drawn from y = 0.
 */
import type { BarView, LogRow, StageEntry, StageTable } from '../../engine/core';
import CommandText from '../CommandText.svelte';

interface Props {
  row: LogRow;
  axis: LogAxis;
  height: number;
  /** Whether it is in the view Logs. A cell then shows its term, and the ruler has its index. */
  large: boolean;
  /** The custom logs of the run. A cell then shows its term, and whether it is safe. */
  table: StageTable | undefined;
  /** Whether the row is faded, because no running server uses it. */
  pale: boolean;
  /** Whether its unmarked entries are muted, because a step is about something else. */
  muted: boolean;
  /** Whether the step is about other servers, which mutes the row's bars too. */
  aside: boolean;
  /** Whether the row has entries that a step has just removed. */
  removed: boolean;
  /** The index of an entry that the server needs, and can't get from the leader's log. */
  needed: number | undefined;
  /** The id of the pattern for data of another owner. */
  hatch: string;
  /** The index under the pointer, highlighted in all rows. */
  hovered: number | undefined;
  entryText: (index: number) => string;
  /** Returns the command and the key that an entry carries, if they are known. */
  carried: ((index: number, term: number) => StageEntry | undefined) | undefined;
  /** Returns descriptions of a snapshot's content, the longest first. */
  holds: (bar: BarView) => readonly string[];
  /** Whether the text beside the logs is about an entry. */
  isMarked: (index: number, term: number) => boolean;
}
let {
  row,
  axis,
  height,
  large,
  table,
  pale,
  muted,
  aside,
  removed,
  needed,
  hatch,
  hovered = $bindable(),
  entryText,
  carried,
  holds,
  isMarked,
}: Props = $props();

const cells = $derived(placeCells(row, axis));
const bars = $derived(placeBars(row, cells, axis, holds));
const scale = $derived(textScale(axis));
const baseline = $derived(height / 2 + 4.3 * scale);
const radius = $derived(Math.min(height < 16 ? 4 : 5, height / 3) + (height > 30 ? 2 : 0));

/** The least size of a large cell that shows a command, and of one that also shows its term. */
const COMMAND_CELL = { width: 58, twoLines: 36, threeLines: 54 };
/** The least width of a large cell that says `term 4`, and not just `4`. */
const WORD_CELL = 76;
/** How far a large cell's term is above its middle, and its command below. */
const lift = $derived(height >= COMMAND_CELL.twoLines ? Math.min(13, height / 4.6) : 0);

/** Fits a command into a large cell: in large type, in small type, or in two lines. */
function fitCommand(command: string, width: number): { lines: string[]; size: number } {
  const room = width - 12;
  if (widthOf(command, 12.7 * scale) <= room) return { lines: [command], size: 12 * scale };
  const [first = '', ...rest] =
    height >= COMMAND_CELL.threeLines ? wrapTo(command, room, 12.4) : [command];
  const lines = [first, rest.join(' ')].filter(Boolean);
  return { lines: lines.map((line) => cutTo(line, room, 12.4)), size: 12 };
}
</script>

{#snippet label(x: number, width: number, text: string)}
  {const tall = $derived(Math.min(height - 6, 24 * scale))}
  <rect class="label" {x} y={(height - tall) / 2} {width} height={tall} rx="3" />
  <text x={x + width / 2} y={baseline}>{text}</text>
{/snippet}

{#snippet command(x: number, width: number, { term, text, key }: StageEntry)}
  {const { lines, size } = $derived(fitCommand(withoutPadding(text), width))}
  {const y = $derived(height / 2 + lift + size / 3 - (lines.length - 1) * 7)}
  {#if lift > 0}
    <text class="term" x={x + 7} y={height / 2 - lift + 1}>term {term}</text>
  {/if}
  {#each lines as line, at (at)}
    <text class="command" style:font-size="{size}px" x={x + 7} y={y + at * 14}>
      <CommandText text={line} {key} />
    </text>
  {/each}
{/snippet}

<g
  class={[row.kind, row.tone, { large, pale, muted, aside, removed, table }]}
  style:font-size="{12 * scale}px"
>
  {#each bars as bar (bar.first)}
    {const { x, width, free, text, percent } = $derived(bar)}
    {const middle = $derived(free - Math.min(free - x, textWidth(text) * scale + 20) / 2)}
    <!-- A bar with entries on it is a little larger, so that it shows around them. -->
    {const around = $derived(free < x + width ? 2 : 0)}
    <g
      class={['bar', bar.look, { differs: bar.differs, arrives: percent != null }]}
      data-snapshot={bar.look === 'file' ? undefined : bar.last}
      data-look={bar.look}
      data-tip={bar.look === 'foreign' ? `${bar.label}, to entry ${bar.last}` : bar.label}
    >
      <rect
        class="shape"
        {x}
        y={-around}
        width={width + around}
        height={height + 2 * around}
        rx={radius + around / 2}
        style:fill={bar.look === 'foreign' ? `url(#${hatch})` : undefined}
      />
      {#if bar.look === 'foreign'}
        {#if text}
          {@render label(x + 6, textWidth(text) * scale + 6, text)}
        {/if}
        {const index = $derived(Math.min(INDEX_WIDTH * scale - 6, width - 6))}
        {@render label(x + width - index - Math.min(6, (width - index) / 2), index, `${bar.last}`)}
      {:else}
        <text x={large ? (x + free) / 2 : middle} y={baseline}>{text}</text>
      {/if}
      {#if percent != null}
        <!--
          This nested SVG clips the bar to what has arrived, so the label changes its color there.
        -->
        <svg class="arrived" {x} width={(width * percent) / 100} {height} aria-hidden="true">
          <rect {width} {height} rx={radius} />
          <text x={(large ? (x + free) / 2 : middle) - x} y={baseline}>{text}</text>
        </svg>
      {/if}
    </g>
  {/each}
  <!--
    A folded cell stands for many entries. Its key is negative, to differ from that of a single
    entry's cell.
  -->
  {#each cells as cell (cell.folded ? -cell.first : cell.first)}
    {const { x, width, last, folded } = $derived(cell)}
    {const entry = $derived(folded ? undefined : carried?.(last, cell.term))}
    {const over = $derived(!folded && hovered === last)}
    {const hasCommand = $derived(large && entry !== undefined && width >= COMMAND_CELL.width)}
    <!-- svelte-ignore a11y_no_static_element_interactions -->
    <g
      class={[
        'entry',
        cell.look,
        termClass(cell.term),
        {
          folded,
          committed: (large || !folded) && last <= (row.commit ?? 0),
          differs: cell.differs,
          marked: entry?.isFollowed || (!folded && isMarked(last, cell.term)),
          over,
        },
      ]}
      data-entry={last}
      data-tip={over ? entryText(last) : ''}
      onpointerenter={() => (hovered = folded ? undefined : last)}
    >
      <rect class="shape" {x} {width} {height} rx={radius} />
      {#if entry && hasCommand}
        {@render command(x, width, entry)}
      {:else if large && !folded && cell.term > 0}
        {const size = $derived(Math.min(width >= WORD_CELL ? 19 : 22, height / 2, width / 1.8))}
        <text
          class="number"
          style:font-size="{Math.max(12, size)}px"
          x={x + width / 2}
          y={height / 2 + Math.max(12, size) * 0.36}
        >
          {width >= WORD_CELL ? 'term ' : ''}{cell.term}
        </text>
      {:else if !large && entry && axis.hasCommands && !isNarrow(cell)}
        {const indent = $derived(11 + 8 * cell.text.length)}
        <text class="index" x={x + 6} y={baseline}>{cell.text}</text>
        <text class="command" x={x + indent} y={baseline}>
          <CommandText
            text={cutTo(withoutPadding(entry.text), width - indent, 11.6)}
            key={entry.key}
          />
        </text>
      {:else if table && !folded && cell.term > 0}
        <text x={x + width / 2} y={baseline}>
          {fitting(width, `term ${cell.term}`) || cell.term}
        </text>
      {:else}
        <text x={x + width / 2} y={baseline}>{cell.text}</text>
      {/if}
      {#if !removed &&
        table?.safe &&
        (table.safe[last - 1] === cell.term || last <= (row.commit ?? 0))}
        <path class="safe" d="M{x + 3} {height - (large ? 4.5 : 0.5)}h{width - 6}" />
      {/if}
      {#if large && cell.differs && cell.look === 'stored' && !removed}
        <circle class="conflict" cx={x + width - 3} cy="3" r="4" />
      {/if}
      {#if removed || (cell.look === 'skipped' && !folded)}
        <path class="struck" d="M{x + 4} {height / 2 + (hasCommand ? lift : 0)}h{width - 8}" />
      {/if}
    </g>
  {/each}
  {#if needed !== undefined}
    {const x = $derived(axis.end(needed - 1))}
    {const width = $derived(Math.max(GAP, axis.end(needed) - GAP - x))}
    <g class="entry needed" data-needed={needed}>
      <rect class="shape" {x} {width} {height} rx={radius} />
      <text x={x + width / 2} y={baseline}>
        {fitting(width / scale, `${needed} needed`, ...(large ? ['needed', '?'] : [`${needed}`]))}
      </text>
    </g>
  {/if}
  {#if row.applied != null}
    {const x = $derived(Math.max(axis.left, axis.end(row.applied) - GAP - 6))}
    {const after = $derived(x - axis.left < 90)}
    <g class="applied" data-applied={row.applied}>
      <path d="M{x} {height + 2}l5 7h-10z" />
      <text x={x + (after ? 10 : -10)} y={height + 13} style:text-anchor={after ? 'start' : 'end'}>
        applied {row.applied}
      </text>
    </g>
  {/if}
</g>

<style>
/* Each look sets some of these variables, and a later rule wins. */
.bar,
.entry {
  --outline: none;
  --thick: 1.2;
  --dashes: none;
  --text: var(--ink);
  font-weight: 500;
}
.shape {
  fill: var(--fill);
  stroke: var(--outline);
  stroke-width: var(--thick);
  stroke-dasharray: var(--dashes);
}
text {
  fill: var(--text);
  text-anchor: middle;
  font-variant-numeric: tabular-nums;
  pointer-events: none;
}

.index {
  font-weight: 700;
  text-anchor: start;
}
.command {
  font-weight: 400;
  font-variant-numeric: normal;
  text-anchor: start;
}

.term {
  font-size: 12px;
  font-weight: 400;
  text-anchor: start;
}
.large :is(.command, .number, .bar) {
  font-weight: 600;
}

.intact {
  --fill: var(--snapshot);
  --text: var(--on-snapshot);
}
.intact:where(.pale *, .aside *) {
  --fill: color-mix(in srgb, var(--snapshot) 28%, var(--ground));
  --text: var(--ink);
}
.foreign {
  --outline: var(--soft);
}
.foreign:where(.pale *) {
  fill-opacity: 0.65;
}
.unusable,
.file,
.arrives {
  --fill: var(--ground);
  --text: var(--ink);
}
.unusable,
.file,
.arrives,
.bar:where(.setAside *) {
  --outline: var(--soft);
  --dashes: 4 3;
}
.bar:where(.cache *) {
  --outline: var(--bad);
  --thick: 1.8;
}
.arrived {
  --text: var(--on-snapshot);
  overflow: hidden;
  fill: var(--snapshot);
}
.label {
  fill: var(--ground);
}
.label,
.label + text {
  fill-opacity: 1;
}

/* Only a committed entry is filled, muted or not. The outline of any other shows its term. */
.stored {
  --fill: var(--card);
  --outline: var(--edge);
  --thick: 1.5;
}
.stored:where(.large *) {
  --fill: color-mix(in srgb, var(--term) 20%, var(--stage));
  --thick: 2;
}
.stored:where(.committed) {
  --fill: var(--term);
  --outline: none;
  --text: var(--on-term);
}
.stored:where(.pale .committed, .muted .committed:not(.marked)) {
  --fill: color-mix(in srgb, var(--term) 40%, var(--ground));
  --text: var(--ink);
}
.stored:where(.pale *, .muted :not(.marked)):where(:not(.committed)) {
  --text: var(--soft);
}
.stored:where(.pale :not(.committed)) {
  --fill: var(--ground);
  --thick: 1;
}
.stored:where(.large.pale :not(.committed)) {
  --fill: color-mix(in srgb, var(--term) 10%, var(--stage));
}
.skipped {
  --fill: color-mix(in srgb, var(--term) 22%, var(--ground));
  --outline: var(--bad);
}
.skipped:where(.large *) {
  --outline: var(--edge);
}
/* A large fold looks like its entries. */
.folded:where(:not(.large *)) {
  --fill: var(--ground);
  --outline: var(--wire);
  --text: var(--soft);
}
.folded:where(.skipped) {
  --text: var(--bad);
}
.unstored,
.missing,
.unreadable {
  --fill: var(--ground);
  --outline: var(--warn);
  --thick: 1.5;
  --dashes: 3 3;
  --text: var(--soft);
}
.unstored {
  --outline: var(--soft);
}
.unstored:where(.marked) {
  --text: var(--ink);
}
.safe {
  stroke: var(--good);
  stroke-width: 2;
  stroke-linecap: round;
}
.struck {
  stroke: var(--bad);
  stroke-width: 1.3;
}
/* Entries that a snapshot has replaced are no loss. */
.removed :not(.differs) > .struck {
  stroke: var(--soft);
}

.needed {
  --fill: var(--ground);
  --dashes: 4 3;
}
.needed,
.marked {
  --outline: var(--ink);
  --thick: 1.8;
}
/* Custom logs are about terms, so a mark keeps the term's color. */
.marked:where(.table .stored:not(.committed)) {
  --outline: var(--edge);
  --thick: 3;
}
.marked:where(.large *, .large .stored) {
  --outline: var(--ink);
  --thick: 3;
}
/* A large cell keeps its term's color, and has a dot instead. */
.differs:where(:not(.large .stored)) {
  --outline: var(--bad);
  --thick: 1.8;
}
.conflict {
  fill: var(--bad);
  stroke: var(--stage);
  stroke-width: 1.5;
}
.differs:where(.warn *) {
  --outline: var(--warn);
  --thick: 2.4;
}
.over {
  --outline: var(--ink);
  --thick: 1.5;
  --dashes: none;
}

.applied {
  --text: var(--ink);
  font-size: 12px;
  font-weight: 500;
  fill: var(--text);
}
.applied:where(.bad *) {
  --text: var(--bad);
}
</style>

<script module lang="ts">
const TONES = { plain: 'good', warn: 'warn', bad: 'bad' };

/** Returns the color of a card's frame and verdict, which its parent sets as `--tone`. */
export const toneOf = ({ tone }: Evidence): string => `var(--${TONES[tone]})`;
</script>

<script lang="ts">
import { STRIP_ROWS } from '../../drawing/figure';
import { formatTime } from '../../drawing/format';
import { termClass } from '../../drawing/geometry';
/** The decision card of a step or of "Why?": what a server asked itself, compared and decided. */
import type { Evidence } from '../../engine/core';

interface Props {
  evidence: Evidence;
  /** When the server decided, unless that is the moment shown. */
  time: number | undefined;
  isStrip: boolean;
  /** Whether a cell shows its term, below a ruler of indexes. Otherwise it shows its index. */
  showsTerms: boolean;
}
let { evidence, time, isStrip, showsTerms }: Props = $props();

type Cells = Evidence['rows'][number]['cells'];

const isCrowded = $derived(isStrip && evidence.rows.length > STRIP_ROWS);
/** The cells of the longest row, with which those of the others line up. */
const columns = $derived(
  evidence.rows.map(({ cells }) => cells).toSorted((a, b) => b.length - a.length)[0] ?? [],
);
const followsGap = (cells: Cells, at: number): boolean =>
  at > 0 && cells[at - 1]?.index !== (cells[at]?.index ?? 0) - 1;

function textOf({ index, term, look }: Cells[number]): string {
  if (look === 'awaited') return '?';
  return showsTerms ? `${term || '…'}` : `${index}`;
}
</script>

<figure
  class={{ strip: isStrip, crowded: isCrowded }}
  style:--digits={`${columns.at(-1)?.index ?? 0}`.length}
  data-evidence={evidence.server}
>
  <figcaption>
    <b>n{evidence.server}:</b>
    {evidence.question}
    {#if time !== undefined}
      <small>at {formatTime(time)}</small>
    {/if}
  </figcaption>
  <ul>
    {#if showsTerms && !isCrowded && columns.length > 0}
      <li class="ruler" aria-hidden="true">
        <b>index</b>
        {#each columns as { index }, at (index)}
          {#if followsGap(columns, at)}
            <span class="absent">…</span>
          {/if}
          <span class="index">{index}</span>
        {/each}
      </li>
    {/if}
    {#each evidence.rows as { name, cells, note } (name)}
      <li>
        <b>{name}</b>
        {#each cells as cell, at (cell.index)}
          {const { term, look } = $derived(cell)}
          {#if followsGap(cells, at)}
            <span class={look === 'absent' ? look : ''}>…</span>
          {/if}
          <span class="cell {look} {termClass(term)}">{textOf(cell)}</span>
        {/each}
        {#if cells.length === 0}
          <span>{note}</span>
        {:else}
          <span class={isCrowded ? 'visually-hidden' : 'note'}>{note}</span>
        {/if}
      </li>
    {/each}
  </ul>
  <p>{evidence.verdict}</p>
</figure>

<style>
figure {
  display: grid;
  align-content: space-between;
  height: 100%;
  margin: 0;
  padding: 9px 12px;
  font-size: 13px;
  line-height: 16px;
}
figcaption,
.note {
  color: var(--soft);
  font-size: 12px;
}
small {
  position: absolute;
  top: -8px;
  right: 12px;
  padding: 0 4px;
  border-radius: 4px;
  background: var(--card);
  font-size: 12px;
}
b {
  color: var(--ink);
  font-weight: 600;
}
p {
  color: var(--tone);
  font-weight: 600;
}
ul {
  display: grid;
  gap: 4px 12px;
}
li {
  display: flex;
  align-items: center;
  gap: 3px;
  line-height: 19px;
  white-space: nowrap;
}
li b {
  min-width: 34px;
}
.note {
  margin-left: auto;
  padding-left: 4px;
}
li.ruler,
.ruler b {
  color: var(--soft);
  font-size: 12px;
  font-weight: 400;
  line-height: 12px;
}
.index,
.cell {
  min-width: max(var(--least, 24px), var(--digits) * 8px + 8px);
  text-align: center;
}
.cell {
  padding: 0 4px;
  border-radius: 5px;
  outline-offset: -1.5px;
  background: var(--term);
  color: var(--on-term);
  font-size: 12px;
  font-weight: 600;
  font-variant-numeric: tabular-nums;
}
.compared {
  outline: 1.5px solid var(--ink);
}
.removed {
  outline: 1.5px solid var(--bad);
  background-image: linear-gradient(
    to top left,
    transparent 46%,
    var(--bad) 47% 53%,
    transparent 54%
  );
}
.awaited {
  outline: 1.5px dashed var(--soft);
  background: none;
  color: var(--soft);
}
.inSnapshot {
  background: var(--snapshot);
  color: var(--on-snapshot);
}
.absent {
  visibility: hidden;
}
.strip {
  --least: 19px;
  grid-template-columns: minmax(0, 1fr) auto;
  align-content: center;
  align-items: center;
  column-gap: 8px;
  padding: 2px 10px;
  line-height: 14px;
}
.strip ul {
  grid-area: 1 / 2 / 3;
  row-gap: 2px;
}
.strip li:not(.ruler) {
  line-height: 17px;
}
.crowded {
  grid-template-columns: minmax(0, 1fr);
  row-gap: 4px;
}
.crowded ul {
  display: flex;
  flex-wrap: wrap;
  grid-area: auto;
}
.crowded li b {
  min-width: 0;
}
</style>

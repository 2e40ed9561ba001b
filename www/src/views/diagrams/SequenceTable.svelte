<script lang="ts">
import { formatTime, KIND_NAMES } from '../../drawing/format';
import type { Span } from '../../drawing/time-axis';
/**
 * The visible messages and events of the view Sequence as a table, which can replace its canvas.
 */
import type { WindowView } from '../../engine/core';
import { type Focus, firstEventOf } from '../../state/session/focus.svelte';

interface Props {
  view: WindowView;
  span: Span;
  /** The indexes of the lanes (servers and clients) that are left out. */
  hidden: ReadonlySet<number>;
  focus: Focus;
  /** Whether the run is a trace, whose message labels already have their numbers. */
  isTrace: boolean;
}
let { view, span, hidden, focus, isTrace }: Props = $props();

/** To see more rows, the reader zooms in. */
const MAX_ROWS = 200;

interface Row {
  time: number;
  /** The event of a mark, or the arrival of a message; undefined while it is in flight. */
  event: number | undefined;
  eventTime: number;
  what: string;
  where: string;
  end: string;
}

/** The words for a message's `fate`, which the core encodes as 0, 1 or 2. */
const FATE_TEXTS = ['arrives', 'is lost', 'is expected'];

const rows = $derived.by(() => {
  const { arrows, marks } = view;
  const unsorted: Row[] = [];
  arrows.id.forEach((id, index) => {
    const from = arrows.from[index] ?? 0;
    const to = arrows.to[index] ?? 0;
    const sentAt = arrows.sentAt[index] ?? 0;
    const endedAt = arrows.endedAt[index] ?? 0;
    if (hidden.has(from) || hidden.has(to) || sentAt > span.to || endedAt < span.from) return;

    const step = arrows.endedStep[index] ?? 0;
    const kind = view.kinds[arrows.kind[index] ?? 0] ?? 'other';
    const count = arrows.count[index] ?? 1;
    const name = isTrace ? (arrows.label[index] ?? KIND_NAMES[kind]) : `${KIND_NAMES[kind]} #${id}`;
    unsorted.push({
      time: sentAt,
      event: step > 0 ? firstEventOf(step) : undefined,
      eventTime: endedAt,
      what: count > 1 ? `${count} × ${KIND_NAMES[kind]}` : name,
      where: `${view.lanes[from]} to ${view.lanes[to]}`,
      end: `${FATE_TEXTS[arrows.fate[index] ?? 0]} ${formatTime(endedAt)}`,
    });
  });
  marks.id.forEach((id, index) => {
    const time = marks.time[index] ?? 0;
    const lane = marks.lane[index] ?? -1;
    if (hidden.has(lane) || time > span.to || time < span.from) return;
    const count = marks.count[index] ?? 1;
    const kind = (marks.kind[index] ?? '').replaceAll('-', ' ');
    unsorted.push({
      time,
      event: id,
      eventTime: time,
      what: count > 1 ? `${count} × ${kind}` : kind,
      where: lane < 0 ? 'network' : (view.lanes[lane] ?? ''),
      end: '',
    });
  });
  return unsorted.sort((a, b) => a.time - b.time);
});
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div class="scroll" role="region" aria-label="Sequence as a table" tabindex="0">
  <table>
    <caption>
      {formatTime(span.from)} to {formatTime(span.to)}: {rows.length} rows{rows.length > MAX_ROWS
        ? `, the first ${MAX_ROWS} of them; zoom in for the others`
        : ''}
    </caption>
    <thead>
      <tr>
        <th scope="col">When</th>
        <th scope="col">What</th>
        <th scope="col">Where</th>
        <th scope="col">How it ends</th>
      </tr>
    </thead>
    <tbody>
      {#each rows.slice(0, MAX_ROWS) as row, at (at)}
        <tr>
          <td>
            {#if row.event !== undefined}
              {const event = $derived(row.event)}
              <button onclick={() => focus.select(event, row.eventTime)}>
                {formatTime(row.time)}
              </button>
            {:else}
              {formatTime(row.time)}
            {/if}
          </td>
          <td>{row.what}</td>
          <td class="mono">{row.where}</td>
          <td>{row.end}</td>
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
.scroll {
  flex: 1;
  min-height: 0;
  margin-top: 68px;
  padding: 0 40px;
  overflow: auto;
}
caption {
  text-align: left;
  padding: 8px 0;
  font-size: 13px;
  color: var(--soft);
}
button {
  height: auto;
  margin: 0 -4px;
  padding: 0 4px;
  border-radius: 4px;
}
</style>

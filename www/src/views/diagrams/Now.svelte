<script lang="ts">
/**
 * The tab Now of the view Charts: a table of all servers' metrics, and how each differs from the
 * leader's.
 */
import { untrack } from 'svelte';
import { withThousands } from '../../drawing/format';
import type { CellView, ComparisonRow } from '../../engine/core';
import { getPage } from '../../state/context';
import { MetricsReader } from '../../state/session/metrics.svelte';

const { session } = getPage();
const exactId = $props.id();
const metricsReader = untrack(() => new MetricsReader(session, 'comparison'));
const comparison = $derived(metricsReader.result);

/** Whether to show only rows in which a server differs from the leader. */
let onlyDifferences = $state(false);
/** The cell under the pointer or with the focus: a line below the table has all its digits. */
let active: { row: ComparisonRow; server: number; cell: CellView } | undefined = $state.raw();

const rows = $derived(
  comparison?.rows.filter(
    (row) => !onlyDifferences || row.cells.some((cell) => cell.besideLeader != null),
  ) ?? [],
);

/** Formats a cell, and shortens large counts of bytes. The line below the table has all digits. */
function shortText(cell: CellView, unit: string): string {
  const value = Number(cell.text);
  if (unit !== 'bytes' || !Number.isFinite(value) || value < 10_000) {
    return Number.isFinite(value) ? withThousands(value) : cell.text;
  }
  return value < 10_000_000
    ? `${(value / 1000).toFixed(1)}\u00a0k`
    : `${(value / 1e6).toFixed(1)}\u00a0M`;
}

function inFull(row: ComparisonRow, server: number, cell: CellView): string {
  const value = Number(cell.text);
  const exact = Number.isFinite(value) ? withThousands(value) : cell.text;
  const unit = row.unit && ` ${row.unit}`;
  const difference = cell.besideLeader;
  const beside =
    difference == null
      ? ''
      : `, ${withThousands(Math.abs(difference))} ${difference > 0 ? 'more' : 'less'} than the leader n${comparison?.leader}`;
  return `${row.name} of n${server}: ${exact}${unit}${beside}${row.hint && ` (${row.hint})`}`;
}
</script>

<div class="whole">
  <label class="row">
    <input type="checkbox" bind:checked={onlyDifferences}> Only differences from the leader
  </label>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div class="body" role="region" aria-label="Servers compared" tabindex="0">
    {#if comparison}
      <table class="numbers" aria-label="All servers">
        <thead>
          <tr>
            <th scope="col"><span class="visually-hidden">Measure</span></th>
            {#each comparison.servers as id (id)}
              <th scope="col">
                n{id}
                {#if id === comparison.leader}
                  <span>leader</span>
                {/if}
              </th>
            {/each}
          </tr>
        </thead>
        <tbody>
          {#each rows as row (row.name)}
            <tr data-measure={row.name}>
              <th scope="row" data-tip={row.hint || undefined}>{row.name}</th>
              {#each row.cells as cell, place (comparison.servers[place])}
                {const server = $derived(comparison.servers[place] ?? 0)}
                {const by = $derived(cell.besideLeader)}
                <td class={{ differs: by != null }}>
                  <button
                    aria-describedby={exactId}
                    onfocus={() => (active = { row, server, cell })}
                    onpointerenter={() => (active = { row, server, cell })}
                    onclick={() => (active = { row, server, cell })}
                  >
                    {shortText(cell, row.unit)}
                    {#if by != null}
                      <span class="soft small"
                        >{by > 0 ? '+' : '−'}{withThousands(Math.abs(by))}</span
                      >
                    {/if}
                  </button>
                </td>
              {/each}
            </tr>
          {:else}
            <tr>
              <td colspan={comparison.servers.length + 1}>All servers are equal.</td>
            </tr>
          {/each}
        </tbody>
      </table>
    {/if}
  </div>
  <p id={exactId} class="exact soft small" data-exact>
    {active ? inFull(active.row, active.server, active.cell) : 'Select a number to see all digits.'}
  </p>
</div>

<style>
.whole {
  display: grid;
  grid-template: 36px minmax(0, 1fr) 28px / minmax(0, 1fr);
  height: 100%;
  padding: 0 40px;
}
.body {
  overflow: auto;
}
td,
th {
  padding-block: 2px;
  vertical-align: middle;
}
thead th {
  position: sticky;
  top: 0;
  background: var(--stage);
  font-size: 14px;
  font-weight: 700;
  color: var(--ink);
}
thead span {
  font-weight: 400;
  color: var(--soft);
}
button {
  height: 28px;
  margin: 0 -8px;
  padding: 0 8px;
}
.differs {
  font-weight: 600;
}
.exact {
  align-self: end;
  padding-top: 6px;
}
@media (max-width: 699px) {
  .whole {
    grid-template-rows: 44px minmax(0, 1fr) auto;
    padding: 0 16px;
  }
}
</style>

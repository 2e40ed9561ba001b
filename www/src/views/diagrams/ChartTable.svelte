<script lang="ts">
import { measureText } from '../../drawing/charts';
import { formatTime } from '../../drawing/format';
/**
 * The values of one chart as a table, which replaces the charts after a click on a chart's title.
 */
import type { SeriesView } from '../../engine/core';

interface Props {
  series: SeriesView;
  chart: string;
  onclose: () => void;
}
let { series, chart = $bindable(), onclose }: Props = $props();

const MAX_ROWS = 40;
const shown = $derived(series.charts.find(({ id }) => id === chart));
/** The indexes of the rows: the newest moment, and others at equal distances before it. */
const rowIndexes = $derived.by(() => {
  const last = series.until.length - 1;
  const gap = Math.ceil((last + 1) / MAX_ROWS);
  return series.until.flatMap((_, index) => ((last - index) % gap === 0 ? [index] : []));
});
</script>

<!-- A long table is scrolled, by keyboard too. -->
<!-- svelte-ignore a11y_no_noninteractive_tabindex -->
<div role="region" aria-label="Chart as a table" tabindex="0">
  <p class="row">
    <select aria-label="Measure" bind:value={chart}>
      {#each series.charts as { id, name } (id)}
        <option value={id}>{name}</option>
      {/each}
    </select>
    <button class="quiet" onclick={onclose}>Show the charts</button>
  </p>
  <table class="numbers" aria-label={shown?.name}>
    <thead>
      <tr>
        <th scope="col">Until</th>
        {#if shown?.subject === 'clients'}
          <th scope="col">All clients</th>
        {:else}
          {#each series.servers as id (id)}
            <th scope="col">n{id}</th>
          {/each}
        {/if}
      </tr>
    </thead>
    <tbody>
      {#each rowIndexes as place (place)}
        <tr>
          <th scope="row">{formatTime(series.until[place] ?? 0)}</th>
          {#each shown?.servers ?? [] as row, column (series.servers[column])}
            <td>{measureText(row[place], shown?.unit ?? '')}</td>
          {/each}
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
div {
  height: 100%;
  padding: 4px 40px 0;
  overflow: auto;
}
.row {
  margin-bottom: 8px;
}
@media (max-width: 699px) {
  div {
    padding: 4px 16px 0;
  }
}
</style>

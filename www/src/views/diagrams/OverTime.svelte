<script lang="ts">
/**
 * The tab Over time of the view Charts. The vertical line in each chart is the moment shown, and
 * can be dragged.
 */
import { untrack } from 'svelte';
import { formatTime } from '../../drawing/format';
import { hitRate } from '../../drawing/hit-rate';
import type { EventView, SeriesView } from '../../engine/core';
import { getPage } from '../../state/context';
import { MetricsReader } from '../../state/session/metrics.svelte';
import { REPLACED } from '../../state/session/replaced';
import Chart from './Chart.svelte';
import ChartTable from './ChartTable.svelte';

let { chosen }: { chosen: number } = $props();
const { session, zoom } = getPage();
const metricsReader = untrack(() => new MetricsReader(session, 'series'));

/** The data of the charts. It includes what follows the moment shown, if that was read before. */
let series: SeriesView | undefined = $state.raw();
/** Whether an action or another run has made `series` invalid. */
let outdated = false;
/** The chart that is shown as a table. */
let table: string | undefined = $state();

const MAX_FAULTS = 100;
/**
 * How many faults are listed below the charts: the last ones until the moment shown, or else the
 * first ones.
 */
const NAMED_FAULTS = 3;
let allFaults: readonly EventView[] = $state.raw([]);
const faults = $derived(
  allFaults.filter(({ time }) => time >= zoom.span.from && time <= zoom.span.to),
);
const listedFaults = $derived.by(() => {
  const first = Math.max(
    0,
    faults.filter(({ time }) => time <= session.shown.time).length - NAMED_FAULTS,
  );
  return faults.slice(first, first + NAMED_FAULTS);
});
const hits = $derived(hitRate(session.shown.found?.hits ?? [], session.shown.found?.misses ?? []));
const isDown = $derived(session.shown.nodes.find(({ id }) => id === chosen)?.status !== 'up');

$effect(() => {
  void [session.shown.run, session.shown.scenario?.actions];
  outdated = true;
});
$effect(() => {
  const { result } = metricsReader;
  if (result === undefined) return;
  const loadedUntil = untrack(() => series?.until.at(-1)) ?? 0;
  if (outdated || (result.until.at(-1) ?? 0) >= loadedUntil) series = result;
  outdated = false;
  void untrack(() => session.queue.ask('faults', MAX_FAULTS)).then((found) => {
    if (found !== REPLACED) allFaults = found;
  });
});
</script>

{#if series && table !== undefined}
  <ChartTable {series} bind:chart={table} onclose={() => (table = undefined)} />
{:else if series}
  <div class="grid" role="group" aria-label="Charts over time, of n{chosen}">
    {#each series.charts as chart (chart.id)}
      <Chart
        {chart}
        until={series.until}
        servers={series.servers}
        {chosen}
        span={zoom.span}
        time={session.shown.time}
        {faults}
        {isDown}
        overall={chart.id === 'hits' && hits.reads > 0 ? hits.percent : undefined}
        ontime={(time) => void session.playback.seek(Math.min(time, session.shown.headTime))}
        ontable={() => (table = chart.id)}
      />
    {/each}
    <ul class="soft small" aria-label="Faults">
      {#each listedFaults as fault (fault.id)}
        <li>
          <svg width="8" height="8" aria-hidden="true"><polygon points="0,8 8,8 4,1" /></svg>
          <span class="num">{formatTime(fault.time)}</span> {fault.caption}
        </li>
      {/each}
    </ul>
  </div>
{/if}

<style>
.grid {
  display: grid;
  grid-template: repeat(2, minmax(120px, 1fr)) auto / repeat(5, minmax(0, 1fr));
  gap: 16px 20px;
  height: 100%;
  overflow: auto;
  padding: 4px 32px 0;
}
ul {
  display: flex;
  flex-wrap: wrap;
  grid-column: 1 / -1;
  gap: 0 24px;
  min-height: 20px;
}
polygon {
  fill: var(--bad);
}
.num {
  color: var(--ink);
}
@container (max-width: 900px) {
  .grid {
    grid-template: repeat(3, minmax(120px, 1fr)) auto / repeat(4, minmax(0, 1fr));
    gap: 10px 14px;
    padding-inline: 20px;
  }
}
@container (max-aspect-ratio: 1) or (max-width: 600px) {
  .grid {
    grid-template: repeat(5, minmax(116px, 1fr)) auto / repeat(2, minmax(0, 1fr));
    gap: 16px 14px;
    padding: 8px 20px 12px;
  }
}
@media (max-height: 499px) {
  .grid {
    grid-template: repeat(2, minmax(90px, 1fr)) auto / repeat(5, minmax(0, 1fr));
    gap: 10px 14px;
    padding: 4px 20px;
  }
}
</style>

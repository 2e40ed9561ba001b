<script lang="ts">
/**
 * The tab Over time of the view Charts. The vertical line in each chart is the moment shown, and
 * can be dragged.
 */
import { untrack } from 'svelte';
import { spanAt } from '../../drawing/charts';
import { formatCount, formatTime } from '../../drawing/format';
import { hitRate } from '../../drawing/hit-rate';
import type { ChartView, EventView, SeriesView } from '../../engine/core';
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
let isUnfolded = $state(false);

const measured = $derived(
  series?.charts.filter(({ servers }) => servers.flat().some((value) => value != null)) ?? [],
);
const large = $derived(measured.filter(({ subject }) => subject !== 'servers'));
const folded = $derived(measured.filter(({ subject }) => subject === 'servers'));

/** How many entries a healthy follower may be behind. */
const NORMAL_LAG = 2;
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
const isDown = (server: number): boolean =>
  session.shown.nodes.find(({ id }) => id === server)?.status !== 'up';

/**
 * Returns the server whose line is thick. Among followers, it is the one with the highest value at
 * the moment shown, or else at any time, unless a server is selected.
 */
function chosenIn({ subject, servers: rows }: ChartView, { servers, until }: SeriesView): number {
  if (subject === 'clients') return servers[0] ?? chosen;
  if (subject === 'servers' || session.shown.selectedNode) return chosen;
  const now = spanAt(until, session.shown.time);
  const ranks = rows.map((row, place) => ({
    place,
    // A lag of an entry or two is normal, and would make the choice flicker.
    now: (row[now] ?? 0) > NORMAL_LAG ? (row[now] ?? 0) : 0,
    ever: Math.max(...row.map((value) => value ?? 0)),
  }));
  const [worst] = ranks.toSorted((a, b) => b.now - a.now || b.ever - a.ever);
  return servers[worst?.place ?? 0] ?? chosen;
}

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
    {#snippet charts(all: SeriesView, listed: readonly ChartView[])}
      {#each listed as chart (chart.id)}
        {const server = $derived(chosenIn(chart, all))}
        <Chart
          {chart}
          until={all.until}
          servers={all.servers}
          chosen={server}
          span={zoom.span}
          time={session.shown.time}
          {faults}
          isDown={isDown(server)}
          overall={chart.id === 'hits' && hits.reads > 0 ? hits.percent : undefined}
          ontime={(time) => void session.playback.seek(Math.min(time, session.shown.headTime))}
          ontable={() => (table = chart.id)}
        />
      {/each}
    {/snippet}
    {#if large.length > 0}
      <div class="large">{@render charts(series, large)}</div>
    {:else}
      <p class="soft">No client has waited, and no follower has lagged yet.</p>
    {/if}
    <ul class="soft small" aria-label="Faults">
      {#each listedFaults as fault (fault.id)}
        <li>
          <svg width="8" height="8" aria-hidden="true"><polygon points="0,8 8,8 4,1" /></svg>
          <span class="num">{formatTime(fault.time)}</span> {fault.caption}
        </li>
      {/each}
    </ul>
    {#if folded.length > 0}
      <div class="row">
        <button class="quiet" aria-expanded={isUnfolded} onclick={() => (isUnfolded = !isUnfolded)}>
          {isUnfolded ? 'Hide' : 'Show'}
          {formatCount(folded.length, 'more chart')}
        </button>
        {#if isUnfolded}
          <p class="soft small">
            Thick lines and numbers: n{chosen}{chosen === session.shown.leader?.id
              ? ', the leader'
              : ''}. Thin lines: the other servers.
          </p>
        {/if}
      </div>
    {/if}
    {#if isUnfolded}
      <div class="thumbnails">{@render charts(series, folded)}</div>
    {/if}
  </div>
{/if}

<style>
.grid {
  display: grid;
  grid-auto-rows: max-content;
  gap: 12px;
  height: 100%;
  overflow: auto;
  padding: 4px 32px 12px;
}
.large,
.thumbnails {
  display: grid;
  gap: 16px 20px;
}
/* The faults and the button for more charts stay in view. */
.large {
  grid-auto-rows: clamp(150px, 100cqh - 104px, 340px);
  grid-template-columns: repeat(auto-fit, minmax(40%, 1fr));
  column-gap: 32px;
}
.thumbnails {
  grid-auto-rows: 124px;
  grid-template-columns: repeat(5, minmax(0, 1fr));
}
ul {
  display: flex;
  flex-wrap: wrap;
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
    padding-inline: 20px;
  }
  .thumbnails {
    grid-template-columns: repeat(4, minmax(0, 1fr));
    column-gap: 14px;
  }
}
@container (max-aspect-ratio: 1) or (max-width: 600px) {
  .large {
    grid-auto-rows: 180px;
    grid-template-columns: minmax(0, 1fr);
  }
  .thumbnails {
    grid-template-columns: repeat(2, minmax(0, 1fr));
  }
}
</style>

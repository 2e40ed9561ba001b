<script lang="ts">
/** The legend below the view Logs. */
import { isForeign } from '../../drawing/log-folds';
import { getPage } from '../../state/context';

/** `isBrief` leaves out the words that a stage beside a panel may have no room for. */
let { narrow, isBrief }: { narrow: boolean; isBrief: boolean } = $props();
const page = getPage();
const { shown } = page.session;

/** Whether the cluster's name matters, because another cluster's data is or will be drawn. */
const namesCluster = $derived(
  page.isAboutRecovery || shown.logs?.servers.some(({ rows }) => rows.some(isForeign)),
);

const leader = $derived(shown.leader?.progress.length ? `n${shown.leader.id}` : undefined);
const hasConflict = $derived(
  shown.logs?.servers.some(({ rows }) =>
    rows.some(({ entries }) => entries.some(({ differs }) => differs)),
  ),
);
</script>

{#snippet item(look: string, path: string, text: string)}
  {const width = $derived(['next', 'applied', 'differs'].includes(look) ? 12 : 22)}
  <li>
    <svg {width} height="16" viewBox="0 0 {width} 16" preserveAspectRatio="none" aria-hidden="true">
      <path class={look} d={path} />
    </svg>
    {text}
  </li>
{/snippet}

<ul class={['soft term-1', { narrow }]} aria-label="Legend" data-legend>
  {#if namesCluster && !narrow}
    <li>this cluster: {shown.logs?.cluster}</li>
  {:else if shown.stage?.table && !isBrief}
    <li>A box shows its term.</li>
  {/if}
  {#if !narrow}
    {@render item('unstored', 'M2 2h18v12H2z', 'not stored')}
  {/if}
  {@render item('stored', 'M2 2h18v12H2z', 'stored')}
  {@render item('committed', 'M2 2h18v12H2z', 'committed')}
  {#if hasConflict}
    {@render item('differs', 'M2 8a4 4 0 1 0 8 0a4 4 0 1 0-8 0', 'conflict')}
  {/if}
  {@render item('applied', 'M6 4l5 9H1z', 'applied')}
  {#if leader}
    {@render item('match', 'M1 7v4h20V7', narrow ? 'match' : `known to match ${leader}`)}
    {@render item('next', 'M6 14V3m-4 4l4-4l4 4', narrow ? 'next' : `what ${leader} sends next`)}
  {/if}
</ul>

<style>
ul {
  display: flex;
  flex-wrap: wrap;
  justify-content: center;
  gap: 0 16px;
  min-height: 24px;
  padding-top: 4px;
  font-size: 13px;
}
.narrow {
  gap: 0 7px;
  min-height: 0;
  padding-top: 0;
  font-size: 12px;
}
li {
  display: flex;
  align-items: center;
  gap: 5px;
}
.narrow li {
  gap: 2px;
}
/* Narrower samples keep the legend on one line, so that the logs don't move when it grows. */
.narrow svg {
  width: 11px;
}
path {
  fill: none;
  stroke: var(--ink);
  stroke-width: 1.5;
  stroke-linecap: round;
  stroke-linejoin: round;
  vector-effect: non-scaling-stroke;
}
.unstored {
  stroke: var(--soft);
  stroke-dasharray: 2 3;
}
.stored {
  fill: color-mix(in srgb, var(--term) 20%, var(--stage));
  stroke: var(--edge);
}
.committed {
  fill: var(--term);
  stroke: var(--term);
}
.differs {
  fill: var(--bad);
  stroke: none;
}
.applied {
  fill: var(--ink);
  stroke: none;
}
.next {
  stroke-width: 2;
}
</style>

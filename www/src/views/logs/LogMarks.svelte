<script lang="ts">
/**
 * The marks under a row in the view Logs: what its server has applied, and what the leader knows of
 * it. The leader's marks are its beliefs, so they may lie beyond the end of the row.
 */
import { cutTo, widthOf } from '../../drawing/fit-text';
import { GAP } from '../../drawing/log-axis';
import { getPage } from '../../state/context';
import type { DrawnLogs } from '../time/LogStrip.svelte';

let { server, drawn }: { server: DrawnLogs['servers'][number]; drawn: DrawnLogs } = $props();
const { session, keys, recovery } = getPage();
const { shown } = session;

/** The width of the word beside the arrow, with an index, in pixels. */
const LABEL_WIDTH = 76;
/** Between lower rows than this, the word would touch the next one. The legend still has it. */
const MIN_LABELED_HEIGHT = 24;

const { node, rows } = $derived(server);
const { axis } = $derived(drawn);
const log = $derived(rows.find(({ hasMarks }) => hasMarks));
const y = $derived(log ? log.y + log.height : 0);
const isUp = $derived(node.status === 'up' && !recovery.checks(node));

const leader = $derived(shown.leader);
const progress = $derived(
  leader?.id === node.id ? undefined : leader?.progress.find((other) => other.node === node.id),
);
const next = $derived.by(() => {
  if (progress === undefined) return undefined;
  const index = progress.next;
  const start = axis.end(index - 1);
  const x = start + 6;
  const isFolded = axis.gaps?.some(([first, last]) => first <= index && index <= last);
  const text = isFolded ? `next: ${index}` : 'next';
  const isAtEdge = x + (isFolded ? LABEL_WIDTH : 38) > drawn.width;
  const hasText = !isAtEdge && (isFolded || (log?.height ?? 0) >= MIN_LABELED_HEIGHT);
  return { index, x, text: hasText ? text : '' };
});

/** Whether its cache is made from its log. Another cluster's data has a row of its own. */
const showsCache = $derived(isUp && rows.every(({ row }) => row.kind !== 'cache'));
/** The applied index, unless a row already marks it as unusual. */
const applied = $derived(
  showsCache && rows.every(({ row }) => row.applied == null) ? node.applied : 0,
);
const cached = $derived(showsCache && drawn.hasLine ? keys.firstIn(node.id) : undefined);
</script>

{#if log && progress && progress.matched > 0}
  <path
    class="match"
    d="M{axis.left + 2} {y + 3}v3H{axis.end(progress.matched) - GAP - 2}v-3"
    data-match={progress.matched}
    data-of={node.id}
    data-tip="n{leader?.id} knows that n{node.id} has its entries up to {progress.matched}"
  />
{/if}
{#if log && applied > 0}
  <path
    class="applied"
    d="M{axis.end(applied) - GAP - 9} {y + 3}l5.5 9h-11z"
    data-applied={applied}
    data-of={node.id}
    data-tip="n{node.id} has applied the entries up to {applied}"
  />
{/if}
{#if log && next}
  <g transform="translate(0 {y})">
    <g
      class="next"
      style:transform="translateX({next.x}px)"
      data-next={next.index}
      data-of={node.id}
      data-tip="n{leader?.id} sends entry {next.index} to n{node.id} next"
    >
      {#if next.text}
        <!-- The line between two compared entries passes behind the word. -->
        <rect x="6" y="3" width={widthOf(next.text, 12) + 5} height="12" />
      {/if}
      <path d="M0 14V4m-4 4l4-4l4 4" />
      {#if next.text}
        <text x="8" y="14">{next.text}</text>
      {/if}
    </g>
  </g>
{/if}
{#if cached}
  <g data-cache={node.id}>
    <text
      class={['cached', { wrong: cached.isWrong }]}
      x={axis.left}
      y={server.top + server.height - (rows.at(-1)?.hasMarks && !rows.at(-1)?.below ? 12 : 7)}
      data-cache-row={cached.at}
      data-cached={cached.key.name}
    >
      {cutTo(`applied ${node.applied} · ${cached.text}`, drawn.width - axis.left, 13)}
    </text>
  </g>
{/if}

<style>
.match,
.next path {
  fill: none;
  stroke: var(--ink);
  stroke-width: 1.5;
  stroke-linecap: round;
  stroke-linejoin: round;
}
.next path {
  stroke-width: 2;
}
.applied {
  fill: var(--ink);
  stroke: var(--stage);
}
.next rect {
  fill: var(--stage);
}
.next text {
  fill: var(--ink);
  font-size: 12px;
  font-weight: 600;
}
@media (prefers-reduced-motion: no-preference) {
  .next {
    transition: transform 400ms ease-in-out;
  }
}
.cached {
  fill: var(--soft);
  font-size: 13px;
}
.wrong {
  fill: var(--bad);
  font-weight: 600;
}
</style>

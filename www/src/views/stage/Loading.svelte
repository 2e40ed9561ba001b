<script lang="ts">
import { arrangeStage } from '../../drawing/arrangement';
import { CARD, USUAL_SERVERS } from '../../drawing/geometry';
/**
 * The placeholder for `Stage` until a run is open. The servers' rings fill as the core downloads.
 */
import { watchDownload } from '../../engine/download';

interface Props {
  inset: { left: number; right: number; top: number; bottom: number };
  narrow: boolean;
  /** Whether this is a first visit, whose run has two clients. The first scenario has one. */
  isFirstVisit?: boolean;
}
let { inset, narrow, isFirstVisit = false }: Props = $props();

let width = $state(0);
let height = $state(0);
let percent = $state(0);
$effect(() =>
  watchDownload((part) => {
    percent = Math.floor(100 * part);
  }),
);

const { nodes, clients, clientSize, radius, middle } = $derived(
  arrangeStage({ width, height, narrow, ...inset }, USUAL_SERVERS, isFirstVisit ? 2 : 1),
);
const box = $derived(clientSize === 'card' ? CARD : { width: 64, height: 46 });
</script>

<div class="loading" bind:clientWidth={width} bind:clientHeight={height}>
  {#if width > 0 && height > 0}
    <svg {width} {height} role="progressbar" aria-label="Download" aria-valuenow={percent}>
      <polygon points={nodes.map(({ x, y }) => `${x},${y}`).join(' ')} />
      {#each nodes as { x, y }, at (at)}
        <g transform="translate({x} {y})" data-coming-node={at + 1}>
          <circle class="track" r={radius} />
          <circle
            class="arrived"
            r={radius}
            pathLength="100"
            stroke-dasharray="{percent} 100"
            transform="rotate(-90)"
          />
          <text y={radius > 40 ? 1 : 0} font-size={Math.max(12, radius * 0.47)}>n{at + 1}</text>
          {#if radius > 28}
            <text class="state" y={radius * 0.38} font-size={Math.max(12, radius * 0.235)}>
              loading
            </text>
          {/if}
        </g>
      {/each}
      {#each clients as { x, y }, at (at)}
        <g transform="translate({x} {y})" data-coming-client={at + 1}>
          <rect x={-box.width / 2} y={-box.height / 2} {...box} rx="13" />
          <text y="-0.5" font-size="16">c{at + 1}</text>
          <text class="state" y="14.5" font-size="12">client</text>
        </g>
      {/each}
    </svg>
    <p class={{ narrow }} style:left="{narrow ? width / 2 : middle}px">
      <span role="status"
        >{percent < 100 ? 'Loading the simulation' : 'Starting the cluster…'}</span
      >
      {#if percent < 100}
        <span class="percent soft" aria-hidden="true">{percent}%</span>
      {/if}
    </p>
  {/if}
</div>

<style>
.loading {
  position: absolute;
  inset: 0;
  /* The delay hides the placeholder when the run loads quickly from the browser's cache. */
  animation: appear 160ms 300ms backwards;
}
@keyframes appear {
  from {
    opacity: 0;
  }
}
svg {
  display: block;
}
polygon {
  fill: none;
  stroke: var(--line);
  stroke-width: 1.5;
}
rect {
  fill: var(--card);
  stroke: var(--wire);
  stroke-width: 1.6;
}
circle {
  stroke-width: 6;
}
.track {
  fill: var(--card);
  stroke: var(--line);
}
.arrived {
  fill: none;
  stroke: var(--faint);
  stroke-linecap: round;
}
text {
  fill: var(--soft);
  font-weight: 700;
  letter-spacing: -0.02em;
  text-anchor: middle;
}
.state {
  font-weight: 400;
  letter-spacing: normal;
}
/* Where the caption will be. */
p {
  position: absolute;
  bottom: 16px;
  translate: -50%;
  font-size: 17px;
  white-space: nowrap;
}
p.narrow {
  top: 16px;
  bottom: auto;
  font-size: 15px;
}
.percent {
  display: inline-block;
  width: 4ch;
  font-variant-numeric: tabular-nums;
  text-align: right;
}
@media (max-height: 499px) {
  p {
    bottom: 6px;
  }
}
</style>

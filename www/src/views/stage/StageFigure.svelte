<script lang="ts">
import type { FigurePlace } from '../../drawing/figure';
/** The frame of an `EvidenceCard` or a `LagChart` on the stage, with a line to its server. */
import { getPage } from '../../state/context';
import EvidenceCard from './EvidenceCard.svelte';
import LagChart from './LagChart.svelte';

let { place }: { place: FigurePlace } = $props();
const { figure, session } = getPage();

const TONES = { plain: 'good', warn: 'warn', bad: 'bad' };
const tone = $derived(`var(--${figure.evidence ? TONES[figure.evidence.tone] : 'wire'})`);
const { box, isStrip, pointer } = $derived(place);
const [width, height] = $derived([box.right - box.left, box.bottom - box.top]);
</script>

{#if pointer}
  <svg aria-hidden="true" stroke={tone}>
    <path d="M{pointer[0].x} {pointer[0].y}L{pointer[1].x} {pointer[1].y}" />
  </svg>
{/if}
<div
  style:--tone={tone}
  style:left="{box.left}px"
  style:top="{box.top}px"
  style:width="{width}px"
  style:height="{height}px"
  data-figure
>
  {#if figure.evidence}
    <EvidenceCard evidence={figure.evidence} time={figure.time} {isStrip} />
  {:else if figure.lag}
    <LagChart lag={figure.lag} now={session.shown.time} {width} {height} />
  {/if}
</div>

<style>
svg,
div {
  position: absolute;
  pointer-events: none;
}
svg {
  overflow: visible;
  stroke-width: 1.5;
}
div {
  border-radius: 10px;
  background: var(--card);
  box-shadow: inset 0 0 0 1.3px var(--tone);
}
</style>

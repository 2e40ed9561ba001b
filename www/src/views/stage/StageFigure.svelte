<script lang="ts">
import { evidenceSize, type FigurePlace, pointerTo } from '../../drawing/figure';
import type { StageLayout } from '../../drawing/geometry';
/** The frame of an `EvidenceCard` or a `LagChart` on the stage, with a line to its server. */
import { getPage } from '../../state/context';
import EvidenceCard, { toneOf } from './EvidenceCard.svelte';
import LagChart from './LagChart.svelte';

let { place, stage }: { place: FigurePlace; stage: StageLayout } = $props();
const { figure, session } = getPage();

const { evidence, lag, stripShowsTerms } = $derived(figure);
const tone = $derived(evidence ? toneOf(evidence) : 'var(--wire)');
const { isStrip } = $derived(place);
/** A card takes only as much of the reserved height as it needs. */
const box = $derived(
  evidence && !isStrip
    ? { ...place.box, bottom: place.box.top + evidenceSize(evidence, stripShowsTerms).height }
    : place.box,
);
const pointer = $derived(
  isStrip ? undefined : pointerTo(box, (evidence ?? lag)?.server ?? 0, stage),
);
const width = $derived(box.right - box.left);
const height = $derived(box.bottom - box.top);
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
  {#if evidence}
    <EvidenceCard {evidence} time={undefined} {isStrip} showsTerms={stripShowsTerms} />
  {:else if lag}
    <LagChart {lag} now={session.shown.time} {width} {height} />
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

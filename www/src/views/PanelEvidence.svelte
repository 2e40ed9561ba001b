<script lang="ts">
/** The frame of an `EvidenceCard` in a panel. */
import type { Evidence } from '../engine/core';
import { getPage } from '../state/context';
import { flat, phone } from '../ui/phone';
import EvidenceCard, { toneOf } from './stage/EvidenceCard.svelte';

let { evidence, time }: { evidence: Evidence; time?: number | undefined } = $props();
const { figure, views } = getPage();

/** A card with more rows takes its flat form, as all do on a small screen. */
const MAX_ROWS = 5;
const isStrip = $derived(phone.current || flat.current || evidence.rows.length > MAX_ROWS);
const showsTerms = $derived(views.shown === 'logs' || figure.stripShowsTerms);
</script>

<div class="evidence" style:--tone={toneOf(evidence)} data-figure>
  <EvidenceCard {evidence} {time} {isStrip} {showsTerms} />
</div>

<style>
.evidence {
  position: relative;
  border-radius: 10px;
  background: var(--stage);
  box-shadow: inset 0 0 0 1.3px var(--tone);
}
.evidence > :global(figure) {
  row-gap: 4px;
  padding-block: 7px;
}
.evidence > :global(figure.strip) {
  padding-block: 4px;
}
</style>

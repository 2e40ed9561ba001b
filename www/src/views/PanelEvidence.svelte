<script lang="ts">
/** The frame of an `EvidenceCard` in a panel. A small screen gets the card's flat form. */
import type { Evidence } from '../engine/core';
import { flat, phone } from '../ui/phone';
import EvidenceCard, { toneOf } from './stage/EvidenceCard.svelte';

let { evidence, time }: { evidence: Evidence; time?: number | undefined } = $props();
</script>

<div class="evidence" style:--tone={toneOf(evidence)} data-figure>
  <EvidenceCard {evidence} {time} isStrip={phone.current || flat.current} />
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

<script lang="ts">
/** A card of the view Summary with the wrong replies or the failed checks, each with its cause. */
import { sentenceOf } from '../../drawing/diagnosis';
import { formatCount, formatTime, withoutPadding } from '../../drawing/format';
import type { Finding, FindingGroup } from '../../engine/core';
import { getPage } from '../../state/context';

/** How many findings are shown at first. */
const FIRST = 2;

let { group }: { group: FindingGroup } = $props();
const page = getPage();
let showsAll = $state(false);
const shown = $derived(showsAll ? group.findings : group.findings.slice(0, FIRST));
const folded = $derived(group.findings.length - shown.length);

function explain({ event, time }: Finding): void {
  page.views.showServers();
  page.focus.select(event, time);
  page.why(event);
}
</script>

<div class="card" role="group" aria-label={group.title}>
  <h3>{group.title}</h3>
  {#each shown as finding, at (at)}
    <div class="finding" data-finding>
      <div class="text">
        <p>
          <b>{withoutPadding(finding.title)}</b>
          <span class="soft num">at {formatTime(finding.time)}</span>
        </p>
        <p>{sentenceOf(finding.diagnosis)}</p>
      </div>
      <button class="quiet" onclick={() => explain(finding)}>Why?</button>
    </div>
  {/each}
  {#if folded > 0}
    <p><button class="link" onclick={() => (showsAll = true)}>Show {folded} more</button></p>
  {:else if group.more > 0}
    <p class="soft">{formatCount(group.more, 'later one is', 'later ones are')} left out.</p>
  {/if}
</div>

<style>
.card {
  display: grid;
  gap: 8px;
  padding: 14px 20px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--bad) 9%, var(--card));
  font-size: 14px;
}
h3 {
  color: var(--bad);
  font-size: 17px;
}
.finding {
  display: flex;
  align-items: center;
  gap: 16px;
}
.text {
  flex: 1;
  min-width: 0;
  overflow-wrap: anywhere;
}
/* A value may differ from another only in its spaces. */
.text p {
  white-space: pre-wrap;
}
b {
  font-weight: 600;
}
.num {
  white-space: nowrap;
}
@media (max-width: 699px) {
  .card {
    padding: 12px 14px;
  }
}
</style>

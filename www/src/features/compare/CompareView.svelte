<script lang="ts">
import { formatCount } from '../../drawing/format';
import type { MeasureRow } from '../../engine/core';
import { errorText } from '../../engine/error-text';
/**
 * The view Compare, which takes the stage: two variants of a run, A and B, with a chart for each
 * measure.
 */
import { getPage } from '../../state/context';
import { comparisonReport } from '../../state/share/reports';
import CopyMarkdown from '../../views/CopyMarkdown.svelte';
import Progress from '../../views/Progress.svelte';
import CompareForm from './CompareForm.svelte';
import MeasureChart from './MeasureChart.svelte';
import Questions from './Questions.svelte';

const page = getPage();
const { compare, session, scenarios } = page;
const { setup, report, subject } = $derived(compare);
const rows = $derived(
  report?.rows.filter(({ lines }) => lines.some(({ dots }) => dots.length > 0)) ?? [],
);
const drawn = $derived(
  rows.filter((row) => !row.isFolded).toSorted((a, b) => Number(b.differs) - Number(a.differs)),
);
const folded = $derived(rows.filter((row) => row.isFolded));
let isUnfolded = $state(false);

/** Returns `17 ms` if all lines agree, and else `A 17 ms, B 18 ms`. */
function inShort({ lines }: MeasureRow): string {
  const measured = lines.filter(({ typical }) => typical !== '');
  const first = lines[0]?.typical ?? '';
  return measured.every(({ typical }) => typical === first)
    ? first
    : measured.map(({ label, typical }) => `${label} ${typical}`).join(', ');
}

/** The result of Copy link, which is cleared when the report changes. */
let shared = $derived(report && '');
async function share(): Promise<void> {
  shared = await scenarios.share().catch(errorText);
}
</script>

{#snippet charts(shown: MeasureRow[])}
  <ul>
    {#each shown as row (row.name)}
      <MeasureChart {row} onwatch={(side, dot) => compare.watch(side, dot)} />
    {/each}
  </ul>
{/snippet}

{#if subject === undefined && compare.refusal !== ''}
  <p class="refused" role="alert">Can't compare this run: {compare.refusal}.</p>
{:else if subject === undefined}
  <Progress />
{:else}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <section aria-label="Comparison of A and B" aria-busy={compare.isRunning} tabindex="0">
    <header>
      {#if setup?.question}
        <p class="soft question">{setup.question}</p>
      {/if}
      <h2 class="title" aria-live="polite">
        {report?.headline ?? (compare.isEditing ? 'What do you want to compare?' : 'Comparing…')}
      </h2>
      <p class="soft">{report?.about ?? ''} A dot is one run: click it to watch.</p>
    </header>
    {#if report?.mismatch}
      <p class="mismatch">{report.mismatch}</p>
    {/if}
    {#if compare.isEditing && subject.toml != null}
      <Questions {subject} />
    {/if}
    <div class="settings">
      {#if compare.isEditing}
        <CompareForm {subject} />
      {:else}
        <p class="side"><b translate="no">A</b> {setup?.sides[0] ?? ''}</p>
        <p class="side other"><b translate="no">B</b> {setup?.sides[1] ?? ''}</p>
        <button class="quiet" onclick={() => (compare.isEditing = true)}>Change…</button>
      {/if}
      <div class="row push state">
        {#if compare.isRunning}
          <progress aria-label="Runs" max={compare.runs || 1} value={compare.done}></progress>
          <button class="quiet" onclick={() => compare.stop()}>Stop</button>
        {:else if compare.refusal === '' && (setup === undefined || compare.done < compare.runs)}
          <span class="soft small">Stopped after {formatCount(compare.done, 'run')}</span>
          <button class="quiet" onclick={() => compare.resume()}>Continue</button>
        {:else if !compare.isEditing && subject.toml != null}
          <span class="soft small" role="status">{shared}</span>
          <button class="quiet" onclick={share}>Copy link</button>
        {/if}
      </div>
    </div>
    {#if compare.refusal !== ''}
      <p class="bad" role="alert">{compare.refusal}</p>
    {/if}
    {#if setup?.warnings?.length || report?.advice}
      <p class="mismatch">{setup?.warnings?.join(' ') || report?.advice}</p>
    {/if}
    {@render charts(drawn)}
    {#if folded.length > 0}
      <details bind:open={isUnfolded}>
        <summary>{formatCount(folded.length, 'more measure')}</summary>
        {#if isUnfolded}
          {@render charts(folded)}
        {/if}
      </details>
      {#if !isUnfolded}
        <dl class="small">
          {#each folded as row (row.name)}
            <div>
              <dt class="soft" data-tip={row.about}>{row.name}</dt>
              <dd class="num">{inShort(row)}</dd>
            </div>
          {/each}
        </dl>
      {/if}
    {/if}
    {#if report?.notes.length}
      <p class="soft small">{report.notes.join(' ')}</p>
    {/if}
    {#if setup?.hasChange && report && !compare.isRunning}
      <p><CopyMarkdown report={() => comparisonReport(page, setup, report)} /></p>
    {/if}
    {#if !compare.isEditing && !compare.isRunning && subject.toml != null}
      <h3>Another question</h3>
      <Questions {subject} />
    {/if}
    {#if session.shown.isReplay}
      <p>
        <button
          class="quiet"
          data-tip={page.commands.get('simulate').tip}
          onclick={() => page.commands.get('simulate').run(page)}
        >
          Continue as a simulation
        </button>
      </p>
    {/if}
  </section>
{/if}

<style>
.refused {
  margin: auto;
  padding: 16px;
}
section {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 12px;
  align-content: start;
  padding: 24px 44px 16px;
  overflow: auto;
  outline-offset: -2px;
  container-type: inline-size;
}
header {
  display: grid;
  gap: 4px;
}
h2,
.question {
  margin-right: calc(var(--switch, 0px) - 44px);
  overflow-wrap: anywhere;
}
.mismatch {
  color: var(--warn);
}
.settings {
  display: flex;
  flex-wrap: wrap;
  gap: 8px 12px;
  align-items: end;
}
.side {
  flex: 1 1 240px;
  max-width: 400px;
  min-height: var(--target);
  padding: 6px 14px;
  align-content: center;
  border-radius: 10px;
  background: var(--card);
  box-shadow: inset 0 0 0 1px var(--line);
  color: var(--soft);
  overflow-wrap: anywhere;
}
.side b {
  margin-right: 4px;
}
.side.other {
  box-shadow: inset 0 0 0 1px var(--warn);
  color: var(--warn);
}
summary {
  padding-top: 10px;
  border-top: 1px solid var(--line);
  font-weight: 600;
  cursor: pointer;
}
[open] summary {
  padding-bottom: 10px;
}
dl {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(320px, 100%), 1fr));
  gap: 2px 24px;
  margin: 0;
}
dl div {
  display: grid;
  grid-template-columns: 150px 1fr;
}
dd {
  margin: 0;
}
progress {
  width: 110px;
  accent-color: var(--ink);
}
@media (max-width: 699px), (max-height: 499px) {
  section {
    padding: 16px 14px;
  }
  h2.title {
    font-size: 19px;
  }
}
@media (max-width: 699px) {
  h2,
  .question {
    margin: 0;
  }
  .side {
    flex-basis: 100%;
    max-width: none;
  }
}
</style>

<script lang="ts">
import { getPage } from '../app/page.svelte';
import { command } from '../commands/commands';
import { errorText } from '../core/error-text';
import { formatCount } from '../drawing/words';
import Progress from '../summary/Progress.svelte';
import CompareForm from './CompareForm.svelte';
import MeasureChart from './MeasureChart.svelte';

const page = getPage();
const { compare, session, scenarios } = page;
const { setup, report, subject } = $derived(compare);

/** What became of the link to this report. */
let shared = $derived(report && '');
async function share(): Promise<void> {
  shared = await scenarios.share().catch(errorText);
}
</script>

{#if subject === undefined && compare.refusal !== ''}
  <p class="refused" role="alert">Can't compare this run: {compare.refusal}.</p>
{:else if subject === undefined}
  <Progress />
{:else}
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <section aria-label="Comparison of two settings" aria-busy={compare.isRunning} tabindex="0">
    <header>
      <h2 class="title" aria-live="polite" data-picture>
        {report?.headline ?? 'What would another setting change?'}
      </h2>
      <p class="soft">{report?.about ?? ''} A dot is one run: click it to watch.</p>
    </header>
    {#if report?.mismatch}
      <p class="mismatch">{report.mismatch}</p>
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
    <ul class="rows">
      {#each report?.rows ?? [] as row (row.name)}
        <MeasureChart {row} onwatch={(side, dot) => compare.watch(side, dot)} />
      {/each}
    </ul>
    {#if report?.notes.length}
      <p class="soft small">{report.notes.join(' ')}</p>
    {/if}
    {#if session.shown.isReplay}
      <p>
        <button
          class="quiet"
          data-tip={command('simulate').tip}
          onclick={() => command('simulate').run(page)}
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
h2 {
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
  h2 {
    margin: 0;
  }
  .side {
    flex-basis: 100%;
    max-width: none;
  }
}
</style>

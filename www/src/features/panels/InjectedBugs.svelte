<script lang="ts">
/**
 * The panel Injected bugs, which switches deliberate mistakes (mutants) on, and finds a run that
 * shows each.
 */
import { onDestroy } from 'svelte';
import { formatTime } from '../../drawing/format';
import type { FailureView } from '../../engine/core';
import { getPage } from '../../state/context';
import { ScenarioTrial } from '../../state/failure-search.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import SearchField from '../../ui/SearchField.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import SearchProgress from './SearchProgress.svelte';

const { session, search, panel } = getPage();
const { subjects, coverage } = $derived(session.catalogue);
const enabledBugs = $derived(session.shown.scenario?.mutants ?? []);
const trial = new ScenarioTrial();
let filter = $state('');
onDestroy(() => trial.stop());

// Show the bug that was chosen in Find anything.
$effect(() => {
  if (panel.shown !== 'bugs' || panel.wanted === undefined) return;
  filter = panel.wanted;
  panel.wanted = undefined;
});

/**
 * The run that the search found, while it is open. It shows the bug's harm, whereas the trial stops
 * at the first check.
 */
const opened: FailureView | undefined = $derived(
  session.shown.scenario && search.found?.toml === session.toml() ? search.found : undefined,
);
const filterWords = $derived(filter.toLowerCase().split(/\s+/).filter(Boolean));
// The bugs that match the search, and those that are on.
const shown = $derived(
  subjects
    .map((subject) => ({
      ...subject,
      mutants: subject.mutants.filter((bug) => {
        const text = `${bug.name} ${bug.description} ${bug.source}`.toLowerCase();
        return enabledBugs.includes(bug.name) || filterWords.every((word) => text.includes(word));
      }),
    }))
    .filter((subject) => subject.mutants.length > 0),
);

// The open scenario is run to its end with the bugs that are on, whenever either changes.
$effect(() => {
  if (session.shown.scenario && !session.shown.recording && enabledBugs.length > 0)
    trial.start(session.toml());
  else trial.stop();
});

async function toggle(name: string): Promise<void> {
  await session.setMutants(
    enabledBugs.includes(name)
      ? enabledBugs.filter((enabled) => enabled !== name)
      : [...enabledBugs, name],
  );
}
const open = (found: FailureView): void => {
  void session.open(found.toml, { time: found.time, step: found.step });
};
const findRun = (name: string): void => search.start(session.catalogue.searchFor(name), open, name);
</script>

<PanelHeader
  title="Injected bugs"
  about={enabledBugs.length > 0 ? `${enabledBugs.length} on` : ''}
/>
<SearchField label="Find a bug" bind:value={filter}>
  {#if enabledBugs.length > 0}
    <button class="quiet" onclick={() => void session.setMutants([])}>Turn off</button>
  {/if}
</SearchField>
<PanelBody label="Injected bugs">
  {#if enabledBugs.length === 0}
    <p class="soft">
      Well-known mistakes in Raft and in caches. Switch one on to run this scenario with it, or find
      a run that shows it.
    </p>
  {:else}
    <div class="verdict" role="status">
      {#if trial.error !== ''}
        <p class="bad">This scenario didn't run: {trial.error}</p>
      {:else if opened}
        <p>{opened.description}</p>
      {:else if trial.report?.broken}
        {const broken = $derived(trial.report.broken)}
        <p>
          <b class="bad">{broken.check}</b> fails at {formatTime(broken.time)}: {broken.sentence}
        </p>
        <button class="quiet" onclick={() => void session.playback.seek(broken.time, broken.step)}>
          Show the failure
        </button>
      {:else if trial.report?.over}
        <p>This scenario doesn't trigger the bug. Search for one that does.</p>
      {:else}
        <p class="soft">Running the scenario to its end…</p>
      {/if}
    </div>
  {/if}
  {#each shown as subject (subject.name)}
    <section aria-label={subject.name}>
      <h2>{subject.name}</h2>
      {#each subject.mutants as bug (bug.name)}
        <div class="bug" data-mutant={bug.name}>
          <label>
            <input
              type="checkbox"
              checked={enabledBugs.includes(bug.name)}
              onchange={() => void toggle(bug.name)}
            >
            <span>{bug.description}</span>
          </label>
          <p class="soft small">{bug.source}</p>
          {const isSearching = $derived(search.busy && search.bug === bug.name)}
          {const label = $derived(isSearching ? 'Stop' : 'Find a run that shows it')}
          <button
            class="quiet"
            aria-label="{label}: {bug.name}"
            onclick={() => (isSearching ? search.stop() : findRun(bug.name))}
          >
            {label}
          </button>
          {#if search.bug === bug.name}
            <SearchProgress {coverage} onopen={() => search.found && open(search.found)} />
          {/if}
        </div>
      {/each}
    </section>
  {:else}
    <p>No bug matches "{filter}".</p>
  {/each}
</PanelBody>

<style>
.verdict {
  display: grid;
  gap: 8px;
  justify-items: start;
  padding: 10px 14px 12px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
}
.bug {
  display: grid;
  gap: 6px;
  justify-items: start;
  padding: 12px 0 14px;
  border-bottom: 1px solid var(--line);
}
label {
  display: flex;
  gap: 10px;
}
label input {
  margin-top: 2px;
}
.bug p,
.bug button {
  margin-left: 28px;
}
.bug button {
  height: var(--small);
  font-size: 14px;
}
</style>

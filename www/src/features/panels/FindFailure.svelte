<script lang="ts">
/**
 * The panel Find a failure, which chooses faults and injected bugs, and searches random runs for a
 * failed check.
 */
import { SvelteSet } from 'svelte/reactivity';
import type { FailureView } from '../../engine/core';
import { getPage } from '../../state/context';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import SearchProgress, { FAULT_NAMES } from './SearchProgress.svelte';

const { session, search, lessons } = getPage();
const { modes, subjects, coverage, mutants } = $derived(session.catalogue);

/** Faults whose checkbox was changed. */
const toggled = new SvelteSet<string>();
/** The bugs that are on in the open run, unless the visitor is to find out which. */
const bugsOfRun =
  lessons.hidesBug || session.shown.exercise ? [] : (session.shown.scenario?.mutants ?? []);
const bugsOfSearch = search.bug === undefined ? (search.options?.mutants ?? []) : [];
const isSearching = search.busy && search.bug === undefined;
const bugs = new SvelteSet(isSearching || bugsOfRun.length === 0 ? bugsOfSearch : bugsOfRun);
let seed = $state('');

// Tells whether a kind of fault is checked. Faults that Raft can't survive are off at first.
const isOn = (name: string, survivable: boolean): boolean => survivable !== toggled.has(name);
const selectedModes = $derived(
  modes.filter((mode) => isOn(mode.name, mode.survivable)).map((mode) => mode.name),
);
const isSeed = $derived(/^\s*\d*\s*$/.test(seed) && Number.isSafeInteger(Number(seed)));
const seedError = $derived(
  isSeed ? '' : `A seed is a whole number up to ${Number.MAX_SAFE_INTEGER}.`,
);

function toggle(name: string): void {
  if (toggled.has(name)) toggled.delete(name);
  else toggled.add(name);
}
const open = (found: FailureView): void => {
  void session.open(found.toml, { time: found.time, step: found.step });
};
async function start(): Promise<void> {
  const firstSeed = seed.trim() === '' ? await session.queue.library('freshSeed') : Number(seed);
  search.start({ modes: selectedModes, mutants: [...bugs], firstSeed }, open);
}
</script>

<PanelHeader title="Find a failure" />
<PanelBody label="Find a failure">
  <p class="soft">
    Runs random clusters with random faults until a check fails. Then it shrinks that run and opens
    it. Without an injected bug, no check should fail.
  </p>
  <fieldset>
    <legend>Injected bugs</legend>
    {#each [...bugs] as name (name)}
      <p class="row">
        <span class="grow">{mutants.find((bug) => bug.name === name)?.description ?? name}</span>
        <button class="quiet" aria-label="Remove {name}" onclick={() => bugs.delete(name)}>
          Remove
        </button>
      </p>
    {/each}
    <select
      aria-label="Add a bug"
      value=""
      onchange={(event) => {
        if (event.currentTarget.value !== '') bugs.add(event.currentTarget.value);
        event.currentTarget.value = '';
      }}
    >
      <option value="">{bugs.size === 0 ? 'None' : 'Add a bug…'}</option>
      {#each subjects as subject (subject.name)}
        <optgroup label={subject.name}>
          {#each subject.mutants.filter((bug) => !bugs.has(bug.name)) as bug (bug.name)}
            <option value={bug.name}>{bug.name.replaceAll('-', ' ')}</option>
          {/each}
        </optgroup>
      {/each}
    </select>
  </fieldset>
  <div class="row">
    {#if search.busy}
      <button class="solid" onclick={() => search.stop()}>Stop</button>
    {:else}
      <button
        class="solid"
        disabled={selectedModes.length === 0 || seedError !== ''}
        onclick={() => void start()}
      >
        Start
      </button>
    {/if}
    {#if selectedModes.length === 0}
      <p class="bad">Choose at least one kind of run.</p>
    {:else if seedError !== ''}
      <p class="bad" role="alert">{seedError}</p>
    {/if}
  </div>
  {#if search.bug === undefined}
    <SearchProgress {coverage} onopen={() => search.found && open(search.found)} />
  {/if}
  <details>
    <summary>Options</summary>
    <label class="seed">
      First seed
      <input
        inputmode="numeric"
        placeholder="any"
        aria-invalid={seedError !== ''}
        bind:value={seed}
      >
    </label>
    <fieldset>
      <legend>Kinds of runs to try, in turn</legend>
      {#each modes as mode (mode.name)}
        <label>
          <input
            type="checkbox"
            checked={isOn(mode.name, mode.survivable)}
            onchange={() => toggle(mode.name)}
          >
          <span>
            {FAULT_NAMES[mode.name] ?? mode.name}
            <span class="soft small">{mode.description}</span>
          </span>
        </label>
      {/each}
    </fieldset>
  </details>
</PanelBody>

<style>
fieldset {
  display: grid;
  gap: 8px;
}
legend {
  margin-bottom: 8px;
  font-weight: 600;
}
label {
  display: flex;
  gap: 10px;
  min-height: var(--small);
}
label input[type="checkbox"] {
  margin-top: 2px;
}
.small {
  display: block;
}
summary {
  align-content: center;
  min-height: var(--target);
  cursor: pointer;
}
.seed {
  margin: 12px 0;
  align-items: center;
  white-space: nowrap;
}
.seed input {
  width: 180px;
}
</style>

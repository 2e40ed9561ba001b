<script lang="ts">
import { onMount } from 'svelte';
import { getPage } from '../app/page.svelte';
import { command } from '../commands/commands';
import type { EstimatePlan, SettingChange, Waits } from '../core/core';
import { formatTime, settingName } from '../drawing/words';
import { REPLACED } from '../session/replaced';
import PanelBody from '../ui/PanelBody.svelte';
import PanelHeader from '../ui/PanelHeader.svelte';
import Estimate from './Estimate.svelte';

/** Simulates an incident of the recording with its own settings and with the reader's. */
const page = getPage();
const { session, incidents, panel } = page;

const SEEDS = 5;
/** The simulation takes these from the recording, or does not use them. */
const FIXED = /^(clients|service|model|alerts|disk)\./;

const all = $derived(
  session.shown.settings
    .flatMap(({ settings }) => settings)
    .filter(({ path }) => !FIXED.test(path)),
);
let paths = $state(['raft.election_timeout_min', 'raft.election_timeout_max']);
const values: Record<string, string> = $state({});
const fields = $derived(paths.flatMap((path) => all.find((one) => one.path === path) ?? []));
let incident = $state(0);
let result: { plan: EstimatePlan; recorded: Waits[]; changed: Waits[] } | undefined = $state();
let refusal = $state('');
let runs = $state(false);

onMount(() => {
  // The places of the incidents must stay.
  if (session.playback.playing) session.playback.togglePlay();
  void incidents.readSummary();
  return clear;
});

function clear(): void {
  [result, refusal, runs] = [undefined, '', false];
}

function changes(): SettingChange[] {
  return fields.flatMap(({ path, given, kind }) => {
    const text = (values[path] ?? given).trim();
    const value = kind === 'duration' && /^[\d.]+$/.test(text) ? `${text}ms` : text;
    return value === given ? [] : [{ path, value }];
  });
}

async function estimate(event: SubmitEvent): Promise<void> {
  event.preventDefault();
  clear();
  const changed = changes();
  const plan = await session.queue.ask('estimatePlan', incident);
  if (plan === REPLACED) return;
  result = { plan, recorded: [], changed: [] };
  runs = true;
  const own = result;
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    for (const settings of changed.length > 0 ? [changed, []] : [[]]) {
      const waits = await session.queue.ask('estimate', incident, settings, seed);
      if (waits === REPLACED || result !== own) return;
      if (typeof waits === 'string') {
        clear();
        refusal = waits;
        return;
      }
      own[settings.length > 0 ? 'changed' : 'recorded'].push(waits);
    }
  }
  runs = false;
}

function simulate(): void {
  panel.close();
  void command('simulate').run(page);
}
</script>

<PanelHeader title="What if…" />
<PanelBody label="What if">
  <form onsubmit={estimate} oninput={clear}>
    {#if incidents.summary?.incidents.length}
      <select class="wide" aria-label="Incident" bind:value={incident}>
        {#each incidents.summary.incidents as { title }, at (at)}
          <option value={at}>{at + 1}. {title}</option>
        {/each}
      </select>
    {/if}
    {#each fields as { path, name, given, about } (path)}
      <label class="labeled">
        <span data-tip="{about} Recorded: {given}.">{settingName(name)}</span>
        <input
          spellcheck="false"
          value={values[path] ?? given}
          oninput={(event) => (values[path] = event.currentTarget.value)}
        >
      </label>
    {/each}
    <select
      class="more"
      aria-label="Another setting"
      onchange={({ currentTarget }) => {
        paths = [...paths, currentTarget.value];
        currentTarget.value = '';
      }}
    >
      <option value="">Another setting</option>
      {#each all.filter(({ path }) => !paths.includes(path)) as { path } (path)}
        <option>{path}</option>
      {/each}
    </select>
    <button class="solid" type="submit" disabled={runs}>{runs ? 'Simulating…' : 'Estimate'}</button>
  </form>
  {#if refusal !== ''}
    <p class="bad" role="alert">{refusal}</p>
  {:else if result}
    {@const { real, from, until, limits } = result.plan}
    <Estimate {real} recorded={result.recorded} changed={result.changed} />
    <p class="soft small">
      <b>This is an estimate</b> for {formatTime(from)} to {formatTime(until)}, with a dot for each
      of {SEEDS} seeds. Trust it as far as the first two rows agree. {limits.join(' ')}
    </p>
  {:else}
    <p class="soft">
      Change a setting. A simulation then plays the recorded commands and faults, with the recorded
      settings and with yours.
    </p>
  {/if}
  {#if session.shown.isReplay}
    <p>
      <button class="quiet" data-tip={command('simulate').tip} onclick={simulate}>
        Continue as a simulation
      </button>
    </p>
  {/if}
</PanelBody>

<style>
form {
  display: grid;
  grid-template-columns: repeat(2, minmax(0, 1fr));
  gap: 10px;
  align-items: end;
}
.wide {
  grid-column: 1 / -1;
}
.more {
  grid-column: 1;
}
.solid {
  justify-content: center;
  min-height: 38px;
}
</style>

<script lang="ts">
import { formatTime } from '../../drawing/format';
import { getPage } from '../../state/context';
import { ScenarioTrial } from '../../state/failure-search.svelte';

/**
 * Runs the open scenario to its end. Leads to the check that fails, or else to a search with the
 * bug.
 */
let { bug }: { bug: string } = $props();
const { session, search, panel } = getPage();
const trial = new ScenarioTrial();
const broken = $derived(trial.report?.broken);

$effect(() => {
  trial.start(session.toml());
  return () => trial.stop();
});

async function showFailure(time: number, step: number): Promise<void> {
  await session.playback.seek(time, step);
  panel.open('checks');
}

function findFailure(): void {
  search.start(session.catalogue.searchFor(bug), ({ toml, time, step }) => {
    void session.open(toml, { time, step });
  });
  panel.open('failure');
}
</script>

<p class="small" role="status">
  {#if trial.error !== ''}
    This scenario didn't run: {trial.error}
  {:else if broken}
    The check <b class="bad">{broken.check}</b> fails at {formatTime(broken.time)}.
  {:else if trial.report?.over}
    Nothing goes wrong in this run. With other faults, it can.
  {:else}
    Running the scenario to its end…
  {/if}
</p>
{#if broken}
  <button class="solid" onclick={() => showFailure(broken.time, broken.step)}>
    Show what goes wrong
  </button>
{:else}
  <button class={trial.report?.over ? 'solid' : 'quiet'} onclick={findFailure}>
    Find a failure
  </button>
{/if}

<style>
p {
  flex-basis: 100%;
}
</style>

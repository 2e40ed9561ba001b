<script lang="ts">
/**
 * The list on Home of the runs that the visitor has changed, in any tab. Without any, it draws
 * nothing.
 */
import { getPage } from '../../state/context';
import type { SavedRun } from '../../state/share/saved-run';

const { scenarios } = getPage();

const FIRST = 3;
const DATE: Intl.DateTimeFormatOptions = { dateStyle: 'medium', timeStyle: 'short' };

let runs: readonly SavedRun[] = $state.raw([]);
let showsAll = $state(false);

async function read(): Promise<void> {
  runs = await scenarios.autosave.recent();
}
void read();
</script>

<svelte:document onvisibilitychange={read} />

{#if runs.length > 0}
  <section aria-label="Your recent runs">
    <h3 class="soft small">Your recent runs</h3>
    {#each showsAll ? runs : runs.slice(0, FIRST) as run (run)}
      <button class="quiet" onclick={() => scenarios.openSaved(run)}>
        <span>{run.name}</span>
        <time class="soft small">{new Date(run.at).toLocaleString('en', DATE)}</time>
      </button>
    {/each}
    {#if runs.length > FIRST}
      <button class="soft" aria-expanded={showsAll} onclick={() => (showsAll = !showsAll)}>
        {showsAll ? 'Fewer runs' : `All ${runs.length} runs`}
      </button>
    {/if}
  </section>
{/if}

<style>
section {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  gap: 8px;
  min-width: 0;
}
h3 {
  flex-basis: 100%;
  font-weight: 400;
}
.quiet {
  display: grid;
  gap: 0;
  max-width: min(280px, 100%);
  height: auto;
  padding-block: 6px;
  text-align: left;
}
span {
  overflow: hidden;
  font-weight: 500;
  text-overflow: ellipsis;
}
</style>

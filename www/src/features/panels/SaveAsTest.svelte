<script lang="ts">
import { formatCount, formatTime } from '../../drawing/format';
import type { SavedTest } from '../../engine/core';
import { errorText } from '../../engine/error-text';
/**
 * The section of the panel Share that saves the run as a test, which expects what is true at the
 * run's end.
 */
import { getPage } from '../../state/context';
import { ofOpenRun } from '../../state/session/replaced';
import { saveToml, stem } from '../../state/share/files';
import { checkSavable } from '../../state/share/size-limits';

const { session } = getPage();
let made: SavedTest | undefined = $state.raw();
let name = $state('');
let problem = $state('');
let busy = $state(false);

/** Another scenario needs another test. */
$effect(() => {
  void session.shown.opened;
  made = undefined;
});

async function make(): Promise<void> {
  busy = true;
  problem = '';
  made = undefined;
  try {
    session.checkIsScenario();
    const test = ofOpenRun(await session.queue.ask('asTest'));
    checkSavable(test.toml);
    made = test;
    name = made.name;
  } catch (error) {
    problem = errorText(error);
  }
  busy = false;
}
const file = $derived(stem(name));
</script>

<section aria-label="Test">
  <div class="row">
    <h2 class="grow">Test</h2>
    <button class="quiet" disabled={busy} onclick={make}>Save as test</button>
  </div>
  <p class="soft">A scenario that expects what is true at its end, for <code>cargo test</code>.</p>
  <p class="small" role="status">{busy ? 'Running to the end…' : ''}</p>
  {#if problem !== ''}
    <p class="bad" role="alert">{problem}</p>
  {/if}
  {#if made}
    {#if made.fails.length > 0}
      <p class="bad">
        This test fails until the bug is fixed: no injected bug is on, and yet
        {formatCount(made.fails.length, 'check fails', 'checks fail')} ({made.fails.join(', ')}).
      </p>
    {/if}
    <p>After {formatTime(made.end)} and {formatCount(made.steps, 'event')}, it expects:</p>
    <ul>
      {#each made.expectations as expectation (expectation.what)}
        <li>{expectation.what}</li>
      {:else}
        <li>no failed check</li>
      {/each}
    </ul>
    <label class="row">Name <input class="grow" spellcheck="false" bind:value={name}></label>
    <ol>
      <li>
        <button class="solid" onclick={() => made && saveToml(file, made.toml)}>
          Save {file}.toml
        </button>
        to <code>tests/scenarios/</code>
      </li>
      <li>Add <code>"{file}",</code> to <code>FILES</code> in <code>tests/src/lib.rs</code></li>
      <li>Run <code>cargo xtask bless</code>, then read <code>tests/golden/{file}.txt</code></li>
    </ol>
  {/if}
</section>

<style>
section {
  display: grid;
  gap: 6px;
  padding-bottom: 14px;
  border-bottom: 1px solid var(--line);
}
ul,
ol {
  padding-left: 20px;
  list-style: disc;
}
ol {
  list-style: decimal;
}
li {
  padding: 2px 0;
}
p:empty {
  display: none;
}
</style>

<script lang="ts">
/**
 * A warning below the stage that the browser doesn't store a changed run or other work. For a run,
 * it has a button that saves its file.
 */
import X from '@lucide/svelte/icons/x';
import { getPage } from '../state/context';

const { session, scenarios, work } = getPage();
const { opened } = $derived(session.shown);
const isRun = $derived(scenarios.autosave.refused === opened);
/**
 * The run for which the visitor has closed the warning. `opened` counts the runs, and so identifies
 * one.
 */
let closed: number | undefined = $state();
/** Whether the visitor has closed the warning about other work, which then stays closed. */
let knowsOfWork = $state(false);

function close(): void {
  if (isRun) closed = opened;
  knowsOfWork = true;
}
</script>

{#if isRun ? closed !== opened : work.isRefused && !knowsOfWork}
  <div class="row" role="alert">
    <p class="small">
      <b class="warn">Your {isRun ? 'run' : 'work'} isn't saved.</b> The browser's storage is full
      or turned off.
    </p>
    {#if isRun}
      <button class="solid" onclick={() => scenarios.save()}>Save file</button>
    {/if}
    <button class="bare" aria-label="Close" onclick={close}><X /></button>
  </div>
{/if}

<style>
div {
  flex-wrap: nowrap;
  justify-content: center;
}
</style>

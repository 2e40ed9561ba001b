<script lang="ts">
/**
 * A warning on the stage that the browser doesn't store a changed run, with a button that saves its
 * file.
 */
import X from '@lucide/svelte/icons/x';
import { getPage } from '../state/context';

const { session, scenarios } = getPage();
const { opened } = $derived(session.shown);
/**
 * The run for which the visitor has closed the warning. `opened` counts the runs, and so identifies
 * one.
 */
let closed: number | undefined = $state();
</script>

{#if scenarios.autosave.refused === opened && closed !== opened}
  <div class="row floats" role="alert">
    <p class="small">
      <b class="warn">Your run isn't saved.</b> The browser's storage is full or turned off.
    </p>
    <button class="solid" onclick={() => scenarios.save()}>Save file</button>
    <button class="bare" aria-label="Close" onclick={() => (closed = opened)}><X /></button>
  </div>
{/if}

<style>
div {
  position: absolute;
  top: 8px;
  left: 8px;
  z-index: 4;
  flex-wrap: nowrap;
  max-width: min(440px, 100% - 16px);
  padding: 8px 6px 8px 14px;
}
b {
  display: block;
}
</style>

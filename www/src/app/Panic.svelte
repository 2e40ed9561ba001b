<script lang="ts">
/**
 * The dialog that opens after the core has panicked. It offers to continue, to save the scenario or
 * to start over.
 */
import { AlertDialog } from 'bits-ui';
import { getPage } from '../state/context';
import type { Problem } from '../state/session/feedback.svelte';

let { panic }: { panic: Problem } = $props();
const { session, scenarios } = getPage();

function startOver(): void {
  history.replaceState(null, '', location.pathname + location.search);
  location.reload();
}
</script>

<AlertDialog.Root open>
  <AlertDialog.Portal>
    <AlertDialog.Overlay class="backdrop" />
    <AlertDialog.Content class="dialog floats" preventScroll={false} escapeKeydownBehavior="ignore">
      <AlertDialog.Title class="title">The simulation stopped</AlertDialog.Title>
      <AlertDialog.Description>
        Your scenario is safe. Save it for a bug report, or continue from the last good moment.
      </AlertDialog.Description>
      <pre>{panic.text}</pre>
      <div class="row">
        <button class="solid" onclick={() => void session.startAgain()}>
          Continue from the last good moment
        </button>
        <button class="quiet" onclick={() => scenarios.save()}>Save file</button>
        <button class="quiet" onclick={startOver}>Start over</button>
      </div>
    </AlertDialog.Content>
  </AlertDialog.Portal>
</AlertDialog.Root>

<style>
pre {
  max-height: 40cqh;
  overflow: auto;
}
</style>

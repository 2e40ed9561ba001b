<script lang="ts">
/** The notice about the visitor's last input, with its buttons. It disappears after a while. */
import { getPage } from '../../state/context';
import { RUN_CLOSED } from '../../state/session/session.svelte';
import { phone } from '../../ui/phone';
import Words from '../../ui/Words.svelte';
import TraceWarning from '../trace/TraceWarning.svelte';

const { session, panel } = getPage();
const { shown, feedback } = session;

/** How long a notice stays, in milliseconds. Its buttons need time to be read and reached. */
const HIDE_AFTER = 12_000;

/** The branch that the visitor has just left by changing the past. */
const oldBranch = $derived(session.branches.left);
const Text = $derived(
  shown.trace && feedback.notice === shown.scenario?.notice ? TraceWarning : Words,
);

$effect(() => {
  void feedback.notice;
  const timer = setTimeout(() => feedback.dismiss(), HIDE_AFTER);
  return () => clearTimeout(timer);
});

function compare(id: number): void {
  panel.open('branches');
  void session.branches.compare(id);
}
</script>

<p role="status" data-notice><Text text={feedback.notice} /></p>
{#if oldBranch}
  <button class="quiet" onclick={() => void session.branches.show(oldBranch.id)}>Go back</button>
  {#if !phone.current}
    <button class="quiet" onclick={() => compare(oldBranch.id)}>Compare</button>
  {/if}
{:else if feedback.notice === RUN_CLOSED}
  <button class="quiet" data-tip="Opens the last run again" onclick={() => void session.reopen()}>
    Go back
  </button>
{/if}

<style>
p {
  font-size: 14px;
  line-height: 1.3;
  text-align: center;
}
button {
  height: var(--small);
  font-size: 14px;
}
@media (max-width: 699px) {
  p {
    font-size: 13px;
    text-align: left;
  }
}
</style>

<script lang="ts">
/**
 * Chooses the panel Checks: a trace of a user's own Raft has other checks than a run of Flotilla.
 */
import { getPage } from '../../state/context';
import Checks from './Checks.svelte';
import TraceChecks from './TraceChecks.svelte';

const { shown } = getPage().session;
</script>

{#if shown.trace}
  <TraceChecks trace={shown.trace} />
{:else}
  <Checks />
{/if}

<script lang="ts">
import { getPage } from '../app/page.svelte';
import TraceChecks from '../trace/TraceChecks.svelte';
import Checks from './Checks.svelte';

/** A trace has a list of checks of its own. */
const { shown } = getPage().session;
</script>

{#if shown.trace}
  <TraceChecks trace={shown.trace} />
{:else}
  <Checks />
{/if}

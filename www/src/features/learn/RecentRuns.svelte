<script lang="ts">
/** The list on Home of the runs that the visitor has changed, in any tab. */
import { getPage } from '../../state/context';
import ReturnList, { type Entry } from './ReturnList.svelte';

const { scenarios } = getPage();

const DATE: Intl.DateTimeFormatOptions = { dateStyle: 'medium', timeStyle: 'short' };

let entries: readonly Entry[] = $state.raw([]);

async function read(): Promise<void> {
  entries = (await scenarios.autosave.recent()).map((run) => ({
    title: run.name,
    detail: new Date(run.at).toLocaleString('en', DATE),
    open: () => scenarios.openSaved(run),
  }));
}
void read();
</script>

<svelte:document onvisibilitychange={read} />

<ReturnList label="Your recent runs" noun="runs" {entries} />

<script lang="ts">
/** The ending of an exercise, if the course has it. Showing it completes one that is solved. */
import { untrack } from 'svelte';
import { getPage } from '../state/context';
import { findSubject } from '../state/course/course';
import { LEARNED } from '../state/course/words';
import Ending from './Ending.svelte';

/** Without `isSolved`, the course goes on, but the exercise is not done. */
let { isSolved = true }: { isSolved?: boolean } = $props();
const { exercises, lessons, panel } = getPage();
const subject = $derived(findSubject('exercise', exercises.origin));

$effect(() => {
  const id = subject?.id;
  if (id !== undefined && isSolved) untrack(() => lessons.complete(id));
});
</script>

{#if subject}
  <Ending {subject} learned={LEARNED[subject.id]} onexplore={panel.clear} />
{/if}

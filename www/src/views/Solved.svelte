<script lang="ts">
/** The ending of a solved exercise, if the course has it. Showing it completes the exercise. */
import { untrack } from 'svelte';
import { getPage } from '../state/context';
import { findSubject } from '../state/course/course';
import { LEARNED } from '../state/course/words';
import Ending from './Ending.svelte';

const { exercises, lessons, panel } = getPage();
const subject = $derived(findSubject('exercise', exercises.origin));

$effect(() => {
  const id = subject?.id;
  if (id !== undefined) untrack(() => lessons.complete(id));
});
</script>

{#if subject}
  <Ending {subject} learned={LEARNED[subject.id]} onexplore={panel.clear} />
{/if}

<script lang="ts">
import type { StoryStepView } from '../../engine/core';
/**
 * A step in the panel that tells a trace's failure. The last one says what is wrong. Texts are
 * never read as markup.
 */
import { getPage } from '../../state/context';
import { flat, phone } from '../../ui/phone';
import ReadWhy from '../../ui/ReadWhy.svelte';
import Printed from '../../views/trace/Printed.svelte';

let { current }: { current: StoryStepView } = $props();
const { session, story, views } = getPage();
const failure = $derived(session.shown.trace?.failure);
/** Whether the program's output is shown here, because the stage doesn't show it. */
const hasNotes = $derived(phone.current || flat.current || views.shown !== 'cluster');
</script>

{#if story.isOver && failure}
  <p>{current.step.text}</p>
  {#if failure.rule}
    <p>{failure.rule}</p>
    <p class="soft">
      {failure.source}.
      {#if failure.passage}
        <ReadWhy href={failure.passage} />
      {/if}
    </p>
  {/if}
{/if}
{#if hasNotes && current.event}
  <Printed step={current.event.step} />
{/if}

<script lang="ts">
/** Home's row of the stories about what a server's crash does to an application. */
import Check from '@lucide/svelte/icons/check';
import { getPage } from '../../state/context';
import { openSubject, withNames } from '../../state/course/subjects';
import { APPLICATION } from '../../state/course/topics';
import { QUESTIONS } from '../../state/course/words';

const page = getPage();
const id = $props.id();
const stories = $derived(withNames(page, Object.values(APPLICATION)));
</script>

<div role="group" aria-labelledby={id}>
  <h3 {id}>Your application</h3>
  {#each stories as story (story.id)}
    <button
      class="quiet"
      data-subject-id={story.id}
      data-tip={QUESTIONS[story.id]}
      onclick={() => openSubject(page, story)}
    >
      {story.name}
      {#if page.lessons.isDone(story.id)}
        <Check aria-label="done" />
      {/if}
    </button>
  {/each}
</div>

<style>
div {
  display: flex;
  flex-wrap: wrap;
  align-items: baseline;
  gap: 8px;
}
h3 {
  margin-right: 8px;
  font-size: 15px;
  font-weight: 600;
}
button {
  height: max(var(--target), 36px);
  padding-inline: 14px;
}
button :global(svg) {
  width: 14px;
  color: var(--good);
  stroke-width: 2.6;
}
</style>

<script lang="ts">
/** The line that shows which parts of the tour are complete, and which one comes next. */
import Check from '@lucide/svelte/icons/check';
import { getPage } from '../../state/context';
import { PARTS } from '../../state/tour/subjects';

const { tour } = getPage();
</script>

<ol aria-label="Tour">
  {#each PARTS as { name, subjects } (name)}
    {const isDone = $derived(subjects.every((subject) => tour.has(subject)))}
    {const next = $derived(tour.offer ? subjects.indexOf(tour.offer.subject) : -1)}
    <li class={{ done: isDone }} aria-current={next >= 0}>
      {#if isDone}
        <Check role="img" aria-label="Done:" />
      {/if}
      {name}
      {#if next >= 0 && subjects.length > 1}
        {next + 1}/{subjects.length}
      {/if}
    </li>
  {/each}
</ol>

<style>
ol {
  display: flex;
  justify-content: space-between;
  margin: 0;
  padding: 0;
  color: var(--soft);
  font-size: 12px;
  line-height: 16px;
  white-space: nowrap;
}
li {
  display: flex;
  align-items: center;
  gap: 1px;
}
li :global(svg) {
  width: 11px;
  height: 11px;
  stroke-width: 3;
}
.done {
  color: var(--good);
}
[aria-current="true"] {
  color: var(--ink);
  font-weight: 600;
}
</style>

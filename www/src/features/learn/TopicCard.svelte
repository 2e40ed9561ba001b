<script lang="ts">
/**
 * The card of one topic on Home: its best stories and lessons, its chapter, and the others behind
 * More.
 */
import ArrowRight from '@lucide/svelte/icons/arrow-right';
import Check from '@lucide/svelte/icons/check';
import { getPage } from '../../state/context';
import Picture from './Picture.svelte';
import { openSubject, withNames } from './subjects';
import type { Topic } from './topics';

let { topic }: { topic: Topic } = $props();
const page = getPage();

let showsAll = $state(false);
const subjects = $derived(withNames(page, showsAll ? [...topic.best, ...topic.more] : topic.best));
const firstSentence = (text: string): string => text.split(/(?<=\.)\s/)[0] ?? '';
</script>

<section aria-label={topic.name}>
  <header>
    <h3>{topic.name}</h3>
    <Picture of={topic.chapter} />
  </header>
  <ul>
    {#each subjects as subject (subject.id)}
      <li>
        <button
          data-subject-id={subject.id}
          data-tip={firstSentence(subject.about)}
          onclick={() => openSubject(page, subject)}
        >
          {subject.name}
          {#if page.lessons.isDone(subject.id)}
            <Check class="done" aria-label="done" />
          {:else}
            <ArrowRight />
          {/if}
        </button>
      </li>
    {/each}
  </ul>
  <footer class="soft">
    <a href="docs/how/{topic.chapter}.html">Read the chapter</a>
    {#if topic.more.length > 0}
      <button aria-expanded={showsAll} onclick={() => (showsAll = !showsAll)}>
        {showsAll ? 'Less' : 'More'}
      </button>
    {/if}
  </footer>
</section>

<style>
section {
  display: grid;
  grid-template-rows: auto 1fr auto;
  padding: 8px 18px;
  border-radius: 14px;
  background: var(--card);
  box-shadow: inset 0 0 0 1px var(--line);
}
header,
footer,
a {
  display: flex;
  align-items: center;
  justify-content: space-between;
  min-height: var(--target);
}
h3 {
  font-size: 18px;
  font-weight: 700;
  line-height: 1.2;
}
ul {
  margin-block: 4px;
}
li {
  display: grid;
  border-top: 1px solid var(--line);
}
li:first-child {
  font-weight: 600;
}
button {
  margin-inline: -8px;
  padding: 8px;
}
li button {
  justify-content: space-between;
  height: auto;
  min-height: max(var(--target), 39px);
  line-height: 1.25;
  text-align: left;
  white-space: normal;
}
li :global(svg) {
  width: 16px;
  color: var(--soft);
}
li :global(.done) {
  color: var(--good);
  stroke-width: 2.6;
}
footer {
  font-size: 14px;
}
a:not(:hover) {
  text-decoration: none;
}
</style>

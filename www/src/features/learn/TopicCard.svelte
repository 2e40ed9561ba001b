<script lang="ts">
/**
 * The card of one chapter on Home: its subjects in the course, its text in the manual, and other
 * subjects behind More.
 */
import ArrowRight from '@lucide/svelte/icons/arrow-right';
import Check from '@lucide/svelte/icons/check';
import { getPage } from '../../state/context';
import { countDone } from '../../state/course/course';
import { openSubject, withNames } from '../../state/course/subjects';
import type { Subject, Topic } from '../../state/course/topics';
import Picture from './Picture.svelte';

interface Props {
  topic: Topic;
  number: number;
  /** The subject that the course leads to next, in whichever chapter. */
  next: Subject | undefined;
}
let { topic, number, next }: Props = $props();
const page = getPage();

const VERBS: Record<Subject['kind'], string> = {
  scenario: 'Watch',
  lesson: 'Try',
  exercise: 'Solve',
};

let showsAll = $state(false);
const subjects = $derived(
  withNames(page, showsAll ? [...topic.course, ...topic.more] : topic.course),
);
const isDone = $derived(countDone(page, topic.course) === topic.course.length);
const firstSentence = (text: string): string => text.split(/(?<=\.)\s/)[0] ?? '';
</script>

<section
  aria-label={topic.name}
  class={{ current: topic.course.some(({ id }) => id === next?.id) }}
>
  <header>
    <span class={['number', { complete: isDone }]}>
      {#if isDone}
        <Check aria-label="Chapter {number} is complete" />
      {:else}
        {number}
      {/if}
    </span>
    <h3>{topic.name}</h3>
    <Picture of={topic.chapter} />
  </header>
  <ul>
    {#each subjects as subject (subject.id)}
      <li>
        <button
          data-subject-id={subject.id}
          data-tip={firstSentence(subject.about)}
          aria-current={subject.id === next?.id ? 'step' : undefined}
          onclick={() => openSubject(page, subject)}
        >
          <span class="verb soft">{VERBS[subject.kind]}</span>
          <span class={['name', { soft: page.lessons.isDone(subject.id) }]}>{subject.name}</span>
          {#if page.lessons.isDone(subject.id)}
            <Check class="done" aria-label="done" />
          {:else if subject.id === next?.id}
            <ArrowRight class="arrow" />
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
  padding: 6px 14px 2px;
  border-radius: 14px;
  background: var(--card);
  box-shadow: inset 0 0 0 1px var(--line);
}
.current {
  box-shadow: inset 0 0 0 1.5px var(--ink);
}
header,
footer,
a {
  display: flex;
  align-items: center;
  justify-content: space-between;
  min-height: var(--target);
}
header {
  gap: 8px;
  min-height: 46px;
}
.number {
  display: grid;
  flex: none;
  place-content: center;
  width: 26px;
  height: 26px;
  border-radius: 50%;
  background: var(--ground);
  font-size: 14px;
  font-weight: 700;
}
.complete {
  background: var(--good);
  color: var(--card);
}
.complete :global(svg) {
  width: 14px;
  stroke-width: 3;
}
h3 {
  flex: 1;
  font-size: 16px;
  font-weight: 700;
  line-height: 1.15;
}
li {
  display: grid;
  border-top: 1px solid var(--line);
}
button {
  margin-inline: -6px;
  padding: 4px 6px;
}
li button {
  gap: 4px;
  height: auto;
  min-height: max(var(--target), 33px);
  font-size: 14px;
  line-height: 1.2;
  text-align: left;
  white-space: normal;
}
.verb {
  flex: 0 0 39px;
  font-size: 12px;
}
.name {
  flex: 1;
}
[aria-current] .name {
  font-weight: 700;
}
li :global(:is(.arrow, .done)) {
  flex: none;
  width: 14px;
}
li :global(.done) {
  color: var(--good);
  stroke-width: 2.6;
}
footer {
  font-size: 13px;
}
a:not(:hover) {
  text-decoration: none;
}
</style>

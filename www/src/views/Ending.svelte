<script lang="ts">
/**
 * The ending that the tour, stories, lessons and exercises share: what was learned, the chapter's
 * progress, and the next subject of the course that isn't done. Present shows only the first.
 */
import Check from '@lucide/svelte/icons/check';
import { getPage } from '../state/context';
import { countDone, topicOf } from '../state/course/course';
import { nextNamedSubject, openSubject } from '../state/course/subjects';
import { type Subject, TOPICS } from '../state/course/topics';
import { QUESTIONS } from '../state/course/words';

interface Props {
  /** The subject that has ended. The tour is none. */
  subject?: Subject | undefined;
  /** What was learned, unless the panel says that already. */
  learned?: string | undefined;
  /** Leaves the subject, and keeps its run. */
  onexplore: () => unknown;
  /** Runs before each of the buttons leads away. */
  onleave?: () => Promise<void>;
}
let { subject, learned, onexplore, onleave }: Props = $props();
const page = getPage();

const topic = $derived(subject && topicOf(subject));
const next = $derived(nextNamedSubject(page, subject));

async function leave(go: () => unknown): Promise<void> {
  await onleave?.();
  await go();
}

const openNext = (chosen: Subject): Promise<void> => leave(() => openSubject(page, chosen));
</script>

<div class="ending" role="group" aria-label="What next" data-ending>
  {#if learned}
    <p data-learned>{learned}</p>
  {/if}
  {#if !page.presenting.isOn}
    {#if topic}
      <p class="progress roomy">
        <Check aria-hidden="true" />
        Chapter {TOPICS.indexOf(topic) + 1}, {topic.name}: {countDone(page, topic.course)} of
        {topic.course.length}
        done
      </p>
    {/if}
    <p class="roomy">{next ? QUESTIONS[next.id] : 'You have finished the course.'}</p>
    <div class="next-buttons">
      {#if next}
        <button class="solid" data-next-subject onclick={() => openNext(next)}>
          Next: {next.name}
        </button>
      {/if}
      <button class="quiet" onclick={() => leave(onexplore)}>Explore this run</button>
      <button class={next ? 'quiet' : 'solid'} onclick={() => leave(() => page.panel.open('home'))}>
        All chapters
      </button>
    </div>
  {/if}
</div>

<style>
.ending {
  display: grid;
  flex: none;
  gap: 6px;
  padding: 8px 20px;
  font-size: 14px;
  line-height: 1.35;
}
[data-learned] {
  font-weight: 600;
}
.progress {
  color: var(--good);
  font-size: 13px;
  font-weight: 600;
}
.progress :global(svg) {
  display: inline;
  width: 12px;
  height: 12px;
  stroke-width: 3;
  vertical-align: -1px;
}
.next-buttons {
  grid-template-columns: 1fr 1fr;
}
[data-next-subject] {
  grid-column: 1 / -1;
}
/* A short window has no room for all three texts below the step's own. */
@media (max-height: 719px) {
  [data-learned] + .progress,
  [data-learned] + .progress + .roomy {
    display: none;
  }
}
/* A small sheet leaves its room to the step. */
@media (max-width: 699px), (max-height: 499px) {
  .ending {
    gap: 4px;
    padding-block: 4px;
    font-size: 13px;
    line-height: 1.25;
  }
  .roomy {
    display: none;
  }
}
@media (max-height: 499px) {
  [data-learned] {
    display: none;
  }
}
</style>

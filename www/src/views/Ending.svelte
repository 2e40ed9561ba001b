<script lang="ts">
/**
 * The ending that the tour, stories, lessons and exercises share: what was learned, the chapter's
 * progress, and the next subject of the course that isn't done.
 */
import Check from '@lucide/svelte/icons/check';
import { getPage } from '../state/context';
import { countDone, nextSubject, topicOf } from '../state/course/course';
import { openSubject, withNames } from '../state/course/subjects';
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
const upcoming = $derived(nextSubject(page, subject));
const next = $derived(upcoming && withNames(page, [upcoming])[0]);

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
  {#if topic}
    <p class="progress roomy">
      <Check aria-hidden="true" />
      Chapter {TOPICS.indexOf(topic) + 1}, {topic.name}: {countDone(page, topic.course)} of
      {topic.course.length}
      done
    </p>
  {/if}
  <p class="roomy">{next ? QUESTIONS[next.id] : 'You have finished the course.'}</p>
  <div class="buttons">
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
.buttons {
  display: grid;
  grid-template-columns: 1fr 1fr;
  gap: 6px;
}
button {
  justify-content: center;
  height: auto;
  min-height: 36px;
  padding: 0 8px;
  font-size: 14px;
  line-height: 1.15;
  white-space: normal;
}
[data-next-subject] {
  grid-column: 1 / -1;
}
/* A small sheet has all buttons side by side, and leaves the rest of its room to the step. */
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
  .buttons {
    display: flex;
  }
  button {
    flex: 1 1 auto;
    min-height: var(--target);
    padding-inline: 4px;
    font-size: 12px;
  }
}
@media (max-height: 499px) {
  [data-learned] {
    display: none;
  }
}
</style>

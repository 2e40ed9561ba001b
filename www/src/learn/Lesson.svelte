<script lang="ts">
import Check from '@lucide/svelte/icons/check';
import X from '@lucide/svelte/icons/x';
import { untrack } from 'svelte';
import { getPage } from '../app/page.svelte';
import { capitalize } from '../drawing/words';
import { isQuestion } from '../lessons/lesson';
import { goalKey } from '../lessons/lesson-state';
import Prose from '../ui/Prose.svelte';
import SheetHandle from '../ui/SheetHandle.svelte';
import Words from '../ui/Words.svelte';

/** The lesson at the left of the stage. */
interface Props {
  /** Only the current goal is shown. */
  brief: boolean;
  height: number;
}
let { brief, height = $bindable() }: Props = $props();
const { session, lessons, panel } = getPage();

const lesson = $derived(lessons.lesson);
const step = $derived(lessons.step);
const at = $derived(lessons.progress?.at ?? 0);
const steps = $derived(lesson?.steps.length ?? 1);
const over = $derived(lessons.progress?.over === true && at === steps - 1);
const stateOf = (place: number): 'met' | 'now' | 'later' =>
  place < lessons.met ? 'met' : place === lessons.met ? 'now' : 'later';
const STATE_TEXTS = { met: 'done: ', now: '', later: 'later: ' } as const;
/** Without the word that praises the learner. */
const reasonOf = (because: string): string => capitalize(because.replace(/^Right\W+/, ''));
/** For screen readers: the current goal, or that the step is done. */
const announcement = $derived.by(() => {
  if (step === undefined) return '';
  if (lessons.stepDone) return over ? 'Lesson complete.' : `Done: ${step.title}.`;
  const goal = lessons.goal;
  return goal === undefined
    ? ''
    : isQuestion(goal)
      ? goal.asks
      : `Next: ${goal.says.replace(/\.$/, '')}.`;
});
/** A new step has a text to read. */
$effect(() => {
  void at;
  tall = false;
  if (untrack(() => brief)) untrack(() => panel.close());
});
function next(): void {
  if (over) panel.close();
  else lessons.nextStep();
}
let tall = $state(false);
let hintShown = $state(false);
let body: HTMLElement | undefined = $state();
$effect(() => {
  void at;
  void over;
  hintShown = false;
  body?.scrollTo({ top: 0 });
});
</script>

{#if lesson && step}
  <section
    class="lesson floats"
    class:brief
    class:done={lessons.stepDone}
    class:tall
    aria-label="Lesson"
    bind:clientHeight={height}
    data-lesson={lesson.id}
    data-step={at + 1}
  >
    {#if !brief}
      <SheetHandle bind:tall />
    {/if}
    <header class="soft small">
      {lessons.title?.split(':')[0]}, step {at + 1} of {steps}
      <span class="steps" aria-hidden="true">
        {#each lesson.steps as one, place (one.title)}
          <i class:on={place <= at}></i>
        {/each}
      </span>
      <button class="bare" aria-label="Close the lesson" onclick={() => lessons.leave()}>
        <X />
      </button>
    </header>
    <!-- A long step is scrolled by keyboard, too. -->
    <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
    <div class="body scrolls" bind:this={body} tabindex="0" role="group" aria-label={step.title}>
      {#if !brief}
        <h2 class="title">{over ? 'Lesson complete' : step.title}</h2>
        {#each over ? [lesson.close] : step.text as paragraph (paragraph)}
          <Prose text={paragraph} />
        {/each}
      {/if}
      <ul aria-label="Goals">
        {#each step.goals as goal, place (place)}
          {@const state = stateOf(place)}
          {#if brief
            ? state === 'now' || (lessons.stepDone && place === step.goals.length - 1)
            : !over || isQuestion(goal)}
            <li class={state} data-goal={state}>
              <span class="mark" aria-hidden="true">
                {#if state === 'met'}
                  <Check />
                {/if}
              </span>
              <span class="visually-hidden">{STATE_TEXTS[state]}</span>
              {#if isQuestion(goal)}
                <div class="question">
                  <span>{goal.asks}</span>
                  {#if state === 'now'}
                    {#each goal.choices as choice, number (choice.text)}
                      <button
                        class="quiet"
                        class:wrong={lessons.wrong === number}
                        onclick={() => lessons.answer(number)}
                      >
                        {choice.text}
                      </button>
                      {#if lessons.wrong === number}
                        <p class="soft" role="status">{choice.because}</p>
                      {/if}
                    {/each}
                  {:else if state === 'met'}
                    {@const answer = lessons.progress?.answers[goalKey(at, place)]}
                    {@const right = answer && goal.choices[answer.choice]}
                    {#if right && answer.shown}
                      <p>The answer is: <strong>{right.text}.</strong> {reasonOf(right.because)}</p>
                    {:else if right}
                      <p><strong>{right.text}.</strong> {right.because}</p>
                    {/if}
                  {/if}
                </div>
              {:else}
                <Prose text={goal.says} />
              {/if}
            </li>
          {/if}
        {/each}
      </ul>
      {#if (hintShown || lessons.missed) && step.hint && !lessons.stepDone}
        <div data-hint>
          <Prose text={lessons.missed ?? step.hint} />
          <p>
            <button
              class="quiet"
              data-tip="Returns to the moment at which this task began"
              onclick={() => lessons.tryAgain()}
            >
              Try again
            </button>
          </p>
        </div>
      {/if}
      {#if step.source && !brief}
        <p class="soft small source">{step.source}</p>
      {/if}
    </div>
    <footer>
      {#if !brief}
        <button class="quiet" disabled={at === 0} onclick={() => lessons.go(-1)}>Back</button>
      {/if}
      <span class="push"></span>
      {#if over && !brief}
        {#if lessons.next}
          {@const next = lessons.next}
          <button onclick={() => lessons.leave()}>Close</button>
          <button class="solid" onclick={() => lessons.begin(next.id)}>Next lesson</button>
        {:else}
          <button class="solid" onclick={() => panel.open('home')}>All lessons</button>
        {/if}
      {:else if lessons.stepDone}
        {#if !session.playing && !brief}
          <span class="soft small">Paused</span>
        {/if}
        <button class="solid" data-tip="Next (Enter)" onclick={next}>Next</button>
      {:else}
        <button class="quiet" aria-pressed={lessons.showing} onclick={() => lessons.show()}>
          Show me
        </button>
        <!-- Where Next was: a second click must not give the solution away. -->
        {#if step.hint}
          <button aria-expanded={hintShown} onclick={() => (hintShown = !hintShown)}>Hint</button>
        {/if}
      {/if}
    </footer>
    <p class="visually-hidden" role="status"><Words text={announcement} /></p>
  </section>
{/if}

<style>
.lesson {
  position: absolute;
  top: 16px;
  bottom: 16px;
  left: 16px;
  z-index: 2;
  display: flex;
  flex-direction: column;
  gap: 10px;
  width: 360px;
  max-height: 620px;
  padding: 20px 28px 28px;
}
header {
  display: flex;
  align-items: center;
  gap: 8px;
}
.steps {
  display: flex;
  gap: 5px;
  margin-left: auto;
}
i {
  width: 18px;
  height: 4px;
  border-radius: 2px;
  background: var(--line);
}
.steps:has(i:nth-child(6)) i {
  width: 12px;
}
i.on {
  background: var(--ink);
}
header button {
  width: 32px;
  height: 32px;
  margin-right: -12px;
}
.body {
  display: grid;
  flex: 1;
  align-content: start;
  gap: 14px;
  min-height: 0;
  margin: 0 -12px;
  padding: 0 12px;
}
ul:not(:has(li)) {
  display: none;
}
ul {
  display: grid;
  gap: 12px;
  margin-top: 6px;
}
li {
  display: flex;
  gap: 10px;
}
/* Bold without being wider: a goal that is done has the same lines as before. */
li.now > :global(p:last-child) {
  -webkit-text-stroke: 0.5px;
}
li.met {
  color: var(--soft);
}
li.later {
  color: var(--faint);
}
.mark {
  display: grid;
  flex: none;
  place-items: center;
  width: 20px;
  height: 20px;
  margin-top: 1px;
  border: 2px solid currentColor;
  border-radius: 50%;
}
.met .mark {
  border-color: var(--good);
  background: var(--good);
  color: var(--card);
}
.mark :global(svg) {
  width: 13px;
  stroke-width: 3.4;
}
.question {
  display: grid;
  gap: 8px;
  min-width: 0;
}
.question > span {
  font-weight: 600;
}
.question button {
  height: auto;
  min-height: var(--target);
  padding: 7px 12px;
  line-height: 1.35;
  text-align: left;
  white-space: normal;
}
.question .wrong {
  box-shadow: inset 0 0 0 1.5px var(--bad);
}
[data-hint] p {
  margin-top: 8px;
}
[data-hint] {
  padding: 10px 14px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
}
footer {
  display: flex;
  align-items: center;
  gap: 8px;
}
/* A line above the cluster, which has the rest. */
.lesson.brief {
  inset: 16px var(--right) auto 16px;
  flex-direction: row;
  align-items: center;
  width: auto;
  padding: 8px 14px;
}
.brief header {
  display: none;
}
.brief ul {
  margin-top: 0;
}
:global(.sheets) .lesson {
  inset: auto 0 0;
  width: auto;
  max-height: var(--sheet);
  padding: 16px 20px;
  border-radius: 20px 20px 0 0;
}
/* What is to do stays in sight while the text scrolls. */
:global(.sheets) .lesson:not(.tall, .brief) {
  gap: 4px;
  padding-block: 10px;
  font-size: 14px;
  line-height: 1.4;
}
:global(.sheets) .lesson:not(.tall, .brief) .body {
  gap: 6px;
}
:global(.sheets) .lesson:not(.tall, .brief) h2 {
  font-size: 18px;
}
:global(.sheets) .lesson:not(.tall, .brief) ul:not(:has(.question)) {
  position: sticky;
  bottom: 0;
  margin: 0;
  padding-block: 4px;
  background: var(--card);
}
:global(.sheets) .lesson:not(.tall, .brief) ul:not(:has(.question)) li:not(.now, .met:last-child) {
  display: none;
}
:global(.sheets) .lesson.tall {
  max-height: calc(100% - 8px);
}
:global(.sheets) .lesson.brief {
  inset: 8px 8px auto;
  padding: 8px 14px;
  border-radius: 12px;
}
:global(.sheets) .brief .body > :not(ul) {
  display: none;
}
/* Phones have room for it in an enlarged lesson. */
:global(.sheets) .lesson:not(.tall) .source {
  display: none;
}
/* Next has its room from the start, so that nothing moves when the step is done. */
:global(.sheets) .brief footer {
  flex: 0 0 64px;
  justify-content: end;
  overflow: hidden;
}
:global(.sheets) .brief .push {
  display: none;
}
:global(.sheets) .brief:not(.done) footer {
  visibility: hidden;
}
@media (max-height: 499px) {
  .lesson {
    inset: 8px auto 8px 8px;
    gap: 4px;
    width: 300px;
    padding: 6px 16px 10px;
    font-size: 14px;
    line-height: 1.4;
  }
  .body {
    gap: 8px;
  }
  .body h2 {
    font-size: 18px;
  }
  ul {
    margin-top: 0;
  }
  /* In the place of the caption. */
  .lesson.brief {
    inset: auto calc(var(--right) + 8px) 8px 8px;
  }
  .brief:not(.done) footer {
    display: none;
  }
}
</style>

<script lang="ts">
/**
 * The panel of the open lesson. While another panel has its place, it is `brief`: only a box above
 * the cluster.
 */
import { getPage } from '../../state/context';
import { findSubject } from '../../state/course/course';
import { isQuestion } from '../../state/lessons/lesson';
import Prose from '../../ui/Prose.svelte';
import { phone } from '../../ui/phone';
import SheetHandle from '../../ui/SheetHandle.svelte';
import Words from '../../ui/Words.svelte';
import Ending from '../../views/Ending.svelte';
import Steps from '../../views/Steps.svelte';
import Goals from './Goals.svelte';

interface Props {
  brief: boolean;
  /** Whether the step's text fits above the cluster, too. */
  hasRoom: boolean;
  height: number;
}
let { brief, hasRoom, height = $bindable() }: Props = $props();
const page = getPage();
const { lessons, panel } = page;

const lesson = $derived(lessons.lesson);
const step = $derived(lessons.step);
/** "Your turn" belongs to the story with its id. */
const subject = $derived(findSubject('lesson', lesson?.id) ?? findSubject('scenario', lesson?.id));
const at = $derived(lessons.at);
const asSentence = (text: string): string => (/[.?]$/.test(text) ? text : `${text}.`);
/** For screen readers: the current goal, or that the step is done. */
const announcement = $derived.by(() => {
  if (step === undefined) return '';
  if (lessons.stepDone) return lessons.isOver ? 'Well done.' : `Done: ${asSentence(step.title)}`;
  if (lessons.missed) return `${lessons.missed} Choose Try again.`;
  const goal = lessons.goal;
  if (goal === undefined) return '';
  return isQuestion(goal) ? goal.asks : `Next: ${asSentence(goal.says)}`;
});
let tall = $state(false);
let hintShown = $state(false);
$effect(() => {
  void step;
  tall = false;
  hintShown = false;
});
const isSmall = $derived(phone.current && !tall);
/** Whether Start over is shown. A small sheet has room for it only when a learner returns. */
const offersStart = $derived(
  (at > 0 || lessons.met > 0) && !lessons.isOver && !(isSmall && lessons.isTouched),
);
/** Whether a goal's result takes the place of the step's text, for lack of room. */
const hasOneText = $derived(brief || isSmall);
const texts = $derived.by(() => {
  if (lessons.isOver) return [lesson?.close ?? ''];
  if (lessons.isOnDetour) return [];
  return hasOneText && lessons.goalResult ? [lessons.goalResult] : (step?.text ?? []);
});
const reveal = (element: HTMLElement): void => element.scrollIntoView({ block: 'nearest' });
</script>

{#snippet task(hasText: boolean)}
  {#each hasText || lessons.goalResult ? texts : [] as text (text)}
    <Prose {text} />
  {/each}
  <Goals
    onlyCurrent={hasOneText || lessons.isOver}
    result={hasOneText ? undefined : lessons.goalResult}
  />
  {#if lessons.missed}
    <div data-missed {@attach reveal}><Prose text={lessons.missed} /></div>
  {/if}
  {#if hintShown && step?.hint && !lessons.stepDone}
    <div data-hint {@attach reveal}><Prose text={step.hint} /></div>
  {/if}
  {#if lessons.isRebuilding}
    <p class="soft" role="status" data-rebuilding>Rebuilding the run…</p>
  {:else if lessons.offersRebuild && !lessons.stepDone}
    <p class="soft" data-rebuild>
      Still stuck?
      <button
        class="link"
        data-tip="Opens the lesson's run anew, and does the earlier tasks for you"
        onclick={() => lessons.rebuild()}
      >
        Rebuild the run
      </button>
    </p>
  {/if}
{/snippet}

{#snippet forward()}
  {#if lessons.isOver}
    {#if brief}
      <button class="solid" onclick={() => panel.clear()}>Next</button>
    {/if}
  {:else if lessons.stepDone}
    <button class="solid" data-tip="Next (Enter)" onclick={() => lessons.forward()}>Next</button>
  {:else}
    <button
      class={['push help', lessons.missed ? 'solid' : 'quiet']}
      data-try-again
      data-tip="Returns to the moment at which this task began"
      onclick={() => lessons.tryAgain()}
    >
      Try again
    </button>
    <button class="quiet help" aria-pressed={lessons.showing} onclick={() => lessons.show()}>
      Show me
    </button>
    <!-- Hint stands where Next was, so that a second click does not give the solution away. -->
    {#if step?.hint}
      <button class="help" aria-expanded={hintShown} onclick={() => (hintShown = !hintShown)}>
        Hint
      </button>
    {/if}
  {/if}
{/snippet}

{#if lesson && step}
  {const { source } = $derived(step)}
  <section
    class={['floats', brief ? 'brief' : 'panel', { done: lessons.stepDone, tall }]}
    aria-label="Lesson"
    bind:clientHeight={height}
    data-lesson={lesson.id}
    data-step={at + 1}
  >
    {#if brief}
      <div class="task">{@render task(hasRoom && panel.shown !== 'story')}</div>
      <footer>{@render forward()}</footer>
    {:else}
      <SheetHandle bind:tall />
      <Steps
        title={lessons.isOver ? 'Well done' : lesson.title}
        onclose={() => lessons.leave()}
        label="Steps"
        list={lessons}
        {forward}
      >
        {#snippet step(place: number)}
          {#if place === at}
            {@render task(true)}
            {#if source && !isSmall}
              <span class="soft small">{source}</span>
            {/if}
            {#if offersStart}
              <p class="soft">
                <button class="link" onclick={() => lessons.startOver()}>Start over</button>
              </p>
            {/if}
          {/if}
        {/snippet}
        {#snippet below()}
          {#if lessons.isOver}
            <Ending {subject} onexplore={() => lessons.leave()} />
          {/if}
        {/snippet}
      </Steps>
    {/if}
    <p class="visually-hidden" role="status"><Words text={announcement.replaceAll('`', '')} /></p>
  </section>
{/if}

<style>
[data-hint],
[data-missed] {
  padding: 10px 14px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
}
/* Three of these share a row with Back. */
.help {
  padding-inline: 8px;
}
.brief {
  position: absolute;
  inset: 16px 16px auto;
  z-index: 2;
  display: flex;
  align-items: center;
  gap: 10px;
  padding: 8px 14px;
}
.task {
  flex: 1;
  min-width: 0;
  font-size: 14px;
  line-height: 1.4;
}
/* The footer's width is the same for all buttons, so that nothing moves when the step is done. */
footer {
  display: flex;
  flex: 0 0 230px;
  justify-content: end;
  gap: 8px;
}
:global(.sheets) .panel:not(.tall) {
  height: auto;
  max-height: var(--sheet);
}
:global(.sheets) .brief {
  inset: 0 0 auto;
}
/* A result is told in the sheet, where it takes no room from the servers. */
:global(.sheets) .task > :global(p:not(.soft)) {
  display: none;
}
/* On a small screen, the buttons have a row of their own. */
@media (max-width: 699px), (max-height: 499px) {
  .brief {
    flex-direction: column;
    align-items: stretch;
    gap: 0;
    padding: 4px 12px;
  }
  .task,
  footer {
    flex: none;
  }
}
@media (max-height: 499px) {
  /* The brief lesson takes the caption's place. */
  .brief {
    inset: auto calc(var(--right) + 8px) 0 0;
  }
}
</style>

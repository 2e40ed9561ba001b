<script lang="ts">
/**
 * The question and the text of a story's current step, in the story's panel or in an embedded
 * frame.
 */
import { getPage } from '../../state/context';
import Choices from '../../ui/Choices.svelte';
import Prose from '../../ui/Prose.svelte';
import Quoting from '../../ui/Quoting.svelte';
import TraceStep from './TraceStep.svelte';

/** `isBrief` removes a question once it is answered or skipped, to leave room for the text. */
let { isBrief = false }: { isBrief?: boolean } = $props();
const { story, session } = getPage();
const isChanged = $derived(story.view?.run === 'changed');
</script>

{#if story.current && session.shown.trace}
  {#if story.showsText}
    <TraceStep current={story.current} />
  {/if}
{:else if story.current}
  {const { ask, choices = [], right, text } = $derived(story.current.step)}
  {#if ask}
    {const answer = $derived(story.answers.get(ask))}
    {#if story.asks || !isBrief}
      <p><strong>{ask}</strong></p>
    {/if}
    {#if story.asks}
      <Choices {choices} onchoose={(chosen) => story.answer(ask, choices[chosen] ?? '')} />
    {:else if story.showsText && (answer !== undefined || !isBrief)}
      {const tone = $derived(answer === right ? 'good' : 'warn')}
      <p class={answer === undefined ? '' : tone} data-answer>
        {answer === undefined ? '' : `You said: ${answer}.`}
        {answer === right ? 'That is right.' : `The answer is: ${right}.`}
      </p>
    {/if}
  {/if}
  {#if story.showsText && story.generated}
    <!-- A generated text quotes commands, which must not be read as markup. -->
    <p class="generated"><Quoting {text} quotations={story.quotations} /></p>
  {:else if story.showsText}
    <Prose {text} />
  {/if}
  {#if story.predicted}
    {const next = $derived(story.predicted.step)}
    <p><strong>{next.ask}</strong></p>
    <Choices
      choices={next.choices ?? []}
      onchoose={(chosen) => story.answer(next.ask ?? '', next.choices?.[chosen] ?? '')}
    />
  {/if}
  {#if story.neverComes}
    <p class="warn" role="status">
      {isChanged ? 'After your change' : 'In this run'}, this step never comes.
    </p>
  {:else if isChanged}
    <p class="warn">You have changed the run, so it may differ from this text.</p>
  {/if}
{/if}

<style>
.generated {
  overflow-wrap: anywhere;
  white-space: pre-wrap;
}
strong {
  font-weight: 600;
}
.good {
  color: var(--good);
}
</style>

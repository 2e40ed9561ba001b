<script lang="ts">
import { getPage } from '../app/page.svelte';
import Choices from '../ui/Choices.svelte';
import Prose from '../ui/Prose.svelte';
import Steps from '../ui/Steps.svelte';

const { story, session, panel, views } = getPage();
const run = $derived(story.view?.run);
const current = $derived(story.steps[story.at]);
const neverComes = $derived(current !== undefined && current.time == null);
const isReached = $derived(story.at <= story.reached);
const asks = $derived(
  Boolean(current?.step.ask) && !isReached && session.playback.playsTo === undefined,
);

function done(): void {
  if (story.incident !== undefined) views.show('summary');
  panel.close();
}
</script>

<Steps
  title={story.incident ?? session.shown.scenario?.name ?? ''}
  label="Steps of the story"
  list={story}
  backLabel={run === 'whatIf' ? 'Back to the story' : 'Back'}
>
  {#snippet step(place: number)}
    {#if place === story.at && current}
      {@const { ask, choices = [], right, text } = current.step}
      {#if neverComes}
        <p class="warn" role="status">
          {run === 'changed'
            ? 'After your change, this step never comes.'
            : 'This step never comes. Check its event and its time in the file.'}
        </p>
      {:else}
        {#if ask}
          {@const answer = story.answers.get(ask)}
          <p><strong>{ask}</strong></p>
          {#if asks}
            <Choices {choices} onchoose={(chosen) => story.answer(ask, choices[chosen] ?? '')} />
          {:else if isReached}
            <p class:good={answer === right} data-answer>
              {answer === undefined ? '' : `You said: ${answer}.`}
              {answer === right ? 'That is right.' : `The answer is: ${right}.`}
            </p>
          {/if}
        {/if}
        {#if isReached && story.incident !== undefined}
          <!-- It quotes commands, which are no markup. -->
          <p style:overflow-wrap="anywhere">{text}</p>
        {:else if isReached}
          <Prose {text} />
        {/if}
        {#if run === 'changed'}
          <p class="warn">You have changed the run, so it may differ from this text.</p>
        {/if}
      {/if}
    {/if}
  {/snippet}
  {#snippet offer()}
    {#if run === 'changed'}
      <button class="wide {neverComes ? 'solid' : 'link'}" onclick={() => story.returnToStory()}>
        Back to the story
      </button>
    {:else if story.isOver && run === 'told' && story.view?.whatIf}
      <button class="wide solid" onclick={() => story.openWhatIf()}>{story.view.whatIf}</button>
    {/if}
  {/snippet}
  {#snippet forward()}
    {#if story.isOver}
      <button class="quiet" onclick={done}>Done</button>
    {:else if !neverComes}
      <button class={asks ? 'quiet' : 'solid'} onclick={() => story.forward()}>Next</button>
    {/if}
  {/snippet}
</Steps>

<style>
strong {
  font-weight: 600;
}
.good {
  color: var(--good);
}
</style>

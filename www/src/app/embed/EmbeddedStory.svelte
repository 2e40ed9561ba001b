<script lang="ts">
import StepText from '../../features/stories/StepText.svelte';
/**
 * The content of an embedded frame with a story: the cluster, and the current step below or beside
 * it.
 */
import { getPage } from '../../state/context';
import FullPageLink from './FullPageLink.svelte';
import StoryPicture from './StoryPicture.svelte';

const page = getPage();
const { session, story } = page;
/** Whether the run is the story's "What if" variant, which is offered after its last step. */
const isWhatIf = $derived(story.view?.run === 'whatIf');
const whatIf = $derived(story.isOver && !isWhatIf ? story.view?.whatIf : undefined);
const isAtEnd = $derived(story.isOver && whatIf === undefined);
let next: HTMLButtonElement | undefined = $state();

async function startAgain(): Promise<void> {
  if (isWhatIf) await story.returnToStory();
  story.answers.clear();
  await story.show(0);
}

/** Moves the focus to Next when a key chooses an answer, because that answer's button goes away. */
function keepFocus({ detail, target }: MouseEvent): void {
  const isAnswer = target instanceof Element && target.closest('[aria-current] button');
  // `detail` is 0 if a key pressed the button.
  if (detail === 0 && isAnswer) next?.focus({ preventScroll: true });
}

const forwardLabel = $derived(story.asks ? 'Skip' : 'Next');
</script>

<svelte:window onclickcapture={keepFocus} />

<StoryPicture />
<section aria-label="Steps of the story">
  <header>
    <h1 class="soft">
      {`${page.title}, step ${story.at + 1} of ${story.titles.length}`}
    </h1>
    {#if session.shown.violations.length > 0}
      <strong class="bad" data-status="bad">Check failed</strong>
    {/if}
  </header>
  <ol aria-live="polite">
    {#each story.titles as title, place (place)}
      {#if place === story.at}
        <li class="step" aria-current="step">
          <h2>{title}</h2>
          <StepText />
        </li>
      {:else}
        <li class="other">
          <button class="soft" onclick={() => story.goTo(place)}>{title}</button>
        </li>
      {/if}
    {/each}
  </ol>
  <footer>
    <button class="quiet" disabled={!story.canGoBack} onclick={() => story.back()}>Back</button>
    <button
      class={story.asks || isAtEnd ? 'quiet' : 'solid'}
      bind:this={next}
      onclick={() => (isAtEnd ? startAgain() : story.forward())}
    >
      {isAtEnd ? 'Start again' : forwardLabel}
    </button>
    <span class="push"><FullPageLink /></span>
  </footer>
</section>

<style>
:global(#page.embed:has(> [aria-label="Steps of the story"])) {
  --margin: clamp(10px, 3vw, 22px);
  /* If a text is too long for the frame, that scrolls. */
  grid-template-rows: minmax(min-content, 1fr) auto;
}
section {
  display: flex;
  flex-direction: column;
  /* Most steps fit, so the cluster keeps its size from one to the next. */
  min-height: 148px;
  padding: 10px var(--margin) clamp(8px, 2vw, 16px);
  border-top: 1px solid var(--line);
}
header {
  display: flex;
  justify-content: space-between;
  gap: 8px;
  font-size: 13px;
}
h1 {
  font: inherit;
  letter-spacing: normal;
}
strong {
  flex: none;
  font-weight: 600;
}
ol {
  flex: 1;
  margin-bottom: 8px;
}
.other {
  display: none;
}
.other button {
  height: auto;
  min-height: 0;
  margin-inline: -6px;
  padding: 3px 6px;
  font-size: 14px;
  text-align: left;
  white-space: normal;
}
.step {
  display: grid;
  gap: 4px;
  font-size: clamp(14px, 2.4vw, 15px);
  line-height: 1.4;
  overflow-wrap: anywhere;
}
h2 {
  font-size: clamp(16px, 3vw, 19px);
}
/* The answers to a question. */
.step > :global(div) {
  display: flex;
  flex-wrap: wrap;
  margin-top: 2px;
}
.step :global(button) {
  flex: 0 1 auto;
}
footer {
  display: flex;
  align-items: center;
  gap: 8px;
}
/* On a phone, the buttons come first, so that they are in sight as soon as the story is. */
@media (max-width: 599px) {
  :global(#page.embed:has(> [aria-label="Steps of the story"])) {
    padding-top: calc(var(--target) + 10px);
  }
  section {
    padding-bottom: 0;
  }
  footer {
    position: absolute;
    inset: 8px var(--margin) auto;
  }
}
/* The buttons stand beside the text. */
@media (min-width: 600px) and (max-width: 799px) {
  section {
    display: grid;
    grid-template: auto 1fr / minmax(0, 1fr) 140px;
    column-gap: 16px;
    padding-bottom: 4px;
  }
  footer {
    flex-wrap: wrap-reverse;
    grid-area: 1 / 2 / 3;
    place-content: start end;
    align-self: end;
    padding-bottom: 10px;
  }
}
@media (min-width: 800px) {
  :global(#page.embed:has(> [aria-label="Steps of the story"])) {
    grid-template: minmax(min-content, 1fr) / minmax(0, 1fr) 320px;
  }
  section {
    padding-top: 18px;
    border-top: 0;
    border-left: 1px solid var(--line);
  }
  header {
    margin-bottom: 8px;
  }
  .step {
    gap: 6px;
    padding-block: 8px;
  }
}
@media (min-width: 800px) and (min-height: 600px) {
  .other {
    display: block;
  }
}
</style>

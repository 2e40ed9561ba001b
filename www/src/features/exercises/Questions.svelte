<script lang="ts">
import type { Exercise } from '../../engine/core';
/**
 * The questions in the panel of an exercise's task. Once they are answered, it shows the student's
 * predictions.
 */
import { getPage } from '../../state/context';
import Option from './Option.svelte';
import Outcome from './Outcome.svelte';

let { file }: { file: Exercise } = $props();
const { session, exercises } = getPage();

const { chosen } = $derived(exercises);
const isAnswered = (at: number): boolean =>
  session.shown.headTime >= (exercises.moments[at] ?? session.shown.endTime);
/** Tells whether the moment shown is that of an answer. The run's end shows the last one again. */
function isShownNow(at: number): boolean {
  const { time, endTime } = session.shown;
  return (
    time === exercises.moments[at] || (time === endTime && at === exercises.moments.length - 1)
  );
}

/** Keeps an answer in view, also when the ending takes some of the room. */
function reveal(element: HTMLElement): () => void {
  const observer = new ResizeObserver(() => element.scrollIntoView({ block: 'nearest' }));
  observer.observe(element.closest('.body') ?? element);
  return () => observer.disconnect();
}

function submit(event: SubmitEvent): void {
  event.preventDefault();
  session.feedback.notice = '';
  void exercises.confirm(file.questions.map((_, at) => chosen[at] ?? ''));
}
</script>

<!-- The run is held until the questions are answered. -->
{#if session.playback.heldAt !== undefined}
  <form id="questions" aria-label="Questions" onsubmit={submit}>
    {#each file.questions as { ask, choices }, at (at)}
      <fieldset>
        <legend>{ask}</legend>
        {#each choices ?? [] as choice, place (place)}
          <Option
            group="question-{at}"
            checked={chosen[at] === choice}
            onchange={() => exercises.choose(at, choice)}
            text={choice}
          />
        {:else}
          <textarea
            required
            rows="3"
            maxlength="4000"
            aria-label={ask}
            value={chosen[at] ?? ''}
            oninput={(event) => exercises.choose(at, event.currentTarget.value)}
          ></textarea>
        {/each}
      </fieldset>
    {/each}
    <p class="soft small">After you confirm, you can play the run. Your answers then stay.</p>
  </form>
{:else if file.questions.length > 0}
  <section aria-label="Your predictions">
    <h3>Your predictions</h3>
    {#each file.questions as { ask, right, choices, reasons }, at (at)}
      {const given = $derived(file.answer.predictions?.[at])}
      {const met = $derived(isAnswered(at) && right !== undefined ? given === right : undefined)}
      {const reason = $derived(reasons?.[choices?.indexOf(given ?? '') ?? -1])}
      <Outcome {met}>
        <p class="soft small">{ask}</p>
        <p>{given}</p>
        {#if met !== undefined && reason}
          <p class="small">{reason}</p>
        {/if}
        {#if met === false}
          <p class="small"><b>Correct answer:</b> {right}</p>
        {/if}
        {#if isShownNow(at)}
          <span {@attach reveal}></span>
        {/if}
      </Outcome>
    {/each}
  </section>
{/if}

<style>
form {
  display: grid;
  gap: 16px;
}
section {
  display: grid;
  gap: 8px;
}
fieldset {
  min-width: 0;
}
legend {
  padding: 0 0 4px;
  font-weight: 600;
}
textarea {
  width: 100%;
}
</style>

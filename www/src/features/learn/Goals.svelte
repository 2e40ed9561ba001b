<script lang="ts">
/**
 * The goals and questions of a step, in a lesson's panel. `onlyCurrent` shows just the open one, or
 * else the last.
 */
import Check from '@lucide/svelte/icons/check';
import { getPage } from '../../state/context';
import { isQuestion } from '../../state/lessons/lesson';
import { goalKey } from '../../state/lessons/lesson-state';
import Choices from '../../ui/Choices.svelte';
import Facts from '../../ui/Facts.svelte';
import Prose from '../../ui/Prose.svelte';
import { phone } from '../../ui/phone';

interface Props {
  onlyCurrent: boolean;
  /** What has happened at the last met goal. It stands below that goal. */
  result: string | undefined;
}
let { onlyCurrent, result }: Props = $props();
const { lessons, panel, session } = getPage();

const STATE_TEXTS = { met: 'done: ', now: '', later: 'later: ' } as const;
const goals = $derived(lessons.step?.goals ?? []);
const current = $derived(Math.min(lessons.met, goals.length - 1));
const resultAt = $derived(goals.findLastIndex((goal, at) => at < lessons.met && !isQuestion(goal)));

const facts = $derived(lessons.picture.facts);
const { section } = $derived(lessons);
// Open a server's card on the section that has the goal's button.
$effect(() => {
  const { selected } = session.shown;
  if (section && selected !== undefined && 'node' in selected) panel.section = section;
});
// The buttons for faults are on the card itself, and in none of its sections.
$effect(() => {
  if (lessons.highlights.some((ring) => ring.startsWith('[data-fault'))) panel.section = undefined;
});

function goalState(index: number): 'met' | 'now' | 'later' {
  if (index < lessons.met) return 'met';
  return index === lessons.met ? 'now' : 'later';
}
</script>

{#if facts.length > 0 && panel.shown === undefined && !lessons.isOver}
  <div data-facts><Facts rows={facts} /></div>
{/if}
<ul aria-label="Goals">
  {#each goals as goal, place (place)}
    {const state = $derived(goalState(place))}
    <li class={state} hidden={onlyCurrent && place !== current} data-goal={state}>
      <span class="mark" aria-hidden="true">
        {#if state === 'met'}
          <Check />
        {/if}
      </span>
      <span class="visually-hidden">{STATE_TEXTS[state]}</span>
      {#if isQuestion(goal) && state === 'later'}
        <p>Answer a question</p>
      {:else if isQuestion(goal)}
        {const { wrong, progress } = $derived(lessons)}
        {const answer = $derived(progress?.answers[goalKey(progress.at, place)])}
        {const right = $derived(answer && goal.choices[answer.choice])}
        <div class="question">
          <strong>{goal.asks}</strong>
          {#if state === 'now' && phone.current && panel.shown !== undefined}
            <button class="quiet" onclick={panel.close}>Show the choices</button>
          {:else if state === 'now'}
            <Choices
              choices={goal.choices.map(({ text }) => text)}
              wrong={wrong === undefined
                ? undefined
                : { place: wrong, reason: goal.choices[wrong]?.because ?? '' }}
              onchoose={(choice) => lessons.answer(choice)}
            />
          {:else if state === 'met' && answer && right}
            <p>
              {answer.shown ? 'The answer is:' : 'Right:'} <strong>{right.text}.</strong>
              {right.because}
            </p>
          {/if}
        </div>
      {:else}
        <Prose text={(state === 'now' && lessons.pause?.says) || goal.says} />
      {/if}
    </li>
    {#if result && place === resultAt}
      <li data-result><Prose text={result} /></li>
    {/if}
  {/each}
</ul>

<style>
[data-facts],
[data-result] {
  padding: 8px 12px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--ink) 5%, var(--card));
}
ul {
  display: grid;
  gap: 8px;
  padding-block: 4px;
  font-size: 14px;
  line-height: 1.4;
}
li:not([hidden]) {
  position: relative;
  display: flex;
  gap: 8px;
}
/* Bold without being wider: a goal that is done has the same lines as before. */
.now > :global(p:last-child) {
  -webkit-text-stroke: 0.5px;
}
.met {
  color: var(--soft);
}
.later {
  color: var(--faint);
}
.mark {
  display: grid;
  flex: none;
  place-content: center;
  width: 16px;
  height: 16px;
  margin-top: 2px;
  border: 1.5px solid currentColor;
  border-radius: 50%;
}
.met .mark {
  border-color: var(--good);
  background: var(--good);
  color: var(--card);
}
.mark :global(svg) {
  width: 12px;
  stroke-width: 3.4;
}
.question {
  display: grid;
  flex: 1;
  gap: 6px;
  min-width: 0;
}
strong {
  font-weight: 600;
}
:global(.sheets) [data-facts] {
  padding-block: 4px;
}
:global(.sheets) [data-facts] > :global(dl) {
  row-gap: 0;
  font-size: 13px;
}
/* The goal stays in sight while the text scrolls. */
:global(.sheets) ul:not(:has(li:not([hidden]) .question)) {
  position: sticky;
  bottom: -8px;
  background: var(--card);
}
</style>

<script lang="ts">
/**
 * The panel of an exercise as a student sees it: the task, the questions, the goals, and the file
 * to hand in.
 */
import X from '@lucide/svelte/icons/x';
import { tick } from 'svelte';
import { capitalize, formatTime } from '../../drawing/format';
import type { Expectation } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import { getPage } from '../../state/context';
import { isExercise } from '../../state/exercises/catalogue';
import { verbList } from '../../state/exercises/verbs';
import { REPLACED } from '../../state/session/replaced';
import { saveToml, stem } from '../../state/share/files';
import PanelBody from '../../ui/PanelBody.svelte';
import Prose from '../../ui/Prose.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import Solved from '../../views/Solved.svelte';
import Option from './Option.svelte';
import Outcome from './Outcome.svelte';
import Questions from './Questions.svelte';
import RuleTask from './RuleTask.svelte';

const { session, scenarios, exercises } = getPage();
const { shown, playback } = session;
const exercise = $derived(shown.exercise);
const answer = $derived(exercise?.file.answer ?? {});
/**
 * The student's own actions. `own_actions` lists their positions in the scenario, counted from 1.
 */
const studentActions = $derived(
  shown.scenario?.actions.filter((_, at) => answer.own_actions?.includes(at + 1)) ?? [],
);
const atEnd = $derived(shown.time === shown.endTime && !playback.moving);

let goals: readonly Expectation[] = $state.raw([]);
/** Whether `goals` were read at the end of the run, where they count. */
let areFinal = $state(false);
let requestCount = 0;
$effect(() => {
  void [shown.step, shown.scenario];
  const wasAtEnd = atEnd;
  areFinal = false;
  if (playback.moving && goals.length > 0) return;
  // Queries are numbered, because one that waits for a command can be answered after a later one.
  const request = ++requestCount;
  void session.queue.ask('goals').then((latest) => {
    if (latest === REPLACED || (request !== requestCount && goals.length > 0)) return;
    goals = latest;
    areFinal = wasAtEnd && atEnd;
  });
});
const met = $derived(goals.filter((goal) => goal.met).length);
const areGoalsMet = $derived(areFinal && met === goals.length);

/** Whether the task asks for a bug, and the right one is not named yet. */
const lacksBug = $derived(exercise?.rightBug != null && answer.bug !== exercise.rightBug);
const isSolved = $derived(exercises.rule ? exercises.isRuleRepaired : areGoalsMet && !lacksBug);

/** Whether the task is only to predict, and a prediction is wrong. */
const isMispredicted = $derived(
  goals.length === 0 &&
    (exercise?.file.questions ?? []).some(
      ({ right }, at) => right !== undefined && answer.predictions?.[at] !== right,
    ),
);

async function answerAgain(start: number): Promise<void> {
  await playback.seek(start);
  await exercises.answer({ predictions: [] });
}

function verdict(): string {
  if (!areGoalsMet) return `${met} of ${goals.length} met`;
  return lacksBug ? 'Now name the bug' : 'All goals met';
}

/** The question whose answer the run shows next, or -1. */
const awaited = $derived(exercises.moments.findIndex((moment) => moment > shown.time));
/** Whether that moment answers the last question too. */
const showsRest = $derived(
  exercises.moments.length > awaited + 1 && exercises.moments.at(-1) === exercises.moments[awaited],
);

let results: HTMLElement | undefined = $state();
async function check(): Promise<void> {
  await playback.seek(shown.endTime);
  results?.scrollIntoView({ block: 'start' });
}

const bugText = (bug: string): string =>
  session.catalogue.mutants.find(({ name }) => name === bug)?.description ?? bug;

/** Whether the answer is for a teacher. In the course it isn't, unless the student says so. */
let hasTeacher = $derived(!isExercise(exercises.origin));
let student = $derived(answer.student ?? '');
let saved = $state('');
let form: HTMLElement | undefined = $state();
async function handIn(event: SubmitEvent): Promise<void> {
  event.preventDefault();
  const name = stem(`${scenarios.stem} ${student}`);
  await exercises.answer({ student: student.trim() });
  if (!(await exercises.useRule())) return;
  await exercises.judge();
  try {
    saveToml(name, await session.finalToml());
    saved = `Saved ${name}.toml. Send this file to your teacher.`;
  } catch (error) {
    saved = errorText(error);
  }
  await tick();
  form?.scrollIntoView({ block: 'end' });
}
</script>

<PanelHeader title={shown.scenario?.name ?? ''} />
{#if exercise}
  {const { task, allow = [], bugs = [] } = $derived(exercise.file.exercise)}
  <PanelBody label="Task">
    <div class="parts">
      {#each task.split(/\n\s*\n/) as paragraph, at (at)}
        <Prose text={paragraph} />
      {/each}
    </div>
    {#if playback.heldAt !== undefined}
      <div class="parts"><Questions file={exercise.file} /></div>
    {:else}
      <div class="parts" bind:this={results}>
        {#if goals.length > 0}
          <section aria-label="Goals">
            <div class="row">
              <h3 class="grow">Goals at {formatTime(shown.endTime)}</h3>
              <b role="status">
                {#if areFinal}
                  {verdict()}
                {/if}
              </b>
            </div>
            {#each goals as goal, at (at)}
              <Outcome met={areFinal ? goal.met : undefined}>
                <p>{capitalize(goal.what)}</p>
                {#if areFinal && !goal.met}
                  <p class="soft small">Found: {goal.found}</p>
                {/if}
              </Outcome>
            {/each}
            {#if areFinal && met < goals.length}
              <p class="soft small">To try again, go to an earlier moment and act there.</p>
            {/if}
          </section>
        {/if}
        {#if exercises.rule}
          <RuleTask name={exercises.rule} />
        {/if}
        {#if bugs.length > 0}
          <fieldset>
            <legend>Which bug is on?</legend>
            {#each bugs as bug, at (at)}
              <Option
                group="bug"
                checked={answer.bug === bug}
                onchange={() => exercises.answer({ bug })}
                text={bugText(bug)}
              />
              {#if exercise.rightBug && answer.bug === bug && !areGoalsMet}
                <p class="soft small">Meet the goals first: the run must show your evidence.</p>
              {:else if exercise.rightBug && answer.bug === bug}
                {const isRight = $derived(exercise.rightBug === bug)}
                <Outcome met={isRight}>
                  <b>{isRight ? 'That is the bug.' : 'That bug is off. Look again.'}</b>
                </Outcome>
              {/if}
            {/each}
          </fieldset>
        {/if}
        <Questions file={exercise.file} />
        {#if allow.length > 0}
          <section aria-label="Your actions">
            <h3>Your actions</h3>
            <p class="soft small">
              Allowed from {formatTime(exercise.start)} on: {verbList(allow)}.
            </p>
            {#each studentActions as { id, label, time } (id)}
              <div class="row action">
                <span class="grow">{label}</span>
                <span class="soft small num">{formatTime(time)}</span>
                <button
                  class="bare"
                  aria-label="Remove: {label}"
                  onclick={() => session.actions.removeAction(id)}
                >
                  <X />
                </button>
              </div>
            {/each}
          </section>
        {/if}
        {#if hasTeacher}
          <form id="hand-in" aria-label="Hand in" onsubmit={handIn} bind:this={form}>
            <label class="labeled">
              Your name, for the answer
              <input required maxlength="200" autocomplete="name" bind:value={student}>
            </label>
            <p class="small" role="status">{saved}</p>
          </form>
        {:else}
          <p class="small">
            <button class="link soft" onclick={() => (hasTeacher = true)}>
              Hand in to a teacher
            </button>
          </p>
        {/if}
      </div>
    {/if}
  </PanelBody>
  {#if isSolved}
    <Solved isSolved={!isMispredicted} />
  {/if}
  <div class="row next">
    {#if playback.heldAt !== undefined}
      <button class="solid" form="questions">Confirm answers</button>
    {:else}
      {#if exercises.rule && goals.length === 0}
        <button class={isSolved ? 'quiet' : 'solid'} onclick={() => exercises.writeRule()}>
          Write the rule
        </button>
      {:else if atEnd && isMispredicted && isExercise(exercises.origin)}
        <button class="quiet" onclick={() => answerAgain(exercise.start)}>
          Not all were right: answer again
        </button>
      {:else if atEnd}
        <button class="quiet" onclick={() => playback.seek(exercise.start)}>
          Back to the start
        </button>
      {:else if awaited >= 0}
        <button class="solid" onclick={() => playback.seek(exercises.moments[awaited] ?? 0)}>
          {showsRest ? 'Show the rest' : `Show answer ${awaited + 1}`}
        </button>
      {:else}
        <button class="solid" onclick={check}>
          {goals.length > 0 ? 'Check at the end' : 'Go to the end'}
        </button>
      {/if}
      {#if hasTeacher}
        <button class="quiet" form="hand-in">Save answer</button>
      {/if}
    {/if}
  </div>
{/if}

<style>
.parts {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 16px;
  overflow-wrap: anywhere;
}
section,
form {
  display: grid;
  gap: 6px;
}
.action {
  margin: -4px -10px -4px 0;
}
fieldset {
  display: grid;
  gap: 2px;
  min-width: 0;
}
legend {
  padding: 0 0 4px;
  font-weight: 600;
}
form {
  scroll-margin-bottom: 16px;
}
.next {
  flex: none;
  padding: 10px 20px;
  border-top: 1px solid var(--line);
}
</style>

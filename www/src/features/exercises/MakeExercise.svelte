<script lang="ts">
/**
 * The panel Make an exercise, which turns the open run into one. The teacher's own actions are its
 * solution.
 */
import { capitalize, formatTime } from '../../drawing/format';
import type { ExerciseChoices, ExerciseFiles, ExerciseTask, GoalChoice } from '../../engine/core';
import { errorText } from '../../engine/error-text';
import { getPage } from '../../state/context';
import { toQuestion } from '../../state/exercises/draft-question';
import { VERB_GROUPS, verbList } from '../../state/exercises/verbs';
import { RULES } from '../../state/rule-texts';
import { ofOpenRun, REPLACED } from '../../state/session/replaced';
import { copy, saveToml, stem } from '../../state/share/files';
import { toFragment } from '../../state/share/link';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import DraftQuestions from './DraftQuestions.svelte';
import Option from './Option.svelte';

const { session, draft } = getPage();
const { form } = $derived(draft);
/**
 * How many of the last actions can be part of the solution. Earlier actions are always given to the
 * students.
 */
const MAX_LISTED = 30;

/** Names an action in the draft. Its id would not outlast a reload. */
const nameOf = (time: number, label: string): string => `${time} ${label}`;
const actions = $derived(session.shown.scenario?.actions.slice(-MAX_LISTED) ?? []);
const solution = $derived(
  actions.filter(({ time, label, byHand }) => form.solution[nameOf(time, label)] ?? byHand),
);
const ids = $derived(solution.map(({ id }) => id));
const start = $derived(Math.min(session.shown.time, solution[0]?.time ?? session.shown.time));

const NO_CHOICES: ExerciseChoices = { goals: [], verbs: [] };
let choices = $state.raw(NO_CHOICES);
/** The error to show if no goals could be computed, or an empty string. */
let noGoals = $state('');
$effect(() => {
  noGoals = '';
  if (ids.length === 0) choices = NO_CHOICES;
  else {
    session.queue.ask('exerciseChoices', Uint32Array.from(ids)).then(
      (found) => (choices = found === REPLACED ? NO_CHOICES : found),
      (error: unknown) => {
        choices = NO_CHOICES;
        noGoals = `This run is too long for goals: ${errorText(error)}.`;
      },
    );
  }
});
/** These goals would rule out other solutions, so they are off by default. */
const NARROW_GOALS = ['alerts', 'hit_percent_at_least'];
const isGoal = ({ name, isMetAnyway, dependsOnTiming }: GoalChoice): boolean =>
  form.goals[name] ?? !(isMetAnyway || dependsOnTiming || NARROW_GOALS.includes(name));
const goals = $derived(choices.goals.filter(isGoal));
const isAllowed = ({ name, verbs }: (typeof VERB_GROUPS)[number]): boolean =>
  form.groups[name] ?? verbs.some((verb) => choices.verbs.includes(verb));
const ofGroups = $derived(VERB_GROUPS.filter(isAllowed).flatMap(({ verbs }) => verbs));
/**
 * The kinds of actions (verbs) that the solution uses and no allowed group has. They are allowed
 * too.
 */
const alsoNeeded = $derived(choices.verbs.filter((verb) => !ofGroups.includes(verb)));

/**
 * The injected bugs that students choose from: if exactly one is on, all that share its subject.
 */
const bugs = $derived.by(() => {
  const [on, ...more] = session.shown.scenario?.mutants ?? [];
  const subject = session.catalogue.subjects.find(({ mutants }) =>
    mutants.some(({ name }) => name === on),
  );
  return more.length > 0 ? [] : (subject?.mutants.map(({ name }) => name) ?? []);
});

function files(): Promise<ExerciseFiles> {
  const exercise: ExerciseTask = {
    task: form.task.trim(),
    start: `${start}us`,
    allow: [...new Set([...ofGroups, ...alsoNeeded])],
    bugs: form.hidesBug ? bugs : [],
    show_answers: form.showsAnswers,
    ...(form.maxActions === null ? {} : { actions_at_most: form.maxActions }),
    ...(form.rule === '' ? {} : { rule: form.rule }),
  };
  const file = { exercise, questions: form.questions.map(toQuestion), answer: {} };
  const names = goals.map(({ name }) => name);
  return session.queue
    .ask('asExercise', form.name.trim(), file, Uint32Array.from(ids), names)
    .then(ofOpenRun);
}

/**
 * The ways to hand the exercise out, by the `value` of their button. Each returns a message for the
 * teacher.
 */
const OUTPUTS: Record<string, (made: ExerciseFiles, name: string) => Promise<string>> = {
  async teachers({ teachers }, name) {
    saveToml(`${name}-teacher`, teachers);
    return `Saved. To grade: flotilla-tools grade ${name}-teacher.toml FOLDER`;
  },
  async students({ students }, name) {
    saveToml(name, students);
    return `Saved ${name}.toml. Hand out this file.`;
  },
  async link({ students: toml }) {
    const fragment = toFragment({ toml, time: undefined, step: undefined, lesson: undefined });
    const link = `${location.origin}${location.pathname}${fragment}`;
    return (await copy(link)) ? 'Link copied. Try it in a new tab.' : link;
  },
};
let result = $state({ text: '', isBad: false });
async function submit(event: SubmitEvent): Promise<void> {
  event.preventDefault();
  const output = OUTPUTS[event.submitter?.getAttribute('value') ?? ''];
  try {
    result = { text: (await output?.(await files(), stem(form.name))) ?? '', isBad: false };
  } catch (error) {
    result = { text: `${capitalize(errorText(error))}.`, isBad: true };
  }
}
</script>

<PanelHeader title="Make an exercise" />
<PanelBody label="Make an exercise">
  {#if session.shown.exercise}
    <p>This run is an exercise already. Edit its file, or begin with another scenario.</p>
  {:else}
    <form onsubmit={submit}>
      <p class="soft">
        Students get this run at <b class="num">{formatTime(start)}</b>: the moment shown, or just
        before your solution.
      </p>
      {#if start >= session.shown.endTime}
        <p class="bad">The run is over by then. Go back on the timeline.</p>
      {/if}
      <label class="labeled">Title <input required bind:value={form.name}></label>
      <label class="labeled"
        >Task <textarea required rows="3" bind:value={form.task}></textarea></label
      >
      <DraftQuestions />
      <fieldset>
        <legend>Your solution</legend>
        <p class="soft small">
          {actions.length > 0
            ? 'Students must find the checked actions, and are given the others.'
            : 'To set goals, solve the task yourself: crash a server, or cut a link.'}
        </p>
        {#each actions as { id, label, time } (id)}
          <Option
            checked={ids.includes(id)}
            onchange={(on) => (form.solution[nameOf(time, label)] = on)}
            text={label}
            note={formatTime(time)}
          />
        {/each}
      </fieldset>
      {#if ids.length > 0}
        <fieldset>
          <legend>Goals at {formatTime(session.shown.endTime)}</legend>
          <p class="soft small">Choose from what your solution achieves.</p>
          {#each choices.goals as goal (goal.name)}
            <Option
              checked={isGoal(goal)}
              onchange={(on) => (form.goals[goal.name] = on)}
              text={capitalize(goal.what)}
              note={goal.dependsOnTiming ? 'depends on exact timing' : ''}
            />
          {/each}
          {#if noGoals !== ''}
            <p class="bad small">{noGoals}</p>
          {:else if goals.length > 0 && goals.every((goal) => goal.isMetAnyway)}
            <p class="bad small">Students meet these goals without doing anything.</p>
          {/if}
        </fieldset>
      {/if}
      <fieldset>
        <legend>Students may</legend>
        {#each VERB_GROUPS as group (group.name)}
          <Option
            checked={isAllowed(group)}
            onchange={(on) => (form.groups[group.name] = on)}
            text={group.name}
          />
        {/each}
        {#if alsoNeeded.length > 0}
          <p class="soft small">Also what your solution does: {verbList(alsoNeeded)}.</p>
        {/if}
      </fieldset>
      <div class="pair">
        <label class="labeled">
          Maximum actions
          <input type="number" min="0" max="10000" placeholder="Any" bind:value={form.maxActions}>
        </label>
        <label class="labeled">
          Rule to write
          <select bind:value={form.rule}>
            <option value="">None</option>
            {#each RULES as { name, tab } (name)}
              <option value={name}>{tab}</option>
            {/each}
          </select>
        </label>
      </div>
      <div>
        {#if bugs.length > 0}
          <Option
            checked={form.hidesBug}
            onchange={(on) => (form.hidesBug = on)}
            text="Hide the injected bug: students make a check fail, and name the bug"
          />
        {/if}
        <Option
          checked={form.showsAnswers}
          onchange={(on) => (form.showsAnswers = on)}
          text="For practice: show the right answers"
        />
      </div>
      <section aria-label="Hand out">
        {#if goals.length === 0 && form.rule === '' && !form.hidesBug}
          <p class="warn small">This exercise has no goal, so only its questions give points.</p>
        {/if}
        <div class="row">
          <button class="solid" value="teachers">Save your copy</button>
          <span class="soft small">for grading</span>
        </div>
        <div class="row">
          <button class="quiet" value="link">Copy link</button>
          <button class="quiet" value="students">Save file</button>
          <span class="soft small">for students</span>
        </div>
        <p class={['small', { bad: result.isBad }]} role="status">{result.text}</p>
        <p class="soft small">
          A link can't keep a secret: a determined student can read a hidden bug in it, or watch the
          run before predicting.
        </p>
        <div class="row">
          {#if !draft.isEmpty}
            <button type="button" class="quiet" onclick={() => draft.discard()}>
              Discard draft
            </button>
          {:else if draft.discarded}
            <button type="button" class="quiet" onclick={() => draft.restore()}>
              Restore draft
            </button>
          {/if}
        </div>
      </section>
    </form>
  {/if}
</PanelBody>

<style>
form {
  display: grid;
  grid-template-columns: minmax(0, 1fr);
  gap: 16px;
  overflow-wrap: anywhere;
}
fieldset {
  min-width: 0;
}
legend {
  padding: 0;
  font-weight: 600;
}
textarea {
  font-size: 16px;
  color: var(--ink);
}
.pair {
  display: grid;
  grid-template-columns: 1fr 1fr;
  gap: 12px;
}
section {
  display: grid;
  gap: 8px;
  padding-top: 16px;
  border-top: 1px solid var(--line);
}
</style>

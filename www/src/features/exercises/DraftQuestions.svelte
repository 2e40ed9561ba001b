<script lang="ts">
/** The part of the panel Make an exercise in which a teacher writes questions and their answers. */
import Plus from '@lucide/svelte/icons/plus';
import { SvelteMap } from 'svelte/reactivity';
import { getPage } from '../../state/context';
import { choicesOf } from '../../state/exercises/draft.svelte';

const { draft } = getPage();
</script>

<section aria-label="Questions">
  <h3>Questions before playing</h3>
  {#each draft.questions as question, at (question)}
    {const choices = $derived(choicesOf(question))}
    <fieldset aria-label="Question {at + 1}">
      <label class="labeled">Question {at + 1} <input required bind:value={question.ask}></label>
      <label class="labeled">
        Choices, one per line. Leave empty for free text.
        <textarea rows="3" bind:value={question.choices}></textarea>
      </label>
      <div class="row">
        {#if choices.length > 0}
          <label class="labeled grow">
            Correct answer
            <select bind:value={question.right}>
              <option value="">None: not graded</option>
              {#each choices as choice (choice)}
                <option>{choice}</option>
              {/each}
            </select>
          </label>
        {/if}
        <button type="button" class="soft push" onclick={() => draft.questions.splice(at, 1)}>
          Remove
        </button>
      </div>
      {#each choices.includes(question.right)
        ? choices.filter((option) => option !== question.right)
        : [] as choice (choice)}
        <label class="labeled">
          Why "{choice}" is wrong
          <input
            placeholder="Shown in an exercise for practice"
            value={question.reasons.get(choice) ?? ''}
            oninput={(event) => question.reasons.set(choice, event.currentTarget.value)}
          >
        </label>
      {/each}
    </fieldset>
  {/each}
  <button
    type="button"
    class="quiet"
    onclick={() =>
      draft.questions.push({ ask: '', choices: '', right: '', reasons: new SvelteMap() })}
  >
    <Plus /> Add a question
  </button>
</section>

<style>
section,
fieldset {
  display: grid;
  gap: 8px;
  min-width: 0;
}
fieldset {
  padding-bottom: 12px;
  border-bottom: 1px solid var(--line);
}
.row {
  align-items: end;
}
section > button {
  justify-self: start;
}
textarea {
  font-size: 16px;
  color: var(--ink);
}
</style>

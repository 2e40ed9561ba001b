<script lang="ts">
/** The part of the panel Make an exercise in which a teacher writes questions and their answers. */
import Plus from '@lucide/svelte/icons/plus';
import { getPage } from '../../state/context';
import {
  choicesOf,
  type DraftQuestion,
  editLines,
  rightOf,
} from '../../state/exercises/draft-question';

const { draft } = getPage();
const { questions } = $derived(draft.form);

function markRight(question: DraftQuestion, text: string): void {
  const right = choicesOf(question).find((choice) => choice.text.trim() === text);
  for (const line of question.lines) line.isRight = line === right;
}
</script>

<section aria-label="Questions">
  <h3>Questions before playing</h3>
  {#each questions as question, at (question)}
    {const right = $derived(rightOf(question))}
    {const choices = $derived(choicesOf(question))}
    <fieldset aria-label="Question {at + 1}">
      <label class="labeled">Question {at + 1} <input required bind:value={question.ask}></label>
      <label class="labeled">
        Choices, one per line. Leave empty for free text.
        <textarea
          rows="3"
          value={question.lines.map(({ text }) => text).join('\n')}
          oninput={(event) =>
            (question.lines = editLines(question.lines, event.currentTarget.value))}
        ></textarea>
      </label>
      <div class="row">
        {#if choices.length > 0}
          <label class="labeled grow">
            Correct answer
            <select
              value={right}
              onchange={(event) => markRight(question, event.currentTarget.value)}
            >
              <option value="">None: not graded</option>
              {#each choices as { text } (text)}
                <option value={text.trim()}>{text}</option>
              {/each}
            </select>
          </label>
        {/if}
        <button type="button" class="soft push" onclick={() => questions.splice(at, 1)}>
          Remove
        </button>
      </div>
      {#each right === ''
        ? []
        : choices.filter(({ text }) => text.trim() !== right) as choice (choice.text)}
        <label class="labeled">
          Why "{choice.text.trim()}" is wrong
          <input placeholder="Shown in an exercise for practice" bind:value={choice.reason}>
        </label>
      {/each}
    </fieldset>
  {/each}
  <button type="button" class="quiet" onclick={() => questions.push({ ask: '', lines: [] })}>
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

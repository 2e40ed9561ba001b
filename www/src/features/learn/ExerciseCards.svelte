<script lang="ts">
/** The list of exercises on Home, with a button that opens each. */
import { getPage } from '../../state/context';
import { EXERCISES } from '../../state/exercises/catalogue';

const { scenarios, panel } = getPage();

function make(): void {
  panel.close();
  panel.open('make-exercise');
}
</script>

<section aria-label="Exercises">
  <header>
    <h2>Exercises</h2>
    <button class="soft push" onclick={make}>Make an exercise</button>
  </header>
  <div>
    {#each EXERCISES as { id, title, about } (id)}
      <button class="quiet" data-exercise={id} onclick={() => scenarios.openExercise(id)}>
        <b>{title}</b>
        <span class="soft small">{about}</span>
      </button>
    {/each}
  </div>
</section>

<style>
header {
  display: flex;
  align-items: baseline;
  margin-bottom: 14px;
}
header button {
  margin-right: -12px;
  font-size: 14px;
}
div {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(176px, 1fr));
  gap: 12px;
}
div button {
  display: grid;
  gap: 2px;
  align-content: start;
  height: auto;
  padding: 12px 14px;
  border-radius: 14px;
  text-align: left;
  white-space: normal;
}
b {
  font-weight: 600;
}
</style>

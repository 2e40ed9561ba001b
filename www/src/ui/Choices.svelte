<script lang="ts">
/** The buttons that answer a question, in a step of a story or a lesson. */

interface Props {
  choices: readonly string[];
  /** The choice that was tried last, and why it is wrong. */
  wrong?: { place: number; reason: string } | undefined;
  onchoose: (place: number) => unknown;
}
let { choices, wrong, onchoose }: Props = $props();
const SHORT = 24;
</script>

<div class={{ short: choices.every(({ length }) => length <= SHORT) }}>
  {#each choices as choice, place (place)}
    <button class={['quiet', { wrong: wrong?.place === place }]} onclick={() => onchoose(place)}>
      {choice}
    </button>
    {#if wrong?.place === place}
      <p class="soft" role="status">No. {wrong.reason}</p>
    {/if}
  {/each}
</div>

<style>
div {
  display: grid;
  gap: 6px;
  font-size: 14px;
}
button {
  height: auto;
  min-height: var(--target);
  padding-block: 6px;
  line-height: 1.25;
  text-align: left;
  white-space: normal;
}
button:not(.wrong) {
  box-shadow: inset 0 0 0 1px var(--faint);
}
p {
  grid-column: 1 / -1;
}
.wrong {
  box-shadow: inset 0 0 0 1.5px var(--bad);
}
@media (max-width: 699px) {
  .short {
    grid-template-columns: 1fr 1fr;
    grid-auto-flow: dense;
  }
}
</style>

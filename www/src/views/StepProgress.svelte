<script lang="ts">
/** The progress through a list of steps, and the button that shows or hides the whole list. */
import ChevronDown from '@lucide/svelte/icons/chevron-down';

interface Props {
  /** The index of the current step, from 0. */
  at: number;
  count: number;
  showsAll: boolean;
  /** The question that the steps answer. A small screen has no other room for it. */
  question?: string | undefined;
}
let { at, count, question, showsAll = $bindable() }: Props = $props();
</script>

<div class={['progress soft small', { unneeded: count < 2, asks: question }]}>
  <div class="bar" style:gap="{count > 20 ? 1 : 4}px" aria-hidden="true">
    {#each { length: count } as _, place (place)}
      <span class={{ reached: place <= at }}></span>
    {/each}
  </div>
  <span class="num" data-step-count>Step {at + 1} of {count}</span>
  {#if question}
    <b aria-hidden="true">{question}</b>
  {/if}
  <button aria-label="All steps" aria-expanded={showsAll} onclick={() => (showsAll = !showsAll)}>
    <span>All steps</span> <ChevronDown />
  </button>
</div>

<style>
.progress {
  display: flex;
  flex-wrap: wrap;
  align-items: center;
  justify-content: space-between;
  padding: 0 20px;
}
.unneeded {
  display: none;
}
.bar {
  display: flex;
  width: 100%;
  height: 5px;
}
.bar span {
  flex: 1;
  border-radius: 3px;
  background: var(--line);
}
.bar .reached {
  background: var(--ink);
}
button {
  gap: 2px;
  height: var(--small);
  margin-right: -8px;
  padding: 0 6px;
}
button :global(svg) {
  width: 14px;
}
[aria-expanded="true"] :global(svg) {
  rotate: 180deg;
}
b {
  display: none;
}
/* On a small screen, it shares one line with the button Close. */
@media (max-width: 699px), (max-height: 499px) {
  .progress {
    padding-right: 60px;
  }
  .unneeded {
    display: flex;
    visibility: hidden;
  }
  .bar,
  .asks span {
    display: none;
  }
  b {
    display: block;
    flex: 1;
    font-weight: 600;
    line-height: 1.1;
  }
  .asks button {
    justify-content: center;
    min-width: var(--small);
  }
}
</style>

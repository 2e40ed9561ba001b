<script lang="ts">
import Power from '@lucide/svelte/icons/power';
import { getPage } from '../app/page.svelte';

/** What a first visitor reads, beside the cluster, already while that loads. */
let { height = $bindable(), disabled }: { height: number; disabled: boolean } = $props();
const { lessons } = getPage();
$effect(() => () => {
  height = 0;
});
</script>

<section aria-label="First steps" bind:clientHeight={height}>
  <h2 class="headline">Three servers, one cache.</h2>
  <p class="soft">
    They agree by Raft: every write is copied until a majority has it. Crash the leader to begin
    lesson 1: the other two carry on without losing anything.
  </p>
  <div class="row">
    <button class="solid" {disabled} onclick={() => lessons.crashTheLeader()}>
      <Power /> Crash the leader
    </button>
    <button class="quiet" {disabled} onclick={() => lessons.beginFirst()}>Start the lessons</button>
  </div>
</section>

<style>
section {
  position: absolute;
  top: 50%;
  left: 44px;
  z-index: 2;
  display: grid;
  gap: 18px;
  width: clamp(350px, 27.3vw, 490px);
  translate: 0 -54%;
}
p {
  font-size: clamp(17px, 1.33vw, 22px);
}
.row {
  margin-top: 4px;
}
button {
  height: 42px;
}
:global(.sheets) section {
  inset: auto 0 0;
  gap: 12px;
  width: auto;
  padding: 24px 16px 20px;
  translate: none;
  border-radius: 20px 20px 0 0;
  background: var(--card);
  box-shadow: var(--shadow);
}
:global(.sheets) p {
  font-size: 15px;
}
:global(.sheets) .row {
  gap: 6px;
}
:global(.sheets) button {
  height: 44px;
  padding-inline: 10px;
}
@media (max-height: 499px) {
  section {
    left: 16px;
    gap: 10px;
    width: 300px;
    translate: 0 -50%;
  }
  p {
    font-size: 14px;
  }
  .row {
    gap: 6px;
  }
  button {
    padding-inline: 9px;
  }
  button :global(svg) {
    display: none;
  }
}
</style>

<script lang="ts">
/** The buttons at the last step that start the next experiment, below the tour's progress. */
import { getPage } from '../../state/context';
import TourProgress from './TourProgress.svelte';

const { tour, walkthroughs, ownWrites } = getPage();

function explore(): void {
  if (ownWrites.resting) void ownWrites.wake(ownWrites.resting);
  else walkthroughs.playOn();
}
</script>

<div class="next" role="group" aria-label="Try next" data-tour-end={tour.isAtEnd || undefined}>
  {#if tour.introduction}
    <TourProgress />
    <p>{tour.introduction}</p>
  {:else}
    <p class="soft" aria-hidden="true">Try next</p>
  {/if}
  <div class="buttons">
    {#if tour.highlighted}
      {@const plan = tour.highlighted}
      <!-- A click that waits for its turn must not reach another experiment in this place. -->
      {#key plan.name}
        <button class="solid" data-experiment data-tour-next onclick={() => tour.start(plan)}>
          {plan.name}
        </button>
      {/key}
    {/if}
    {#if tour.isAtEnd}
      <button class={tour.highlighted ? 'quiet' : 'solid'} data-experiment onclick={explore}>
        Explore freely
      </button>
      <a href="docs/how/index.html" target="_blank" rel="noopener">Read the chapters</a>
    {:else}
      {#each tour.others as plan, place (`${place} ${plan.name}`)}
        <button class="quiet" data-experiment onclick={() => tour.start(plan)}>{plan.name}</button>
      {/each}
    {/if}
  </div>
</div>

<style>
.next {
  display: grid;
  gap: 6px;
  padding: 6px 20px 8px;
}
p {
  font-size: 15px;
  line-height: 20px;
}
.buttons {
  display: grid;
  gap: 6px;
}
button,
a {
  display: flex;
  align-items: center;
  justify-content: center;
  height: auto;
  min-height: 36px;
  padding: 0 8px;
  font-size: 14px;
  line-height: 1.15;
  text-align: center;
  text-decoration: none;
  white-space: normal;
}
a {
  border-radius: 10px;
  box-shadow: inset 0 0 0 1px var(--line);
}
/* In a short window, the second and third buttons share a row. */
@media (max-height: 759px) {
  .buttons {
    grid-template-columns: auto auto;
  }
  .buttons > :is(:first-child, :nth-child(2):last-child) {
    grid-column: 1 / -1;
  }
  .quiet,
  a {
    font-size: 13px;
  }
}
/* A small sheet has all buttons side by side. */
@media (max-width: 699px), (max-height: 499px) {
  .next {
    gap: 2px;
    padding-block: 4px;
  }
  p {
    font-size: 14px;
  }
  p.soft {
    display: none;
  }
  .buttons {
    display: flex;
  }
  .buttons > * {
    flex: 1 1 auto;
    min-height: var(--target);
    padding-inline: 4px;
    font-size: 12px;
  }
}
</style>

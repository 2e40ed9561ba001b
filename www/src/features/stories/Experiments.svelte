<script lang="ts">
/**
 * The buttons at the last step that start the next experiment, below the tour's progress. After the
 * tour's last experiment, its ending takes their place.
 */
import { getPage } from '../../state/context';
import Ending from '../../views/Ending.svelte';
import TourProgress from './TourProgress.svelte';

const { tour, walkthroughs, ownWrites } = getPage();

const LEARNED =
  'Two rules keep data safe: a majority stores each write, and each server checks its disk.';

async function explore(): Promise<void> {
  if (ownWrites.resting) await ownWrites.wake(ownWrites.resting);
  else walkthroughs.playOn();
}
</script>

{#if tour.isAtEnd}
  <div class="next finished"><TourProgress /></div>
  <Ending learned={LEARNED} onexplore={explore} onleave={() => tour.removeBug()} />
{:else}
  <div class="next" role="group" aria-label="Try next">
    {#if tour.introduction}
      <TourProgress />
      <p>{tour.introduction}</p>
    {:else}
      <p class="soft" aria-hidden="true">Try next</p>
    {/if}
    <div class="next-buttons">
      {#if tour.highlighted}
        {const plan = $derived(tour.highlighted)}
        <!-- A click that waits for its turn must not reach another experiment in this place. -->
        {#key plan.name}
          <button class="solid" data-experiment data-tour-next onclick={() => tour.start(plan)}>
            {plan.name}
          </button>
        {/key}
      {/if}
      {#each tour.others as plan, place (`${place} ${plan.name}`)}
        <button class="quiet" data-experiment onclick={() => tour.start(plan)}>{plan.name}</button>
      {/each}
    </div>
  </div>
{/if}

<style>
.next {
  display: grid;
  gap: 6px;
  padding: 6px 20px 8px;
}
.next.finished {
  padding-bottom: 0;
}
p {
  font-size: 15px;
  line-height: 20px;
}
/* In a short window, the second and third buttons share a row. */
@media (max-height: 759px) {
  .next-buttons {
    grid-template-columns: auto auto;
  }
  .next-buttons > :is(:first-child, :nth-child(2):last-child) {
    grid-column: 1 / -1;
  }
}
@media (min-width: 700px) and (min-height: 500px) and (max-height: 759px) {
  .quiet {
    font-size: 13px;
  }
}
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
}
/* On a low phone, the last step concludes the tour by itself, and the logs keep their room. */
@media (max-width: 699px) and (max-height: 719px) {
  .next.finished,
  .finished + :global([data-ending] [data-learned]) {
    display: none;
  }
}
/* A flat sheet leaves the room of the progress and the question to the answer's reason. */
@media (max-height: 499px) {
  .next > :global(:not(.next-buttons)) {
    display: none;
  }
}
</style>

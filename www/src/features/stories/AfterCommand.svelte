<script lang="ts">
/**
 * The buttons at the last step, if a Redis client has run into trouble: the retry that its library
 * would make, the story that shows a cure, and the cluster's repair.
 */
import { getPage } from '../../state/context';
import { openSubject, withNames } from '../../state/course/subjects';
import { APPLICATION } from '../../state/course/topics';

const page = getPage();
const { walkthroughs, session, tour } = page;

const retry = $derived(walkthroughs.view?.retry);
const pitfall = $derived(walkthroughs.view?.pitfall);
const [cure] = $derived(withNames(page, pitfall ? [APPLICATION[pitfall]] : []));
</script>

<div class="after" role="group" aria-label="Try next">
  <p>{retry?.introduction ?? 'Can this be made safe?'}</p>
  <div class="next-buttons">
    {#if retry}
      {const { actions } = $derived(retry)}
      <button class="solid" data-retry onclick={() => session.actions.actAndExplain(...actions)}>
        Retry, as a library would
      </button>
    {/if}
    {#if cure}
      <button class={retry ? 'quiet' : 'solid'} data-cure onclick={() => openSubject(page, cure)}>
        Watch: {cure.name}
      </button>
    {/if}
    {#if tour.highlighted && !(retry && cure)}
      {const plan = $derived(tour.highlighted)}
      <button class="quiet" data-experiment onclick={() => tour.start(plan)}>{plan.name}</button>
    {/if}
  </div>
</div>

<style>
.after {
  display: grid;
  gap: 6px;
  padding: 6px 20px 8px;
}
p {
  font-size: 15px;
  line-height: 20px;
}
@media (max-width: 699px), (max-height: 499px) {
  .after {
    padding-block: 4px;
  }
  p {
    display: none;
  }
}
</style>

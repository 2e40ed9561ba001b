<script lang="ts">
/** The panel with a scenario's description. It opens with a scenario that has no story. */
import { untrack } from 'svelte';
import { getPage } from '../../state/context';
import PanelBody from '../../ui/PanelBody.svelte';
import { phone } from '../../ui/phone';
import Words from '../../ui/Words.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

const page = getPage();
const { session, panel } = page;
/** On phones the panel hides the caption, so it closes when the run plays. */
$effect(() => {
  if (phone.current && session.playback.playing) untrack(panel.close);
});
const paragraphs = $derived(session.shown.scenario?.about.split('\n\n') ?? []);
</script>

<PanelHeader title={session.shown.scenario?.name ?? ''} />
<PanelBody label="About this scenario">
  {#if page.scenarios.offeredStory}
    {const { id, name } = $derived(page.scenarios.offeredStory)}
    <p>This run comes from a lesson that is now the story "{name}".</p>
    <p><button class="solid" onclick={() => page.openScenario(id)}>Open the story</button></p>
  {/if}
  {#each paragraphs as paragraph, place (place)}
    <p><Words text={paragraph} /></p>
  {/each}
  {#if page.isAboutRecovery}
    <p>
      <button class="solid" onclick={() => page.recovery.showFirst()}>Go to the recovery</button>
    </p>
  {/if}
  {#if session.shown.scenario?.mutants.length}
    <p>
      <button class="quiet" onclick={() => session.setMutants([])}>
        Turn the injected bug off
      </button>
    </p>
  {/if}
</PanelBody>

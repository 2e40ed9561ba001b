<script lang="ts">
/**
 * The panel Checks for a trace of a user's own Raft. The checks cover the whole trace, up to its
 * first failure.
 */
import Check from '@lucide/svelte/icons/check';
import Minus from '@lucide/svelte/icons/minus';
import type { TraceView } from '../../engine/core';
import { getPage } from '../../state/context';
import { STORY } from '../../state/walkthrough/transition';
import PanelBody from '../../ui/PanelBody.svelte';
import Prose from '../../ui/Prose.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import TraceWarning from '../../views/trace/TraceWarning.svelte';

let { trace }: { trace: TraceView } = $props();
const { story, walkthroughs } = getPage();

const { failure, checks, inDoubt, warnings, notCovered } = $derived(trace);
const hasVerdict = $derived(Boolean(failure) || !inDoubt);
const others = $derived(checks.filter(({ name }) => name !== failure?.check));
const passed = $derived(hasVerdict ? others.filter(({ off }) => !off) : []);
const off = $derived(others.filter(({ off }) => off));

function show(): void {
  void walkthroughs.open(STORY);
  void story.show(story.steps.length - 1);
}
</script>

<PanelHeader title="Checks" about="of the whole trace" />
<PanelBody label="Checks">
  {#if failure}
    <section class="failed" data-standing="failed">
      <div class="row">
        <b class="grow bad">{failure.title}</b>
        <button class="solid" onclick={show}>Show</button>
      </div>
      <p>{failure.sentence}</p>
    </section>
  {/if}
  {#each [
    { heading: hasVerdict ? 'Warnings' : 'No verdict', list: warnings },
    { heading: 'Not covered', list: failure || inDoubt ? [] : notCovered },
  ].filter(({ list }) => list.length > 0) as { heading, list } (heading)}
    <section class="sentences" aria-label={heading}>
      <h3>{heading}</h3>
      {#each list as sentence, at (at)}
        <p><TraceWarning text={sentence} /></p>
      {/each}
    </section>
  {/each}
  {#each [
    { heading: failure ? 'Pass until then' : 'Pass', list: passed },
    { heading: 'Off', list: off },
  ].filter(({ list }) => list.length > 0) as { heading, list } (heading)}
    <section aria-label={heading}>
      <h3>{heading}</h3>
      {#each list as check (check.name)}
        <details data-rule={check.name}>
          <summary>
            {#if check.off}
              <Minus />
            {:else}
              <Check class="good" />
            {/if}
            {check.name}
          </summary>
          <div class="soft small"><Prose text="{check.says} {check.off ?? ''}" /></div>
        </details>
      {/each}
    </section>
  {/each}
</PanelBody>

<style>
.failed {
  display: grid;
  gap: 4px;
  padding: 10px 10px 12px 14px;
  border-radius: 12px;
  background: color-mix(in srgb, var(--bad) 9%, var(--card));
  font-size: 14px;
  overflow-wrap: anywhere;
}
.sentences p {
  margin-top: 4px;
  font-size: 14px;
  overflow-wrap: anywhere;
}
summary {
  display: flex;
  align-items: center;
  gap: 8px;
  min-height: var(--small);
  font-size: 14px;
  cursor: pointer;
}
summary :global(svg) {
  width: 16px;
}
summary :global(.good) {
  color: var(--good);
}
details div {
  padding: 0 0 8px 24px;
}
</style>

<script lang="ts">
/** The panel that lists how the same crash ends, just after each step of a command. */
import { getAbortSignal, untrack } from 'svelte';
import { getPage } from '../../state/context';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';

const { crashMoments, session } = getPage();
const { view } = $derived(crashMoments);

// Read again when the branch changes, because the list marks the row that is shown.
$effect(() => {
  void session.shown.scenario;
  const signal = getAbortSignal();
  untrack(() => void crashMoments.read(signal));
});
</script>

<div class="moments">
  <PanelHeader title={view?.command ?? ''} />
  <PanelBody label="Moments of the crash">
    {#if view}
      <h3>If n{view.server} crashes just after…</h3>
      <ol>
        {#each view.rows as { step, outcome, isShown }, place (place)}
          {const tone = $derived(outcome?.isHarmless === false ? 'warn' : 'soft')}
          <li>
            <button aria-current={isShown} onclick={() => crashMoments.watch(place)}>
              <i class={outcome?.hasResult ? 'good' : tone}></i>
              <span class="step">{step}</span>
              <span class={outcome?.hasResult ? 'good' : tone} data-outcome>
                {outcome?.text ?? '…'}
              </span>
            </button>
          </li>
        {/each}
      </ol>
    {/if}
    <p role="status" class={{ soft: view?.conclusion == null }}>
      {view?.conclusion ?? 'Running the same crash at each moment…'}
    </p>
    <p class="soft small">Each row is a run of its own. Click one to watch it.</p>
  </PanelBody>
</div>

<style>
.moments {
  display: contents;
}
.moments :global(header .title) {
  padding-block: 4px;
  font-size: 15px;
  font-weight: 600;
  letter-spacing: 0;
}
h3 {
  font-size: 19px;
  font-weight: 700;
  letter-spacing: -0.01em;
}
li {
  display: grid;
  margin-inline: -8px;
}
button {
  gap: 8px;
  height: auto;
  min-height: max(var(--target), 38px);
  padding: 4px 8px;
  font-size: 14px;
  line-height: 1.2;
  text-align: left;
  white-space: normal;
}
[aria-current="true"] {
  background: var(--ground);
}
.step {
  flex: 1;
}
[aria-current="true"] .step {
  font-weight: 700;
}
[data-outcome] {
  flex: none;
}
i {
  flex: none;
  width: 11px;
  height: 11px;
  border-radius: 50%;
  background: currentColor;
}
i.soft {
  background: none;
  box-shadow: inset 0 0 0 1.5px currentColor;
}
.warn {
  color: var(--warn);
}
.good {
  color: var(--good);
}
</style>

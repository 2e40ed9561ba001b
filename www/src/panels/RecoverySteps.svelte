<script lang="ts">
import Check from '@lucide/svelte/icons/check';
import X from '@lucide/svelte/icons/x';
import { getPage } from '../app/page.svelte';
import PanelBody from '../ui/PanelBody.svelte';
import PanelHeader from '../ui/PanelHeader.svelte';
import Words from '../ui/Words.svelte';

/** What a server does with its disk when it starts, step by step. */
const { recovery, panel } = getPage();
const view = $derived(recovery.view);
const stateOf = (place: number): 'done' | 'now' | 'later' =>
  place === recovery.at ? 'now' : place < recovery.at ? 'done' : 'later';
const reveal = (step: HTMLElement): void => step.scrollIntoView({ block: 'nearest' });
</script>

<PanelHeader title="n{recovery.server} {view?.trusted ? 'trusts' : 'checks'} its disk" />
<PanelBody label="Steps of the recovery">
  {#if view}
    <ol aria-live="polite">
      {#each view.phases as { title, caption, table, text }, place (place)}
        {@const state = stateOf(place)}
        {@const isDone = state === 'done' || (state === 'now' && recovery.isOver)}
        <!-- With the known bug, all goes wrong after the first step. -->
        {@const failed = isDone && view.trusted && place > 0}
        <li
          class={state}
          class:failed
          aria-current={state === 'now' ? 'step' : undefined}
          data-phase={place + 1}
          {@attach state === 'now' && reveal}
        >
          <span class="mark" aria-hidden="true">
            {#if failed}
              <X />
            {:else if isDone}
              <Check />
            {:else}
              {place + 1}
            {/if}
          </span>
          <h3>{title} <span class="of soft">step {place + 1} of {view.phases.length}</span></h3>
          {#if state === 'now' && table.length > 0}
            <table>
              <thead>
                <tr>
                  <td></td>
                  <th>on its disk</th>
                  <th>expected</th>
                </tr>
              </thead>
              <tbody>
                {#each table as { what, found, expected, differs }, row (row)}
                  <tr class:differs>
                    <th scope="row">{what}</th>
                    <td>{found}</td>
                    <td>{expected}</td>
                  </tr>
                {/each}
              </tbody>
            </table>
          {/if}
          {#if state === 'now'}
            {#each text as paragraph (paragraph)}
              <p><Words text={paragraph} /></p>
            {/each}
          {:else if state === 'done'}
            <p class="soft"><Words text={caption} /></p>
          {/if}
        </li>
      {/each}
    </ol>
  {:else}
    <p class="soft" role="status">The run starts again…</p>
  {/if}
</PanelBody>
<footer>
  {#if view?.trusted != null}
    <button class="link" onclick={() => recovery.switchTrust()}>
      What if it {view.trusted ? 'checked' : 'trusted'} the snapshot?
    </button>
  {/if}
  <button class="quiet" disabled={!view || recovery.at === 0} onclick={() => recovery.back()}>
    Back
  </button>
  {#if recovery.isOver}
    <button class="quiet" onclick={panel.close}>Done</button>
  {:else}
    <button class="solid" data-recovery-next disabled={!view} onclick={() => recovery.forward()}>
      {recovery.isLast ? 'Skip ahead' : 'Next'}
    </button>
  {/if}
</footer>

<style>
ol {
  display: grid;
  gap: 14px;
}
li {
  display: grid;
  grid-template-columns: 22px minmax(0, 1fr);
  gap: 4px 12px;
  scroll-margin: 10px;
}
li > :not(.mark) {
  grid-column: 2;
}
h3 {
  font-weight: 400;
}
.now h3 {
  font-weight: 600;
}
.of {
  display: none;
  margin-left: 4px;
  font-size: 13px;
  font-weight: 400;
}
.later {
  color: var(--soft);
}
.mark {
  display: grid;
  place-content: center;
  height: 22px;
  border-radius: 50%;
  box-shadow: inset 0 0 0 1.5px var(--wire);
  font-size: 13px;
  font-weight: 600;
}
.mark :global(svg) {
  width: 14px;
  stroke-width: 3;
}
:is(.now, .done) .mark {
  background: var(--ink);
  box-shadow: none;
  color: var(--card);
}
.done .mark {
  background: var(--good);
}
.failed .mark {
  background: var(--bad);
}
p,
table {
  font-size: 14px;
  line-height: 1.4;
}
table {
  width: calc(100% + 16px);
  margin: 0 -8px;
  border-collapse: separate;
  border-spacing: 0;
}
th,
td {
  padding: 4px 8px;
  border: 0;
  font-weight: 400;
  text-align: left;
  vertical-align: top;
}
th {
  color: var(--soft);
  white-space: nowrap;
}
thead th {
  font-size: 13px;
}
.differs > * {
  background: color-mix(in srgb, var(--warn) 12%, transparent);
}
.differs > :first-child {
  border-radius: 5px 0 0 5px;
}
.differs > :last-child {
  border-radius: 0 5px 5px 0;
}
.differs td {
  font-weight: 600;
}
.differs td:first-of-type {
  color: var(--warn);
}
footer {
  display: flex;
  flex-wrap: wrap;
  justify-content: space-between;
  gap: 8px;
  padding: 4px 20px 20px;
}
.link {
  flex-basis: 100%;
  min-height: var(--small);
  font-size: 14px;
  font-weight: 500;
}
.link:hover:not(:disabled) {
  background: none;
}
/* There is room for one step, and one row of buttons. */
@media (max-width: 699px), (max-height: 499px) {
  li:not(.now) {
    display: none;
  }
  .of {
    display: inline;
  }
  footer {
    flex-wrap: nowrap;
    padding-block: 0 8px;
  }
  .link {
    flex: 1;
    order: 1;
    justify-content: center;
    line-height: 1.2;
    white-space: normal;
  }
  footer > :last-child {
    order: 2;
  }
}
</style>

<script lang="ts">
/** The panel that shows what a server does with its disk when it starts, step by step. */
import { getPage } from '../../state/context';
import Words from '../../ui/Words.svelte';
import ShowRule from '../../views/ShowRule.svelte';
import Steps from '../../views/Steps.svelte';

const { recovery, panel } = getPage();
const view = $derived(recovery.view);
</script>

<Steps
  title="n{recovery.server} {view?.trusted ? 'trusts' : 'checks'} its disk"
  label="Steps of the recovery"
  list={recovery}
>
  {#snippet step(place: number)}
    {@const { caption = '', table = [], text = [] } = view?.phases[place] ?? {}}
    {#if place === recovery.at && table.length > 0}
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
    {#if place === recovery.at}
      {#each text as paragraph (paragraph)}
        <p><Words text={paragraph} /></p>
      {/each}
      <ShowRule decision={recovery.decision} look="link" />
    {:else if place < recovery.at}
      <p class="soft"><Words text={caption} /></p>
    {/if}
  {/snippet}
  {#snippet offer()}
    {#if view?.trusted != null}
      <button class="link wide" onclick={() => recovery.switchTrust()}>
        What if it {view.trusted ? 'checked' : 'trusted'} the snapshot?
      </button>
    {/if}
  {/snippet}
  {#snippet forward()}
    {#if recovery.isOver}
      <button class="quiet" onclick={panel.back}>Done</button>
    {:else}
      <button class="solid" data-recovery-next disabled={!view} onclick={() => recovery.forward()}>
        {recovery.isLast ? 'Skip ahead' : 'Next'}
      </button>
    {/if}
  {/snippet}
</Steps>

<style>
table {
  font-size: 14px;
  line-height: 1.4;
  overflow-wrap: normal;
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
</style>

<script lang="ts">
/**
 * The panel Branches, which lists the run's alternative histories, to show, compare, rename or
 * delete them.
 */
import { onMount } from 'svelte';
import { formatTime } from '../../drawing/format';
import type { BranchView } from '../../engine/core';
import { getPage } from '../../state/context';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import BranchComparison from './BranchComparison.svelte';

const { session } = getPage();
const branches = $derived(session.branches);
/** The branch that is being renamed. */
let renamed: number | undefined = $state();
let name = $state('');
let refusal = $state('');
onMount(() => void branches.refresh());
const list = $derived(branches.list.toSorted((a, b) => Number(b.shown) - Number(a.shown)));

function rename(branch: BranchView): void {
  renamed = branch.id;
  name = branch.name;
  refusal = '';
}
async function accept(event: SubmitEvent): Promise<void> {
  event.preventDefault();
  if (renamed === undefined) return;
  refusal = (await branches.rename(renamed, name)) ?? '';
  if (refusal === '') renamed = undefined;
}
function onkeydown(event: KeyboardEvent): void {
  if (event.key !== 'Escape') return;
  event.stopPropagation();
  renamed = undefined;
}
const selectText = (field: HTMLInputElement): void => field.select();
</script>

<PanelHeader title="Branches" />
<PanelBody label="Branches">
  <p class="soft">
    Change a setting or something in the past, and a new branch begins. The old one stays here. A
    reload keeps only the current branch.
  </p>
  <ul>
    {#each list as branch (branch.id)}
      {const head = $derived(branch.shown ? session.shown.headTime : branch.head)}
      <li data-branch={branch.id}>
        {#if renamed === branch.id}
          <form class="row" onsubmit={accept}>
            <input
              class="grow"
              aria-label="Name of the branch"
              maxlength="40"
              spellcheck="false"
              aria-invalid={refusal !== ''}
              bind:value={name}
              {@attach selectText}
              {onkeydown}
            >
            <button class="solid">Rename</button>
          </form>
          {#if refusal !== ''}
            <p class="bad" role="alert">{refusal}</p>
          {/if}
        {:else}
          <h2>
            {branch.name}
            {#if branch.shown}
              <span class="tag">Current</span>
            {/if}
          </h2>
        {/if}
        <p class="soft small">
          {branch.from
            ? `Branched from "${branch.from}" at ${formatTime(branch.branchedAt ?? 0)}. `
            : ''}
          {head < (branch.branchedAt ?? 0) ? '' : `Runs to ${formatTime(head)}.`}
        </p>
        <div class="row">
          {#if !branch.shown}
            <button
              class="quiet"
              aria-label="Show {branch.name}"
              onclick={() => void branches.show(branch.id)}
            >
              Show
            </button>
            <button
              class="quiet"
              aria-label="Compare with {branch.name}"
              onclick={() => void branches.compare(branch.id)}
            >
              Compare
            </button>
          {/if}
          <button class="quiet" aria-label="Rename {branch.name}" onclick={() => rename(branch)}>
            Rename
          </button>
          {#if !branch.shown}
            <button
              aria-label="Delete {branch.name}"
              onclick={() => void branches.delete(branch.id)}
            >
              Delete
            </button>
          {/if}
        </div>
      </li>
    {/each}
  </ul>
  {#if branches.comparison}
    <BranchComparison comparison={branches.comparison} />
  {/if}
</PanelBody>

<style>
li {
  display: grid;
  gap: 6px;
  padding: 12px 0 14px;
  border-bottom: 1px solid var(--line);
}
.row button {
  height: var(--small);
}
.tag {
  margin-left: 4px;
  padding: 1px 8px;
  border-radius: 6px;
  background: var(--hover);
  font-size: 12px;
  font-weight: 500;
  letter-spacing: 0;
}
</style>

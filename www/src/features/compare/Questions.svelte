<script lang="ts">
import type { CompareSubject } from '../../engine/core';
/** The buttons in the view Compare that each run a ready-made comparison. */
import { getPage } from '../../state/context';

let { subject }: { subject: CompareSubject } = $props();
const { compare } = getPage();
</script>

<ul aria-label="Questions">
  {#each compare.branches as { id, name } (id)}
    <li>
      <button class="quiet" onclick={() => compare.openBranch(id, compare.branch)}>
        How does the branch "{name}" differ?
      </button>
    </li>
  {/each}
  {#each subject.questions as { text, changes } (text)}
    <li><button class="quiet" onclick={() => compare.ask(changes)}>{text}</button></li>
  {/each}
</ul>

<style>
ul {
  display: grid;
  grid-template-columns: repeat(auto-fill, minmax(min(320px, 100%), 1fr));
  gap: 6px 8px;
  margin-bottom: 8px;
}
button {
  width: 100%;
  height: 100%;
  min-height: var(--target);
  text-align: left;
  white-space: normal;
  overflow-wrap: anywhere;
}
</style>

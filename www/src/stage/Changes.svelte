<script lang="ts">
import { getPage } from '../app/page.svelte';
import { changeText, leaderOf, serverNames } from '../drawing/membership';

/** A membership change, a handover or a shutdown in progress. A story tells these in its text. */
const { session, story } = getPage();
const leader = $derived(leaderOf(session.shown.nodes));
const lines = $derived.by(() => {
  const texts: string[] = [];
  const change = leader && changeText(leader.membership);
  if (change) texts.push(change);
  if (leader?.handingOverTo) {
    texts.push(`n${leader.id} hands over leadership to n${leader.handingOverTo}.`);
  }
  const shuttingDown = session.shown.nodes
    .filter((node) => node.shuttingDown)
    .map((node) => node.id);
  if (shuttingDown.length > 0) texts.push(`Shutting down: ${serverNames(shuttingDown)}.`);
  return texts;
});
</script>

<div class="changes" role="status" aria-label="Changes in progress">
  {#each story.isShown ? [] : lines as line (line)}
    <p>{line}</p>
  {/each}
</div>

<style>
.changes {
  position: absolute;
  top: 20px;
  left: calc(var(--left) + 24px);
  /* It ends before the first server, which stands in the middle. */
  max-width: min(300px, (100% - var(--left) - var(--right)) / 2 - 64px);
  font-size: 13px;
  color: var(--soft);
  pointer-events: none;
}
@media (max-width: 699px) {
  .changes {
    display: none;
  }
}
</style>

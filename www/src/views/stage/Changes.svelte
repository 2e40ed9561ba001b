<script lang="ts">
import { changeText, leaderOf, serverNames } from '../../drawing/membership';
/**
 * A note on the stage about a membership change, leadership transfer or shutdown in progress. A
 * story or a lesson tells these itself.
 */
import { getPage } from '../../state/context';

const { session, story, lessons } = getPage();
const leader = $derived(leaderOf(session.shown.nodes));
const text = $derived.by(() => {
  if (story.isShown || lessons.lesson) return '';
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
  return texts.join(' ');
});
</script>

<div class="changes" role="status" aria-label="Changes in progress">
  {#if text}
    <p data-tip={text}>{text}</p>
  {/if}
</div>

<style>
.changes {
  position: absolute;
  top: 9px;
  left: calc(var(--left) + 16px);
  /* The note ends before the first server, which stands in the middle. */
  max-width: min(420px, (100% - var(--left) - var(--right)) / 2 - 44px);
  font-size: 13px;
  color: var(--soft);
}
/* The text gets at most two lines, because cards and sites begin below them. */
p {
  display: -webkit-box;
  -webkit-box-orient: vertical;
  -webkit-line-clamp: 2;
  line-clamp: 2;
  overflow: hidden;
  line-height: 16px;
}
@media (max-width: 699px) {
  .changes {
    display: none;
  }
}
</style>

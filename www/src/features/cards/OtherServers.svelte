<script lang="ts">
import { formatBytes } from '../../drawing/format';
import type { NodeView, ProgressView } from '../../engine/core';
/**
 * The section Other servers of a server's card: how far each has replicated, and the links to and
 * from it.
 */
import { getPage } from '../../state/context';

let { node }: { node: NodeView } = $props();
const { session } = getPage();
const others = $derived(session.shown.nodes.filter((other) => other.id !== node.id));
const isCut = (from: number, to: number): boolean =>
  session.shown.cuts.some((cut) => cut.from === from && cut.to === to);

function progressText(progress: ProgressView | undefined): string {
  if (progress === undefined) return '';
  if (!progress.answered) return 'no answer yet';
  const { snapshot } = progress;
  if (snapshot) {
    return `receives a snapshot: ${formatBytes(snapshot.acknowledged)} of ${formatBytes(snapshot.total)}`;
  }
  const first = progress.matched + 1;
  const last = progress.next - 1;
  const range = last > first ? `${first} to ${last}` : last;
  const sending = progress.inflight === 0 ? '' : `, sending ${range}`;
  return `has ${progress.matched}${sending}${progress.departing ? ', is being removed' : ''}`;
}
</script>

<ul>
  {#each others as other (other.id)}
    <li>
      <div class="row">
        <b>n{other.id}</b>
        <span class="soft"
          >{progressText(node.progress.find((progress) => progress.node === other.id))}</span
        >
        <button
          class="link small push"
          aria-label="Link between n{node.id} and n{other.id}"
          onclick={() => session.select({ link: { from: node.id, to: other.id } })}
        >
          Delay and bandwidth
        </button>
      </div>
      <div class="ways">
        {#each [
          { from: node.id, to: other.id },
          { from: other.id, to: node.id },
        ] as way (way.from)}
          {const cut = $derived(isCut(way.from, way.to))}
          <span class={['small', { bad: cut }]}>
            n{way.from} to n{way.to}{cut ? ': cut' : ''}
          </span>
          <button
            class="quiet"
            aria-label="{cut ? 'Heal' : 'Cut'} n{way.from} to n{way.to}"
            onclick={() => session.actions.act({ do: cut ? 'mend' : 'cut', ...way })}
          >
            {cut ? 'Heal' : 'Cut'}
          </button>
        {/each}
      </div>
    </li>
  {/each}
</ul>
<p>
  <button
    class="quiet"
    disabled={session.shown.cuts.length === 0}
    onclick={() => session.actions.act({ do: 'heal' })}
  >
    Heal network
  </button>
</p>

<style>
li {
  padding: 10px 0;
  border-bottom: 1px solid var(--line);
}
li:first-child {
  padding-top: 0;
}
.ways {
  display: grid;
  grid-template-columns: auto auto 1fr auto;
  align-items: center;
  gap: 8px;
  margin-top: 6px;
}
.ways span:nth-of-type(2) {
  text-align: right;
}
.ways button {
  height: var(--small);
}
</style>

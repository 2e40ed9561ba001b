<script lang="ts">
/**
 * The card of a server in a trace of a user's own Raft: the state that it reports, and what it has
 * printed.
 */
import { untrack } from 'svelte';
import { formatTime, roleWithTerm } from '../../drawing/format';
import type { NodeView, PrintedView, TraceView } from '../../engine/core';
import { getPage } from '../../state/context';
import { REPLACED } from '../../state/session/replaced';
import Facts from '../../ui/Facts.svelte';
import PanelBody from '../../ui/PanelBody.svelte';
import PanelHeader from '../../views/PanelHeader.svelte';
import Log from './Log.svelte';

let { node, trace }: { node: NodeView; trace: TraceView } = $props();
const { session } = getPage();
const { shown } = session;

const name = $derived(shown.nameOf(node.id));
const detail = $derived(shown.details.find(({ id }) => id === node.id));
const reported = <T>(field: string, value: T): T | undefined =>
  trace.fields.includes(field) ? value : undefined;
const role = $derived(roleWithTerm(node, shown.time));

let printed: readonly PrintedView[] = $state.raw([]);
const id = $derived(node.id);
$effect(() => {
  void [id, shown.step];
  void untrack(() => session.queue.ask('printedBy', id)).then((answer) => {
    if (answer !== REPLACED) printed = answer;
  });
});
</script>

<PanelHeader title={name} about={node.status === 'up' ? (reported('role', role) ?? '') : role} />
<PanelBody label={name}>
  {#if node.status !== 'up'}
    <p class="soft">This is its state before the crash.</p>
  {/if}
  <Facts
    rows={[
      ['Term', reported('term', node.term)],
      ['Voted for', reported('vote', node.votedFor ? shown.nameOf(node.votedFor) : 'none')],
      ['Last entry', reported('log', node.last)],
      ['Committed', reported('commit', node.commit)],
      ['Applied', reported('apply', node.applied)],
      [
        'Match',
        node.progress
          .map((follower) => `${shown.nameOf(follower.node)}: ${follower.matched}`)
          .join(', '),
      ],
    ]}
  />
  {#if detail && node.last > 0}
    <h3>Log</h3>
    {#key id}
      <Log {node} {detail} />
    {/key}
  {/if}
  <h3>Printed</h3>
  {#each printed as { step, time, text } (step)}
    <div>
      <button class="link small num" onclick={() => session.playback.seek(time, step)}>
        {formatTime(time)}
      </button>
      <pre>{text}</pre>
    </div>
  {:else}
    <p class="soft">Nothing until this moment.</p>
  {/each}
</PanelBody>

<script lang="ts">
import {
  changeBlocker,
  changeText,
  leaderOf,
  type MemberKind,
  serverNames,
  withMemberKind,
} from '../../drawing/membership';
import type { NodeView } from '../../engine/core';
/**
 * The section Members of a server's card: the voters and learners that it knows, and buttons that
 * change them.
 */
import { getPage } from '../../state/context';
import Facts from '../../ui/Facts.svelte';

let { node }: { node: NodeView } = $props();
const page = getPage();
const { session } = page;

const leader = $derived(leaderOf(session.shown.nodes));
const membership = $derived(node.membership);
/**
 * The membership from which a change starts: the leader's, because this server's may be outdated.
 */
const latest = $derived(leader?.membership ?? membership);
const standing = $derived.by(() => {
  if (latest.voters.includes(node.id) || latest.outgoing.includes(node.id)) return 'voter';
  return latest.learners.includes(node.id) ? 'learner' : 'nonMember';
});
const blocker = $derived(
  latest.retired.includes(node.id)
    ? `n${node.id} was removed from the cluster. A number is never used again.`
    : changeBlocker(leader),
);
const CHANGES: { kind: MemberKind; name: string }[] = [
  { kind: 'voter', name: 'Make a voter' },
  { kind: 'learner', name: 'Make a learner' },
  { kind: 'nonMember', name: 'Remove' },
];
const alone = $derived(latest.voters.length === 1 && standing === 'voter');
const list = (ids: readonly number[] | null | undefined): string | undefined =>
  ids && ids.length > 0 ? serverNames(ids) : undefined;
</script>

<div class="row">
  {#each CHANGES as { kind, name } (kind)}
    <button
      class="quiet"
      data-make={kind}
      disabled={blocker !== undefined || standing === kind || (alone && kind !== 'voter')}
      onclick={() =>
        session.actions.act({ do: 'change_membership', ...withMemberKind(latest, node.id, kind) })}
    >
      {name}
    </button>
  {/each}
  <button class="quiet" onclick={() => page.commands.get('add-server').run(page)}>
    Add a server
  </button>
</div>
<p class="soft small">
  {blocker ??
    (alone
      ? 'A cluster needs at least one voter.'
      : 'The leader takes all steps of a change by itself.')}
</p>
{#if membership.voters.length === 0}
  <p>n{node.id} doesn't know the cluster's members yet.</p>
{/if}
<Facts
  rows={[
    ['Voters', serverNames(membership.voters)],
    ['Old voters, which must agree too', list(membership.outgoing)],
    ['Learners', list(membership.learners) ?? 'none'],
    ['Next voters', list(membership.nextVoters)],
    ['Votes on hold', list(membership.votesOnHold)],
    ['Removed', list(membership.retired)],
    ['Voted for', node.votedFor ? `n${node.votedFor} in term ${node.term}` : undefined],
    ['Incarnation', node.incarnation > 1 ? node.incarnation : undefined],
    [
      'Since',
      membership.index > 0
        ? `entry ${membership.index}${membership.committed ? '' : ', not known to be committed'}`
        : 'the start',
    ],
  ]}
/>
{#if changeText(membership)}
  <p data-change>{changeText(membership)}</p>
{/if}

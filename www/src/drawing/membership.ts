/** Describes the cluster's membership in words, and computes changes to it. */
import type { MembershipView, NodeView } from '../engine/core';

/** Lists servers as `n1, n2 and n3`, or returns `none`. */
export function serverNames(ids: readonly number[]): string {
  const names = ids.map((id) => `n${id}`);
  const last = names.pop();
  if (last === undefined) return 'none';
  return names.length > 0 ? `${names.join(', ')} and ${last}` : last;
}

/** Returns the running leader with the highest term. */
export function leaderOf(nodes: readonly NodeView[]): NodeView | undefined {
  const leading = nodes.filter((node) => node.status === 'up' && node.role === 'leader');
  return leading.reduce<NodeView | undefined>(
    (newest, node) => (newest === undefined || node.term > newest.term ? node : newest),
    undefined,
  );
}

/** Says what a membership change waits for; undefined if there is none. */
export function changeText(members: MembershipView): string | undefined {
  if (members.outgoing.length > 0) {
    return `Joint consensus: majorities of ${serverNames(members.outgoing)} and of ${serverNames(members.voters)} must both agree.`;
  }
  if (members.votesOnHold.length > 0) {
    return `${serverNames(members.votesOnHold)} may lack data: the vote is on hold until the server has caught up.`;
  }
  if (members.nextVoters) {
    const joining = members.nextVoters.filter((id) => !members.voters.includes(id));
    return `${serverNames(joining)} must catch up before the voters are ${serverNames(members.nextVoters)}.`;
  }
  if (!members.committed && members.index > 0) {
    return `The new members are not committed yet.`;
  }
  return undefined;
}

export type MemberKind = 'voter' | 'learner' | 'nonMember';

/** Returns the members after one server has changed its kind. */
export function withMemberKind(
  members: MembershipView,
  id: number,
  kind: MemberKind,
): { voters: number[]; learners: number[] } {
  const without = (ids: readonly number[]) => ids.filter((member) => member !== id);
  const voters = without(members.nextVoters ?? members.voters);
  const learners = without(members.learners).filter((member) => !voters.includes(member));
  if (kind === 'voter') voters.push(id);
  if (kind === 'learner') learners.push(id);
  return { voters: voters.sort((a, b) => a - b), learners: learners.sort((a, b) => a - b) };
}

/** Says why the members can't be changed now; undefined if they can. */
export function changeBlocker(leader: NodeView | undefined): string | undefined {
  if (leader === undefined)
    return 'There is no leader right now, and only a leader changes the members.';
  if (leader.membership.outgoing.length > 0) return 'Wait until the previous change is complete.';
  if (!leader.membership.committed && leader.membership.index > 0) {
    return 'Wait until the previous change is committed.';
  }
  if (leader.handingOverTo) return 'Wait until leadership is handed over.';
  return undefined;
}

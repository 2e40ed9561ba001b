/** Makes the leader drop entries that a stopped follower lacks, so that it needs a snapshot. */
import type { NodeView } from '../../engine/core';
import type { Session } from '../session/session.svelte';

/** How far the run advances between two looks at the leader, in microseconds. */
const LOOK_EVERY = 50_000;
const MAX_LOOKS = 100;

/** Returns the follower to leave behind: one that is down, or else the selected or the last one. */
function followerToStop({ shown }: Session): NodeView | undefined {
  const { leader, nodes, selectedNode } = shown;
  if (leader === undefined) return undefined;
  const { voters, learners } = leader.membership;
  const followers = nodes.filter(
    ({ id }) => id !== leader.id && [...voters, ...learners].includes(id),
  );
  const stopped = followers.filter(({ status }) => status !== 'up');
  // Two voters can't commit without each other.
  const candidates = stopped.length > 0 || voters.length < 3 ? stopped : followers;
  return candidates.find(({ id }) => id === selectedNode?.id) ?? candidates.at(-1);
}

/** Runs until the leader meets `isDone`, and returns it. Gives up after five simulated seconds. */
async function runUntil(
  { shown, playback }: Session,
  isDone: (leader: NodeView) => boolean,
): Promise<NodeView | undefined> {
  for (let look = 0; look < MAX_LOOKS; look += 1) {
    await playback.jump(LOOK_EVERY);
    if (shown.leader && isDone(shown.leader)) return shown.leader;
  }
  return undefined;
}

/** Commits one more entry, and has the leader take a snapshot. Returns the leader after that. */
async function writeAndSnapshot(session: Session, value: string): Promise<NodeView | undefined> {
  const { actions, shown } = session;
  const last = shown.leader?.last ?? 0;
  const command = `SET missed ${value}`;
  if (!(await actions.carryOut({ do: 'redis', client: 1, command }))) return undefined;
  const leader = await runUntil(session, ({ applied }) => applied > last);
  if (!leader || !(await actions.carryOut({ do: 'take_snapshot', node: leader.id })))
    return undefined;
  return runUntil(session, ({ snapshot }) => (snapshot?.index ?? 0) > last);
}

/** Stops a follower if none is down, and leaves it behind the leader's log. It is one undo. */
export function makeSnapshotNeeded(session: Session): Promise<void> {
  const { actions, feedback, shown } = session;
  return actions.group(async () => {
    const follower = followerToStop(session);
    if (follower === undefined) {
      feedback.notice = 'This needs a leader, and a follower that it can do without.';
      return;
    }
    const { id } = follower;
    if (follower.status === 'up' && !(await actions.carryOut({ do: 'crash', node: id }))) return;

    // The follower can have no later entry of the leader's log.
    const lacked = (shown.leader?.last ?? 0) + 1;
    let leader = await writeAndSnapshot(session, '1');
    // The log keeps `trailing_entries`, but never those that the previous snapshot covers.
    if (leader && leader.first <= lacked) leader = await writeAndSnapshot(session, '2');

    if (leader && leader.first > lacked)
      feedback.notice = `n${leader.id} has dropped entry ${lacked}, which n${id} lacks. Restart n${id}: it will need the snapshot.`;
    else
      feedback.notice ||= `No leader has committed a write and dropped it, so n${id} may need no snapshot.`;
  });
}

//! Checks that a majority has stored an entry when the leader commits it. The check reads each
//! server's own disk state and ignores what the leader was told.

use flotilla_raft::{Fit, Raft};
use flotilla_sim::World;
use flotilla_types::{Index, NodeId, Position, SmallSet};

/// Explains which voters have not stored the entry at `index`; `None` if a majority has. Servers
/// that are down and those with `corrupted` disks count as if they had: they may have stored it
/// when they said so.
pub(super) fn missing(
    world: &World,
    leader: NodeId,
    index: Index,
    corrupted: &SmallSet<NodeId>,
) -> Option<String> {
    let leader_raft = world.node(leader).replica()?.raft();
    let committed = Position::new(leader_raft.log().term_at(index)?, index);
    let has_stored = |node: NodeId| {
        let running = world.nodes().iter().find(|server| server.id() == node);
        let running = running.and_then(|server| world.member(server.id()));
        corrupted.contains(&node)
            || running.is_none_or(|replica| is_durable(replica.raft(), committed))
    };
    let stored_index = |node| if has_stored(node) { index } else { Index::ZERO };
    // A leader may propose a membership change in the same step in which it commits, so a majority
    // of the newest members or of those at `index` is enough.
    let memberships = [leader_raft.membership(), leader_raft.membership_at(index)];
    let has_quorum =
        |members: &flotilla_raft::Membership| members.quorum().committed(stored_index) >= index;
    if memberships.iter().any(|members| has_quorum(members)) {
        return None;
    }

    let voters = leader_raft.membership().all_voters();
    let lacking_voters: Vec<String> = voters
        .iter()
        .filter(|voter| !has_stored(**voter))
        .map(NodeId::to_string)
        .collect();
    Some(format!(
        "{leader} commits {}, which is not stored on {}: {} of {} voters",
        committed.in_words(),
        lacking_voters.join(", "),
        lacking_voters.len(),
        voters.len()
    ))
}

fn is_durable(raft: &Raft, entry: Position) -> bool {
    match raft.log().fit(entry) {
        _ if entry.index < raft.log().base().index => true,
        // After a restart, a server does not know yet what of its log would survive a power
        // failure. The check doesn't know either, so it takes the entry for stored.
        Fit::Matches => raft.durable_last() >= entry.index || raft.is_unsynced(),
        Fit::Missing | Fit::Conflict(_) | Fit::Unknown => false,
    }
}

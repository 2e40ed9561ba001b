//! Describes the last phase of a recovery, in which the restarted server catches up with the
//! leader. Its text changes as the run goes on.

use super::Recovery;
use crate::frame::node_views::stored_last;
use crate::model::RecoveryPhase;
use flotilla_raft::Standing;
use flotilla_replica::Replica;
use flotilla_sim::World;
use flotilla_storage::cases::Outcome;
use flotilla_types::Index;

/// Tells whether the server has rejoined, may vote, and has stored and committed entry `target`.
pub(super) fn is_done(replica: &Replica, target: Index) -> bool {
    let raft = replica.raft();
    let has_joined = raft.leader().is_some() || raft.commit() > target;
    let may_vote = !raft.is_vote_on_hold() && raft.membership_index() <= raft.commit();
    // The target is 0 if no other server ran at the start, but a leader always commits an entry.
    has_joined && may_vote && raft.commit().min(stored_last(raft)) >= target.max(Index(1))
}

pub(super) fn phase(world: &World, replica: &Replica, recovery: &Recovery) -> RecoveryPhase {
    let trusted = recovery.found.trusted == Some(true);
    let was_on_hold = recovery.found.outcome == Outcome::VoteOnHold && !trusted;

    // A server may not know that it was removed, so the leader's membership counts.
    let node = replica.id();
    let leader = world.leader().and_then(|id| world.node(id).replica());
    let standing = leader.unwrap_or(replica).raft().membership().standing(node);

    let (caption, text) = if world.member(node).is_none() {
        (
            format!("{node} runs with another cluster's id."),
            "It rejects every message of this cluster, so it can't catch up.".into(),
        )
    } else if leader.is_some() && standing == Standing::NonMember {
        (
            format!("{node} is not a member of the cluster."),
            "It gets no new entries, and has no vote.".into(),
        )
    } else if is_done(replica, recovery.target) {
        done(replica, was_on_hold && standing == Standing::Voter, trusted)
    } else {
        in_progress(world, replica)
    };
    RecoveryPhase {
        title: if was_on_hold {
            "Catch up and vote again"
        } else {
            "Catch up"
        }
        .into(),
        caption,
        table: Vec::new(),
        text: vec![text],
        rows: Vec::new(),
    }
}

/// Returns the caption and the text for a server that has caught up. `trusted` means that an
/// injected bug has used a snapshot without checking it.
fn done(replica: &Replica, was_on_hold: bool, trusted: bool) -> (String, String) {
    let node = replica.id();
    let commit = replica.raft().commit();
    let applied = replica.applied().index;
    match trusted {
        true if applied > commit => (
            format!("{node} stores the new entries and applies none of them."),
            format!(
                "Entry {commit} is committed, but {node} believes that it has applied {applied}. A read \
                 from {node} finds none of this cluster's writes."
            ),
        ),
        true => (
            format!("{node} takes part as if nothing had happened."),
            "Its vote counts, so it can help to elect a leader that lacks committed entries."
                .into(),
        ),
        false => {
            let vote = if was_on_hold {
                ", so its vote counts again"
            } else {
                ""
            };
            (
                format!("{node} has caught up{vote}."),
                format!("It has every committed entry up to {commit}."),
            )
        }
    }
}

/// Returns the caption and the text for a server that is still catching up.
fn in_progress(world: &World, replica: &Replica) -> (String, String) {
    let node = replica.id();
    let stored = stored_last(replica.raft());
    let leader = world.leader().and_then(|id| world.node(id).replica());
    let Some(leader) = leader else {
        let text = if replica.raft().is_vote_on_hold() {
            "Only a leader can send what it lacks, and its own vote can't help to elect one."
        } else {
            "Only a leader can send what it lacks."
        };
        return (format!("{node} waits for a leader."), text.into());
    };

    let from = leader.id();
    let last = leader.raft().log().last().index;
    let caption = match replica.raft().leader() {
        None => format!("{node} waits to hear from {from}."),
        Some(_) if stored < leader.raft().commit() => format!("{from} sends what {node} lacks."),
        Some(_) if replica.raft().is_vote_on_hold() => {
            format!("{node} waits for the entry that restores its vote.")
        }
        Some(_) => format!("{node} waits to learn what is committed."),
    };
    (
        caption,
        format!("{node} has stored {stored} of the {last} entries of {from}."),
    )
}

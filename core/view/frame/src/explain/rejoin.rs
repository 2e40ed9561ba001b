//! Captions for servers that may have lost data. Such a server returns as a new incarnation, whose
//! vote is on hold until it has caught up.

use super::{Explanation, count, detail, list, number, story};
use flotilla_types::{Address, Incarnation, Index, NodeId};

pub(super) const RULE: &str = "A vote belongs to one incarnation";
pub(super) const SOURCE: &str = "docs/how/snapshots.md";

/// Says why no leader can be elected, and what to do, in one wording for events and alerts.
pub(super) fn stuck(on_hold: &[NodeId], needed: u64) -> String {
    format!(
        "{} may have lost data, and fewer than {} are left. A new leader could lack committed writes. \
         Restore enough of their data directories, or start a new cluster.",
        list(on_hold),
        count(needed, "voter", "voters")
    )
}

pub(super) fn lost_data(node: NodeId, from: Address, former: Incarnation) -> Explanation {
    let other = from.node;
    let new = from.incarnation;
    story(
        "incarnation",
        format!("{node} puts {other}'s vote on hold until {other} has caught up."),
        Some(format!(
            "{other}'s disk may lack data of this cluster, so {other} has renewed its identity, from incarnation \
             {former} to {new}. Until it has caught up, {node} counts neither its votes nor its stored \
             entries."
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn refused(node: NodeId, from: Address, known: Incarnation) -> Explanation {
    detail(
        "incarnation",
        format!(
            "{node} rejects a message from {}: it is from an earlier incarnation.",
            from.node
        ),
        Some(format!(
            "The message is from incarnation {}, and {} is now incarnation {known}.",
            from.incarnation, from.node
        )),
    )
    .by(RULE, SOURCE)
}

/// Explains that a follower's log ends at `last`, although it had acknowledged entry `matched`.
pub(super) fn denied(node: NodeId, follower: NodeId, matched: Index, last: Index) -> Explanation {
    story(
        "denied",
        format!("{node} no longer counts on {follower}: it has lost stored entries."),
        Some(format!(
            "{follower} had stored entry {matched}, and now its log ends at entry {last}."
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn too_many(node: NodeId, on_hold: &[NodeId], needed: u64) -> Explanation {
    story(
        "votes-on-hold",
        format!(
            "{node} can't be elected: {} votes are on hold.",
            number(on_hold.len() as u64)
        ),
        Some(stuck(on_hold, needed)),
    )
    .by("Stop rather than lose writes", SOURCE)
}

pub(super) fn restored(address: Address, matched: Index, last: Index) -> Explanation {
    let server = address.node;
    let progress = if matched < last {
        "is close enough to the leader"
    } else {
        "has caught up"
    };
    story(
        "vote-restored",
        format!("{server} {progress}, so its vote counts again."),
        Some(format!(
            "It has stored entry {matched}, and the leader's log ends at entry {last}. The vote now \
             belongs to incarnation {}.",
            address.incarnation
        )),
    )
    .by("A vote returns after catching up", SOURCE)
}

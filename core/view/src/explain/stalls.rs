//! Captions for a leader that gives up leadership because work has stalled. Release 0.4.0 did so
//! only for a stalled disk, which `probed` and `stalled` explain.

use super::{Explanation, ms, span, story};
use flotilla_replica::Work;
use flotilla_types::{Duration, Index, NodeId};

const RULE: &str = "A leader whose disk hangs hands over";
const SOURCE: &str = "docs/how/partition.md";

const BY_PROGRESS: &str = "A leader without progress makes way";

pub(super) fn makes_way(node: NodeId, work: Work, waited: Duration) -> Explanation {
    story(
        "makes-way",
        format!(
            "{node} makes way: its work has made no progress for {}.",
            span(waited)
        ),
        Some(format!(
            "It waits for {work}. The other voters answer and store, and they are a majority."
        )),
    )
    .by(BY_PROGRESS, SOURCE)
}

pub(super) fn makes_way_for(node: NodeId, follower: NodeId, waited: Duration) -> Explanation {
    story(
        "makes-way",
        format!("{node} hands over: {follower} has made no progress for {}.", span(waited)),
        Some(format!(
            "{follower} answers and stores, so the fault may be {node}'s. If the next leader doesn't help, it stays."
        )),
    )
    .by(BY_PROGRESS, SOURCE)
}

pub(super) fn stepped_down(node: NodeId, abstains_for: Duration) -> Explanation {
    story(
        "stepped-down",
        format!("{node} steps down, because no follower could take over."),
        Some(format!(
            "It starts no election for {}, but it still votes. Then it tries again, because its log may be the only one that can win.",
            span(abstains_for)
        )),
    )
    .by(BY_PROGRESS, SOURCE)
}

pub(super) fn probed(node: NodeId, index: Index, waited: Duration) -> Explanation {
    story(
        "disk",
        format!("{node} adds entry {index} to see how fast the other disks are."),
        Some(format!(
            "Its own disk has stored no entry for {}. If all disks are that slow, another leader would not help.",
            span(waited)
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn stalled(node: NodeId, index: Index, own: Duration, others: Duration) -> Explanation {
    story(
        "disk",
        format!("{node} will hand over leadership: its disk is much slower than the others."),
        Some(format!(
            "A majority has stored entry {index} within {}. {node} has waited {} for one write.",
            ms(others.as_micros()),
            span(own)
        )),
    )
    .by(RULE, SOURCE)
}

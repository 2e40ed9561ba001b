//! Captions for a leader that gives up leadership because work has stalled.

use super::{Explanation, span, story};
use flotilla_replica::Work;
use flotilla_types::{Duration, NodeId};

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

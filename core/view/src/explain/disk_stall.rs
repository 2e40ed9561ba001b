//! What a leader does about its stalled disk, in words.

use super::{Explanation, ms, span, story};
use flotilla_types::{Duration, Index, NodeId};

const RULE: &str = "A leader whose disk hangs hands over";
const SOURCE: &str = "docs/raft.md";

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

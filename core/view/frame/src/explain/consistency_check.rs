//! Captions for the events in which servers compare digests of their caches, to detect that one has
//! diverged.

use super::{Explanation, detail, list, span, story};
use flotilla_replica::ComparisonReason;
use flotilla_types::{Index, NodeId};

fn by_rule(explanation: Explanation) -> Explanation {
    explanation.by(
        "Servers compare digests of their contents at the same entry.",
        "docs/operate/troubleshooting.md",
    )
}

pub(super) fn began(node: NodeId, why: ComparisonReason) -> Explanation {
    let reason = match why {
        ComparisonReason::EntriesApplied { pause } => {
            format!(
                "Entries were applied since the last comparison, and {} have passed.",
                span(pause)
            )
        }
        ComparisonReason::SnapshotRestored => {
            "A server's cache came from a snapshot, and has not been compared since.".into()
        }
    };
    let caption = format!("{node} proposes an entry at which all servers compare their contents.");
    by_rule(detail("comparison-began", caption, Some(reason)))
}

pub(super) fn read(node: NodeId, index: Index) -> Explanation {
    by_rule(detail(
        "contents-read",
        format!("{node} has the digest of its contents at entry {index}."),
        Some("The leader gets it with the next status.".into()),
    ))
}

pub(super) fn given_up(node: NodeId, index: Index) -> Explanation {
    by_rule(detail(
        "comparison-given-up",
        format!("{node} stops reading its contents at entry {index}."),
        Some("Writes have replaced so many values that keeping the old ones would need too much memory.".into()),
    ))
}

pub(super) fn agree(node: NodeId, index: Index, servers: &[NodeId]) -> Explanation {
    by_rule(detail(
        "contents-agree",
        format!("{node} finds that the servers had equal contents at entry {index}."),
        Some(format!(
            "{} have the same digest, and they are a majority.",
            list(servers)
        )),
    ))
}

pub(super) fn differ(node: NodeId, server: NodeId, index: Index) -> Explanation {
    by_rule(story(
        "contents-differ",
        format!("{node} finds that {server} had other contents at entry {index}."),
        Some(format!(
            "{server}'s digest of all keys and values is not that of a majority."
        )),
    ))
}

fn by_confirmation(explanation: Explanation) -> Explanation {
    explanation.by(
        "A follower answers from its own cache only once its history has matched the leader's.",
        "docs/reference/recovery.md",
    )
}

pub(super) fn confirmed(node: NodeId, leader: NodeId, index: Index) -> Explanation {
    by_confirmation(detail(
        "history-confirmed",
        format!("{node} may answer from its own cache again."),
        Some(format!(
            "{leader} has shown that it has the same entries up to {index}."
        )),
    ))
}

pub(super) fn refuted(node: NodeId, follower: NodeId, index: Index) -> Explanation {
    by_confirmation(story(
        "history-refuted",
        format!("{node} tells {follower} that their histories differ."),
        Some(format!(
            "{follower} has applied entries up to {index}, and {node} lacks some of them."
        )),
    ))
}

fn by_one_history(explanation: Explanation) -> Explanation {
    explanation.by(
        "A server never mixes two histories, and keeps what it has committed.",
        "docs/reference/recovery.md",
    )
}

pub(super) fn term_reused(node: NodeId, leader: NodeId, index: Index) -> Explanation {
    by_one_history(story(
        "term-reused",
        format!("{node} finds that {leader} has another entry {index}, from the same term."),
        Some(format!(
            "Servers that lost their data have used that term again. {node} doesn't know its own \
             entry to be committed, so {leader} may replace it."
        )),
    ))
}

pub(super) fn quarantined(node: NodeId, commit: Index) -> Explanation {
    by_one_history(story(
        "history-quarantined",
        format!("{node} keeps its old files under other names, and follows the snapshot."),
        Some(format!(
            "The snapshot is too many terms ahead to show whether it has {node}'s entries up to \
             {commit}."
        )),
    ))
}

pub(super) fn conflict_reported(node: NodeId, server: NodeId, index: Index) -> Explanation {
    by_one_history(detail(
        "conflict-reported",
        format!("{node} learns why {server} has stopped."),
        Some(format!(
            "{server} has committed an entry {index} that its leader lacks."
        )),
    ))
}

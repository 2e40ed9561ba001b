//! Captions for the check after a start. A server's disk may be an old copy, so the server first
//! asks the other servers what they have.

use super::{Explanation, detail, ends, entry, list, span, story, trace};
use flotilla_raft::{LogReport, Raft, ReportedEntry};
use flotilla_types::{Duration, NodeId, Position, Term};

pub(super) const RULE: &str = "A server that starts doubts its disk";
pub(super) const SOURCE: &str = "docs/design/README.md";

/// Says what a server has reported, without a period: `n1 has reported that its log ends at …`.
pub(super) fn reported(reported: ReportedEntry) -> String {
    let by = reported.by;
    if reported.is_committed {
        format!("{by} has reported {} as committed", entry(reported.entry))
    } else {
        format!("{by} has reported that its log {}", ends(reported.entry))
    }
}

/// Says what a server waits for, or `None` if it trusts its disk.
pub(crate) fn state(node: NodeId, raft: &Raft) -> Option<String> {
    if raft.awaits_reports() {
        return Some(format!(
            "{node} has started, and its disk may be an old copy. It neither votes nor accepts \
             entries until the other servers have reported what they have, or its wait is over."
        ));
    }
    let ahead = reported(raft.report_ahead()?);
    Some(format!(
        "{ahead}. {node} lacks that entry, and supports no candidate that lacks it too."
    ))
}

pub(super) fn began(node: NodeId, asked: &[NodeId], wait: Duration) -> Explanation {
    story(
        "start-check",
        format!("{node} asks the other servers what they have: its disk may be old."),
        Some(format!(
            "An old copy of a disk looks complete. So {node} waits up to {} for {}. Until then, it \
             neither votes nor accepts entries.",
            span(wait),
            list(asked)
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn report(node: NodeId, from: NodeId, report: &LogReport) -> Explanation {
    let committed = match report.committed {
        Position::ZERO => "It knows of no committed entry.".into(),
        committed => format!("It knows that entry {} is committed.", committed.index),
    };
    detail(
        "log-reported",
        format!("{node} learns that {from}'s log {}.", ends(report.last)),
        Some(format!("{from} is in term {}. {committed}", report.term)),
    )
    .by(RULE, SOURCE)
}

pub(super) fn ignored(node: NodeId, from: NodeId) -> Explanation {
    trace(
        "ignored-at-start",
        format!("{node} ignores a message from {from}: it still waits for reports."),
        Some(format!(
            "{node} has just started, and not all servers have told it what they have."
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn collected(
    node: NodeId,
    silent: &[NodeId],
    term: Term,
    behind: Option<ReportedEntry>,
) -> Explanation {
    let caption = match behind {
        Some(ReportedEntry { by, entry, .. }) => format!(
            "{node} knows that it is behind: it lacks {by}'s entry {}.",
            entry.index
        ),
        None if silent.is_empty() => format!("{node} has all reports, and takes part again."),
        None => format!("{node} stops waiting for reports, and takes part again."),
    };

    let mut reason = Vec::new();
    if !silent.is_empty() {
        reason.push(format!("{} did not answer in time.", list(silent)));
    }
    reason.extend(behind.map(|behind| {
        let reported = reported(behind);
        format!("{reported}. {node} supports no candidate that is behind that.")
    }));
    if term > Term(0) {
        reason.push(format!(
            "{node} casts no new vote in term {term}, because it may have forgotten one."
        ));
    }
    let reason = (!reason.is_empty()).then(|| reason.join(" "));
    story("reports-collected", caption, reason).by(RULE, SOURCE)
}

pub(super) fn withheld(node: NodeId, last: Position, ahead: ReportedEntry) -> Explanation {
    detail(
        "election-withheld",
        format!(
            "{node} starts no election: it lacks {}'s entry {}.",
            ahead.by, ahead.entry.index
        ),
        Some(format!(
            "{}, and {node}'s log {}. As leader, it could lack a committed write.",
            reported(ahead),
            ends(last)
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn expired(node: NodeId, last: Position, ahead: ReportedEntry) -> Explanation {
    story(
        "report-expired",
        format!(
            "{node} gives up on {}'s entry {}.",
            ahead.by, ahead.entry.index
        ),
        Some(format!(
            "{}, and {node}'s log {}. No server with that entry was elected in time. If it was \
             committed, it may now be lost.",
            reported(ahead),
            ends(last)
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn contradicted(node: NodeId, by: NodeId, committed: Position) -> Explanation {
    detail(
        "report-contradicts",
        format!("{node} ignores {by}'s report: they have different histories."),
        Some(format!(
            "{by} has committed {}, which can't be in one log with what {node} has committed.",
            entry(committed)
        )),
    )
    .by(RULE, SOURCE)
}

pub(super) fn ended(node: NodeId, last: Position) -> Explanation {
    story(
        "start-check-ended",
        format!("{node} votes by its own log again: no report holds it back."),
        Some(format!(
            "Its log {}. A report holds a server back until it has caught up. One about an \
             uncommitted entry also expires.",
            ends(last)
        )),
    )
    .by(RULE, SOURCE)
}

//! Describes a server's latest start for its card. Whatever the steps of a recovery say too is
//! quoted from their phases, so that the two can't disagree.

use super::{Recovery, catch_up};
use crate::explain::{recovery, sentence};
use crate::model::{RecoveryStepView, StartView};
use flotilla_sim::{Failure, Node, Status, World};
use flotilla_storage::Finding;
use flotilla_storage::cases::Outcome;
use flotilla_types::NodeId;

const TRUSTED: &str = "trusted its snapshot";

/// Describes the server's latest start. `recovery` is that of this start, unless it was ordinary.
pub fn of(world: &World, node: &Node, recovery: Option<&Recovery>, hides_bug: bool) -> StartView {
    let id = node.id();
    let Some(start) = node.last_start() else {
        return if world.recording().is_some() {
            told(
                "not recorded",
                format!("The recording has no start of {id}."),
                "",
            )
        } else {
            told("not started", format!("{id} has not started yet."), "")
        };
    };

    // A server that has restarted by itself also keeps the findings of its start before.
    let is_last = |finding: &Finding| matches!(finding, Finding::Ready { .. });
    let mut starts = node.recovery().split_inclusive(is_last);
    let findings = starts.next_back().unwrap_or_default();

    let is_trusted = start.trusted.is_some();
    let mut view = match (recovery, &start.error) {
        _ if is_trusted && hides_bug => told("started", format!("{id} started from its disk."), ""),
        (Some(recovery), _) => of_recovery(world, node, recovery),
        (None, Some(_)) => told("start refused", format!("{id} did not start."), ""),
        (None, None) if is_trusted => told(
            TRUSTED,
            format!("{id} trusted its snapshot without a check."),
            "This is the injected bug.",
        ),
        (None, None) => of_ordinary_start(id, findings),
    };

    match node.status() {
        Status::Up(_) | Status::Observed => {}
        Status::Failed(Failure::Start(error)) => view.now = Some(sentence(error)),
        Status::Failed(failure) => view.now = Some(format!("{id} has stopped since: {failure}.")),
        Status::Down => view.now = Some(format!("{id} is down.")),
    }
    view.findings = Vec::from_iter(findings.iter().map(|finding| finding_view(id, finding)));
    view
}

fn told(summary: &str, headline: String, text: impl Into<String>) -> StartView {
    StartView {
        summary: summary.into(),
        headline,
        text: text.into(),
        now: None,
        findings: Vec::new(),
    }
}

/// Says what the server has checked, and what no check of its own disk can show.
fn of_ordinary_start(id: NodeId, findings: &[Finding]) -> StartView {
    match findings {
        [.., Finding::Ready { last, .. }] if !findings.contains(&Finding::NeverRan) => told(
            "found no damage",
            format!("{id} found no damage at its last start."),
            format!(
                "The files that it read were its own, their checksums were right, and its log had \
                 no gap up to entry {last}. But an old copy of a disk passes these checks too. \
                 Only the other servers can notice that later entries are missing."
            ),
        ),
        _ => told(
            "first start",
            format!("{id} started with an empty disk."),
            "Crash it and restart it to see what it checks.",
        ),
    }
}

fn of_recovery(world: &World, node: &Node, recovery: &Recovery) -> StartView {
    let found = &recovery.found;
    let [_, compare, decide] = &found.phases;
    let replica = node.replica();
    let summary = match found.outcome {
        Outcome::Refused => "start refused",
        _ if found.trusted == Some(true) => TRUSTED,
        _ if replica.is_some_and(|replica| replica.raft().is_vote_on_hold()) => "vote on hold",
        Outcome::VoteOnHold => "may have lost data",
        Outcome::SetAside => "set files aside",
        Outcome::Repaired | Outcome::Used => "repaired",
    };

    // If the server has chosen among its data, the decision's first paragraph says how.
    let decided = if found.trusted == Some(true) || found.outcome == Outcome::Refused {
        &decide.caption
    } else {
        &decide.text[0]
    };
    let catch_up = replica.map(|replica| catch_up::phase(world, replica, recovery));
    StartView {
        now: catch_up.map(|phase| format!("{} {}", phase.caption, phase.text.join(" "))),
        ..told(summary, compare.caption.clone(), decided)
    }
}

fn finding_view(id: NodeId, finding: &Finding) -> RecoveryStepView {
    let explanation = recovery::explain(id, finding);
    RecoveryStepView {
        kind: explanation.kind.into(),
        caption: explanation.caption,
        reason: explanation.reason,
        rule: explanation.rule,
        outcome: finding.case().outcome().to_string(),
    }
}

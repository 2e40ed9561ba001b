//! Captions for lease reads, which a leader answers without asking a majority, and for jumps of a
//! server's clock.

use super::{Explanation, detail, dissertation, ms, span, story};
use flotilla_raft::{ClockJump, LeaseRefusal};
use flotilla_types::{Duration, Index, NodeId};

const RULE: &str = "Leases depend on clocks";

pub(super) fn read(node: NodeId, index: Index, left: Duration) -> Explanation {
    detail(
        "lease-read",
        format!(
            "{node} answers a read alone: its lease lasts another {}.",
            span(left)
        ),
        Some(format!(
            "Until then, no other leader can be elected. The answer needs a cache that has applied \
             entry {index}."
        )),
    )
    .by(RULE, &dissertation("6.4.1"))
}

pub(super) fn refused(node: NodeId, why: &LeaseRefusal) -> Explanation {
    let (because, reason) = match why {
        LeaseRefusal::SwitchedOff => (
            "leases are switched off".into(),
            "Leases need check-quorum, which is off.".into(),
        ),
        LeaseRefusal::NotHeld => (
            "it has no lease yet".into(),
            "A lease begins when a majority has answered the leader.".into(),
        ),
        LeaseRefusal::Expired { since } => (
            "its lease has ended".into(),
            format!("The lease ended when {node}'s clock showed {since}."),
        ),
        LeaseRefusal::GivenUp => (
            "it has given up its lease".into(),
            "It gave up its lease when it asked another server to start an election.".into(),
        ),
        LeaseRefusal::NothingCommittedInTerm { term } => (
            format!("it has committed nothing in term {term}"),
            "Before that, it can't know which entries are committed.".into(),
        ),
    };
    story(
        "lease-refused",
        format!("{node} asks a majority before it answers: {because}."),
        Some(reason),
    )
    .by(RULE, &dissertation("6.4.1"))
}

pub(super) fn jumped(node: NodeId, jump: ClockJump) -> Explanation {
    let (caption, reason) = match jump {
        ClockJump::Back { by } => (
            format!(
                "{node} restarts its timers: its clock has jumped back by {}.",
                span(by)
            ),
            format!(
                "It went back by {}. It has no lease now, and votes for no other server for one \
                 election timeout.",
                ms(by.as_micros())
            ),
        ),
        ClockJump::Forward { late } => (
            format!(
                "{node} postpones its timers: it woke up {} late.",
                span(late)
            ),
            format!(
                "Its clock jumped ahead by {}, or the server was paused. It has no lease now.",
                ms(late.as_micros())
            ),
        ),
    };
    story("clock-jumped", caption, Some(reason)).by(RULE, &dissertation("6.4.1"))
}

pub(super) fn continued(node: NodeId, skipped: Duration, sticks_for: Duration) -> Explanation {
    let vote = match sticks_for {
        Duration::ZERO => {
            "It has run long enough since it last heard from a leader, so it may vote.".into()
        }
        _ => format!(
            "It votes for no other server until it has run for another {}.",
            ms(sticks_for.as_micros())
        ),
    };
    detail(
        "clock-jumped",
        format!(
            "{node} continues its timers, without counting the last {}.",
            span(skipped)
        ),
        Some(format!(
            "Only the time for which it has certainly run counts. {vote}"
        )),
    )
    .by(RULE, &dissertation("6.4.1"))
}

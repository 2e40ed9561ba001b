//! Which rule decided an event, for which reason, and with which numbers.
//!
//! `reasons.rs` lists the reasons of each rule, `events.rs` finds the one behind an event of Raft,
//! and `quote.rs` finds its lines in the source. `evidence.rs` has what the server compared.
//! `recovery_rules.rs` has the reason and the comparison for the rules of recovery, and
//! `lost_commits.rs` for a server that stops.

mod events;
pub mod evidence;
mod lost_commits;
mod quote;
mod reasons;
pub(crate) mod recovery_rules;
#[cfg(test)]
mod tests;

pub use quote::quote_rule;

use crate::model::DecisionView;
use events::Server;
use flotilla_replica::{BugEffect, Event, OperatorRefusal, StartError};
use flotilla_sim::{Place, SimEventKind, Step, World};
use flotilla_storage::cases::Case;
use flotilla_types::{InjectedBug, NodeId};
use reasons::Reason;

/// The rule's name for a finding that is shown as its row in the table of recovery's cases.
pub const RECOVERY: &str = "recovery";

/// Returns the decision behind event `at` of a step. `world` is the state after that step.
pub fn of(world: &World, step: &Step, at: usize) -> Option<DecisionView> {
    let direct = of_event(world, step, at)?;
    // After an injected bug or a custom rule has decided, a server emits the usual events, as if
    // Raft's rule had. So such an earlier decision of the same rule is the real cause.
    let earlier = (0..at).rev().filter_map(|at| of_event(world, step, at));
    let mut same_rule = earlier.filter(|decision| decision.rule == direct.rule);
    let cause = same_rule
        .next()
        .filter(|decision| !decision.is_by_raft() && direct.is_by_raft());
    Some(cause.unwrap_or(direct))
}

/// Like `of`, but ignores the earlier events of the step.
pub fn of_event(world: &World, step: &Step, at: usize) -> Option<DecisionView> {
    if let Some(compared) = recovery_rules::of_event(world, step, at) {
        return Some(compared.decision);
    }

    let event = step.events.get(at)?;
    let Place::Node(id) = event.place else {
        return None;
    };
    let node = world.node(id);
    let server = || {
        Some(Server {
            id,
            raft: node.replica()?.raft(),
            now: node.clock().at(step.time),
            mutants: &world.scenario().mutants,
            next: step.events.get(at + 1).and_then(|next| match &next.kind {
                SimEventKind::Replica(Event::Raft(next)) => Some(next),
                _ => None,
            }),
        })
    };

    match &event.kind {
        SimEventKind::Replica(Event::Raft(event)) => server()?.decision(event),
        SimEventKind::Replica(Event::CommittedConflict { error }) => {
            Some(lost_commits::compared(id, error).decision)
        }
        SimEventKind::Replica(Event::OperatorRefused {
            why: OperatorRefusal::Change(why),
        }) => server()?.change_refused(why),
        SimEventKind::Replica(Event::InjectedBug {
            bug,
            effect: BugEffect::AppliedUncommitted { index },
        }) => {
            let numbers = format!("entry {index} is not committed");
            Some(Reason::NoMajority.with(numbers).ignored_by(*bug))
        }
        SimEventKind::Replica(Event::InjectedBug {
            bug,
            effect: BugEffect::LostDataIgnored,
        }) => {
            let numbers = format!("{id} has lost data, but keeps its incarnation");
            Some(Reason::VoteOnHold.with(numbers).ignored_by(*bug))
        }
        SimEventKind::Replica(Event::Recovery(finding)) => {
            Some(of_case(finding.case(), String::new()))
        }
        SimEventKind::StartFailed {
            error: StartError::Recovery(error),
        } => Some(of_case(error.case(), String::new())),
        _ => None,
    }
}

/// Returns a decision that points to a row in the table of recovery's cases.
pub(crate) fn of_case(case: Case, numbers: String) -> DecisionView {
    DecisionView {
        rule: RECOVERY.into(),
        reason: format!("{case:?}"),
        numbers,
        bug: None,
        is_ignored: false,
        remark: None,
    }
}

/// Says how many of the voters agree: `2 of 3`.
fn share(agreeing: &[NodeId], voters: &[NodeId]) -> String {
    let count = voters
        .iter()
        .filter(|voter| agreeing.contains(voter))
        .count();
    format!("{count} of {}", voters.len())
}

impl DecisionView {
    pub(crate) fn ignored_by(mut self, bug: InjectedBug) -> DecisionView {
        self.bug = Some(bug.name().into());
        self.is_ignored = true;
        self
    }

    fn remark_if(mut self, applies: bool, remark: &str) -> DecisionView {
        if applies && self.remark.is_none() {
            self.remark = Some(remark.into());
        }
        self
    }

    /// Tells whether the rule itself decided, and no injected bug or custom rule.
    fn is_by_raft(&self) -> bool {
        !self.is_ignored && !self.reason.is_empty()
    }
}

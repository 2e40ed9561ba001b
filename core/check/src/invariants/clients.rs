//! Checks the answers that clients get: reads are fresh, acknowledged writes are committed, one
//! order explains all, and Redis commands get the right replies.

use super::{Checker, Failures, MAX_VIOLATIONS};
use crate::applications::ScenarioApplications;
use crate::invariant_list::Check;
use crate::linearizability::{Contradiction, Sent};
use flotilla_cache::Answer;
use flotilla_replica::{ClientId, Outcome, Response};
use flotilla_sim::{
    Address, Answered, OperationResult, Payload, Place, ReadPath, SimEventKind, Step, World,
};
use flotilla_types::{Index, Instant, NodeId};
use std::sync::Arc;

impl Checker {
    /// Ends an operation, and returns the index that was acknowledged before it was invoked.
    pub(super) fn end_operation(&mut self, operation: (ClientId, Instant)) -> Index {
        let Some((acknowledged_before, open)) = self.invoked.get(&operation).copied() else {
            return Index::ZERO;
        };
        if open > 1 {
            self.invoked
                .insert(operation, (acknowledged_before, open - 1));
        } else {
            self.invoked.remove(&operation);
        }
        acknowledged_before
    }

    /// Checks that a read is fresh, or that an acknowledged write is committed.
    /// `acknowledged_before` is the highest index that was acknowledged before the operation began.
    pub(super) fn on_answered(
        &mut self,
        client: ClientId,
        acknowledged_before: Index,
        answered: &Answered,
        failures: &mut Failures,
    ) {
        if let Some(index) = read_at(answered) {
            if acknowledged_before > Index::ZERO {
                self.count(Check::FreshReads);
            }
            if index < acknowledged_before {
                let seen = format!(
                    "{client} reads the state at index {index}, but index {acknowledged_before} was acknowledged \
                     before the read began"
                );
                failures.push((Check::FreshReads, Vec::new(), seen));
            }
        }

        // Record an acknowledged write. For a repeated batch, `index` is that of the repetition,
        // which must be committed too.
        let is_write = answered.operation.read().is_none();
        if let OperationResult::Applied { index, answer } = &answered.result
            && (answer.version().is_some()
                || matches!(answer, Answer::Batch(_))
                || (matches!(answer, Answer::Reply(_)) && is_write))
        {
            self.on_acknowledged(Index(*index), failures);
            self.acknowledged = self.acknowledged.max(Index(*index));
        }
    }

    /// Adds an answer to the history, and checks that it still has a linearization.
    pub(super) fn check_linearizable(
        &mut self,
        step: &Step,
        answered: (ClientId, &Arc<Answered>, Sent),
        failures: &mut Failures,
    ) {
        let environment = self.expiry_bounds.environment();
        let contradiction = self.history.end(step.time, answered, environment);
        self.note_contradiction(step, contradiction, failures);
    }

    pub(super) fn note_contradiction(
        &mut self,
        step: &Step,
        contradiction: Option<Contradiction>,
        failures: &mut Failures,
    ) {
        if let Some(contradiction) = contradiction {
            let seen = format!("no order explains these answers: {contradiction}");
            failures.push((Check::Linearizable, Vec::new(), seen));
            if self.violations.len() + failures.len() <= MAX_VIOLATIONS {
                self.contradictions.push_back((step.number, contradiction));
            }
        }
    }

    pub(super) fn compare_replies(&mut self, world: &World, step: &Step, failures: &mut Failures) {
        let compared = self.replies.observe(world, step, self.history.record());
        self.comparisons[Check::RepliesAreRight.index()] += compared.count;
        let Some(mut contradiction) = compared.contradiction else {
            let seen = self.applications.observe(step);
            return failures.extend(seen.map(|seen| (Check::RepliesAreRight, Vec::new(), seen)));
        };
        // The checks of applications would report the same fault again.
        self.applications = ScenarioApplications::ended();
        failures.push((
            Check::RepliesAreRight,
            Vec::new(),
            contradiction.why.clone(),
        ));
        if let Some(wrong) = contradiction.calls.last() {
            self.history.set_contradicted(wrong);
        }
        if self.wrong_replies.len() < MAX_VIOLATIONS {
            contradiction.calls.sort_by_key(|call| call.began);
            self.wrong_replies.push_back((step.number, contradiction));
        }
    }

    fn on_acknowledged(&mut self, index: Index, failures: &mut Failures) {
        self.count(Check::AcknowledgedIsCommitted);
        if index > self.newest_commit {
            let seen =
                format!("a write at index {index} is acknowledged, but no server has committed it");
            failures.push((Check::AcknowledgedIsCommitted, Vec::new(), seen));
        }
    }
}

/// The server whose answer arrived at a client in this step, and the step in which it was sent.
pub(super) fn answer(step: &Step) -> Option<(NodeId, u64)> {
    let mut events = step.events.iter();
    events.find_map(|event| match (&event.place, &event.kind) {
        (
            Place::Client(_),
            SimEventKind::Delivered {
                from: Address::Node(node),
                sent_step,
                ..
            },
        ) => Some((*node, *sent_step)),
        _ => None,
    })
}

/// What a server has answered in this step for the entry at `index`.
pub(crate) fn sent_answer<'w>(world: &'w World, step: &Step, index: Index) -> Option<&'w Answer> {
    step.events.iter().find_map(|event| {
        let SimEventKind::Sent { message, .. } = event.kind else {
            return None;
        };
        match &world.network().get(message)?.payload {
            Payload::Response(Response {
                outcome: Outcome::Applied { index: of, answer },
                ..
            }) if *of == index => Some(answer),
            _ => None,
        }
    })
}

/// The index of the state that a linearizable read saw.
pub(crate) fn read_at(answered: &Answered) -> Option<Index> {
    let (_, path) = answered.operation.read()?;
    match answered.result {
        _ if path == ReadPath::Stale => None,
        OperationResult::Applied { index, .. } | OperationResult::Listed { index, .. } => {
            Some(Index(index))
        }
        OperationResult::Refused(_) | OperationResult::GivenUp { .. } => None,
    }
}

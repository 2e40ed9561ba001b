//! Judges one run in which custom rules replace Raft's.

use super::Counterexample;
use crate::{Checker, Violation};
use flotilla_raft::{Event as RaftEvent, RuleAnswer, RuleDecision, RuleQuestion};
use flotilla_replica::Event;
use flotilla_sim::{Observer, Place, Scenario, SimEventKind, Step, World};
use flotilla_types::{Duration, Index, Instant, NodeId};
use std::sync::Arc;

/// After the last action, the cluster has this long to commit everything: about 20 election
/// timeouts.
const PROGRESS_TIMEOUT: Duration = Duration::secs(5);
/// The most steps of a run. A leader repeats a rejected append at once, so a rule that always
/// rejects makes ever more messages.
const MAX_STEPS: u64 = 15_000;

/// What went wrong in a run with custom rules.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RuleFailure {
    CheckFailed(Violation),
    /// The rule demands what no server can do. The decision says what.
    Impossible,
    /// The cluster does not commit everything, although it does with the rules of Raft.
    NoProgress {
        /// What is missing, in a sentence.
        seen: String,
    },
}

impl RuleFailure {
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            RuleFailure::CheckFailed(violation) => violation.check.name(),
            RuleFailure::Impossible => "Impossible",
            RuleFailure::NoProgress { .. } => "Progress",
        }
    }
}

/// Where a rule decided otherwise than Raft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decided {
    pub node: NodeId,
    pub step: u64,
    pub time: Instant,
    pub decision: RuleDecision,
}

pub(super) enum Outcome {
    Passed,
    Failed(Box<Counterexample>),
}

#[derive(Default)]
pub(super) struct Trial {
    checker: Checker,
    /// The last decision in which the rule said yes and Raft would not. A pre-vote changes nothing,
    /// so it does not count.
    granted: Option<Decided>,
    /// A decision in which the rule said no and Raft would not: the first after the last action, or
    /// else the last one before.
    refused: Option<Decided>,
}

impl Trial {
    pub(super) fn replay(scenario: Scenario) -> Outcome {
        let mut world = World::new(Arc::new(scenario));
        let mut trial = Trial::default();
        loop {
            let step = world.step();
            if let Some(outcome) = trial.observe(&world, step, true) {
                return outcome;
            }
        }
    }

    pub(super) fn difference(&self) -> Option<&Decided> {
        self.granted.as_ref().or(self.refused.as_ref())
    }

    /// Checks a step, and returns the run's outcome, or `None` while the run must go on.
    /// `has_all_actions` says that no further action will be added.
    pub(super) fn observe(
        &mut self,
        world: &World,
        step: Option<Step>,
        has_all_actions: bool,
    ) -> Option<Outcome> {
        let actions = &world.scenario().actions;
        let is_over = has_all_actions && world.actions_done() == actions.len();
        let last_action = actions.last().map_or(Instant::ZERO, |timed| timed.at);
        if let Some(step) = &step {
            self.checker.observe(world, step);
            let is_impossible = self.note_decisions(step, is_over.then_some(last_action));
            if is_impossible {
                return Some(self.failed(world, RuleFailure::Impossible));
            }
            if let Some(violation) = self.checker.violations().front() {
                return Some(self.failed(world, RuleFailure::CheckFailed(violation.clone())));
            }
        }

        let is_late = is_over && world.now() >= last_action + PROGRESS_TIMEOUT;
        let gives_up = is_late || step.is_none() || world.steps() >= MAX_STEPS;
        if !is_over && !gives_up {
            return None;
        }
        match missing(world) {
            None => Some(Outcome::Passed),
            Some(missing) if gives_up && is_over => {
                let seen = missing.sentence();
                Some(self.failed(world, RuleFailure::NoProgress { seen }))
            }
            // While faults are still to come, no progress is demanded.
            Some(_) => gives_up.then_some(Outcome::Passed),
        }
    }

    /// Records where the rules differed from Raft in this step. Returns whether a decision was
    /// impossible to carry out.
    fn note_decisions(&mut self, step: &Step, calm_since: Option<Instant>) -> bool {
        for event in &step.events {
            let (
                Place::Node(node),
                SimEventKind::Replica(Event::Raft(RaftEvent::RuleDiffers(decision))),
            ) = (event.place, &event.kind)
            else {
                continue;
            };
            let decided = Some(Decided {
                node,
                step: step.number,
                time: step.time,
                decision: decision.clone(),
            });
            let is_calm = |earlier: &Decided| calm_since.is_some_and(|since| earlier.time >= since);
            match (decision.answer, decision.question) {
                (RuleAnswer::No, _) if self.refused.as_ref().is_some_and(is_calm) => {}
                (RuleAnswer::No, _) => self.refused = decided,
                (_, RuleQuestion::PreVote { .. }) => {}
                _ => self.granted = decided,
            }
            if decision.answer.is_impossible() {
                return true;
            }
        }
        false
    }

    fn failed(&self, world: &World, failure: RuleFailure) -> Outcome {
        let (first, second) = match failure {
            RuleFailure::NoProgress { .. } => (&self.refused, &self.granted),
            RuleFailure::CheckFailed(_) | RuleFailure::Impossible => (&self.granted, &self.refused),
        };
        let mut scenario = Scenario::clone(world.scenario());
        scenario.end = scenario.end.max(world.now());
        Outcome::Failed(Box::new(Counterexample {
            scenario,
            failure,
            step: world.steps(),
            time: world.now(),
            decided: first.as_ref().or(second.as_ref()).cloned(),
        }))
    }
}

/// What a cluster lacks that has not committed everything.
enum Missing {
    Leader,
    Entry(NodeId, Index),
    Commit(NodeId, Index),
    Answer,
}

fn missing(world: &World) -> Option<Missing> {
    let Some(leader) = world.leader().and_then(|node| world.node(node).replica()) else {
        return Some(Missing::Leader);
    };
    let last = leader.raft().log().last();
    let running = || world.nodes().iter().filter_map(|node| node.replica());
    if let Some(behind) = running().find(|replica| replica.raft().log().last() != last) {
        return Some(Missing::Entry(behind.id(), last.index));
    }
    let mut leader_first = [leader].into_iter().chain(running());
    if let Some(behind) = leader_first.find(|replica| replica.raft().commit() < last.index) {
        return Some(Missing::Commit(behind.id(), last.index));
    }
    let mut clients = world.clients().iter();
    let waits = clients.any(|client| client.current().is_some() || client.queued() > 0);
    waits.then_some(Missing::Answer)
}

impl Missing {
    fn sentence(&self) -> String {
        match self {
            Missing::Leader => "the cluster has no leader".into(),
            Missing::Entry(node, index) => format!("{node} still lacks the leader's entry {index}"),
            Missing::Commit(node, index) => format!("{node} has not committed entry {index}"),
            Missing::Answer => "a client still waits for its answer".into(),
        }
    }
}

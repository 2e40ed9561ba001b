//! Shrinks a failing scenario: fewer actions, fewer servers, default settings, less time. The
//! result is minimal: without any one of its actions it passes.
//!
//! Delta debugging (Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input",
//! IEEE TSE 2002): it tries to remove large parts first, then smaller ones, then each action alone
//! until all are needed.

use flotilla_sim::{Action, Operation, Scenario, TimedAction, Workload};
use flotilla_types::{Instant, NodeId};

/// The size of a scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Counts {
    pub actions: usize,
    pub nodes: u32,
    pub end: Instant,
}

impl Counts {
    #[must_use]
    pub fn of(scenario: &Scenario) -> Counts {
        Counts {
            actions: scenario.actions.len(),
            nodes: scenario.nodes,
            end: scenario.end,
        }
    }
}

/// Shrinks a scenario. `fails` runs it, and returns the time of the failure if it is the same
/// failure as before.
pub struct Shrinking<F> {
    pub(crate) best: Scenario,
    pub(crate) fails: F,
    pub(crate) runs: u64,
    pub(crate) max_runs: u64,
}

impl<F: FnMut(&Scenario) -> Option<Instant>> Shrinking<F> {
    /// Starts shrinking, or returns `None` if the scenario does not fail. Shrinking takes at most
    /// `max_runs` runs.
    pub fn new(scenario: Scenario, max_runs: u64, fails: F) -> Option<Shrinking<F>> {
        let mut shrinking = Shrinking {
            best: scenario.clone(),
            fails,
            runs: 0,
            max_runs,
        };
        shrinking.attempt(scenario).then_some(shrinking)
    }

    #[must_use]
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// The smallest failing scenario so far.
    #[must_use]
    pub fn best(&self) -> &Scenario {
        &self.best
    }

    /// Shrinks until the scenario is minimal; false if the runs are used up before.
    pub fn finish(&mut self) -> bool {
        self.fewer_actions();
        self.fewer_nodes();
        self.default_settings();
        self.smaller_actions();
        self.rounder_times();
        self.each_action()
    }

    /// Keeps the candidate if it fails. Nothing after the failure is needed.
    fn attempt(&mut self, mut candidate: Scenario) -> bool {
        if self.runs >= self.max_runs || !is_possible(&candidate) {
            return false;
        }
        self.runs += 1;
        let Some(at) = (self.fails)(&candidate) else {
            return false;
        };
        end_after(&mut candidate, at);
        self.best = candidate;
        true
    }

    fn try_with(&mut self, change: impl FnOnce(&mut Scenario)) -> bool {
        let mut candidate = self.best.clone();
        change(&mut candidate);
        candidate != self.best && self.attempt(candidate)
    }

    /// Removes parts of the actions, from halves down to single ones.
    fn fewer_actions(&mut self) {
        let mut part = self.best.actions.len().div_ceil(2);
        while part > 0 {
            let mut from = 0;
            while from < self.best.actions.len() {
                let was_removed = self.try_with(|scenario| {
                    let upto = (from + part).min(scenario.actions.len());
                    scenario.actions.drain(from..upto);
                });
                if !was_removed {
                    from += part;
                }
            }
            part /= 2;
        }
    }

    /// Removes single actions until all are needed; false if the runs are used up before.
    fn each_action(&mut self) -> bool {
        loop {
            let before = self.best.actions.len();
            let mut index = 0;
            while index < self.best.actions.len() {
                let was_removed = self.try_with(|scenario| {
                    scenario.actions.remove(index);
                });
                if !was_removed {
                    index += 1;
                }
            }
            if self.runs >= self.max_runs {
                return false;
            }
            if self.best.actions.len() == before {
                return true;
            }
        }
    }

    /// Removes the last server and its actions.
    fn fewer_nodes(&mut self) {
        while self.best.nodes > 1 {
            let still_fails = self.try_with(remove_last_node);
            if !still_fails {
                break;
            }
        }
    }

    fn default_settings(&mut self) {
        let default = Scenario::new("usual", 0, 1);
        self.try_with(|scenario| {
            // At another level, it could fail in the same way for another reason.
            let level = scenario.server.level;
            scenario.server = default.server.clone();
            scenario.server.level = level;
            scenario.network = default.network.clone();
            scenario.disk = default.disk.clone();
            scenario.service = default.service.clone();
        });
        let tables: [fn(&mut Scenario, &Scenario); 10] = [
            |scenario, default| scenario.server.raft = default.server.raft.clone(),
            |scenario, default| scenario.server.storage = default.server.storage.clone(),
            |scenario, default| scenario.server.cache = default.server.cache.clone(),
            |scenario, default| scenario.server.snapshot = default.server.snapshot.clone(),
            |scenario, default| scenario.server.model = default.server.model.clone(),
            |scenario, default| scenario.network = default.network.clone(),
            |scenario, default| scenario.disk = default.disk.clone(),
            |scenario, default| scenario.clients = default.clients.clone(),
            |scenario, default| scenario.network.loss_ppm = default.network.loss_ppm,
            |scenario, default| scenario.network.duplication_ppm = default.network.duplication_ppm,
        ];
        for table in tables {
            self.try_with(|scenario| table(scenario, &default));
        }
    }

    /// Tries smaller batches, shorter workloads, fewer keys.
    fn smaller_actions(&mut self) {
        for index in 0..self.best.actions.len() {
            while index < self.best.actions.len() {
                let has_shrunk =
                    self.try_with(|scenario| smaller(&mut scenario.actions[index].action));
                if !has_shrunk {
                    break;
                }
            }
        }
    }

    /// Tries to round the times of all actions down to 100 ms, 10 ms or 1 ms.
    fn rounder_times(&mut self) {
        for unit in [100_000, 10_000, 1_000] {
            self.try_with(|scenario| {
                for timed in &mut scenario.actions {
                    timed.at = Instant(timed.at.0 / unit * unit);
                }
            });
        }
    }
}

/// Removes what follows a failure at this time.
pub(super) fn end_after(scenario: &mut Scenario, at: Instant) {
    if at < scenario.end {
        scenario.actions.retain(|timed| timed.at <= at);
        // Rounded up to 100 ms, which is easier to read.
        scenario.end = Instant(at.0.div_ceil(100_000) * 100_000).min(scenario.end);
    }
}

/// Shrinks an action: drops a batch's last operation, or halves its keys or its duration.
fn smaller(action: &mut Action) {
    if let Action::Ask { operation, .. } = action
        && let Operation::Batch { operations } = operation
        && operations.len() > 1
    {
        operations.pop();
    }
    if let Action::Write { keys, .. } | Action::Read { keys, .. } = action {
        *keys = keys.div_ceil(2);
    }
    if let Action::Workload(Workload {
        duration: Some(length),
        ..
    }) = action
    {
        length.0 = (length.0 / 2).max(100_000);
    }
}

fn remove_last_node(scenario: &mut Scenario) {
    let gone = scenario.nodes;
    scenario.nodes -= 1;
    scenario.voters = scenario.voters.filter(|voters| *voters < gone);

    let nodes = scenario.nodes;
    let clients = scenario.clients.count;
    scenario.actions = std::mem::take(&mut scenario.actions)
        .into_iter()
        .map(|timed| TimedAction {
            action: without(timed.action, NodeId(gone)),
            ..timed
        })
        .filter(|timed| timed.action.validate(nodes, clients).is_ok())
        .collect();
}

/// The action without the removed server.
fn without(mut action: Action, gone: NodeId) -> Action {
    let leave = |nodes: &mut Vec<NodeId>| nodes.retain(|node| *node != gone);
    if let Action::Partition { groups } = &mut action {
        groups.iter_mut().for_each(leave);
    }
    if let Action::ChangeMembership { voters, learners } = &mut action {
        leave(voters);
        leave(learners);
    }
    action
}

fn is_possible(scenario: &Scenario) -> bool {
    let nodes = scenario.nodes;
    let clients = scenario.clients.count;
    let mut actions = scenario.actions.iter();
    scenario.validate().is_ok()
        && actions.all(|timed| timed.action.validate(nodes, clients).is_ok())
}

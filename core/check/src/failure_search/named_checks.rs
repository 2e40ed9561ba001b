//! Checks a scenario as the search that found it did. The scenario names the mode and the slow
//! check, but stores no verdict, so the result is always that of today's code.

use super::mode_checks::ModeChecks;
use super::run::Verdict;
use super::verdict::{Failure, PROGRESS};
use crate::{Check, Checker, Violation};
use flotilla_sim::{Cause, Scenario, Step, World, all_faults_undone};
use flotilla_types::Instant;

#[derive(Clone, Debug)]
pub(crate) struct NamedChecks {
    checks: ModeChecks,
    /// The only slow check whose failure counts, until it has failed. The others presume more about
    /// a run than a shrunk scenario need satisfy.
    slow: Option<Check>,
    /// Whether the cluster has passed the test of idleness since the latest action.
    was_idle: bool,
}

impl NamedChecks {
    /// Returns `None` if there is neither a mode nor a slow check.
    pub fn of(scenario: &Scenario, slow: Option<Check>) -> Option<NamedChecks> {
        if slow.is_none() && scenario.search_mode.is_none() {
            return None;
        }
        Some(NamedChecks {
            checks: ModeChecks::new(scenario, scenario.search_mode, Instant::ZERO),
            slow,
            was_idle: false,
        })
    }

    /// Checks a step, and adds all failures to `checker`.
    pub fn observe(&mut self, checker: &mut Checker, world: &World, step: &Step) {
        self.checks.has_slow_checks = self.slow.is_some();
        let failure = self.checks.observe(checker, world, step);
        let Some(check) = self.slow else {
            return;
        };

        // The slow checks rely on the usual ones, and end when one of those fails.
        if matches!(failure, Some(Failure::CheckFailed(_))) {
            self.slow = None;
            return;
        }
        checker.count(check);

        let failure = match check.name() {
            PROGRESS => self.lack_of_progress(checker, world, step),
            name => failure.filter(|failure| failure.name() == name),
        };
        if let Some(failure) = failure {
            self.slow = None;
            checker.violations.push_back(Violation {
                check,
                step: step.number,
                time: step.time,
                nodes: Vec::new(),
                seen: failure.seen(),
            });
        }
    }

    /// Tests whether the cluster becomes idle between the last action and the scenario's end.
    fn lack_of_progress(
        &mut self,
        checker: &Checker,
        world: &World,
        step: &Step,
    ) -> Option<Failure> {
        let Scenario { actions, end, .. } = &**world.scenario();
        if let (Cause::Action(_), Some(last)) = (&step.cause, actions.last()) {
            self.checks.await_idleness(last.at);
            self.was_idle = false;
        }
        if step.time > *end || world.actions_done() < actions.len() {
            return None;
        }

        while !self.was_idle && self.checks.is_idle_test_due(world) {
            match self
                .checks
                .test_idleness(checker, world, all_faults_undone(world))
            {
                Some(Verdict::Failed(failure)) => return Some(failure),
                verdict => self.was_idle = verdict.is_some(),
            }
        }
        None
    }
}

//! The stable interface of the failure search, with the types of release 0.3.0. It wraps the `open`
//! types that working code uses, so its verdicts include the later checks.

use super::Violation;
use crate::failure_search::{CheckedRun, Counts, Coverage};
use crate::internal::failure_search as open;
use core::fmt;
use flotilla_sim::{Mode, Observer, RunMode, Scenario, Step, World};
use flotilla_types::internal::Convert;
use flotilla_types::{Instant, Mutants, released};

released! {
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum Failure from open::Failure;
    to_released {
        open::Failure::CheckFailed(violation) => match violation.clone().convert() {
            Some(violation) => Failure::CheckFailed(violation),
            None => Failure::Wrong { name: violation.check.name(), at: violation.time, seen: violation.seen },
        },
    }

    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum Verdict from open::Verdict;
}

impl Failure {
    /// The kind of failure. A smaller run shows the same failure if it has the same name.
    #[must_use]
    pub fn name(&self) -> &'static str {
        open::Failure::from(self.clone()).name()
    }

    /// Returns the failing step, or `None` if the failure is not at one step.
    #[must_use]
    pub fn step(&self) -> Option<u64> {
        open::Failure::from(self.clone()).step()
    }

    #[must_use]
    pub fn time(&self) -> Option<Instant> {
        open::Failure::from(self.clone()).time()
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        open::Failure::from(self.clone()).fmt(f)
    }
}

fn verdict_of(verdict: open::Verdict) -> Verdict {
    verdict
        .convert()
        .expect("every failure has a released form")
}

impl CheckedRun {
    /// [`CheckedRun::in_mode`] for a mode of release 0.2.0.
    #[must_use]
    pub fn new(mode: Mode, seed: u64, mutants: Mutants) -> CheckedRun {
        CheckedRun::in_mode(mode.into(), seed, mutants)
    }

    /// [`CheckedRun::replay_in_mode`] for a mode of release 0.2.0, or for none.
    #[must_use]
    pub fn replay(scenario: Scenario, mode: Option<Mode>) -> CheckedRun {
        CheckedRun::replay_in_mode(scenario, mode.map(RunMode::from))
    }

    /// Runs a scenario, usually one that a search has found. The mode determines which checks may
    /// fail.
    #[must_use]
    pub fn replay_in_mode(scenario: Scenario, mode: Option<RunMode>) -> CheckedRun {
        CheckedRun::of_scenario(scenario.into(), mode)
    }

    /// Runs at most `max_steps` steps; `None` if there is no verdict yet.
    pub fn run(&mut self, max_steps: u64) -> Option<Verdict> {
        self.take_steps(max_steps).map(verdict_of)
    }

    pub fn finish(&mut self) -> Verdict {
        verdict_of(self.run_to_end())
    }
}

impl Observer for Coverage {
    fn observe(&mut self, world: &World, step: &Step) {
        flotilla_sim::internal::Observer::observe(self, world, &step.clone().into());
    }
}

impl Counts {
    #[must_use]
    pub fn of(scenario: &Scenario) -> Counts {
        Counts::count(&scenario.clone().into())
    }
}

/// Shrinks a scenario. `fails` runs it, and returns the time of the failure if it is the same
/// failure as before.
pub struct Shrinking<F> {
    best: Scenario,
    fails: F,
    runs: u64,
    max_runs: u64,
}

fn scenario_of(open: &flotilla_sim::internal::Scenario) -> Scenario {
    open.clone().convert().expect("only actions are left out")
}

impl<F: FnMut(&Scenario) -> Option<Instant>> Shrinking<F> {
    /// Starts shrinking, or returns `None` if the scenario does not fail. Shrinking takes at most
    /// `max_runs` runs.
    pub fn new(scenario: Scenario, max_runs: u64, mut fails: F) -> Option<Shrinking<F>> {
        let first = open::Shrinking::new(scenario.into(), max_runs, |scenario| {
            fails(&scenario_of(scenario))
        })?;
        let best = scenario_of(first.best());
        let runs = first.runs();
        Some(Shrinking {
            best,
            fails,
            runs,
            max_runs,
        })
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
        let mut open = open::Shrinking {
            best: self.best.clone().into(),
            fails: |scenario: &_| (self.fails)(&scenario_of(scenario)),
            runs: self.runs,
            max_runs: self.max_runs,
        };
        let is_minimal = open.finish();
        (self.best, self.runs) = (scenario_of(&open.best), open.runs);
        is_minimal
    }
}

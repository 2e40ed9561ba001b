//! Tests custom rules, the versions of Raft's rules that a learner writes, on random runs: does
//! a check fail, or does the cluster stop committing?
//!
//! The runs are the same for every rule and on every target, so the playground and a grader agree.
//! `trial.rs` judges one run; this file searches, and shrinks what it finds.

#[cfg(test)]
mod tests;
mod trial;

use crate::Check;
use crate::failure_search::Shrinking;
use flotilla_sim::{RuleRun, Scenario};
use flotilla_types::{Instant, Mutants};
pub use trial::{Decided, RuleFailure};
use trial::{Outcome, Trial};

/// After the first failure, this many more runs may find a shorter one.
const RUNS_FOR_SHORTER: u64 = 60;
/// A run of so few steps is short enough to read.
const FEW_STEPS: u64 = 200;
/// After a run without progress, this many more steps may show that the rule is unsafe, too.
const STEPS_FOR_UNSAFE: u64 = 250_000;
const SHRINK_RUNS: u64 = 300;
/// The fewest servers that shrinking leaves. With fewer, a majority is every server, and the
/// failure would look like a special case.
const FEWEST_SERVERS: u32 = 3;

/// What the runs say about custom rules.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RuleVerdict {
    /// No run failed. That is no proof.
    Survived { runs: u64 },
    /// A check fails, or the rule demands what no server can do.
    Refuted {
        /// The number of runs up to the first one that failed.
        runs: u64,
        example: Box<Counterexample>,
    },
    /// No check failed, but a majority stopped committing where Raft goes on.
    BlocksProgress {
        runs: u64,
        example: Box<Counterexample>,
    },
}

/// The shortest run that was found, shrunk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Counterexample {
    pub scenario: Scenario,
    pub failure: RuleFailure,
    pub step: u64,
    pub time: Instant,
    /// The decision that most likely led to the failure.
    pub decided: Option<Decided>,
}

/// Judges the rules of `scenario` on at most `max_runs` random clusters. Nothing else of the
/// scenario matters. Without rules, it tests Raft's own.
#[must_use]
pub fn test_rules(scenario: &Scenario, max_runs: u64) -> RuleVerdict {
    let mut test = RuleTest::new(scenario, max_runs);
    while test.run_next() {}
    test.verdict()
}

/// [`test_rules`], one run at a time.
#[derive(Debug)]
pub struct RuleTest {
    mutants: Mutants,
    max_runs: u64,
    runs: u64,
    runs_that_differ: u64,
    difference: Option<(Scenario, Decided)>,
    /// The shortest counterexample so far, and the number of runs up to the first one.
    refuted: Option<(Counterexample, u64)>,
    blocked: Option<Counterexample>,
    steps_since_blocked: u64,
}

impl RuleTest {
    #[must_use]
    pub fn new(scenario: &Scenario, max_runs: u64) -> RuleTest {
        let without_bugs = Mutants::default().with_rules(*scenario.mutants.rules());
        RuleTest {
            mutants: without_bugs.expect("a build in which a scenario has rules accepts them"),
            max_runs,
            runs: 0,
            runs_that_differ: 0,
            difference: None,
            refuted: None,
            blocked: None,
            steps_since_blocked: 0,
        }
    }

    #[must_use]
    pub fn runs(&self) -> u64 {
        self.runs
    }

    /// In how many runs a rule decided otherwise than Raft.
    #[must_use]
    pub fn runs_that_differ(&self) -> u64 {
        self.runs_that_differ
    }

    /// Returns the run in which a rule decided differently from Raft after the fewest steps.
    #[must_use]
    pub fn difference(&self) -> Option<&(Scenario, Decided)> {
        self.difference.as_ref()
    }

    /// Makes the next run. Returns false, and does nothing, once no further run is needed.
    pub fn run_next(&mut self) -> bool {
        let is_done = match &self.refuted {
            Some((found, first)) => {
                difficulty(found) <= (false, FEW_STEPS) || self.runs >= first + RUNS_FOR_SHORTER
            }
            None => self.steps_since_blocked >= STEPS_FOR_UNSAFE,
        };
        if is_done || self.runs >= self.max_runs {
            return false;
        }

        let mut run = RuleRun::new(self.runs, self.mutants);
        let mut trial = Trial::default();
        let outcome = loop {
            let step = run.step();
            if let Some(outcome) = trial.observe(run.world(), step, run.has_all_actions()) {
                break outcome;
            }
        };
        self.runs += 1;

        if let Some(decided) = trial.difference() {
            self.runs_that_differ += 1;
            if self
                .difference
                .as_ref()
                .is_none_or(|(_, earliest)| decided.step < earliest.step)
            {
                self.difference = Some((Scenario::clone(run.world().scenario()), decided.clone()));
            }
        }
        if self.blocked.is_some() {
            self.steps_since_blocked += run.world().steps();
        }
        if let Outcome::Failed(found) = outcome {
            self.keep(*found);
        }
        true
    }

    fn keep(&mut self, found: Counterexample) {
        if let RuleFailure::NoProgress { .. } = found.failure {
            let is_shorter = |best: &Counterexample| found.time < best.time;
            if self.blocked.as_ref().is_none_or(is_shorter) && is_due_to_rule(&found) {
                self.blocked = Some(found);
            }
            return;
        }
        match &mut self.refuted {
            Some((best, _)) if difficulty(&found) < difficulty(best) => *best = found,
            Some(_) => {}
            None => self.refuted = Some((found, self.runs)),
        }
    }

    /// Shrinks the failure, if the runs so far had one.
    #[must_use]
    pub fn verdict(&self) -> RuleVerdict {
        match (&self.refuted, &self.blocked) {
            (Some((found, runs)), _) => RuleVerdict::Refuted {
                runs: *runs,
                example: shrink(found),
            },
            (None, Some(found)) => RuleVerdict::BlocksProgress {
                runs: self.runs,
                example: shrink(found),
            },
            (None, None) => RuleVerdict::Survived { runs: self.runs },
        }
    }
}

/// Ranks how hard a counterexample is to understand: first by whether it shows only at a restart,
/// which looks like the fault of a disk, and then by its number of steps.
fn difficulty(found: &Counterexample) -> (bool, u64) {
    let needs_restart = matches!(&found.failure, RuleFailure::CheckFailed(violation) if violation.check == Check::AcknowledgedSurvives);
    (needs_restart, found.step)
}

/// Tells whether the custom rule caused the failure. A cluster without a majority commits nothing
/// under any rule. So Raft must pass the same actions.
fn is_due_to_rule(found: &Counterexample) -> bool {
    let RuleFailure::NoProgress { .. } = found.failure else {
        return true;
    };
    let with_raft = Scenario {
        mutants: Mutants::default(),
        ..found.scenario.clone()
    };
    found.decided.is_some() && matches!(Trial::replay(with_raft), Outcome::Passed)
}

fn shrink(found: &Counterexample) -> Box<Counterexample> {
    let replay = |scenario: &Scenario| match Trial::replay(scenario.clone()) {
        Outcome::Failed(again) if again.failure.name() == found.failure.name() => {
            is_due_to_rule(&again).then_some(again)
        }
        Outcome::Failed(_) | Outcome::Passed => None,
    };
    let fails = |scenario: &Scenario| {
        let again = (scenario.nodes >= FEWEST_SERVERS).then(|| replay(scenario))??;
        Some(again.time)
    };
    let small =
        Shrinking::new(found.scenario.clone(), SHRINK_RUNS, fails).and_then(|mut search| {
            search.finish();
            replay(search.best())
        });
    small.unwrap_or_else(|| Box::new(found.clone()))
}

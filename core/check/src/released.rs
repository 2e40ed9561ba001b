//! The stable interface of this crate, with the types of release 0.3.0. It converts to and from the
//! `open` types, which working code uses and later releases may extend.

pub(crate) mod search;

use crate::{Checker, Decided, internal as open};
use flotilla_sim::{Observer, Scenario, Step, World};
use flotilla_types::internal::{Convert, Convertible, convert_all};
use flotilla_types::{Instant, List, NodeId, released};
use serde::Serialize;

released! {
    /// A property that is tested at every event.
    #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, strum::VariantArray)]
    pub enum Check from open::Check;

    /// A check that has failed.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub struct Violation from open::Violation;

    /// What went wrong in a run with custom rules. The failure of a check that was added after
    /// 0.3.0 is reported as `NoProgress`.
    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum RuleFailure from open::RuleFailure;
    to_released {
        open::RuleFailure::CheckFailed(violation) => match violation.clone().convert() {
            Some(violation) => RuleFailure::CheckFailed(violation),
            None => RuleFailure::NoProgress { seen: violation.seen },
        },
    }

    /// The shortest run that was found, shrunk.
    #[derive(Clone, Debug, PartialEq, Eq)]
    #[non_exhaustive]
    pub struct Counterexample from open::Counterexample;

    #[derive(Clone, Debug, PartialEq, Eq)]
    pub enum RuleVerdict from open::RuleVerdict;
}

impl Check {
    pub const ALL: [Check; 20] = *<Check as strum::VariantArray>::VARIANTS
        .first_chunk()
        .expect("it has 20");

    #[must_use]
    pub fn name(self) -> &'static str {
        open::Check::from(self).name()
    }

    /// Returns a short name, for narrow places.
    #[must_use]
    pub fn short(self) -> &'static str {
        open::Check::from(self).short()
    }

    /// What it tests, in one sentence.
    #[must_use]
    pub fn says(self) -> &'static str {
        open::Check::from(self).says()
    }

    /// The paper or document that states the property.
    #[must_use]
    pub fn source(self) -> &'static str {
        open::Check::from(self).source()
    }

    /// Names what the check counts as its comparisons. Until there is one, passing means nothing.
    #[must_use]
    pub fn counted(self) -> &'static str {
        open::Check::from(self).counted()
    }
}

impl Observer for Checker {
    fn observe(&mut self, world: &World, step: &Step) {
        flotilla_sim::internal::Observer::observe(self, world, &step.clone().into());
    }
}

impl Checker {
    /// The failed checks, oldest first.
    #[must_use]
    pub fn violations(&self) -> &List<Violation> {
        self.violations
            .converted(|all| convert_all(all.iter().cloned()).into_iter().collect())
    }

    /// How many comparisons the check has made: see [`Check::counted`].
    #[must_use]
    pub fn compared(&self, check: Check) -> u64 {
        self.comparisons(check.into())
    }
}

/// The checks that failed although the scenario does not expect it.
#[must_use]
pub fn unexpected(world: &World, checker: &Checker) -> Vec<Check> {
    convert_all(open::unexpected(world, checker))
}

impl RuleFailure {
    #[must_use]
    pub fn name(&self) -> &'static str {
        open::RuleFailure::from(self.clone()).name()
    }
}

/// Judges the rules of `scenario` on at most `max_runs` random clusters. Nothing else of the
/// scenario matters. Without rules, it tests Raft's own.
#[must_use]
pub fn test_rules(scenario: &Scenario, max_runs: u64) -> RuleVerdict {
    let verdict = open::test_rules(&scenario.clone().into(), max_runs);
    verdict
        .convert()
        .expect("every failure has a released form")
}

/// [`test_rules`], one run at a time.
#[derive(Debug)]
pub struct RuleTest {
    open: Convertible<open::RuleTest>,
}

impl RuleTest {
    #[must_use]
    pub fn new(scenario: &Scenario, max_runs: u64) -> RuleTest {
        let open = Convertible::new(open::RuleTest::new(&scenario.clone().into(), max_runs));
        RuleTest { open }
    }

    #[must_use]
    pub fn runs(&self) -> u64 {
        self.open.runs()
    }

    /// In how many runs a rule decided otherwise than Raft.
    #[must_use]
    pub fn runs_that_differ(&self) -> u64 {
        self.open.runs_that_differ()
    }

    /// Returns the run in which a rule decided differently from Raft after the fewest steps.
    #[must_use]
    pub fn difference(&self) -> Option<&(Scenario, Decided)> {
        let converted = self.open.converted(|open| {
            let (scenario, decided) = open.difference()?.clone();
            Some((scenario.convert()?, decided))
        });
        converted.as_ref()
    }

    /// Makes the next run. Returns false, and does nothing, once no further run is needed.
    pub fn run_next(&mut self) -> bool {
        self.open.run_next()
    }

    /// Shrinks the failure, if the runs so far had one.
    #[must_use]
    pub fn verdict(&self) -> RuleVerdict {
        self.open
            .verdict()
            .convert()
            .expect("every failure has a released form")
    }
}

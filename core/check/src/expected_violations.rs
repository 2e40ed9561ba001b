//! Compares the checks that failed with those that a scenario expects to fail.

use super::failure_search::check_to_end;
use super::failure_search::verdict::PROGRESS;
use super::invariant_list::Check;
use super::invariants::Checker;
use super::slow_invariants;
use flotilla_sim::{Expect, Expectation, Scenario, World};

/// Evaluates the scenario's expectations about the cluster and the checks. The checker may be ahead
/// of `world`, and its failures in later steps are ignored.
#[must_use]
pub fn expectations(world: &World, checker: &Checker) -> Vec<Expectation> {
    let mut results = flotilla_sim::expectations(world);
    let scenario = world.scenario();
    if let (Some(name), None) = (&scenario.slow_check, Check::slow_of(scenario)) {
        let names = slow_invariants::NAMES.join(", ");
        results.push(Expectation {
            what: format!("the slow check \"{name}\" runs"),
            met: false,
            found: format!("there is no such check; there are {names}"),
        });
    }

    let expected = &scenario.expect.broken;
    let past = checker.violations().iter();
    let past = past.take_while(|seen| seen.step <= world.steps());
    let failed: Vec<&str> = past.map(|seen| seen.check.name()).collect();
    for name in expected {
        let met = failed.contains(&name.as_str());
        let exists = Check::of(scenario).any(|check| check.name() == name);
        let found = match (met, exists) {
            (true, _) => "it fails".into(),
            (false, true) => "it passes".into(),
            (false, false) => {
                let names: Vec<&str> = Check::of(scenario).map(Check::name).collect();
                format!("there is no such check; there are {}", names.join(", "))
            }
        };
        let what = format!("the check \"{name}\" fails");
        results.push(Expectation { what, met, found });
    }
    results
}

/// Makes the scenario of a failure a test: it runs it, and expects the checks that fail.
pub fn expect_failures(scenario: &mut Scenario) {
    // The run ends soon after its failure, so the cluster need not have recovered. But the check
    // of progress demands just that.
    if scenario.slow_check.as_deref() != Some(PROGRESS) {
        scenario.expect = Expect::default();
    }
    scenario.expect.broken = check_to_end(scenario).failed_check_names();
}

/// The failed checks that the scenario does not expect to fail.
pub fn unexpected(world: &World, checker: &Checker) -> Vec<Check> {
    let scenario = world.scenario();
    let expected = &scenario.expect.broken;
    // A file that shows a failure on purpose can't name a check that its origin lacks, so that
    // check may fail too.
    let may_lack_later = scenario.origin.predates_reply_invariant()
        && (scenario.mutants.any() || !expected.is_empty());
    // A wrong reply may fail both checks of replies, so it is enough to name one.
    let is_expected = |check: &Check| expected.iter().any(|name| name == check.name());
    let of_replies = [Check::Linearizable, Check::RepliesAreRight];
    let expects_wrong_reply = may_lack_later || of_replies.iter().any(is_expected);

    let seen = checker.violations().iter().map(|violation| violation.check);
    seen.filter(|check| !(is_expected(check) || expects_wrong_reply && of_replies.contains(check)))
        .collect()
}

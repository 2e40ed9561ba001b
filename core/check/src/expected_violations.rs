//! Compares the checks that failed with those that a scenario expects to fail.

use super::invariant_list::Check;
use super::invariants::Checker;
use flotilla_sim::{Expectation, World};

/// Evaluates the scenario's expectations about the cluster and the checks. The checker may be ahead
/// of `world`, and its failures in later steps are ignored.
#[must_use]
pub fn expectations(world: &World, checker: &Checker) -> Vec<Expectation> {
    let mut results = flotilla_sim::expectations(world);
    let expected = &world.scenario().expect.broken;
    let past = checker.violations().iter();
    let past = past.take_while(|seen| seen.step <= world.steps());
    let failed: Vec<&str> = past.map(|seen| seen.check.name()).collect();
    for name in expected {
        let met = failed.contains(&name.as_str());
        let exists = Check::ALL.into_iter().any(|check| check.name() == name);
        let found = match (met, exists) {
            (true, _) => "it fails".into(),
            (false, true) => "it passes".into(),
            (false, false) => {
                let names: Vec<&str> = Check::ALL.into_iter().map(Check::name).collect();
                format!("there is no such check; there are {}", names.join(", "))
            }
        };
        let what = format!("the check \"{name}\" fails");
        results.push(Expectation { what, met, found });
    }
    results
}

/// The failed checks that the scenario does not expect to fail.
pub fn unexpected(world: &World, checker: &Checker) -> Vec<Check> {
    let scenario = world.scenario();
    let expected = &scenario.expect.broken;
    // A file of 0.3.0 that shows a failure on purpose can't name a check that came later, so that
    // check may fail too.
    let may_lack_later = scenario.origin.predates_reply_invariant()
        && (scenario.mutants.any() || !expected.is_empty());
    let seen = checker.violations().iter().map(|violation| violation.check);
    let seen = seen.filter(|check| !(may_lack_later && *check == Check::RepliesAreRight));
    seen.filter(|check| !expected.iter().any(|name| name == check.name()))
        .collect()
}

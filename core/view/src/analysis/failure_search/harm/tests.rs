use super::prepared::{self, WRITTEN};
use super::{check_to_end, harm, prepared_harm, shrink_to_harm};
use crate::{FailureSearch, FailureView, Session, Shard};
use flotilla_sim::Scenario;
use flotilla_types::{InjectedBug, Instant, Mutants};
use std::collections::BTreeSet;

/// Asserts that the playground shows the failure at its step, and that the run expects all its
/// failures.
fn assert_is_shown(found: &FailureView) {
    let scenario = Scenario::parse(&found.toml).expect("it can be read");
    let mut session = Session::new(scenario.clone());
    session.seek(Instant(found.size.end), u64::MAX);
    let shown = session.frame().violations;

    assert!(
        shown
            .iter()
            .any(|violation| violation.check == found.check && violation.step == found.step)
    );
    assert_eq!(
        BTreeSet::from_iter(shown.into_iter().map(|violation| violation.check)),
        BTreeSet::from_iter(scenario.expect.broken)
    );
}

fn first_failure(bug: &str, mode: &str, seed: u64) -> FailureView {
    let shard = Shard { index: 0, count: 1 };
    let mut search = FailureSearch::new(&[mode.into()], &[bug.into()], seed, shard).expect("known");
    search.work(500_000).found.expect("the bug is caught")
}

/// Returns the first harm of a scenario, after asserting that no check fails without its bug.
fn harm_of_bug(mut scenario: Scenario) -> Option<&'static str> {
    let harm = harm(&scenario).map(|failure| failure.name());
    scenario.mutants = Mutants::default();
    let sound = check_to_end(&scenario);
    assert_eq!(sound.violations().front(), None, "{}", scenario.name);
    harm
}

#[test]
fn a_prepared_run_shows_what_its_bug_breaks() {
    let mut shown = String::new();
    for &bug in InjectedBug::ALL {
        let Some(scenario) = prepared::scenario(bug) else {
            continue;
        };
        assert_eq!(Vec::from_iter(scenario.mutants.bugs()), [bug]);

        let found = prepared_harm(bug.name()).expect("it does harm").found;
        assert_eq!(harm_of_bug(scenario), Some(&*found.check));
        assert_is_shown(&found);
        shown += &format!("{}: {}\n", bug.name(), found.description);
    }

    // The descriptions in `prepared.rs` name the same servers and entries.
    expect_test::expect_file!["prepared.txt"].assert_eq(&shown);
}

#[test]
fn a_run_that_was_written_for_a_bug_does_its_harm_with_any_seed() {
    // The seed decides when a message is in flight, so a run that names one needs its own seed.
    let names_no_message = |(_, text): &(InjectedBug, &str)| !text.contains("message =");
    for (bug, text) in WRITTEN.into_iter().filter(names_no_message) {
        let scenario = Scenario::parse(text).expect("it can be read");
        let check = harm(&scenario).map(|failure| failure.name());
        for seed in 0..20 {
            let reseeded = Scenario {
                seed,
                ..scenario.clone()
            };
            assert_eq!(harm_of_bug(reseeded), check, "{bug:?} {seed}");
        }
    }
}

#[test]
fn a_found_run_goes_on_to_its_harm() {
    let first = first_failure("answers-before-commit", "flaky-network", 0);
    let harm = shrink_to_harm(&first, 5, drop).expect("a scenario");
    assert_ne!(harm.found.check, first.check);
    assert!(harm.note.contains(&first.check), "{}", harm.note);
    assert_is_shown(&harm.found);
}

#[test]
fn a_run_without_harm_says_what_its_check_protects() {
    let first = first_failure("log-kept-for-ever", "flaky-network", 0);
    let harm = shrink_to_harm(&first, 1, drop).expect("a scenario");
    assert_eq!(harm.found.check, "Within bounds");
    assert!(harm.note.contains("protects memory"), "{}", harm.note);
}

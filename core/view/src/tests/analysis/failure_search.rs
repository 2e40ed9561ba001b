//! A failure that was found or prepared opens in a session, and fails there in the same way.

use crate::{FailureSearch, FailureView, Session, Shard, prepared_harm, shrink_to_harm};
use flotilla_analysis::failure_search::failure_view;
use flotilla_check::failure_search::{CheckedRun, Failure};
use flotilla_sim::{RunMode, Scenario};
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

#[test]
fn a_prepared_run_shows_its_failure() {
    let bugs = InjectedBug::ALL.iter();
    for harm in bugs.filter_map(|bug| prepared_harm(bug.name())) {
        assert_is_shown(&harm.found);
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

#[test]
fn a_wrong_reply_is_told_with_its_check_and_its_run_opens() {
    for mode in [RunMode::Shipped, RunMode::ShippedCalm] {
        let run = CheckedRun::new(mode, 1, Mutants::default());
        let scenario = Scenario::clone(run.world().scenario());
        let failure = Failure::Wrong {
            name: "Jobs",
            at: Instant(2_000_000),
            step: 9,
            seen: "two workers got job 7".into(),
        };
        let found = failure_view(mode, 1, &failure, scenario.clone());
        assert!(
            found
                .description
                .starts_with("The check \"Jobs\" fails at 2")
        );
        assert_eq!((found.time, found.step), (Some(2_000_000), 9));

        let mut session = Session::parse(&found.toml).expect("it can be read");
        session.run_until(Instant(2_000_000), u64::MAX);
        let mut searched = Session::new(scenario);
        searched.run_until(Instant(2_000_000), u64::MAX);
        assert_eq!(session.fingerprint(), searched.fingerprint());
        assert!(session.has_applications());
        let actions = session.scenario().actions.into_iter();
        let mut texts = actions.flat_map(|action| [action.label, action.sentence]);
        assert_eq!(texts.find(|text| text.contains('{')), None);
    }
}

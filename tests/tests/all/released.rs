//! The scenario files in `tests/released` still do what they expect. `golden.rs` opens the links.

use flotilla_core::sim::{Expect, Scenario};
use flotilla_core::types::Instant;
use flotilla_core::view::Session;
use flotilla_tests::Run;
use std::fs;

#[test]
fn every_scenario_does_what_it_expects() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/released");
    for name in [
        "0.1.0/scenarios/disks",
        "0.1.0/scenarios/faults",
        "0.1.0/scenarios/known-bugs",
        "0.1.0/scenarios/requests",
        "0.1.0/scenarios/saved-from-the-page",
        "0.1.0/scenarios/settings",
        "0.2.0/scenarios/job-queue",
        "0.2.0/scenarios/operators",
    ] {
        let text = fs::read_to_string(format!("{folder}/{name}.toml"));
        let scenario = Scenario::parse(&text.expect("it is part of the repository"));
        let scenario = scenario.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_ne!(scenario.expect, Expect::default(), "{name} expects nothing");
        let run = Run::of(scenario, |_| {});
        assert!(run.failures.is_empty(), "{name}: {:#?}", run.failures);
    }
}

#[test]
fn only_the_right_answer_meets_the_goals_of_its_exercise() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/released/0.2.0/exercise");
    for (name, is_solved) in [("exercise", false), ("right", true), ("wrong", false)] {
        let text = fs::read_to_string(format!("{folder}/{name}.toml"));
        let session = Session::parse(&text.expect("it is part of the repository"));
        let mut session = session.unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(session.exercise().is_some(), "{name} has no exercise");
        session.run_until(Instant(5_000_000), u64::MAX);
        let goals = session.goals();
        assert_eq!(
            goals.iter().all(|goal| goal.met),
            is_solved,
            "{name}: {goals:#?}"
        );
    }
}

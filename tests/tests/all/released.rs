//! The scenario files in `tests/released` run as they did, and checkpoints keep their bytes.
//! `golden.rs` opens the links of 0.1.0.

mod contents;

use flotilla_core::check::Checker;
use flotilla_core::replica::Effects;
use flotilla_core::replica::recording::{Record, RecordedScripts, Timed, decode, frame_at, header};
use flotilla_core::sim::{Expect, Observer, Scenario, SimDisk, World};
use flotilla_core::types::Instant;
use flotilla_core::view::Session;
use flotilla_tests::failures;
use std::fs;

fn path(name: &str) -> String {
    format!("{}/released/{name}", env!("CARGO_MANIFEST_DIR"))
}

fn read(name: &str) -> String {
    fs::read_to_string(path(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn open(name: &str) -> Session {
    Session::parse(&read(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
}

fn of_each_release(list: &str) -> String {
    [
        "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0",
    ]
    .map(|version| read(&format!("{version}/{list}")))
    .concat()
}

/// In these lists, each line has the name of a scenario file, and then what is expected of it.
fn rows(list: &str) -> impl Iterator<Item = (&str, &str)> {
    list.lines()
        .map(|line| line.split_once(' ').expect("a name comes first"))
}

#[test]
fn every_scenario_does_what_it_expects_and_has_the_same_fingerprint() {
    for (name, fingerprint) in rows(&of_each_release("fingerprints.txt")) {
        let scenario =
            Scenario::parse(&read(name)).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert_ne!(scenario.expect, Expect::default(), "{name} expects nothing");
        let end = scenario.end;
        let mut world = World::new(scenario.into());
        let mut checker = Checker::default();

        while world.next_time().is_some_and(|time| time <= end) {
            let step = world.step().expect("it is due");
            checker.observe(&world, &step);
        }

        assert_eq!(failures(&world, &checker), [""; 0], "{name}");
        assert_eq!(
            format!("{:016x}", world.fingerprint()),
            fingerprint,
            "{name}"
        );
    }
}

#[test]
fn every_step_of_a_story_has_the_same_moment() {
    for (name, expected) in rows(&of_each_release("stories.txt")) {
        let mut session = open(name);
        let mut steps = session.story().expect("it has a story").steps;
        session.open_what_if();
        steps.extend(session.story().expect("it has a story").steps);
        let moments = steps
            .iter()
            .map(|step| step.time.map_or("never".into(), |time| time.to_string()));
        assert_eq!(Vec::from_iter(moments).join(" "), expected, "{name}");
    }
}

#[test]
fn only_the_right_answer_meets_the_goals_of_its_exercise() {
    for version in [
        "0.2.0", "0.3.0", "0.4.0", "0.5.0", "0.6.0", "0.7.0", "0.8.0", "0.9.0", "0.10.0",
    ] {
        for (name, is_solved) in [("exercise", false), ("right", true), ("wrong", false)] {
            let name = format!("{version}/exercise/{name}.toml");
            let mut session = open(&name);
            assert!(session.exercise().is_some(), "{name} has no exercise");
            let end = session.frame().end_time;
            session.run_until(Instant(end), u64::MAX);
            let goals = session.goals();
            assert_eq!(
                goals.iter().all(|goal| goal.met),
                is_solved,
                "{name}: {goals:#?}"
            );
        }
    }
}

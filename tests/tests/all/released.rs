//! Every scenario and link in `tests/released` opens, and runs with today's behavior.

mod contents;

use expect_test::expect;
use flotilla_core::check::{self, Checker};
use flotilla_core::sim::{Observer, Origin, Scenario, ScenarioFile, World};
use flotilla_core::types::Instant;
use flotilla_core::view::Session;
use flotilla_tests::failures;
use std::collections::BTreeSet;
use std::fmt::Write;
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

/// Runs a scenario to its end. Returns its notice and its failed checks, unless all its
/// expectations hold.
fn outdated(scenario: &Scenario) -> Option<String> {
    let mut world = World::new(scenario.clone().into());
    let mut checker = Checker::default();
    let mut refused = Vec::new();
    while world.next_time().is_some_and(|time| time <= scenario.end) {
        let step = world.step().expect("it is due");
        checker.observe(&world, &step);
        refused.extend(world.refused_action(&step).cloned());
    }

    if failures(&world, &checker).is_empty() {
        return None;
    }
    let mut text = scenario.notice_after_run(&refused, &check::expectations(&world, &checker));
    for check in check::unexpected(&world, &checker) {
        let _ = write!(text, " [broken: {}]", check.name());
    }
    Some(text)
}

#[test]
fn every_scenario_runs_and_only_these_no_longer_meet_their_expectations() {
    // Most files recur in later releases, and the origin does not change a run.
    let mut passed = BTreeSet::new();
    let mut files = String::new();
    let mut links = String::new();
    for name in contents::names() {
        let file = ScenarioFile::parse(&contents::scenario(&name));
        let ScenarioFile {
            scenario, exercise, ..
        } = file.unwrap_or_else(|error| panic!("{name}: {error}"));
        let run = Scenario {
            origin: Origin::CURRENT,
            ..scenario.clone()
        }
        .to_toml();
        if passed.contains(&run) {
            continue;
        }

        match outdated(&scenario) {
            // An exercise's expectations are goals, which only a right answer meets.
            Some(_) if exercise.is_some() => {}
            Some(_) if name.contains('#') => links += &format!("{name}\n"),
            Some(notice) => files += &format!("{name}\n  {}\n", notice.replace(". ", ".\n  ")),
            None => drop(passed.insert(run)),
        }
    }

    expect![[r#"
        0.4.0/features/clocks-were-ahead.toml
          This scenario was made with Flotilla 0.4.0.
          It runs on today's servers, so its timing may differ.
          Its cluster starts at feature level 10 instead of 4.
          Expected, but not met: 1 read that found a value (found: 0).
        0.4.0/features/late-transfer.toml
          This scenario was made with Flotilla 0.4.0.
          It runs on today's servers, so its timing may differ.
          Its cluster starts at feature level 10 instead of 4.
          Expected, but not met: at least 2 terms with a leader (found: 1 term).
        0.4.0/scenarios/longest-log-wins.toml
          This scenario was made with Flotilla 0.3.0 or earlier.
          It runs on today's servers, so its timing may differ.
          Its cluster starts at feature level 10 instead of 1.
          Expected, but not met: the check "Leader Completeness" fails (found: it passes).
        0.7.0/features/harm-answer-to-earlier-run.toml
          This scenario was made with Flotilla 0.7.0.
          It runs on today's servers, so its timing may differ.
          Its cluster starts at feature level 10 instead of 7.
          The message number may now name another message in `delay` at 1040ms.
          The simulator refuses `delay` at 1040ms.
          Expected, but not met: the check "Reads are fresh" fails (found: it passes) and the check "Linearizable" fails (found: it passes).
        0.8.0/features/harm-answer-to-earlier-run.toml
          This scenario was made with Flotilla 0.8.0.
          It runs on today's servers, so its timing may differ.
          Its cluster starts at feature level 10 instead of 8.
          The message number may now name another message in `delay` at 1040ms.
          The simulator refuses `delay` at 1040ms.
          Expected, but not met: the check "Reads are fresh" fails (found: it passes) and the check "Linearizable" fails (found: it passes).
        0.8.0/scenarios/rolling-restart.toml
          This scenario was made with Flotilla 0.8.0.
          It runs on today's servers, so its timing may differ.
          Its cluster starts at feature level 10 instead of 8.
          Expected, but not met: at least 4 terms with a leader (found: 3 terms).
        0.9.0/scenarios/rolling-restart.toml
          This scenario was made with Flotilla 0.9.0.
          It runs on today's servers, so its timing may differ.
          Its cluster starts at feature level 10 instead of 9.
          Expected, but not met: at least 4 terms with a leader (found: 3 terms).
        0.10.0/scenarios/rolling-restart.toml
          This scenario was made with Flotilla 0.10.0.
          It runs on today's servers, so its timing may differ.
          Expected, but not met: at least 4 terms with a leader (found: 3 terms).
    "#]]
    .assert_eq(&files);

    // A link keeps the expectations of a scenario that its visitor has changed. These were unmet in
    // their own releases too.
    expect![[r#"
        0.2.0/links.json#/2/link
        0.3.0/links.json#/1/link
        0.5.0/links.json#/2/link
        0.6.0/links.json#/5/link
        0.6.0/links.json#/4/link
        0.6.0/links.json#/6/link
        0.7.0/links.json#/3/link
        0.7.0/links.json#/4/link
        0.7.0/links.json#/7/link
        0.8.0/links.json#/3/link
        0.9.0/links.json#/3/link
        0.10.0/links.json#/3/link
    "#]]
    .assert_eq(&links);
}

/// The list has a time for each step. Only their number must stay.
#[test]
fn every_story_has_all_its_steps() {
    for (name, times) in rows(&of_each_release("stories.txt")) {
        let mut session = open(name);
        let mut steps = session.story().expect("it has a story").steps;
        session.open_what_if();
        steps.extend(session.story().expect("it has a story").steps);
        assert_eq!(steps.len(), times.split(' ').count(), "{name}");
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

mod variants;

use super::measure::Unit;
use super::verdict::Verdict;
use super::{Experiment, OFFERED, SEEDS, compare_report, decoded_run, subject};
use flotilla_frame::model::{CompareSetup, CompareSubject, Measured, RunOutcome, SettingChange};
use flotilla_sim::{Action, Cause, Scenario, SimEventKind, World};
use flotilla_types::{HEADER, Instant, NodeId};
use std::cmp::Ordering;
use std::sync::Arc;

const LONGER: (&str, &str) = ("raft.election_timeout", "500");
const LOAD: &str = r#"{ at = "400ms", do = "workload", rate = 20, keys = 5, reads_percent = 0 }"#;

/// Returns a scenario file. With this seed, n1 is the first leader of three.
fn file(nodes: u32, actions: &str) -> String {
    format!(
        "{HEADER}\nname = \"x\"\nseed = 11\nend = \"2s\"\nnodes = {nodes}\nactions = [{actions}]\n"
    )
}

fn subject_of(file: &str) -> CompareSubject {
    subject(&Scenario::parse(file).expect("a scenario"), None, &OFFERED)
}

fn world_at(file: &str, time: Instant) -> World {
    let mut world = World::new(Arc::new(Scenario::parse(file).expect("a scenario")));
    while world.next_time().is_some_and(|next| next <= time) {
        world.step();
    }
    world
}

fn try_experiment(file: &str, changes: &[(&str, &str)]) -> Result<Experiment, String> {
    let changes = Vec::from_iter(changes.iter().map(|(path, value)| SettingChange {
        path: (*path).into(),
        value: (*value).into(),
    }));
    Experiment::new(&subject_of(file).encoded, &changes).map_err(|error| error.to_string())
}

fn experiment(file: &str, changes: &[(&str, &str)]) -> Experiment {
    try_experiment(file, changes).expect("possible")
}

/// Runs the experiment with the first `seeds` seeds.
fn runs(experiment: &Experiment, seeds: u32) -> (CompareSetup, Vec<RunOutcome>) {
    let setup = experiment.setup().clone();
    let runs = (0..2).flat_map(|side| (1..=seeds).map(move |seed| experiment.run(side, seed)));
    (CompareSetup { seeds, ..setup }, runs.collect())
}

fn crash() -> String {
    let faults =
        r#"{ at = "900ms", do = "crash", node = 1 }, { at = "2500ms", do = "restart", node = 1 }"#;
    file(3, &format!("{LOAD}, {faults}"))
}

/// Returns the actions of a run of B, each with the server that led before it. None of them is
/// refused.
fn actions_of(experiment: &Experiment, seed: u32) -> Vec<(Action, Option<NodeId>)> {
    let scenario = decoded_run(&experiment.encoded_run(1, seed)).expect("just made");
    let count = scenario.actions.len();
    let mut found = Vec::new();
    let mut world = World::new(Arc::new(scenario));
    while found.len() < count {
        let leader = world.leader();
        let step = world.step().expect("an action is left");
        let mut events = step.events.iter();
        assert!(!events.any(|event| matches!(event.kind, SimEventKind::ActionRefused { .. })));
        if let Cause::Action(action) = step.cause {
            found.push((*action, leader));
        }
    }
    found
}

#[test]
fn a_longer_timeout_costs_at_a_crash_and_only_finished_runs_say_so() {
    let (setup, all) = runs(&experiment(&crash(), &[LONGER]), SEEDS);
    let report = compare_report(&setup, &all);

    let rows = report
        .rows
        .iter()
        .filter(|row| !row.verdict.is_empty())
        .map(|row| {
            let [a, b] = [0, 1].map(|side| &row.lines[side].typical);
            format!("{}: {a}, {b}. {}\n", row.name, row.verdict)
        });
    let text = format!("{}\n{}", report.headline, String::from_iter(rows));
    expect_test::expect![[r#"
        With election timeout 500ms to 1s, the longest wait is 1 s instead of 519 ms
        Longest wait of a client: 519 ms, 1 s. B is longer for 19 of 20 seeds
        Usual time to answer: 17 ms, 17 ms. No clear difference
        Elections: 1, 1. The same
        Commands that failed: 0, 0. The same
        Time to catch up: 39 ms, 32 ms. No clear difference
        Usual time of a write: 17 ms, 17 ms. No clear difference
        Answers per second: 20, 20. No clear difference
        Failed checks: 0, 0. The same
        Messages per second: 139, 134. No clear difference
        Data in the cache: 510 bytes, 510 bytes. The same
        Time without a leader: 218 ms, 636 ms. B is longer for 20 of 20 seeds
        99th percentile: 519 ms, 1 s. B is longer for 19 of 20 seeds
    "#]]
    .assert_eq(&text);

    let unfinished = compare_report(&setup, &all[1..]);
    assert!(unfinished.headline.starts_with("What changes with"));
    assert!(unfinished.rows.iter().all(|row| row.verdict.is_empty()));
}

#[test]
fn equal_settings_give_no_claim() {
    let experiment = experiment(&crash(), &[("raft.election_timeout", "150ms")]);
    let (setup, all) = runs(&experiment, 4);
    let report = compare_report(&setup, &all);
    assert!(report.headline.ends_with("every run has the same result"));
    assert!(
        report.rows[1..]
            .iter()
            .all(|row| row.is_folded && !row.differs)
    );
}

#[test]
fn a_difference_needs_enough_seeds_and_a_large_one_a_tenth() {
    for (more, less, typical, expected) in [
        (17, 3, [100.0, 111.0], Ordering::Greater),
        (16, 4, [100.0, 300.0], Ordering::Equal),
        (20, 0, [100.0, 109.0], Ordering::Greater),
        (17, 3, [100.0, 80.0], Ordering::Equal),
        (0, 8, [0.4, 0.0], Ordering::Less),
        (0, 7, [0.35, 0.0], Ordering::Equal),
        (0, 0, [0.0, 0.0], Ordering::Equal),
    ] {
        let verdict = Verdict {
            more,
            less,
            pairs: 20,
            typical,
            unit: Unit::Micros,
        };
        assert_eq!(verdict.difference(), expected, "{verdict:?}");
        assert_eq!(verdict.is_large(), expected.is_ne() && typical[1] != 109.0);
    }
}

#[test]
fn a_crash_of_the_leader_hits_the_leader_of_each_run() {
    let own = format!("{LOAD}, {{ at = \"900ms\", do = \"crash\", node = 1 }}");
    let world = world_at(&file(3, &own), Instant(1_500_000));
    let second = world.leader().expect("a new one").0;

    let faults = format!(
        r#"{own}, {{ at = "1s", do = "restart", node = 1 }}, {{ at = "1500ms", do = "pause", node = {second} }},
        {{ at = "4s", do = "resume", node = {second} }}"#
    );
    // The first election and the second one each take longer than the time until the next fault.
    let experiment = experiment(&file(3, &faults), &[("raft.election_timeout", "1s")]);

    let mut crashed = Vec::new();
    for seed in 1..=8 {
        for (action, leader) in actions_of(&experiment, seed) {
            if let Action::Crash { node, .. } | Action::Pause { node } = action {
                assert_eq!(Some(node), leader, "seed {seed}");
                crashed.push(node);
            }
        }
    }
    assert!((1..=3).all(|node| crashed.contains(&NodeId(node))));
}

#[test]
fn a_site_that_fails_keeps_its_servers() {
    let crashes = (1..=3).map(|node| format!("{{ at = \"1s\", do = \"crash\", node = {node} }},"));
    let file = file(5, &String::from_iter(crashes)) + "[sites]\neast = [1, 2, 3]\nwest = [4, 5]\n";
    let experiment = experiment(&file, &[("connection.west-east.delay", "45")]);

    assert_eq!(
        experiment.setup().sides[1],
        "Delay between east and west 45ms"
    );
    for seed in 1..=6 {
        let actions = Vec::from_iter(
            actions_of(&experiment, seed)
                .into_iter()
                .map(|(action, _)| action),
        );
        assert!(matches!(actions[0], Action::SetConnection { .. }));
        assert_eq!(actions[2..], [1, 2, 3].map(|id| Action::crash(NodeId(id))));
    }
}

#[test]
fn a_changed_link_keeps_its_other_values_its_end_and_its_role() {
    let links = r#"{ at = "1s", do = "set_link", from = 2, to = 1, latency = "9ms", loss_ppm = 10 },
        { at = "2s", do = "set_link", from = 2, to = 1 }"#;
    let experiment = experiment(&file(3, links), &[("link.n1-n2.loss", "20")]);
    assert_eq!(
        experiment.setup().sides[0],
        "As it is: loss between n1 and n2 0.001%"
    );
    for seed in 1..=4 {
        let actions = actions_of(&experiment, seed);
        let [flaky, mended] = [1, 2].map(|at| actions[at].0.link_change().expect("a link"));
        assert_eq!(flaky.limits.loss_ppm, Some(200_000));
        assert!(flaky.limits.latency.is_some());
        assert_eq!(
            (mended.route, mended.limits),
            (flaky.route, Default::default())
        );
        assert!(matches!(actions[1], (Action::SetLink { to, .. }, leader) if leader == Some(to)));
    }
}

#[test]
fn a_link_or_a_connection_is_changed_once_it_exists() {
    let actions = r#"{ at = "500ms", do = "set_site", name = "a", nodes = [1, 2] },
        { at = "600ms", do = "set_site", name = "b", nodes = [3] },
        { at = "700ms", do = "add_server", site = "b" }, { at = "1s", do = "pause", node = 4 }"#;
    let changes = [("connection.a-b.delay", "9"), ("link.n1-n4.bandwidth", "8")];
    let actions = actions_of(&experiment(&file(3, actions), &changes), 1);
    assert_eq!(
        Vec::from_iter(actions.iter().map(|(action, _)| action.verb())).join(" "),
        "workload set_site set_site set_connection add_server set_link pause"
    );
}

#[test]
fn what_is_not_carried_over_is_named() {
    let actions = r#"{ at = "300ms", do = "drop", message = 12 }"#;
    let experiment = experiment(&file(3, actions), &[LONGER]);
    assert_eq!(
        experiment.setup().notes,
        [
            "Left out, because each run has other messages: \"message dropped\".",
            "The scenario has no requests, so c1 sends 50 a second in each run, half of them writes."
        ]
    );
}

#[test]
fn commands_without_a_majority_fail() {
    let crashes = r#"{ at = "1s", do = "crash", node = 1 }, { at = "1s", do = "crash", node = 2 }"#;
    let experiment = experiment(&file(3, &format!("{LOAD}, {crashes}")), &[]);
    let measured = experiment.run(0, 1).measured;
    assert_eq!(measured[3].map(|failed| failed.value), Some(1));
    assert!(measured[0].is_some_and(|longest| longest.value > 6_000_000));
}

#[test]
fn a_simulation_that_is_unlike_its_recording_claims_nothing() {
    let (mut setup, all) = runs(&experiment(&crash(), &[LONGER]), 1);
    setup.real.clone_from(&all[0].measured);
    assert_eq!(compare_report(&setup, &all).mismatch, None);
    setup.real[2] = Some(Measured::at(Instant::ZERO, 0));
    let report = compare_report(&setup, &all);
    assert_eq!(
        report.headline,
        "The simulation doesn't match the recording"
    );
    let mismatch = report.mismatch.expect("it says how");
    assert!(mismatch.starts_with("Elections: 0 in the recording, 1 in A."));
    assert!(report.rows.iter().all(|row| !row.differs));
}

#[test]
fn a_wrong_value_is_refused_with_what_would_be_right() {
    let errors = [
        ("raft.election_timeout", "soon"),
        ("raft.election_timeout", "60ms"),
        ("raft.heartbeat", "10ms"),
        ("link.n1-n4.delay", "10ms"),
        ("link.n1-n2.delay", "2h"),
        ("link.n1-n2.loss", "101"),
        ("link.n1-n2.bandwidth", "8 MB/s"),
        ("nodes", "10"),
        ("servers", "5"),
        ("reads", "fast"),
        ("fault", "fire"),
        ("workload.rate", "many"),
        ("workload.rat", "1"),
        ("workload.value_bytes", "1mb"),
        ("scenario", "nodes = 3"),
    ]
    .map(|change| try_experiment(&crash(), &[change]).expect_err("wrong") + "\n");

    expect_test::expect![[r#"
        raft.election_timeout is "soon", but must be a time or a range, such as 500ms or 500ms to 800ms
        raft.election_timeout_min is 60ms, but must be at least twice heartbeat_interval (50ms), or followers start elections against a working leader
        raft.heartbeat is not a setting. Did you mean `heartbeat_interval`?
        the setting is "link.n1-n4.delay", but must be the delay, bandwidth or loss between two servers or sites of the scenario, such as link.n1-n2.delay or connection.east-west.loss
        link.n1-n2.delay is "2h", but must be a delay of up to an hour, such as 45ms or 40ms to 50ms
        link.n1-n2.loss is "101", but must be 0% to 100%
        link.n1-n2.bandwidth is "8 MB/s", but must be unlimited, or from 1 kbit/s to 1000 Gbit/s, such as 8 Mbit/s
        nodes is 10, but must be between 1 and 9
        the setting is "servers", but must be nodes, reads, load, fault, mutants, or a path such as raft.heartbeat_interval
        reads is "fast", but must be one of quorum, lease, stale, log
        fault is "fire", but must be one of scenario, none, crash-leader, crash-follower, crash-two, shut-down-leader, isolate-leader, isolate-follower, pause-leader, slow-leader-disk, slow-follower-disk
        workload.rate is "many", but must be a whole number from 0
        workload.rat is not a setting. Did you mean `workload.rate`?
        workload.value_bytes is 1048576, but must be between 0 and 65536
        the scenario of B is wrong (the scenario has no version, so add the line `flotilla = 11`), but must be a scenario file
    "#]].assert_eq(&errors.concat());
}

#[test]
fn the_common_set_up_is_the_one_that_is_compared() {
    let crash = r#"{ at = "1s", do = "crash", node = 1 }"#;
    let file = file(3, crash) + "[raft]\npre_vote = false\n";
    let common = |changes| experiment(&file, changes).setup().common.join("; ");

    assert_eq!(
        common(&[LONGER]),
        "3 servers; the scenario's faults (n1 crashed); the scenario's requests; pre-vote off"
    );
    assert_eq!(
        common(&[
            ("both.nodes", "5"),
            ("both.fault", "none"),
            ("raft.pre_vote", "true")
        ]),
        "5 servers; no fault; the scenario's requests"
    );
}

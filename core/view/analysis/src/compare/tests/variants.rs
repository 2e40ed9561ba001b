use super::{LOAD, actions_of, crash, experiment, file, runs, subject_of, world_at};
use crate::compare::measure::Measure;
use crate::compare::{Experiment, compare_report, decoded_run};
use flotilla_frame::settings;
use flotilla_sim::{Action, Scenario};
use flotilla_types::{Instant, NodeId, SmallSet};

const SITES: &str = "[sites]\neast = [1, 2]\nwest = [3]\n";
const ONE_WRITE: &str = r#"{ at = "500ms", do = "put", client = 1, key = "a", value = "b" }"#;

/// Returns the values of A and B.
fn measured(experiment: &Experiment, measure: Measure) -> [u64; 2] {
    [0, 1].map(|side| {
        measure
            .of(&experiment.run(side, 1).measured)
            .expect("measured")
            .value
    })
}

fn headline(experiment: &Experiment) -> String {
    let (setup, all) = runs(experiment, 10);
    compare_report(&setup, &all).headline
}

fn scenario_of_b(experiment: &Experiment) -> Scenario {
    decoded_run(&experiment.encoded_run(1, 1)).expect("a valid scenario")
}

#[test]
fn each_question_is_answered_from_a_run_without_reads_or_faults() {
    let subject = subject_of(&(file(3, ONE_WRITE) + "[clients]\ncount = 2"));
    let answers = subject.questions.iter().map(|question| {
        let experiment = Experiment::new(&subject.encoded, &question.changes).expect("offered");
        assert_eq!(experiment.setup().warnings, [""; 0]);
        let (setup, all) = runs(&experiment, 10);
        let report = compare_report(&setup, &all);
        let shown = report.rows.iter().filter(|row| !row.is_folded);
        let shown = Vec::from_iter(shown.map(|row| row.name.as_str())).join(", ");
        format!("{} {}\n  {shown}\n", question.text, report.headline)
    });
    expect_test::expect![[r#"
        What does a crash of the leader cost? With a crash of the leader, the longest wait is 523 ms instead of 39 ms
          Longest wait of a client, Time without a leader
        Are five servers slower than three? Hardly. With 5 servers, a usual read takes 16 ms instead of 15 ms
          Usual time of a read, Usual time of a write, Messages per second
        Do five servers survive two crashes? Yes, the other three are a majority. With 5 servers, the longest wait is 531 ms instead of 2.8 s
          Longest wait of a client, Time without a leader
        What does a long election timeout cost? With election timeout 1s to 2s, the longest wait is 1.9 s instead of 523 ms
          Longest wait of a client, Time without a leader
        How much faster are lease reads? With lease reads, a usual read takes 5 ms instead of 15 ms
          Usual time of a read
        What if the servers are far apart? With network latency (one way) 40ms, a usual write takes 87 ms instead of 16 ms
          Usual time of a read, Usual time of a write
        What if the cache is too small? With cache capacity 2kb, the hit rate is 60.8% instead of 80.2%
          Hit rate
        Does LRU find more keys than S3-FIFO? No. With eviction policy lru, the hit rate is 55.1% instead of 60.8%
          Hit rate
    "#]].assert_eq(&String::from_iter(answers));
}

#[test]
fn the_gain_of_lease_reads_is_said_to_be_the_round_trip() {
    let about = |more: &[(&str, &str)]| {
        let changes = [("both.load", "steady"), ("reads", "lease")];
        let experiment = experiment(&file(3, ONE_WRITE), &[&changes[..], more].concat());
        let (setup, all) = runs(&experiment, 8);
        compare_report(&setup, &all).about
    };
    let far = about(&[
        ("both.network.latency", "20ms"),
        ("both.network.client_latency", "500us"),
    ]);
    let says = "The gain of 40 ms is the leader's round trip to a majority, which a lease saves. \
                The other 1 ms is the client's";
    assert!(far.starts_with(says), "{far}");

    let with_second_cause = about(&[("network.client_latency", "500us")]);
    assert!(!with_second_cause.contains("gain"), "{with_second_cause}");
}

#[test]
fn a_short_time_to_catch_up_can_differ() {
    let file = include_str!(
        "../../../../../../tests/released/0.4.0/scenarios/behind-a-compacted-log.toml"
    );
    expect_test::expect![
        "With entries between snapshots 1000, catching up takes 29 ms instead of 60 ms"
    ]
    .assert_eq(&headline(&experiment(
        file,
        &[("snapshot.entries", "1000")],
    )));
}

#[test]
fn a_crash_hits_the_leader_of_another_size_and_of_an_edited_text() {
    let edited = crash()
        .replace("nodes = 3", "nodes = 7")
        .replace("seed = 11", "seed = 3");
    for (change, nodes) in [
        (("nodes", "1"), 1),
        (("nodes", "5"), 5),
        (("scenario", &*edited), 7),
        (("fault", "crash-leader"), 3),
    ] {
        let experiment = experiment(&crash(), &[change]);
        assert_eq!(scenario_of_b(&experiment).nodes, nodes);
        for seed in 1..=4 {
            let (action, leader) = actions_of(&experiment, seed).remove(1);
            assert_eq!(Some(action), leader.map(Action::crash));
        }
    }
}

#[test]
fn a_late_action_without_an_effect_changes_no_measure() {
    let texts = [file(3, ""), file(3, "{ at = '3s', do = 'heal' }")];
    for [a, b] in [[0, 1], [1, 0]] {
        let experiment = experiment(&texts[a], &[("scenario", &texts[b])]);
        assert_eq!(experiment.run(0, 1).measured, experiment.run(1, 1).measured);
    }
}

#[test]
fn sites_and_the_sides_of_a_partition_keep_their_order_of_size() {
    let partition = file(
        5,
        r#"{ at = "1s", do = "partition", groups = [[1, 2], [3, 4, 5]] }"#,
    );
    for (nodes, sizes) in [("3", [1, 2]), ("7", [3, 4])] {
        let scenario = scenario_of_b(&experiment(&partition, &[("nodes", nodes)]));
        assert!(
            matches!(&scenario.actions[1].action, Action::Partition { groups } if groups.iter().map(Vec::len).eq(sizes))
        );
    }

    let crashes = r#"{ at = "1s", do = "crash", node = 1 }, { at = "1s", do = "crash", node = 2 }"#;
    let scenario = scenario_of_b(&experiment(&(file(3, crashes) + SITES), &[("nodes", "5")]));
    let east = [1, 2, 4].map(NodeId);
    assert_eq!(scenario.sites.get("east"), Some(&east.to_vec()));
    assert!(east.iter().all(|node| {
        scenario
            .actions
            .iter()
            .any(|timed| timed.action == Action::crash(*node))
    }));
}

#[test]
fn added_servers_get_the_limits_of_links() {
    let slow = [(1, 2), (1, 3), (2, 3)].map(|(from, to)| {
        format!("{{ at = '0s', do = 'set_link', from = {from}, to = {to}, latency = '9ms' }},")
    });
    let scenario = scenario_of_b(&experiment(&file(3, &slow.concat()), &[("nodes", "5")]));
    let routes = scenario
        .actions
        .iter()
        .filter_map(|timed| timed.action.link_change());
    assert_eq!(
        SmallSet::from_iter(routes.map(|change| change.route.reversed().min(change.route))).len(),
        10
    );
}

#[test]
fn a_link_of_a_smaller_text_has_the_numbers_of_that_text() {
    for seed in 1..=8 {
        let [five, two] =
            [5, 2].map(|nodes| file(nodes, LOAD).replace("seed = 11", &format!("seed = {seed}")));
        let experiment = experiment(&five, &[("scenario", &two), ("link.n1-n2.delay", "9")]);
        assert!(matches!(
            scenario_of_b(&experiment).actions[0].action,
            Action::SetLink { .. }
        ));
    }
}

#[test]
fn plans_that_differ_only_in_length_become_equal() {
    let [short, long] = ["'3s'", "'4s'"].map(|end| file(3, LOAD).replace("\"2s\"", end));
    let experiment = experiment(&short, &[("scenario", &long)]);
    let [a, b] = &experiment.variants;
    assert_eq!(a.plan, b.plan);
    let notes = &experiment.setup().notes;
    assert!(notes[0].starts_with("A and B both run for"), "{notes:?}");
}

#[test]
fn a_steady_load_keeps_the_settings_that_a_client_changes() {
    let set = "{ at = '1s', do = 'set_setting', client = 1, name = 'policy', value = 'lru' },
        { at = '1s', do = 'send', client = 1, lines = ['SET a b'] },
        { at = '1s', do = 'send', client = 1, lines = ['SET a b', 'config SET maxmemory 1mb', '\"CONFIG\" SET maxmemory 2mb'] }";
    let scenario = scenario_of_b(&experiment(
        &file(3, &format!("{ONE_WRITE}, {set}")),
        &[("load", "steady")],
    ));
    assert!(
        scenario
            .actions
            .iter()
            .map(|timed| timed.action.verb())
            .eq(["workload", "set_setting", "send"])
    );
    assert!(matches!(&scenario.actions[2].action, Action::Send { lines, .. } if lines.len() == 2));
}

#[test]
fn a_leader_counts_only_while_a_majority_works() {
    for (fault, end, expected) in [
        ("'pause'", "resume", 100),
        ("'hang_disk'", "resume_disk", 100),
        (
            "'throttle', runs = '10ms', stands = '30ms'",
            "stop_throttling",
            0,
        ),
    ] {
        let faults = [2, 3].map(|node| format!("{{ at = '1s', do = {fault}, node = {node} }}, {{ at = '1100ms', do = '{end}', node = {node} }},"));
        let experiment = experiment(&file(3, &faults.concat()), &[("fault", "none")]);
        let millis =
            measured(&experiment, Measure::Leaderless).map(|micros| micros.div_ceil(1_000));
        assert_eq!(millis, [expected, 0], "{fault}");
    }
}

#[test]
fn an_unlimited_link_leaves_the_bandwidth_of_its_sites() {
    let slow = r#"{ at = "0s", do = "set_connection", from = "east", to = "west", bandwidth = "1 Mbit/s" }"#;
    let file = file(2, &format!("{slow}, {LOAD}")) + "[sites]\neast = [1]\nwest = [2]";
    let experiment = experiment(
        &file,
        &[
            ("both.workload.value_bytes", "8kb"),
            ("link.n1-n2.bandwidth", "unlimited"),
        ],
    );

    assert_eq!(
        experiment.setup().sides[0],
        "Bandwidth between n1 and n2 1 Mbit/s"
    );
    let [a, b] = measured(&experiment, Measure::WriteWait);
    assert!(a > b + 50_000, "{a}, {b}");
}

#[test]
fn a_stale_read_of_an_isolated_server_is_outdated() {
    let actions = r#"{ at = "600ms", do = "put", client = 1, key = "a", value = "old" }, { at = "1s", do = "isolate", node = 1 },
        { at = "1500ms", do = "put", client = 1, key = "a", value = "new" }, { at = "4s", do = "get", client = 1, key = "a", node = 1 }"#;
    let experiment = experiment(
        &file(3, actions),
        &[("both.reads", "stale"), ("fault", "none")],
    );
    assert_eq!(measured(&experiment, Measure::OutdatedReads), [1, 0]);
}

#[test]
fn checks_fail_only_with_the_injected_bug() {
    let file = include_str!("../../../../../../tests/released/0.4.0/scenarios/lost-lock.toml");
    let failed = measured(
        &experiment(file, &[("mutants", "none")]),
        Measure::FailedChecks,
    );
    assert_eq!(failed.map(|count| count > 0), [true, false]);
}

#[test]
fn answers_per_second_follow_the_workload() {
    let steady = file(3, &LOAD.replace("rate", "gaps = 'constant', rate"));
    let rates = measured(
        &experiment(&steady, &[("workload.rate", "30")]),
        Measure::Answers,
    );
    assert!(
        rates[0].abs_diff(20_000) < 1_000 && rates[1].abs_diff(30_000) < 1_000,
        "{rates:?}"
    );
}

#[test]
fn a_change_that_is_given_twice_or_has_no_effect_is_named() {
    let changes = [
        ("clients.count", "2"),
        ("clients.count", "3"),
        ("network.loss", "0%"),
        ("reads", "lease"),
        ("raft.pre_vote", "false"),
    ];
    let experiment = experiment(&crash(), &changes);
    assert_eq!(
        experiment.setup().sides[1],
        "Pre-vote off and number of clients 3"
    );
    expect_test::expect![[r#"
        clients.count is given twice, and the last value counts.
        network.loss=0% changes nothing: the runs are the same without it.
        reads=lease changes nothing: the runs are the same without it."#]]
    .assert_eq(&experiment.setup().warnings.join("\n"));
}

#[test]
fn each_field_has_its_own_name_and_accepts_its_own_value() {
    let file = file(3, LOAD) + SITES;
    let subject = subject_of(&file);

    assert_eq!(
        SmallSet::from_iter(subject.fields.iter().map(|field| &field.name)).len(),
        subject.fields.len()
    );

    let changes = Vec::from_iter(
        subject
            .fields
            .iter()
            .map(|field| (&*field.path, &*field.value)),
    );
    assert!(!experiment(&file, &changes).setup().has_change);
}

#[test]
fn later_settings_of_the_cache_can_be_compared_and_edited() {
    let changes = [
        ("cache.policy", "volatile-lru"),
        ("cache.model_scores", "false"),
    ];
    let written = file(3, LOAD) + "[cache]\npolicy = 'volatile-lru'\nmodel_scores = false";
    let written = Scenario::parse(&written).expect("a scenario");
    assert_eq!(
        settings::differences(
            &written,
            &scenario_of_b(&experiment(&file(3, LOAD), &changes))
        ),
        []
    );

    let edits = (1..=3).map(|node| {
        let edit = |(path, value): (&str, &str)| format!("{{ at = '1ms', do = 'edit_setting', node = {node}, name = '{}', value = '{value}' }},", &path[6..]);
        changes.map(edit).concat() + &format!("{{ at = '20ms', do = 'kill', node = {node} }}, {{ at = '30ms', do = 'restart', node = {node} }},")
    });
    let world = world_at(&file(3, &String::from_iter(edits)), Instant(2_000_000));
    let server = world.node(NodeId(1)).replica();
    let settings = server.expect("it runs").cache().settings();
    assert_eq!(
        (settings.policy().name(), settings.added.model_scores),
        ("volatile-lru", false)
    );
}

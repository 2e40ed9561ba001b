//! What clients of Sentinel see when the leader changes, and when their server is cut off.

use super::{ClosedBy, Config, Run, Scenario, application, run, run_changed, send};
use flotilla_core::check::failure_search::{CheckedRun, Verdict};
use flotilla_core::sim::RunMode;
use flotilla_core::types::HEADER;

const ASK: &str = "SENTINEL GET-MASTER-ADDR-BY-NAME flotilla";

#[test]
fn a_new_leader_is_published_outside_the_log_and_closes_no_connection() {
    let run = run(&[
        send(1_000, (1, 1), &[ASK, "BLPOP jobs 0"]),
        send(1_000, (2, 1), &["SUBSCRIBE +switch-master"]),
        send(
            1_000,
            (3, 1),
            &["PSUBSCRIBE switch-master [-+]sdown +slave"],
        ),
        "{ at = '2s', do = 'transfer_leadership', to = 2 },".into(),
        send(3_000, (1, 2), &[ASK]),
        send(3_000, (2, 1), &["UNSUBSCRIBE"]),
        send(3_000, (3, 1), &["RESET"]),
    ]);

    assert_eq!(run.replies(1), ["*2 $2 n1 $4 6379", "*2 $2 n2 $4 6379"]);
    assert!(run.replies(2)[1].ends_with("+switch-master $24 flotilla n1 6379 n2 6379"));
    assert!(run.replies(3)[1].ends_with("+sdown $23 master flotilla n1 6379"));
    assert_eq!((run.operations, run.closings(1)), (0, vec![]));
}

#[test]
fn other_subscriptions_work_beside_those_of_sentinel_and_get_none_of_its_messages() {
    let run = run(&[
        send(1_000, (2, 1), &["SUBSCRIBE +sdown", "PSUBSCRIBE *"]),
        "{ at = '2s', do = 'transfer_leadership', to = 2 },".into(),
        send(3_000, (3, 1), &["PUBLISH news hello"]),
        send(4_000, (2, 1), &["PUNSUBSCRIBE", "UNSUBSCRIBE"]),
        send(5_000, (3, 1), &["PUBLISH news late"]),
    ]);
    let replies = run.replies(2);
    let ends = Vec::from_iter(replies.iter().filter_map(|reply| reply.rsplit(' ').next()));
    assert_eq!(ends, [":1", ":2", "6379", "hello", ":1", ":0"]);
    assert_eq!(run.replies(3), [":1", ":0"]);
}

fn run_newest(nodes: u32, actions: &[String]) -> Run {
    run_changed(actions, |scenario| {
        scenario.nodes = nodes;
    })
}

#[test]
fn a_server_that_is_cut_off_names_the_others_in_turn_and_publishes_only_the_leader() {
    let run = run_newest(
        3,
        &[
            send(1_000, (2, 2), &["SENTINEL SENTINELS flotilla"]),
            "{ at = '2s', do = 'isolate', node = 2 },".into(),
            send(2_010, (2, 1), &["SUBSCRIBE +sdown"]),
            send(3_500, (2, 2), &[ASK]),
            send(4_400, (2, 2), &["SENTINEL MASTERS"]),
            send(4_450, (2, 3), &["PSUBSCRIBE [-+]sdown +switch-master"]),
            send(4_600, (2, 2), &["SENTINEL MASTER flotilla"]),
            "{ at = '5s', do = 'heal' },".into(),
            send(5_500, (2, 2), &[ASK]),
        ],
    );
    let expected = [
        "sentinel",
        ":1",
        "+sdown $23 master flotilla n1 6379",
        "*2 $2 n3",
        "ip $2 n3 $4 port $4 6379 $5 flags $6 master",
        ":2",
        "ip $2 n1 $4 port $4 6379 $5 flags $6 master",
        "-sdown $23 master flotilla n1 6379",
        "+switch-master $24 flotilla n3 6379 n1 6379",
        "*2 $2 n1",
    ];
    assert_have(&run.replies(2), &expected);
}

#[test]
fn a_server_that_is_cut_off_does_not_name_a_member_that_failed_before() {
    let mut actions = vec![
        send(600, (1, 1), &["SENTINEL SENTINELS flotilla"]),
        "{ at = '1s', do = 'crash', node = 2 }, { at = '3s', do = 'isolate', node = 1 },".into(),
    ];
    actions.extend([5_000, 6_100, 7_200, 8_300].map(|at| send(at, (1, 1), &[ASK])));
    assert_have(
        &run_newest(5, &actions).replies(1)[1..],
        &["n3", "n4", "n5", "n3"],
    );
}

#[track_caller]
fn assert_have(replies: &[String], parts: &[&str]) {
    let mut pairs = replies.iter().zip(parts);
    let are_met = replies.len() == parts.len() && pairs.all(|(reply, part)| reply.contains(part));
    assert!(are_met, "{replies:#?}");
}

#[test]
fn it_closes_connections_only_if_sentinel_is_used_and_then_sends_none_of_their_writes() {
    for (first, closed, count) in [(ASK, 2, "$1 1"), ("PING", 0, "$1 2")] {
        let run = run(&[
            send(1_000, (2, 1), &[first]),
            send(1_000, (2, 2), &["INCR count"]),
            send(1_000, (2, 3), &["BLPOP jobs 0"]),
            "{ at = '2s', do = 'isolate', node = 2 },".into(),
            send(3_500, (2, 2), &["INCR count"]),
            send(4_700, (2, 4), &["SET later 1"]),
            "{ at = '5s', do = 'heal' },".into(),
            send(8_000, (3, 1), &["GET count", "GET later"]),
        ]);
        let closings = run.closings(2);
        assert!(closings.iter().all(|by| matches!(by, ClosedBy::CutOff(_))));
        assert_eq!(closings.len(), closed);
        assert_eq!(run.replies(3), [count, "$1 1"]);
    }
}

#[test]
fn a_long_pause_of_the_server_closes_no_connection() {
    let run = run(&[
        send(1_000, (1, 1), &[ASK, "BLPOP jobs 0"]),
        "{ at = '2s', do = 'pause', node = 1 }, { at = '7s', do = 'resume', node = 1 },".into(),
        send(8_000, (3, 1), &["RPUSH jobs job"]),
    ]);
    assert!(run.time_of(1, "job").is_some());
}

#[test]
fn a_client_that_returns_to_a_server_that_is_cut_off_is_closed_after_its_error() {
    let run = run(&[
        send(1_000, (2, 1), &[ASK]),
        "{ at = '1s', do = 'isolate', node = 2 },".into(),
        send(3_600, (2, 2), &["GET k"]),
        send(3_600, (2, 3), &["BLPOP jobs 1"]),
    ]);
    let errors = run.replies(2).concat().matches("-CLUSTERDOWN").count();
    assert_eq!((errors, run.closings(2).len()), (2, 2));
}

/// Only some random runs have this application together with such long faults.
#[test]
fn clients_of_sentinel_pass_the_checks_of_random_runs() {
    let clients = [1, 1, 2, 2, 3].map(|client| application("discovery", client, 3, "7s"));
    let clients = clients.concat() + &application("messages", 2, 3, "7s");
    let text = format!(
        "{HEADER}\nname = 'n'\nend = '30s'\nnodes = 3\nclients.count = 3\nnetwork.latency = '1ms'
        actions = [{{ at = '500ms', do = 'transfer_leadership', to = 1 }}, {clients}
            {{ at = '2s', do = 'isolate', node = 1 }}, {{ at = '6s', do = 'heal' }}]"
    );
    let mut scenario = Scenario::parse(&text).expect("a scenario");
    scenario.server = Config::for_servers();
    let verdict = CheckedRun::replay(scenario, Some(RunMode::Shipped)).finish();
    assert_eq!(verdict, Verdict::Passed);
}

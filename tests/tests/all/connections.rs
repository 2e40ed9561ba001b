//! What clients see on their connections to three simulated servers with the settings of real ones.
//! n1 leads.

mod clocks;
mod cuts;
mod deadlines;
mod overload;
mod pause_recovery;
mod pipelines;
mod reading_transactions;
mod reply_sources;
mod sentinel;
mod server_choice;
mod stories;
mod subscriptions;
mod tracking;

use flotilla_core::cache::PolicyKind;
use flotilla_core::replica::{Config, Event};
use flotilla_core::sim::{ClosedBy, Place, Scenario, SimEventKind, Traffic, World};
use flotilla_core::types::{Duration, HEADER, Instant, NodeId};
use std::sync::Arc;

struct Run {
    /// All traffic, with the time and the client.
    traffic: Vec<(Instant, u32, Traffic)>,
    /// How many operations the log has.
    operations: usize,
    /// The number of snapshots of n1.
    snapshots: usize,
    /// The leader at the end.
    leader: Option<NodeId>,
    /// How many operations of client 1 have succeeded.
    successes: u64,
    /// The hits and misses of all servers.
    lookups: u64,
}

/// Returns an action that sends `lines`. Each client connects to the server with its own number.
fn send(at_ms: u64, (client, connection): (u32, u32), lines: &[&str]) -> String {
    format!(
        "{{ at = '{at_ms}ms', do = 'send', client = {client}, node = {client}, connection = {connection}, lines = {lines:?} }},"
    )
}

fn application(name: &str, client: u32, connections: u32, duration: &str) -> String {
    format!(
        "{{ at = '1s', do = 'run_application', application = '{name}', client = {client}, node = {client}, connections = {connections}, duration = '{duration}' }},"
    )
}

fn run(actions: &[String]) -> Run {
    run_with(actions, |_| {})
}

fn run_with(actions: &[String], change: impl Fn(&mut Config)) -> Run {
    run_changed(actions, |scenario| change(&mut scenario.server))
}

fn scenario(actions: &[String]) -> Scenario {
    let text = format!(
        "{HEADER}\nname = 'n'\nend = '9s'\nnodes = 3\nclients.count = 3
        network = {{ latency = '1ms', client_latency = '1ms' }}\ndisk.sync_latency = '2ms'
        actions = [{{ at = '500ms', do = 'transfer_leadership', to = 1 }}, {}]",
        actions.concat()
    );
    let mut scenario = Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"));
    scenario.server = Config::for_servers();
    scenario
}

fn run_changed(actions: &[String], change: impl Fn(&mut Scenario)) -> Run {
    let mut scenario = scenario(actions);
    change(&mut scenario);
    run_scenario(scenario)
}

fn run_scenario(scenario: Scenario) -> Run {
    let end = scenario.end;
    let mut world = World::new(Arc::new(scenario));
    let mut traffic = Vec::new();
    let mut operations = 0;
    let mut snapshots = 0;
    while let Some(step) = world.step().filter(|step| step.time < end) {
        let events = step.traffic();
        traffic.extend(events.map(|event| (step.time, event.client.0, event.traffic.clone())));
        for event in step
            .events
            .iter()
            .filter(|event| event.place == Place::Node(NodeId(1)))
        {
            snapshots += usize::from(matches!(
                event.kind,
                SimEventKind::Replica(Event::SnapshotTaken { .. })
            ));
            if let SimEventKind::Replica(Event::Applied {
                command: flotilla_core::cache::Command::Apply(apply),
                ..
            }) = &event.kind
            {
                operations += apply.operation.count();
            }
        }
    }

    let answers = world.clients()[0].answers();
    let replicas = world.nodes().iter().filter_map(|node| node.replica());
    let stats = replicas.map(|replica| replica.key_stats());
    Run {
        lookups: stats.map(|stats| stats.hits + stats.misses).sum(),
        leader: world.leader(),
        successes: answers.all - answers.refused,
        traffic,
        operations,
        snapshots,
    }
}

impl Run {
    fn timed_replies(&self, client: u32) -> Vec<(Instant, String)> {
        let own = self.traffic.iter().filter(|(_, of, _)| *of == client);
        let replies = own.filter_map(|(at, _, traffic)| match traffic {
            Traffic::Reply(bytes) | Traffic::Message(bytes) => Some((
                *at,
                String::from_utf8_lossy(bytes)
                    .trim_end()
                    .replace("\r\n", " "),
            )),
            _ => None,
        });
        replies.collect()
    }

    fn replies(&self, client: u32) -> Vec<String> {
        Vec::from_iter(
            self.timed_replies(client)
                .into_iter()
                .map(|(_, reply)| reply),
        )
    }

    /// Returns when the client got its first reply with this ending, in milliseconds.
    fn time_of(&self, client: u32, ending: &str) -> Option<u64> {
        let mut replies = self.timed_replies(client).into_iter();
        replies
            .find(|(_, reply)| reply.ends_with(ending))
            .map(|(at, _)| at.0 / 1_000)
    }

    fn closings(&self, client: u32) -> Vec<ClosedBy> {
        let all = self
            .traffic
            .iter()
            .filter_map(|(_, of, traffic)| match traffic {
                Traffic::Closed(by) if *of == client => Some(*by),
                _ => None,
            });
        all.collect()
    }
}

#[test]
fn a_read_is_answered_while_writes_fill_the_window() {
    let actions = [
        send(900, (1, 1), &["SET color blue"]),
        application("load", 1, 30, "1s"),
        send(1_300, (1, 1), &["GET color"]),
    ];
    let answered = run_with(&actions, |config| config.cache.answers = 2).time_of(1, "blue");
    assert!(answered.is_some_and(|at| at < 1_350), "{answered:?}");
}

#[test]
fn a_pop_that_has_lost_sees_a_push_in_its_own_entry() {
    // With a window of one, the pop and the second push wait together while LPOP is in flight.
    for at in 2_004..2_014 {
        let actions = [
            send(1_000, (1, 1), &["SET a 1", "BLPOP jobs 0"]),
            send(2_000, (1, 2), &["RPUSH jobs first"]),
            send(2_001, (1, 3), &["LPOP jobs"]),
            send(at, (1, 4), &["RPUSH jobs second"]),
        ];
        let served = run_with(&actions, |config| config.cache.answers = 1).time_of(1, "second");
        assert!(served.is_some_and(|at| at < 2_050), "{at}: {served:?}");
    }
}

#[test]
fn long_scripts_stand_in_the_log_at_most_three_times() {
    let script = "EVAL 'calls: LOOP 500000; INCR count' 0";
    let pipelined = vec![send(1_000, (2, 1), &[script; 100])];
    let apart = Vec::from_iter((1..=100).map(|connection| send(1_000, (2, connection), &[script])));
    for actions in [pipelined, apart] {
        let run = run(&actions);
        assert_eq!(run.replies(2).len(), 100);
        assert!(run.time_of(2, ":100").is_some() && run.time_of(2, ":101").is_none());
        assert!(run.operations <= 300, "{}", run.operations);
    }
}

#[test]
fn idle_workers_at_all_servers_share_the_jobs() {
    for pusher in 1..=3 {
        let run = run(&[1, 2, 3]
            .map(|client| application("workers", client, 1 + u32::from(client == pusher), "7s")));
        let shares = [1, 2, 3].map(|client| {
            run.replies(client)
                .iter()
                .filter(|reply| reply.contains("shared"))
                .count()
        });
        assert!(shares.iter().all(|share| *share >= 35), "{shares:?}");
    }
}

#[test]
fn a_worker_that_is_alone_seldom_waits_for_other_servers() {
    let run = run(&[application("workers", 1, 2, "7s")]);

    let replies = run.timed_replies(1);
    // The reply to a push, and then its job.
    let (pairs, _) = replies.as_chunks();
    let waits = Vec::from_iter(pairs.iter().skip(2).map(|[push, job]| job.0.since(push.0)));
    let longer = |limit| {
        waits
            .iter()
            .filter(|wait| **wait > Duration::millis(limit))
            .count()
    };
    assert!(
        waits.len() > 140 && longer(10) <= 6 && longer(25) == 0,
        "{waits:?}"
    );
}

#[test]
fn a_delivered_reply_does_not_fill_the_cache() {
    let actions = [
        send(1_000, (2, 1), &["SETRANGE large 899999 x", "GETDEL large"]),
        send(1_200, (3, 1), &["SETRANGE early 899999 x"]),
        send(2_000, (3, 1), &["SETRANGE later 899999 x"]),
    ];
    let full = |config: &mut Config| {
        config.cache.maxmemory = 1 << 20;
        config.cache.policy = PolicyKind::NoEviction;
    };
    let replies = run_with(&actions, full).replies(3);
    assert!(
        replies[0] == ":900000" && replies[1].starts_with("-OOM"),
        "{replies:?}"
    );
}

#[test]
fn a_client_that_closes_its_sending_side_gets_what_needs_no_wait() {
    for (key, replies) in [
        ("jobs", &["+OK", "*2 $4 jobs $1 a", "+OK"][..]),
        ("empty", &["+OK"]),
    ] {
        let run = run(&[
            send(1_000, (1, 1), &["RPUSH jobs a"]),
            send(
                2_000,
                (2, 1),
                &["SET a 1", &format!("BLPOP {key} 0"), "SET b 1"],
            ),
            "{ at = '2s', do = 'close', client = 2, only_sending = true },".into(),
        ]);
        assert_eq!(run.replies(2), replies);
        assert_eq!(run.closings(2), [ClosedBy::Server]);
    }
}

#[test]
fn waits_and_subscriptions_outlast_the_leader_and_end_with_their_server() {
    let run = run(&[
        send(1_000, (1, 1), &["BLPOP jobs 0"]),
        send(1_000, (2, 1), &["BLPOP jobs 0"]),
        send(1_000, (2, 2), &["SUBSCRIBE news"]),
        "{ at = '2s', do = 'kill', node = 1 },".into(),
        send(2_001, (3, 1), &["RPUSH jobs job", "PUBLISH news hello"]),
    ]);
    assert_eq!(
        (run.replies(1), run.closings(1)),
        (vec![], vec![ClosedBy::ServerDown])
    );
    assert!(run.time_of(2, "job").is_some() && run.time_of(2, "hello").is_some());
    assert_eq!(run.replies(3), [":1", ":1"]);
}

#[test]
fn a_client_that_closes_its_sending_side_takes_nothing_after_an_election() {
    let run = run(&[
        send(1_000, (2, 1), &["RPUSH jobs a"]),
        "{ at = '2s', do = 'isolate', node = 1 },".into(),
        send(2_010, (2, 1), &["BLPOP jobs 0"]),
        "{ at = '2020ms', do = 'close', client = 2, only_sending = true },".into(),
        send(4_000, (3, 1), &["LLEN jobs"]),
    ]);
    assert_eq!([run.replies(2), run.replies(3)], [[":1"]; 2]);
}

#[test]
fn a_subscriber_that_leaves_during_an_outage_stops_counting_after_it() {
    let run = run(&[
        send(1_000, (2, 1), &["SUBSCRIBE news"]),
        "{ at = '2s', do = 'isolate', node = 2 }, { at = '2s', do = 'close', client = 2 },".into(),
        send(3_000, (3, 1), &["PUBLISH news during"]),
        "{ at = '6500ms', do = 'heal' },".into(),
        send(8_900, (3, 1), &["PUBLISH news after"]),
    ]);
    assert_eq!(run.replies(3), [":1", ":0"]);
}

#[test]
fn a_kept_script_that_only_reads_needs_no_entry() {
    let get = "EVAL_RO 'calls: GET a' 0";
    let flagged = r##"EVAL "#!lua flags=no-writes\ncalls: STRLEN a" 0"##;
    let ping = "EVALSHA_RO 9adf6a5e0f6915dbe37dc69cf2d0bc3446e3b7d0 0";
    let run = run(&[
        send(
            1_000,
            (2, 1),
            &["SET a blue PX 3000", "SCRIPT LOAD 'calls: PING'"],
        ),
        // The first run of each goes through the log, which keeps it.
        send(1_500, (2, 1), &[get, flagged]),
        send(2_000, (3, 1), &[get, flagged, ping]),
        send(4_005, (3, 1), &[get]),
    ]);

    assert_eq!(run.replies(2)[2..], ["*1 $4 blue", "*1 :4"]);
    assert_eq!(
        run.replies(3),
        ["*1 $4 blue", "*1 :4", "*1 +PONG", "*1 $-1"]
    );
    // Only the operations of client 2 are logged, and its SET counts as two.
    assert_eq!(run.operations, 5);
}

#[test]
fn costly_commands_cause_snapshots() {
    let actions = [send(1_000, (1, 1), &["EVAL 'calls: LOOP 90000000' 0"; 10])];
    let run = run_changed(&actions, |scenario| scenario.end = Instant(21_000_000));
    assert_eq!(run.snapshots, 2);
}

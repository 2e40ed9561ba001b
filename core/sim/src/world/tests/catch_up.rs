//! Servers with the settings of real ones catch up over slow and long links.

use crate::{Address, ClientEvent, Place, RetryReason, Scenario, SimEventKind, World};
use flotilla_raft::{Event as RaftEvent, Standing};
use flotilla_replica::{Config, Event};
use flotilla_types::{Duration, HEADER, Index, Instant, NodeId};
use std::sync::Arc;

const N3: NodeId = NodeId(3);

/// Returns a scenario in which n1 leads.
fn scenario(actions: &str) -> Scenario {
    let text = format!(
        r#"{HEADER}
        name = "catch-up"
        end = "40s"
        nodes = 3
        actions = [{{ at = "1s", do = "transfer_leadership", to = 1 }}, {actions}]
        network = {{ latency = "100us", client_latency = "100us" }}
        disk = {{ snapshots_in_files = true }}
        clients = {{ count = 2, window = 16, timeout = "10s" }}"#
    );
    let server = Config::for_servers();
    Scenario {
        server,
        ..Scenario::parse(&text).unwrap()
    }
}

#[derive(Debug, Default)]
struct Outcome {
    took: Duration,
    /// The bytes sent to n3.
    bytes: u64,
    snapshots: u64,
    pre_votes: u64,
    retries: u64,
    /// The longest time that a message was queued for its link.
    longest_wait: Duration,
    has_ended: bool,
}

/// Counts from 3 s on, until `is_done`.
fn measure(scenario: Scenario, is_done: impl Fn(&World) -> bool) -> Outcome {
    let begin = Instant(3_000_000);
    let end = scenario.end;
    let mut world = World::new(Arc::new(scenario));
    let mut outcome = Outcome::default();
    super::run(&mut world, begin.since(Instant::ZERO));

    while !outcome.has_ended && world.now() < end {
        for event in world.step().unwrap().events {
            match event.kind {
                SimEventKind::Sent {
                    message,
                    to: Address::Node(N3),
                    ..
                } if event.place == Place::Node(NodeId(1)) => {
                    outcome.bytes += world.network().get(message).unwrap().payload.size();
                }
                SimEventKind::Replica(Event::Raft(RaftEvent::SnapshotInstalled { .. })) => {
                    outcome.snapshots += 1
                }
                SimEventKind::Replica(Event::Raft(RaftEvent::BecamePreCandidate { .. })) => {
                    outcome.pre_votes += 1
                }
                SimEventKind::Client(ClientEvent::Retried {
                    why: RetryReason::Busy,
                    ..
                }) => outcome.retries += 1,
                SimEventKind::MessageQueued { wait, .. } => {
                    outcome.longest_wait = outcome.longest_wait.max(wait)
                }
                _ => {}
            }
        }
        outcome.has_ended = is_done(&world);
    }

    outcome.took = world.now().since(begin);
    outcome
}

/// n3 loses `kilobytes` of data, and returns behind a link of `mbits`. A client writes at 40% of
/// that speed.
fn catch_up((kilobytes, mbits, round_trip): (u64, u64, u64), by_snapshot: bool) -> (Outcome, u64) {
    let keys = kilobytes / 10;
    let rate = 5 * mbits;
    let delay = round_trip / 2;
    let values = format!(
        r#"do = "workload", keys = {keys}, reads_percent = 0, distribution = "scan", gaps = "constant", value_least = 10000, value_most = 10000"#
    );
    let mut scenario = scenario(&format!(
        r#"{{ at = "1500ms", {values}, client = 1, rate = {keys}, for = "1s" }},
        {{ at = "2900ms", do = "crash", node = 3 }},
        {{ at = "2900ms", do = "wipe_disk", node = 3 }},
        {{ at = "2900ms", do = "set_link", from = 1, to = 3, bandwidth = "{mbits} Mbit/s", latency = "{delay}ms" }},
        {{ at = "2950ms", do = "restart", node = 3 }},
        {{ at = "3s", {values}, client = 2, rate = {rate} }}"#
    ));

    // The first entries come from the disk, and most from memory.
    scenario.server.raft.memory_bytes = kilobytes * 800;
    if by_snapshot {
        // The leader takes the next one while this one is in flight.
        scenario.server.snapshot.log_bytes = kilobytes * 100;
    }

    let outcome = measure(scenario, |world| {
        let leader = world.member(NodeId(1)).unwrap();
        let follower = world.member(N3).unwrap();
        let behind = leader.applied().index.since(follower.applied().index);
        follower.raft().standing() == Standing::Voter && behind <= rate / 2
    });
    let needed = kilobytes * 1_000 + rate * outcome.took.0 / 100;
    (outcome, needed)
}

#[test]
fn a_wiped_follower_gets_each_byte_about_once_and_hears_its_leader_all_along() {
    for case in [
        (1_000, 1, 0),
        (1_000, 1, 300),
        (4_000, 8, 100),
        (10_000, 50, 300),
        (10_000, 200, 0),
    ] {
        for by_snapshot in [false, true] {
            let (outcome, needed) = catch_up(case, by_snapshot);
            let seen = format!("{case:?}, {needed} bytes needed: {outcome:?}");
            assert!(outcome.longest_wait < Duration::secs(2), "{seen}");
            assert!(
                outcome.has_ended && outcome.bytes < needed * 5 / 4,
                "{seen}"
            );
            assert_eq!(
                (outcome.snapshots > 0, outcome.pre_votes),
                (by_snapshot, 0),
                "{seen}"
            );
        }
    }
}

/// Each value takes half a second on each link.
#[test]
fn heartbeats_overtake_large_entries_whose_writers_wait_in_turn() {
    let link = |to| {
        format!(r#"{{ at = "2s", do = "set_link", from = 1, to = {to}, bandwidth = "1 Mbit/s" }}"#)
    };
    let writes = r#"{ at = "3s", do = "workload", for = "1s", rate = 6, gaps = "constant", keys = 9, reads_percent = 0, value_least = 60000, value_most = 60000 }"#;
    let mut scenario = scenario(&[link(2), link(3), writes.into()].join(", "));
    scenario.server.raft.append_bytes = 10_000;
    scenario.server.raft.uncommitted_bytes = 100_000;
    scenario.end = Instant(11_000_000);

    let outcome = measure(scenario, |_| false);

    assert_eq!((outcome.pre_votes, outcome.retries), (0, 0));
    assert!(
        (12 * 60_000..13 * 60_000).contains(&outcome.bytes),
        "{outcome:?}"
    );
}

/// The leader can't learn the time from such slow answers, so it would hold all requests.
#[test]
fn a_leader_that_is_far_from_all_others_steps_down() {
    let link = |to| {
        format!(r#"{{ at = "3s", do = "set_link", from = 1, to = {to}, latency = "DELAYms" }}"#)
    };
    // Each step leaves a gap that is shorter than the election timeout.
    let steps = [40, 80, 120].map(|ms| {
        let links = [link(2), link(3)].join(", ");
        links
            .replace("DELAY", &ms.to_string())
            .replace("3s", &format!("{}ms", 3_000 + 10 * ms))
    });

    let outcome = measure(scenario(&steps.join(", ")), |world| {
        world.leader().is_some_and(|leader| leader != NodeId(1))
    });

    assert!(
        (Duration::secs(2)..Duration::secs(10)).contains(&outcome.took),
        "{outcome:?}"
    );
}

#[test]
fn a_leader_that_needs_a_follower_to_commit_rewrites_the_corrupt_snapshot_for_it() {
    let file = "snapshot-00000000000000000004-0000000001.snap";
    let text = format!(
        r#"{HEADER}
        name = "corrupt snapshot"
        end = "10s"
        nodes = 3
        actions = [
          {{ at = "1s", do = "transfer_leadership", to = 1 }},
          {{ at = "1500ms", do = "crash", node = 3 }},
          {{ at = "1600ms", do = "put", client = 1, key = "a", value = "1" }},
          {{ at = "1800ms", do = "put", client = 1, key = "a", value = "2" }},
          {{ at = "2500ms", do = "take_snapshot", node = 1 }},
          {{ at = "2600ms", do = "crash", node = 2 }},
          {{ at = "2700ms", do = "corrupt", node = 1, file = "{file}", offset = 200 }},
          {{ at = "3s", do = "restart", node = 3 }},
        ]
        disk = {{ snapshots_in_files = true }}
        raft = {{ trailing_entries = 0 }}"#
    );
    let has_recovered = |world: &World| world.member(N3).unwrap().applied().index > Index(4);

    let scenario = Scenario::parse(&text).unwrap();
    assert!(measure(scenario, has_recovered).has_ended);
}

//! Operators' mistakes, wrong calendars and slow disks, and how a cluster limits their harm.

use super::run::{CheckedRun, Verdict};
use crate::slow_invariants::disk_usage;
use flotilla_replica::StopError;
use flotilla_sim::{Failure, Place, Scenario, SimEventKind, Status, World};
use flotilla_storage::{Disk, is_snapshot_file};
use flotilla_types::{HEADER, NodeId};
use std::sync::Arc;

fn scenario(actions: &str) -> Scenario {
    let text = format!(
        "{HEADER}\nname = 'n'\nseed = 3\nend = '30s'\nnodes = 3\nactions = [\n{actions}]\n\
         [snapshot]\nentries = 20\n[raft]\ntrailing_entries = 2\n[cache]\nsession_timeout = '1s'\n"
    );
    Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"))
}

/// Runs the scenario to its end, without checks.
fn end(actions: &str) -> World {
    let scenario = Arc::new(scenario(actions));
    let mut world = World::new(Arc::clone(&scenario));
    while world.next_time().is_some_and(|next| next < scenario.end) {
        world.step();
    }
    world
}

/// How many keys each server has; `None` if it has stopped.
fn keys(world: &World) -> Vec<Option<usize>> {
    let nodes = world.nodes().iter();
    nodes
        .map(|node| Some(node.replica()?.cache().len()))
        .collect()
}

fn stop_of(world: &World, node: u32) -> Option<&StopError> {
    match world.node(NodeId(node)).status() {
        Status::Failed(Failure::Differs(error)) => Some(error),
        _ => None,
    }
}

fn other_capacity(node: u32, bytes: u32) -> String {
    format!(
        "{{ at = '500ms', do = 'edit_setting', node = {node}, name = 'capacity_bytes', value = '{bytes}' }},
         {{ at = '500ms', do = 'crash', node = {node} }}, {{ at = '600ms', do = 'restart', node = {node} }},"
    )
}

const WRITES: &str =
    "{ at = '1s', do = 'write', client = 1, keys = 100, prefix = 'a-rather-long-key-' },";

#[test]
fn another_setting_of_one_server_changes_no_result() {
    let actions = other_capacity(2, 1_024) + WRITES;
    let verdict = CheckedRun::replay(scenario(&actions), None).finish();
    assert_eq!(verdict, Verdict::Passed);
}

/// Makes `leader` lead, and flips a bit of another key on each of `nodes`. A read through the log
/// then gives each of them a result of its own. The read before it renews the client's session.
fn altered(leader: u32, nodes: &[u32]) -> World {
    let key = |node| format!("'a-rather-long-key-{node}'");
    let alter = |node| {
        format!(
            "{{ at = '10s', do = 'alter_state', node = {node}, key = {} }},",
            key(node)
        )
    };
    let alterations = String::from_iter(nodes.iter().map(alter));
    let keys = Vec::from_iter(nodes.iter().map(key)).join(", ");
    end(&format!(
        "{WRITES}{alterations}{{ at = '9s', do = 'transfer_leadership', to = {leader} }},
        {{ at = '10800ms', do = 'get', client = 1, key = 'k', path = 'log' }},
        {{ at = '11s', do = 'get_many', client = 1, of = [{keys}], path = 'log' }}"
    ))
}

#[test]
fn a_server_that_differs_is_repaired_whether_it_leads_or_not() {
    for leader in [2, 3] {
        let world = altered(leader, &[2]);

        let repaired = world.node(NodeId(2));
        assert!(
            repaired.snapshots_installed() > 0 && repaired.runs() == 2,
            "{leader} leads"
        );
        let digests = [1, 2, 3].map(|id| Some(world.node(NodeId(id)).replica()?.cache().digest()));
        assert!(
            digests[0].is_some() && digests == [digests[0]; 3],
            "{digests:?}"
        );
    }
}

#[test]
fn servers_stop_if_no_majority_agrees() {
    let world = altered(1, &[2, 3]);
    for node in 1..=3 {
        assert!(matches!(
            stop_of(&world, node),
            Some(StopError::NoMajorityAgrees { .. })
        ));
    }
}

#[test]
fn a_server_does_not_join_a_cluster_that_began_anew() {
    let actions = "{ at = '500ms', do = 'write', client = 1, keys = 10, prefix = 'old' },
        { at = '2s', do = 'crash', node = 1 }, { at = '2s', do = 'crash', node = 2 }, { at = '2s', do = 'crash', node = 3 },
        { at = '2s', do = 'init', node = 2 }, { at = '2s', do = 'init', node = 3 },
        { at = '3s', do = 'restart', node = 2 }, { at = '3s', do = 'restart', node = 3 },
        { at = '5s', do = 'write', client = 1, keys = 40, prefix = 'new' }, { at = '12s', do = 'restart', node = 1 },";
    assert!(matches!(
        stop_of(&end(actions), 1),
        Some(StopError::OtherFounding { .. })
    ));
}

#[test]
fn a_snapshot_does_not_replace_committed_entries() {
    let actions = "{ at = '500ms', do = 'transfer_leadership', to = 1 },
        { at = '1s', do = 'keep_image', node = 2, image = 'old' }, { at = '1s', do = 'isolate', node = 3 },
        { at = '1s', do = 'write', client = 1, keys = 10, prefix = 'kept' },
        { at = '3s', do = 'crash', node = 1 }, { at = '3s', do = 'crash', node = 2 }, { at = '3s', do = 'heal' },
        { at = '3s', do = 'restore_image', node = 2, image = 'old' }, { at = '3s', do = 'restart', node = 2 },
        { at = '5s', do = 'write', client = 1, keys = 70, prefix = 'new' }, { at = '15s', do = 'restart', node = 1 },";
    let world = end(actions);
    assert!(matches!(
        stop_of(&world, 1),
        Some(StopError::SnapshotConflict { .. })
    ));
    // It has stored none of the snapshot.
    let files = world.node(NodeId(1)).device().disk().list();
    let mut names = files.iter().map(|file| &file.name);
    assert!(!names.any(|name| is_snapshot_file(name)), "{files:?}");
}

const TOKEN: &str =
    "{ at = '1s', do = 'put', client = 1, key = 'token', value = '1', ttl = '20s' },";

#[test]
fn downtime_counts() {
    let actions = TOKEN.to_owned() + &(1..=3).map(|node| {
        format!("{{ at = '2s', do = 'crash', node = {node} }}, {{ at = '28s', do = 'restart', node = {node} }},")
    }).collect::<String>();
    assert_eq!(keys(&end(&actions)), [Some(0); 3]);
}

#[test]
fn one_clock_that_is_ahead_expires_nothing_even_on_the_leader() {
    let actions = "{ at = '1s', do = 'put', client = 1, key = 'token', value = '1', ttl = '60s' },
        { at = '2s', do = 'set_calendar', node = 2, ahead = '60min' }, { at = '3s', do = 'transfer_leadership', to = 2 },";
    assert_eq!(keys(&end(actions)), [Some(1); 3]);
}

#[test]
fn lifetimes_run_down_while_log_time_is_ahead_of_the_calendar() {
    let set = |at: &str, ahead: &str| {
        (1..=3)
            .map(|node| format!("{{ at = '{at}', do = 'set_calendar', node = {node}{ahead} }},"))
            .collect::<String>()
    };
    let actions = set("0s", ", ahead = '60min'") + &set("2s", "")
        + "{ at = '5s', do = 'put', client = 1, key = 'short', value = '1', ttl = '20s' },
           { at = '5s', do = 'put', client = 1, key = 'long', value = '1', ttl = '40s' },
           { at = '6s', do = 'put_when', client = 1, key = 'by calendar', value = '1', at_time = '50s' },";

    let world = end(&actions);

    assert_eq!(keys(&world), [Some(2); 3]);
    assert!(
        world
            .node(NodeId(1))
            .replica()
            .is_some_and(|replica| replica.cache().get(b"short").is_none())
    );
}

/// Returns the world after 30 s, and whether a folder was ever too large.
fn under_load(tables: &str, actions: &str) -> (World, bool) {
    let text = format!(
        "{HEADER}\nname = 'n'\nseed = 3\nend = '30s'\nnodes = 3\nactions = [{actions}
        {{ at = '5s', do = 'workload', for = '20s', rate = 40, keys = 40, value_least = 200, value_most = 200, reads_percent = 0 }}]\n{tables}"
    );
    let scenario = Arc::new(Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}")));
    let mut world = World::new(Arc::clone(&scenario));
    let mut is_too_large = false;
    while world.next_time().is_some_and(|next| next < scenario.end) {
        world.step();
        is_too_large |= world.steps().is_multiple_of(50)
            && world
                .nodes()
                .iter()
                .any(|node| disk_usage::too_large(&world, node, disk_usage::ENTRY_BYTES).is_some());
    }
    (world, is_too_large)
}

#[test]
fn writers_are_slowed_when_snapshots_fall_behind() {
    let tables = "[snapshot]\nlog_bytes = 2000\npiece_bytes = 20\n[storage]\nsegment_bytes = 1000\n[disk]\nsync_latency = '5ms'";

    let (world, is_too_large) = under_load(tables, "");
    assert!(
        !is_too_large && keys(&world)[0] > Some(20),
        "{:?}",
        keys(&world)
    );
}

#[test]
fn slow_disks_have_one_leader_also_beside_a_fast_one() {
    let tables = "[raft]\nheartbeat_interval = '25ms'\nelection_timeout_min = '100ms'\nelection_timeout_max = '200ms'\n\
                  [disk]\nsync_latency = '3ms'\n[network]\nlatency = '50ms'\n[clients]\ntimeout = '5s'";
    for first in [1, 2] {
        let slow = (first..=3)
            .map(|node| format!("{{ at = '0s', do = 'slow_disk', node = {node}, factor = 100 }},"));
        let slow: String = slow.collect();

        let (world, _) = under_load(tables, &slow);
        assert!(
            world.elections() == 1 && keys(&world)[2] > Some(5),
            "{} {:?}",
            world.elections(),
            keys(&world)
        );
    }
}

/// Returns a scenario whose sessions don't expire, so no entry follows the last write.
fn quiet(actions: &str) -> Scenario {
    let text = format!(
        "{HEADER}\nname = 'n'\nseed = 3\nend = '15s'\nnodes = 3\nactions = [
        {{ at = '500ms', do = 'transfer_leadership', to = 1 }}, {actions}]"
    );
    Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"))
}

/// Runs the `quiet` scenario to its end, without checks. Also returns how many writes n1 has issued
/// to its disk.
fn quiet_end(actions: &str) -> (World, usize) {
    let scenario = Arc::new(quiet(actions));
    let mut world = World::new(Arc::clone(&scenario));
    let mut writes = 0;
    while let Some(step) = world.step().filter(|step| step.time < scenario.end) {
        let of_first = step.events.iter();
        writes += of_first
            .filter(|event| event.place == Place::Node(NodeId(1)))
            .filter(|event| matches!(event.kind, SimEventKind::WriteIssued { .. }))
            .count();
    }
    (world, writes)
}

#[test]
fn a_server_keeps_the_last_write_that_it_acknowledged_against_a_majority_that_lacks_it() {
    for (end, at) in [("kill", "5s"), ("crash", "3s")] {
        let actions = format!(
            "{{ at = '1s', do = 'put', client = 1, key = 'first', value = '1' }},
            {{ at = '2s', do = 'keep_image', node = 2, image = 'old' }}, {{ at = '2s', do = 'isolate', node = 3 }},
            {{ at = '2s', do = 'put', client = 1, key = 'last', value = '1' }},
            {{ at = '{at}', do = '{end}', node = 1 }}, {{ at = '{at}', do = 'kill', node = 2 }},
            {{ at = '6s', do = 'heal' }}, {{ at = '6s', do = 'restore_image', node = 2, image = 'old' }},
            {{ at = '6s', do = 'restart', node = 2 }}, {{ at = '9s', do = 'restart', node = 1 }},"
        );
        let (world, _) = quiet_end(&actions);
        assert!(
            matches!(
                world.node(NodeId(1)).status(),
                Status::Failed(Failure::Conflict(_))
            ),
            "after a {end}: {:?}",
            keys(&world)
        );
    }
}

#[test]
fn the_commit_index_costs_one_sync_after_the_last_write_and_none_between_writes() {
    let put =
        |at| format!("{{ at = '{at}ms', do = 'put', client = 1, key = 'k', value = '{at}' }},");
    let actions: String = (1..=20).map(|half| put(500 + half * 500)).collect();
    let (_, idle) = quiet_end("");
    // Both runs store the commit index once. The client adds its session's entry and its writes.
    assert_eq!(quiet_end(&actions).1, idle + 1 + 20);
}

#[test]
fn a_follower_that_was_paused_answers_by_the_present_time() {
    // The leader's later questions are lost, as when the buffers of a connection are full.
    let actions = "{ at = '1s', do = 'put', client = 1, key = 'k', value = '1', ttl = '60s' },
        { at = '3s', do = 'pause', node = 2 }, { at = '4100ms', do = 'cut', from = 1, to = 2 },
        { at = '7s', do = 'heal' }, { at = '7s', do = 'resume', node = 2 },
        { at = '7050ms', do = 'redis', client = 1, command = 'PTTL k', node = 2, path = 'quorum' },";
    let verdict = CheckedRun::replay(quiet(actions), None).finish();
    assert_eq!(verdict, Verdict::Passed);
}

#[test]
fn volatile_lru_holds_whether_a_file_or_a_client_asks_for_it() {
    let ask =
        "{ at = '1s', do = 'send', client = 1, lines = ['CONFIG SET cache.policy volatile-lru'] }";
    for setting in [
        "cache.policy = 'volatile-lru'",
        &format!("actions = [{ask}]"),
    ] {
        let text = format!("{HEADER}\nname = 'n'\nend = '3s'\nnodes = 3\n{setting}");
        let scenario = Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"));
        assert_eq!(Scenario::parse(&scenario.to_toml()).as_ref(), Ok(&scenario));

        let mut world = World::new(Arc::new(scenario));
        while world.step().is_some_and(|step| step.time.0 < 3_000_000) {}

        let cache = world.node(NodeId(3)).replica().expect("it runs").cache();
        assert_eq!(cache.policy().name(), "volatile-lru");
    }
}

//! Old disks under a majority, and servers whose settings differ.

use super::run::{CheckedRun, Verdict};
use flotilla_replica::monitoring::Alert;
use flotilla_replica::{Event, StopError};
use flotilla_sim::{Place, RunMode, Scenario, SimEventKind, World};
use flotilla_storage::Disk;
use flotilla_types::{Duration, HEADER, Instant, Level, NodeId};
use std::sync::Arc;

fn scenario(nodes: u32, settings: &str, actions: &str) -> Scenario {
    let text = format!(
        "{HEADER}\nname = 'n'\nseed = 4\nend = '20s'\nnodes = {nodes}\nclients.count = 2
        {settings}\nactions = [\n{actions}]"
    );
    let mut scenario = Scenario::parse(&text).unwrap_or_else(|error| panic!("{error}"));
    scenario.actions.sort_by_key(|timed| timed.at);
    scenario
}

fn at_oldest_level(mut scenario: Scenario) -> Scenario {
    scenario.server.level = Level::OLDEST;
    scenario
}

/// Returns what a check has seen, or nothing if all have passed.
fn failure(scenario: Scenario, mode: RunMode) -> String {
    match CheckedRun::replay(scenario, Some(mode)).finish() {
        Verdict::Passed => String::new(),
        Verdict::Failed(failure) => failure.to_string(),
    }
}

/// Runs a scenario for a while, and returns its events with their places and times.
fn run(scenario: Scenario, until: Duration) -> (World, Vec<(Instant, Place, SimEventKind)>) {
    let mut world = World::new(Arc::new(scenario));
    let mut events = Vec::new();
    while world.next_time().is_some_and(|next| next.0 < until.0) {
        let step = world.step().expect("it has a time");
        let time = step.time;
        events.extend(step.events.into_iter().map(|it| (time, it.place, it.kind)));
    }
    (world, events)
}

pub(super) fn stop_of_n3(scenario: Scenario) -> Option<StopError> {
    let (_, events) = run(scenario, Duration::secs(8));
    events.into_iter().find_map(|(_, place, kind)| match kind {
        SimEventKind::Stopped { error } if place == Place::Node(NodeId(3)) => Some(error),
        _ => None,
    })
}

/// n1 and n2 forget 30 writes. n3 returns at 5 s, and a client reads there.
pub(super) fn old_volumes(settings: &str, more: &str) -> Scenario {
    let actions = format!(
        "{{ at = '1s', do = 'keep_image', node = 1, image = 'one' }},
        {{ at = '1s', do = 'keep_image', node = 2, image = 'two' }},
        {{ at = '1100ms', do = 'write', client = 1, keys = 30, prefix = 'old-' }},
        {{ at = '3500ms', do = 'crash', node = 1 }},
        {{ at = '3500ms', do = 'crash', node = 2 }},
        {{ at = '3500ms', do = 'crash', node = 3 }},
        {{ at = '3600ms', do = 'restore_image', node = 1, image = 'one' }},
        {{ at = '3600ms', do = 'restore_image', node = 2, image = 'two' }},
        {{ at = '3700ms', do = 'restart', node = 1 }},
        {{ at = '3700ms', do = 'restart', node = 2 }},
        {{ at = '5s', do = 'restart', node = 3 }},
        {{ at = '5s', do = 'read', client = 2, node = 3, keys = 30, prefix = 'old-' }},
        {more}"
    );
    scenario(3, settings, &actions)
}

#[test]
fn a_snapshot_beyond_the_leaders_log_stops_its_server_at_every_level() {
    let snapshot = "{ at = '3s', do = 'take_snapshot', node = 3 }";
    let ahead = old_volumes("raft.trailing_entries = 0", snapshot);

    for scenario in [at_oldest_level(ahead.clone()), ahead] {
        let stop = stop_of_n3(scenario.clone());
        assert!(matches!(stop, Some(StopError::Conflict(_))), "{stop:?}");
        assert_eq!(failure(scenario, RunMode::DisksBeyond), "");
    }
}

/// n2 forgets ten writes that n3 never got. n1 has them, and returns at the given time.
fn one_old_disk(settings: &str, n1_returns: &str, more: &str) -> CheckedRun {
    let actions = format!(
        "{{ at = '700ms', do = 'transfer_leadership', to = 1 }},
        {{ at = '1s', do = 'keep_image', node = 2, image = 'old' }},
        {{ at = '1s', do = 'crash', node = 3 }},
        {{ at = '1100ms', do = 'write', client = 1, keys = 10, prefix = 'k' }},
        {{ at = '3s', do = 'crash', node = 1 }},
        {{ at = '3s', do = 'crash', node = 2 }},
        {{ at = '3100ms', do = 'restore_image', node = 2, image = 'old' }},
        {{ at = '3200ms', do = 'restart', node = 2 }},
        {{ at = '3200ms', do = 'restart', node = 3 }},
        {{ at = '{n1_returns}', do = 'restart', node = 1 }},
        {more}"
    );
    CheckedRun::replay(scenario(3, settings, &actions), Some(RunMode::Swarm))
}

#[test]
fn swarm_suspends_invariants_only_beyond_the_guarantee_for_one_bad_disk() {
    let asks = "raft.start_check = true";
    let second_disk = "{ at = '3100ms', do = 'wipe_disk', node = 3 }";
    let later_disk = "{ at = '6s', do = 'write', client = 1, keys = 3, prefix = 'later' },
        { at = '8s', do = 'crash', node = 3 },
        { at = '8s', do = 'wipe_disk', node = 3 },
        { at = '8s', do = 'restart', node = 3 }";
    for (settings, n1_returns, more, is_suspended) in [
        (asks, "4s", "", false),
        (asks, "4s", later_disk, false),
        (asks, "4s", second_disk, true),
        (asks, "9s", "", true),
        ("", "4s", "", true),
    ] {
        let mut run = one_old_disk(settings, n1_returns, more);
        assert_eq!(run.finish(), Verdict::Passed);
        let found = run.checker().allows_several_histories;
        assert_eq!(found, is_suspended, "{settings}, {n1_returns}, {more}");
    }
}

#[test]
fn swarm_notices_a_write_that_is_lost_within_the_guarantee() {
    let settings = "raft.start_check = true\nmutants = ['trusts-own-disk']";
    let Verdict::Failed(failure) = one_old_disk(settings, "4s", "").finish() else {
        panic!("n2 and n3 elect a leader without the writes");
    };
    assert_eq!(failure.name(), "Leader Completeness");
}

#[test]
fn a_starting_server_whose_report_contradicts_the_others_is_named() {
    let returns_late = "{ at = '4s', do = 'isolate', node = 3 },
        { at = '7s', do = 'crash', node = 3 },
        { at = '7s', do = 'heal' },
        { at = '7100ms', do = 'restart', node = 3 }";
    let scenario = old_volumes("raft.start_check = true", returns_late);
    let (_, events) = run(scenario, Duration::secs(8));

    let mut named = Vec::new();
    for (_, place, kind) in events {
        if let (Place::Node(node), SimEventKind::AlertRaised { alert }) = (place, kind)
            && let Alert::ContradictingReport { server, .. } = alert
        {
            named.push((node.0, server.0));
        }
    }
    named.sort();
    assert_eq!(named, [(1, 3), (2, 3)]);
}

/// All restart once before the forgotten writes, so those have the term of the later leader.
#[test]
fn a_follower_answers_no_read_for_a_leader_that_has_reused_its_term() {
    let restart = |node| {
        format!(
            "{{ at = '1001ms', do = 'crash', node = {node} }},
            {{ at = '1002ms', do = 'restart', node = {node} }},"
        )
    };
    let more = [1, 2, 3].map(restart).concat()
        + "{ at = '3800ms', do = 'write', client = 1, keys = 10, prefix = 'new-' }";
    let reused = old_volumes("", &more);
    let reads_at_n3 = |scenario| {
        let (_, events) = run(scenario, Duration::secs(8));
        let at_n3 = events.iter().filter(|it| it.1 == Place::Node(NodeId(3)));
        let is_read = |kind: &_| matches!(kind, SimEventKind::Replica(Event::ReadServed { .. }));
        at_n3.filter(|(.., kind)| is_read(kind)).count()
    };

    assert_eq!(reads_at_n3(reused.clone()), 0);
    let stop = stop_of_n3(reused);
    let is_refuted = matches!(stop, Some(StopError::Conflict(_)));
    assert!(is_refuted, "{stop:?}");
}

/// n3 has the forgotten writes of term 2, and leads term 3 when it is cut off. n1 and n2 use term 2
/// again. Then n3 returns, and is elected before either of them has missed a leader for long.
#[test]
fn followers_stop_for_a_leader_with_the_lost_history_that_is_elected_at_once() {
    let actions = "{ at = '1s', do = 'keep_image', node = 1, image = 'one' },
        { at = '1s', do = 'keep_image', node = 2, image = 'two' },
        { at = '1001ms', do = 'crash', node = 1 },
        { at = '1001ms', do = 'crash', node = 2 },
        { at = '1001ms', do = 'crash', node = 3 },
        { at = '1002ms', do = 'restart', node = 1 },
        { at = '1002ms', do = 'restart', node = 2 },
        { at = '1500ms', do = 'restart', node = 3 },
        { at = '1600ms', do = 'write', client = 1, keys = 30, prefix = 'old-' },
        { at = '3s', do = 'transfer_leadership', to = 3 },
        { at = '3500ms', do = 'isolate', node = 3 },
        { at = '3500ms', do = 'crash', node = 1 },
        { at = '3500ms', do = 'crash', node = 2 },
        { at = '3600ms', do = 'restore_image', node = 1, image = 'one' },
        { at = '3600ms', do = 'restore_image', node = 2, image = 'two' },
        { at = '3700ms', do = 'restart', node = 1 },
        { at = '3700ms', do = 'restart', node = 2 },
        { at = '4200ms', do = 'write', client = 1, keys = 10, prefix = 'new-' },
        { at = '5s', do = 'heal' },
        { at = '5070ms', do = 'time_out', node = 3 }";
    let (world, _) = run(scenario(3, "", actions), Duration::secs(6));

    let runs = [1, 2, 3].map(|id| world.node(NodeId(id)).replica().is_some());
    assert_eq!(runs, [false, false, true]);
}

#[test]
fn a_follower_is_confirmed_after_a_restart_and_after_a_silence() {
    let actions = "{ at = '500ms', do = 'write', client = 1, keys = 5, prefix = 'k' },
        { at = '1s', do = 'transfer_leadership', to = 1 },
        { at = '2s', do = 'crash', node = 3 },
        { at = '2100ms', do = 'restart', node = 3 },
        { at = '3s', do = 'isolate', node = 3 },
        { at = '3050ms', do = 'heal' },
        { at = '4s', do = 'isolate', node = 3 },
        { at = '4500ms', do = 'heal' }";
    let (world, events) = run(scenario(3, "", actions), Duration::secs(6));

    let confirmations = events.iter().filter(|(time, _, kind)| {
        time.0 > 1_000_000 && matches!(kind, SimEventKind::Replica(Event::HistoryConfirmed { .. }))
    });
    let seconds = Vec::from_iter(confirmations.map(|(time, ..)| time.0 / 1_000_000));
    assert_eq!(seconds, [2, 4]);
    assert_eq!(world.not_ready(NodeId(3)), None);
}

fn edit(at: &str, node: u32, name: &str, value: &str) -> String {
    format!(
        "{{ at = '{at}', do = 'edit_setting', node = {node}, name = 'raft.{name}', value = '{value}' }},"
    )
}

/// Makes n1 the leader, and cuts it off at 6 s.
const N1_IS_CUT_OFF: &str = "{ at = '4s', do = 'transfer_leadership', to = 1 },
    { at = '6s', do = 'isolate', node = 1 },
    { at = '12s', do = 'heal' }";

#[test]
fn a_lease_is_safe_with_settings_that_differ() {
    let others = |at, name, value| edit(at, 2, name, value) + &edit(at, 3, name, value);
    let restarts = "{ at = '6001ms', do = 'crash', node = 2 },
        { at = '6001ms', do = 'crash', node = 3 },
        { at = '6002ms', do = 'restart', node = 2 },
        { at = '6002ms', do = 'restart', node = 3 },";
    let snapshots = "{ at = '5s', do = 'take_snapshot', node = 2 },
        { at = '5s', do = 'take_snapshot', node = 3 },";
    let table = [
        ("", edit("0s", 1, "election_timeout", "1s")),
        ("", others("0s", "check_quorum", "false")),
        (
            "raft.election_timeout = '1s'",
            others("5s", "election_timeout", "150ms") + restarts,
        ),
        (
            "raft.election_timeout = '1s'\nraft.trailing_entries = 0",
            others("5s", "election_timeout", "150ms") + snapshots + restarts,
        ),
    ];

    for (settings, edits) in table {
        let mixed = scenario(3, settings, &format!("{edits}{N1_IS_CUT_OFF}"));
        assert_eq!(failure(mixed, RunMode::MixedSettings), "", "{edits}");
    }
}

#[test]
fn a_lease_ends_with_the_voter_that_promised_it_at_every_level() {
    let long_timeouts =
        edit("0s", 1, "election_timeout", "2s") + &edit("0s", 2, "election_timeout", "2s");
    let replaced = String::from("{ at = '6s', do = 'add_server', replaces = 2 },");
    let wiped = edit("6s", 2, "election_timeout", "150ms")
        + "{ at = '6s', do = 'crash', node = 2 },
        { at = '6s', do = 'wipe_disk', node = 2 },
        { at = '6s', do = 'restart', node = 2 },";

    for change in [replaced, wiped] {
        let actions = format!(
            "{long_timeouts}{change}{{ at = '1s', do = 'transfer_leadership', to = 1 }},
            {{ at = '6600ms', do = 'isolate', node = 1 }}, {{ at = '9s', do = 'heal' }}"
        );
        let changed = scenario(3, "", &actions);
        for scenario in [at_oldest_level(changed.clone()), changed] {
            assert_eq!(failure(scenario, RunMode::Swarm), "", "{change}");
        }
    }
}

#[test]
fn promises_count_under_an_injected_bug() {
    let actions = edit("0s", 1, "election_timeout", "1s") + N1_IS_CUT_OFF;
    let mixed = scenario(3, "mutants = ['watch-is-blind']", &actions);
    assert_eq!(failure(mixed, RunMode::Swarm), "");
}

#[test]
fn a_shorter_promise_is_stored_only_in_a_later_term() {
    let actions = edit("4s", 3, "election_timeout", "200ms")
        + "{ at = '3s', do = 'transfer_leadership', to = 1 },
        { at = '4s', do = 'crash', node = 3 },
        { at = '4100ms', do = 'restart', node = 3 },
        { at = '7s', do = 'transfer_leadership', to = 2 }";
    let shortened = scenario(3, "raft.election_timeout = '1s'", &actions);
    let markers_at = |seconds| {
        let (world, _) = run(shortened.clone(), Duration::secs(seconds));
        let files = world.node(NodeId(3)).device().disk().list();
        let names = files.into_iter().map(|file| file.name);
        Vec::from_iter(names.filter(|name| name.starts_with("promise-")))
    };

    assert_eq!(markers_at(7), ["promise-990099"]);
    assert_eq!(markers_at(9), ["promise-198019"]);
}

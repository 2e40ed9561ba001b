use super::LivenessChecker;
use crate::failure_search::run::{CheckedRun, Verdict};
use flotilla_replica::Event;
use flotilla_sim::{FaultyRun, RunMode, Scenario, SimEventKind, World};
use flotilla_types::{HEADER, Instant, Mutants, Release};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The first failure of the check with this name. The others don't end the run.
fn failure(scenario: Scenario, name: &str, until: Instant) -> Option<String> {
    let mut liveness = LivenessChecker::of(&scenario);
    let mut world = World::new(Arc::new(scenario));
    while let Some(step) = world.step().filter(|step| step.time < until) {
        if let Some((_, seen)) = liveness
            .observe(&world, &step)
            .filter(|(failed, _)| *failed == name)
        {
            return Some(seen);
        }
    }
    None
}

/// Asserts that some seed of the mode fails the check `name`, if servers behave as in release
/// 0.3.0.
fn assert_found(mode: RunMode, name: &str, words: &str) {
    assert_found_in(Release::V0_3, mode, name, words);
}

fn assert_found_in(release: Release, mode: RunMode, name: &str, words: &str) {
    let is_found = (0..40).any(|seed| is_found(release, mode, seed, name, words));
    assert!(is_found, "{name}: {words}");
}

fn is_found(release: Release, mode: RunMode, seed: u64, name: &str, words: &str) -> bool {
    let mut run = FaultyRun::new(mode, seed, Mutants::default());
    while run.world().now() < run.ends() && run.step().is_some() {}
    let mut scenario = (**run.world().scenario()).clone();
    scenario.release = release;
    failure(scenario, name, run.ends()).is_some_and(|seen| seen.contains(words))
}

/// Every 13th seed has the same fault, so it tries only those from `first` on.
#[test]
fn each_half_broken_server_of_release_0_4_is_found() {
    let rows = [
        ("small messages", 0, "Writes", "write has succeeded"),
        ("throttled leader", 1, "Writes", "write has succeeded"),
        ("hanging snapshot", 2, "Writes", "write has succeeded"),
        ("one hanging follower", 3, "True alerts", "can't store"),
        ("hanging followers", 5, "Readiness", "it is ready"),
        ("followers cut", 6, "True alerts", "can't reach each other"),
        ("cut from the leader", 7, "Readiness", "write has succeeded"),
        ("distance", 9, "True alerts", "is too far"),
    ];
    let missed = Vec::from_iter(rows.iter().filter(|(_, first, name, words)| {
        let mut seeds = (*first..260).step_by(13);
        !seeds.any(|seed| is_found(Release::V0_4, RunMode::HalfBroken, seed, name, words))
    }));
    assert!(missed.is_empty(), "{missed:?}");
}

#[test]
fn a_snapshot_that_is_sent_again_and_again_is_found() {
    assert_found(RunMode::SlowLinks, "Bounded work", "has sent");
    assert_found(RunMode::SlowLinks, "Catch-up", "has only");
}

#[test]
fn a_leader_whose_disk_hangs_is_found() {
    assert_found(RunMode::Minority, "Elections", "still leads");
    assert_found(RunMode::Minority, "Service", "has waited");
}

#[test]
fn throttled_servers_that_elect_no_leader_are_found() {
    assert_found(RunMode::Throttled, "Elections", "has elected no leader");
}

#[test]
fn an_election_that_large_writes_cause_is_found() {
    assert_found(
        RunMode::SlowLinks,
        "Elections",
        "has led a healthy majority",
    );
}

#[test]
fn orders_that_merge_are_found() {
    assert_found(RunMode::Orders, "Orders", "has asked for the voters");
}

#[test]
fn a_false_alert_after_two_wipes_is_found() {
    assert_found(RunMode::SlowLinks, "True alerts", "too-many-votes-on-hold");
}

#[test]
fn a_write_that_its_client_gave_up_is_found() {
    assert_found(RunMode::Safeguards, "Late writes", "is applied after it");
}

#[test]
fn a_cluster_that_does_less_work_for_more_clients_is_found() {
    assert_found_in(Release::V0_4, RunMode::Overload, "Overload", "writes done");
}

#[test]
fn jobs_that_are_taken_and_reach_no_worker_are_found() {
    assert_found_in(
        Release::V0_5,
        RunMode::Overload,
        "Overload",
        "`large_replies` are uncertain",
    );
}

/// Returns a scenario of three servers, which n1 leads from 1 s on.
fn led_by_n1(actions: &str, settings: &str) -> Scenario {
    let text = format!(
        "{HEADER}\nname = 'n'\nend = '30s'\nnodes = 3\nclients = {{ count = 3, connections = 1 }}
        actions = [{{ at = '700ms', do = 'transfer_leadership', to = 1 }}, {actions}]\n{settings}"
    );
    Scenario::parse(&text).expect("well-formed")
}

const WORKLOAD: &str = "{ at = '1s', do = 'workload', rate = 2, keys = 3, reads_percent = 0 }";

#[test]
fn an_endless_transfer_is_found() {
    let actions = format!(
        "{WORKLOAD}, {{ at = '2s', do = 'pause', node = 3 }},
        {{ at = '2s', do = 'transfer_leadership', to = 3 }}"
    );
    let are_found = ["300ms", "60s"].map(|timeout| {
        let scenario = led_by_n1(&actions, &format!("raft.transfer_timeout = '{timeout}'"));
        let end = scenario.end;
        failure(scenario, "Service", end).is_some()
    });
    assert_eq!(are_found, [false, true]);
}

#[test]
fn time_without_a_healthy_majority_is_not_judged() {
    let [early, late] = ["2s", "25s"].map(|at| {
        let actions = format!(
            "{WORKLOAD}, {{ at = '{at}', do = 'pause', node = 2 }},
            {{ at = '{at}', do = 'pause', node = 3 }}"
        );
        let mut run = CheckedRun::replay(led_by_n1(&actions, ""), Some(RunMode::Minority));
        assert_eq!(run.finish(), Verdict::Passed);
        let time = run.judged_time();
        let service = time.percentages().find(|(name, _)| *name == "Service");
        service.expect("the mode has it").1
    });
    assert!(
        early == 0.0 && (55.0..80.0).contains(&late),
        "{early}, {late}"
    );
}

/// Returns the percentage of a run of about 20 s that each invariant has judged.
fn judged_percentages(actions: &str) -> BTreeMap<&'static str, f64> {
    let mut scenario = led_by_n1(&format!("{actions}, {{ at = '20s', do = 'heal' }}"), "");
    scenario.end = Instant(21_000_000);
    scenario.clients.connections = 0;

    let mut run = CheckedRun::replay(scenario, Some(RunMode::Minority));
    assert_eq!(run.finish(), Verdict::Passed);
    run.judged_time().percentages().collect()
}

#[track_caller]
fn assert_about(judged: &BTreeMap<&str, f64>, name: &str, percent: f64) {
    assert!((judged[name] - percent).abs() < 6.0, "{name}: {judged:?}");
}

const PUT: &str = "{ at = '1s', do = 'put', client = 1, key = 'k', value = 'v' }";

#[test]
fn a_run_counts_only_for_invariants_whose_subject_it_has() {
    let judged = judged_percentages(PUT);

    for name in ["Writes", "Readiness", "Overload", "Orders", "Repair"] {
        assert!(!judged.contains_key(name), "{name}: {judged:?}");
    }
}

#[test]
fn paused_servers_are_not_judged_as_late() {
    let pauses = [1, 2, 3].map(|node| format!("{{ at = '10s', do = 'pause', node = {node} }}"));

    let judged = judged_percentages(&format!("{PUT}, {}", pauses.join(", ")));

    assert_about(&judged, "Late (leaders)", 50.0);
    assert_about(&judged, "Late (followers)", 50.0);
    assert_about(&judged, "Late (clients)", 95.0);
}

#[test]
fn orders_are_judged_only_under_a_leader() {
    let judged = judged_percentages(
        "{ at = '2s', do = 'order_members', remove = [3] },
        { at = '10s', do = 'crash', node = 1 }, { at = '10s', do = 'crash', node = 2 }",
    );

    assert_about(&judged, "Orders", 40.0);
}

#[test]
fn after_a_cache_is_altered_only_its_repair_is_judged() {
    let judged = judged_percentages(&format!(
        "{PUT}, {{ at = '4s', do = 'alter_state', node = 3, key = 'k' }},
        {{ at = '5s', do = 'get', client = 1, key = 'k', path = 'log' }}"
    ));

    assert_about(&judged, "Repair", 50.0);
    assert_about(&judged, "Late (leaders)", 20.0);
    assert_about(&judged, "Elections", 10.0);
}

/// Shrinking leads to such runs.
#[test]
fn a_cluster_without_a_healthy_majority_owes_nothing() {
    let slow = |from, to| format!("do = 'set_link', from = {from}, to = {to}, latency = '400ms'");
    for faults in [
        [
            "do = 'pause', node = 1".into(),
            "do = 'crash', node = 2".into(),
        ],
        [
            "do = 'hang_disk', node = 2".into(),
            "do = 'hang_disk', node = 3".into(),
        ],
        ["do = 'isolate', node = 1".into(), slow(2, 3)],
    ] {
        let [one, other]: [String; 2] = faults;
        let text = format!(
            "{HEADER}
            name = 'no majority'
            end = '20s'
            nodes = 3
            actions = [
                {{ at = '1s', do = 'workload', rate = 2, keys = 3, reads_percent = 0 }},
                {{ at = '2s', {one} }},
                {{ at = '2s', {other} }},
            ]
            clients = {{ count = 3, connections = 1 }}"
        );
        let scenario = Scenario::parse(&text).expect("well-formed");
        let mut run = CheckedRun::replay(scenario, Some(RunMode::Minority));

        assert_eq!(run.finish(), Verdict::Passed, "{one}");
        let waits = |client: &flotilla_sim::Client| client.queued() > 10;
        assert!(run.world().clients().iter().all(waits), "{one}");
    }
}

/// If runs never reached these two safeguards, their checks would pass even without them.
#[test]
fn runs_repair_an_altered_cache_and_give_up_a_half_stored_snapshot() {
    let mut run = FaultyRun::new(RunMode::Safeguards, 0, Mutants::default());
    let ends = run.ends() + flotilla_types::Duration::secs(5);
    let steps = std::iter::from_fn(|| run.step().filter(|step| step.time < ends));
    let mut events = steps.flat_map(|step| step.events);
    assert!(
        events.any(|event| matches!(event.kind, SimEventKind::Replica(Event::Diverged { .. })))
    );

    assert!((0..40).any(abandons_snapshot));
}

fn abandons_snapshot(seed: u64) -> bool {
    let mut run = FaultyRun::new(RunMode::SlowLinks, seed, Mutants::default());
    let mut had = [false; 5];
    while run.world().now() < run.ends() && run.step().is_some() {
        for (node, had) in run.world().nodes().iter().zip(&mut had) {
            let mut names = node.device().disk().files().map(|file| file.info.name);
            let has = names.any(|name| name.starts_with("snapshot-"));
            if std::mem::replace(had, has)
                && !has
                && node
                    .replica()
                    .is_some_and(|replica| replica.raft().commit().0 > 0)
            {
                return true;
            }
        }
    }
    false
}

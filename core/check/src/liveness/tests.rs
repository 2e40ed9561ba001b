use super::LivenessChecker;
use crate::failure_search::run::{CheckedRun, Verdict};
use flotilla_replica::Event;
use flotilla_sim::{Cause, FaultyRun, RunMode, Scenario, SimEventKind, Step, Traffic, World};
use flotilla_types::{HEADER, Instant, Mutants, NodeId};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The first failure of the check with this name. The others don't end the run.
fn failure(scenario: Scenario, name: &str, until: Instant) -> Option<String> {
    forged_failure(scenario, name, until, |_| {})
}

/// Like `failure`, but `forge` changes each step before the checks see it.
fn forged_failure(
    scenario: Scenario,
    name: &str,
    until: Instant,
    forge: impl Fn(&mut Step),
) -> Option<String> {
    let mut liveness = LivenessChecker::of(&scenario);
    let mut world = World::new(Arc::new(scenario));
    while let Some(mut step) = world.step().filter(|step| step.time < until) {
        forge(&mut step);
        if let Some((_, seen)) = liveness
            .observe(&world, &step)
            .filter(|(failed, _)| *failed == name)
        {
            return Some(seen);
        }
    }
    None
}

/// Asserts that some seed of the mode fails the check `name`, if the servers have the injected bug.
fn assert_found(bug: &str, mode: RunMode, name: &str, words: &str) {
    let is_found = (0..40).any(|seed| {
        let mut run = FaultyRun::new(
            mode,
            seed,
            Mutants::named(&[bug.into()]).expect("it exists"),
        );
        while run.world().now() < run.ends() && run.step().is_some() {}
        let scenario = (**run.world().scenario()).clone();
        failure(scenario, name, run.ends()).is_some_and(|seen| seen.contains(words))
    });
    assert!(is_found, "{name}: {words}");
}

/// Asserts that the actions pass the check `name`, and that they fail it with forged steps.
fn assert_found_if_forged(scenario: &Scenario, name: &str, words: &str, forge: impl Fn(&mut Step)) {
    let until = Instant(15_000_000);
    assert_eq!(failure(scenario.clone(), name, until), None);
    let seen = forged_failure(scenario.clone(), name, until, forge).unwrap_or_default();
    assert!(seen.contains(words), "{name}: {seen}");
}

/// Replaces each reply to a Redis client that begins with `start`.
fn forge_replies(step: &mut Step, start: &str, forged: &'static str) {
    for event in &mut step.events {
        if let SimEventKind::Connection(event) = &mut event.kind
            && let Traffic::Reply(reply) = &mut event.traffic
            && reply.starts_with(start.as_bytes())
        {
            *reply = forged.into();
        }
    }
}

#[test]
fn a_snapshot_that_is_sent_again_and_again_is_found() {
    let bug = "snapshot-restarts";
    assert_found(bug, RunMode::SlowLinks, "Bounded work", "has sent");
    assert_found(bug, RunMode::SlowLinks, "Catch-up", "has only");
}

#[test]
fn a_leader_whose_disk_hangs_is_found() {
    let bug = "hanging-leader-stays";
    assert_found(bug, RunMode::Minority, "Elections", "still leads");
    assert_found(bug, RunMode::Minority, "Service", "has waited");
    assert_found(bug, RunMode::HalfBroken, "Writes", "write has succeeded");
}

#[test]
fn throttled_servers_that_elect_no_leader_are_found() {
    let bug = "late-timer-restarts";
    assert_found(
        bug,
        RunMode::Throttled,
        "Elections",
        "has elected no leader",
    );
}

#[test]
fn a_cluster_that_does_less_work_for_more_clients_is_found() {
    let bug = "repeats-under-load";
    assert_found(bug, RunMode::Overload, "Overload", "writes done");
    assert_found(bug, RunMode::Overload, "Overload", "are uncertain");
}

#[test]
fn an_election_without_a_reason_is_found() {
    let transfer = "{ at = '10s', do = 'transfer_leadership', to = 2 }";
    assert_found_if_forged(
        &led_by_n1(transfer, ""),
        "Elections",
        "has led a healthy majority",
        |step| {
            if matches!(step.cause, Cause::Action(_)) {
                step.cause = Cause::Deadline(NodeId(1));
                step.events.clear();
            }
        },
    );
}

#[test]
fn an_order_with_another_result_is_found() {
    let order = "{ at = '2s', do = 'order_members', remove = [3] }";
    assert_found_if_forged(
        &led_by_n1(order, ""),
        "Orders",
        "has asked for the voters",
        |step| {
            for event in &mut step.events {
                if let SimEventKind::OrderAccepted { remove, .. } = &mut event.kind {
                    *remove = vec![NodeId(2)];
                }
            }
        },
    );
}

#[test]
fn a_false_alert_is_found() {
    let wipe = "{ at = '2s', do = 'crash', node = 3 }, { at = '2s', do = 'wipe_disk', node = 3 },
        { at = '2s', do = 'isolate', node = 3 },
        { at = '2s', do = 'restart', node = 3 }";
    assert_found_if_forged(
        &led_by_n1(wipe, ""),
        "True alerts",
        "it has lost no data",
        |step| {
            step.events
                .retain(|event| !matches!(event.kind, SimEventKind::DiskWiped { .. }));
        },
    );
}

#[test]
fn a_write_that_its_client_gave_up_is_found() {
    let actions = "{ at = '1s', do = 'pause', node = 2 },
        { at = '1100ms', do = 'send', client = 2, node = 2, lines = ['SET k v'] },
        { at = '2s', do = 'close', client = 2, only_sending = true },
        { at = '7s', do = 'resume', node = 2 }";
    assert_found_if_forged(
        &led_by_n1(actions, ""),
        "Late writes",
        "is applied after it",
        |step| forge_replies(step, "-CLUSTERDOWN", "+OK\r\n"),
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

//! Scenarios that test the checker as a whole: new clusters, and checks that must fail.

use super::invariants::leases::Leases;
use crate::{Check, Checker, expectations, unexpected};
use flotilla_replica::Event;
use flotilla_sim::{Place, Scenario, SimEvent, SimEventKind, Status, Step, Timeline, World};
use flotilla_types::{HEADER, Instant, NodeId, with_header};
use std::sync::Arc;

fn run(text: &str) -> Timeline<Checker> {
    watch(text, |_| {})
}

fn watch(text: &str, mut each: impl FnMut(&Step)) -> Timeline<Checker> {
    let scenario = Scenario::parse(text).expect("well-formed");
    let end = scenario.end;
    let mut timeline = Timeline::new(scenario, Checker::default());
    timeline.run_until(end, u64::MAX, &mut |_, step| each(step));
    timeline
}

const ANEW: &str = with_header!(
    "name = \"anew\"
    end = \"6s\"
    nodes = 3
    actions = [
        { at = \"1s\", do = \"write\", client = 1, keys = 20, prefix = \"k\" },
        { at = \"2s\", do = \"recreate_cluster\", except = [3] },
        { at = \"3s\", do = \"write\", client = 1, keys = 5, prefix = \"n\" },
    ]
    expect = { leader = true, keys = 4 }"
);

/// The checker must not compare the new cluster with the old one.
#[test]
fn a_new_cluster_is_not_compared_with_the_old_one() {
    let timeline = run(ANEW);
    let world = timeline.world();
    assert!(matches!(world.node(NodeId(3)).status(), Status::Down));
    let all = expectations(world, timeline.observer());
    let unmet = all.into_iter().find(|expectation| !expectation.met);
    assert_eq!(
        unmet, None,
        "one write failed the client that its session is over"
    );
    let violations = timeline.observer().violations();
    assert!(violations.is_empty(), "{violations:?}");
}

/// A candidate pauses while later terms commit. Then it handles the votes that waited, and leads
/// its old term for a moment. Raft allows that, and the check concerns only earlier terms.
#[test]
fn a_leader_may_lack_entries_committed_in_later_terms() {
    let text = with_header!("name = \"late\"
        seed = 11
        end = \"6s\"
        nodes = 3
        actions = [
            { at = \"500ms\", do = \"put\", client = 1, key = \"harbour\", value = \"open\" },
            { at = \"900ms\", do = \"get\", client = 1, key = \"harbour\", node = 1, path = \"lease\" },
            { at = \"1s\", do = \"pause\", node = 1 },
            { at = \"1050ms\", do = \"get\", client = 1, key = \"harbour\", node = 1, path = \"lease\" },
            { at = \"1175ms\", do = \"pause\", node = 3 },
            { at = \"2s\", do = \"resume\", node = 1 },
            { at = \"3s\", do = \"put\", client = 2, key = \"harbour\", value = \"closed\" },
            { at = \"4500ms\", do = \"resume\", node = 3 },
        ]
        [clients]
        count = 2");

    let mut terms = Vec::new();
    let timeline = watch(text, |step| {
        let happened = step.events.iter().map(|event| &event.kind);
        terms.extend(happened.filter_map(|kind| match kind {
            SimEventKind::Replica(Event::Raft(flotilla_raft::Event::BecameLeader {
                term, ..
            })) => Some(term.0),
            _ => None,
        }));
    });

    assert_eq!(terms, [1, 3, 2]);
    let violations = timeline.observer().violations();
    assert!(violations.is_empty(), "{violations:?}");
}

/// The expectation also fails for an unknown name.
#[test]
fn an_expected_failure_must_happen() {
    let text = ANEW.replace(
        "keys = 4 }",
        "broken = [\"Log Matching\", \"No such check\"] }",
    );
    let timeline = run(&text);
    let all = expectations(timeline.world(), timeline.observer());
    let found: Vec<(bool, &str)> = all[1..].iter().map(|e| (e.met, &e.found[..])).collect();
    assert_eq!(found[0], (false, "it passes"));
    assert!(
        found[1].1.starts_with("there is no such check"),
        "{found:?}"
    );
    assert!(unexpected(timeline.world(), timeline.observer()).is_empty());
}

/// An expected failure meets the expectation, and only other failures are unexpected.
#[test]
fn an_expected_failure_is_not_unexpected() {
    let kept = |name: &str| KEPT.replace("keys = 60 }", &format!("broken = [\"{name}\"] }}"));
    for (check, other) in [
        (Check::WithinBounds, Check::LogMatching),
        (Check::LogMatching, Check::WithinBounds),
    ] {
        let timeline = run(&kept(check.name()));
        let all = expectations(timeline.world(), timeline.observer());
        let expected = all.last().expect("the check");
        let is_broken = check == Check::WithinBounds;
        assert_eq!(expected.met, is_broken, "{expected:?}");
        assert_eq!(
            expected.found,
            if is_broken { "it fails" } else { "it passes" }
        );
        let unexpected = unexpected(timeline.world(), timeline.observer());
        assert_eq!(unexpected.contains(&other), !is_broken, "{unexpected:?}");
        assert_eq!(unexpected.is_empty(), is_broken, "{unexpected:?}");
    }
}

/// The operations of one client overlap, so each has its own set of writes acknowledged before it.
#[test]
fn concurrent_requests_over_a_bad_network_pass_all_checks() {
    let text = with_header!("name = \"busy\"
        seed = 9
        end = \"6s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"workload\", for = \"3s\", rate = 150, keys = 20, reads_percent = 60 },
            { at = \"2s\", do = \"crash\", node = 1 },
            { at = \"3s\", do = \"restart\", node = 1 },
        ]
        network = { loss_ppm = 20000, duplication_ppm = 20000 }
        clients = { count = 2, window = 8, timeout = \"100ms\" }
        expect = { answered = true, hit_percent_at_least = 50, repeated_at_least = 1 }");

    let timeline = run(text);

    let violations = timeline.observer().violations();
    assert!(violations.is_empty(), "{violations:?}");
    let all = expectations(timeline.world(), timeline.observer());
    let unmet: Vec<_> = all.iter().filter(|expectation| !expectation.met).collect();
    assert!(unmet.is_empty(), "{unmet:?}");
}

const KEPT: &str = with_header!(
    "name = \"kept\"
    end = \"4s\"
    nodes = 3
    mutants = [\"log-kept-for-ever\"]
    actions = [{ at = \"1s\", do = \"write\", client = 1, keys = 60, prefix = \"k\" }]
    snapshot = { entries = 10 }
    raft = { trailing_entries = 2 }
    expect = { equal = true, keys = 60 }"
);

/// Tests that unbounded log growth violates `WithinBounds`. Only an injected bug causes it.
#[test]
fn a_log_that_is_never_compacted_fails_within_bounds() {
    let broken = |text: &str| unexpected(run(text).world(), run(text).observer());
    assert!(broken(KEPT).contains(&Check::WithinBounds));
    let cut = KEPT.replace("mutants = [\"log-kept-for-ever\"]", "");
    assert_eq!(broken(&cut), []);
}

/// The server trusts the snapshot of another cluster, so it has applied entries that this cluster
/// has not committed.
#[test]
fn a_start_from_an_uncommitted_snapshot_fails() {
    let believed = with_header!(
        "name = \"believed\"
        end = \"6s\"
        nodes = 3
        mutants = [\"recovery-ignores-identity\"]
        actions = [
            { at = \"500ms\", do = \"write\", client = 1, keys = 60, prefix = \"k\" },
            { at = \"3s\", do = \"take_snapshot\", node = 3 },
            { at = \"3500ms\", do = \"crash\", node = 3 },
            { at = \"4s\", do = \"recreate_cluster\", except = [3] },
            { at = \"5s\", do = \"restart\", node = 3 },
        ]
        snapshot = { entries = 1000000 }"
    );
    let failed = |text: &str| {
        let timeline = run(text);
        let mut violations = timeline.observer().violations().iter();
        let failed = violations.find(|violation| violation.check == Check::AppliedIsCommitted);
        failed.map(|failed| failed.nodes.clone())
    };

    assert_eq!(failed(believed), Some(vec![NodeId(3)]));
    let correct = believed.replace("mutants = [\"recovery-ignores-identity\"]", "");
    assert_eq!(failed(&correct), None);
}

/// A follower acknowledges entries before it stores them. Slow disks make the first commit reveal
/// that.
#[test]
fn a_commit_before_a_majority_has_stored_the_entry_fails() {
    let early = with_header!(
        "name = \"early\"
        end = \"2s\"
        nodes = 3
        mutants = [\"acknowledges-before-fsync\"]
        actions = [{ at = \"1s\", do = \"put\", client = 1, key = \"k\", value = \"v\" }]
        disk = { sync_latency = { constant = \"40ms\" } }"
    );

    let timeline = run(early);
    let first = timeline.observer().violations().front().cloned();
    let first = first.expect("the check is broken");
    assert_eq!(first.check, Check::CommittedIsDurable);
    assert!(
        first.seen.contains("which is not stored on n"),
        "{}",
        first.seen
    );

    let correct = run(&early.replace("mutants = [\"acknowledges-before-fsync\"]", ""));
    let checker = correct.observer();
    assert!(checker.violations().is_empty());
    assert!(checker.compared(Check::CommittedIsDurable) >= 2);
}

/// Isolates a leader with a slow clock from followers with fast ones.
const STRANDED: &str = with_header!(
    "name = \"stranded\"
    end = \"3s\"
    nodes = 3
    actions = [
        { at = \"1s\", do = \"drift_clock\", node = 1, ppm = -300000 },
        { at = \"1s\", do = \"drift_clock\", node = 2, ppm = 300000 },
        { at = \"1s\", do = \"drift_clock\", node = 3, ppm = 300000 },
        { at = \"1500ms\", do = \"transfer_leadership\", to = 1 },
        { at = \"2s\", do = \"isolate\", node = 1 },
    ]
    network = { latency = { constant = \"1ms\" } }
    raft = { clock_drift_ppm = 300000 }"
);

fn lease_failures(text: &str) -> Vec<String> {
    let timeline = run(text);
    let mut seen = Vec::new();
    for violation in timeline.observer().violations() {
        assert_eq!(violation.check, Check::LeaseExcludes);
        seen.push(violation.seen.clone());
    }
    seen
}

/// No client reads, but the check reports the overlap, once.
#[test]
fn a_lease_that_outlasts_an_election_fails_once() {
    let broken = STRANDED.replace("nodes = 3", "nodes = 3\n    mutants = [\"drift-ignored\"]");
    let seen = lease_failures(&broken);
    assert_eq!(seen.len(), 1, "{seen:?}");
    assert!(
        seen[0].starts_with("n1 may answer reads of term"),
        "{seen:?}"
    );
    assert_eq!(lease_failures(STRANDED), Vec::<String>::new());
}

/// Leases guarantee nothing beyond the bound.
#[test]
fn leases_are_ignored_when_clocks_drift_beyond_the_bound() {
    // A lease is compared only after an event of its leader.
    let write = "actions = [{ at = '600ms', do = 'put', client = 1, key = 'k', value = '1' },";
    let within = STRANDED.replace("actions = [", write);
    let beyond = within.replace("clock_drift_ppm = 300000", "clock_drift_ppm = 10000");
    assert_eq!(lease_failures(&beyond), Vec::<String>::new());
    let compared = |text: &str| run(text).observer().compared(Check::LeaseExcludes);
    assert!(compared(&beyond) > 0, "before the clocks drift");
    assert!(compared(&beyond) < compared(&within));
}

/// Leases guarantee nothing after a clock was set, however little.
#[test]
fn leases_are_ignored_after_a_clock_was_set() {
    let set = STRANDED
        .replace("nodes = 3", "nodes = 3\n    mutants = [\"drift-ignored\"]")
        .replace(
            "actions = [",
            "actions = [\n{ at = \"900ms\", do = \"jump_clock\", node = 3, forward = \"1us\" },",
        );
    assert_eq!(lease_failures(&set), Vec::<String>::new());
}

/// No follower promises to wait for longer. When a clock goes back, the old lease seems to be too
/// long until the leader notices.
#[test]
fn a_lease_is_not_longer_than_an_election_timeout() {
    let back = with_header!(
        "name = \"back\"
        end = \"2s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"jump_clock\", node = 1, back = \"900ms\" },
            { at = \"1s\", do = \"jump_clock\", node = 2, back = \"900ms\" },
            { at = \"1s\", do = \"jump_clock\", node = 3, back = \"900ms\" },
        ]"
    );
    let scenario = Scenario::parse(back).expect("well-formed");
    let mut world = World::new(Arc::new(scenario));

    let set = loop {
        let step = world.step().expect("timers never end");
        let of_leader = |event: &&SimEvent| {
            let leader = world.leader().map(Place::Node);
            Some(event.place) == leader && matches!(event.kind, SimEventKind::ClockSet { .. })
        };
        if let Some(event) = step.events.iter().find(of_leader) {
            break event.kind.clone();
        }
    };

    let leader = world.leader().expect("its clock was set");
    let mut leases = Leases::default();
    let wrong = leases.compare(&world, leader, None).and_then(Result::err);
    let wrong = wrong.expect("the leader has not noticed the jump");
    assert!(
        wrong.seen.contains("no follower has promised"),
        "{}",
        wrong.seen
    );

    leases.on_clock(&world, leader, &set);
    assert!(leases.compare(&world, leader, None).is_none());
}

/// The clocks keep their rates in the new cluster, and those beyond the bound still are.
#[test]
fn a_new_cluster_has_the_same_clocks() {
    let anew = STRANDED
        .replace("clock_drift_ppm = 300000", "clock_drift_ppm = 10000")
        .replace("end = \"3s\"", "end = \"6s\"")
        .replace("1500ms", "4s")
        .replace("at = \"2s\"", "at = \"4500ms\"")
        .replace(
            "actions = [",
            "actions = [\n{ at = \"2s\", do = \"recreate_cluster\" },",
        );
    assert_eq!(lease_failures(&anew), Vec::<String>::new());
}

/// A lease excludes its last microsecond.
#[test]
fn a_lease_is_checked_while_it_lasts() {
    let cut_off = |until: Option<Instant>| {
        let at = until.unwrap_or(Instant(1_010_000)).0;
        let text = format!(
            "{HEADER}
            name = \"cut off\"
            end = \"3s\"
            nodes = 3
            actions = [
                {{ at = \"1s\", do = \"partition\", groups = [[1], [2], [3]] }},
                {{ at = \"{at}us\", do = \"heal\" }},
            ]
            network = {{ latency = {{ constant = \"1ms\" }} }}"
        );
        let scenario = Scenario::parse(&text).expect("well-formed");
        let mut world = World::new(Arc::new(scenario));
        while world.now() < Instant(at) {
            world.step().expect("timers never end");
        }
        assert_eq!(world.now(), Instant(at));
        world
    };
    let result = |world: &World, leader: NodeId| {
        let own = raft_of(world, leader).term();
        let elected = Some((own, leader));
        Leases::default().compare(world, leader, elected).is_some()
    };

    let before = cut_off(None);
    let leader = before.leader().expect("its lease lasts");
    assert!(result(&before, leader));

    let until = raft_of(&before, leader).lease_until();
    let until = until.expect("just looked at");
    assert!(result(&cut_off(Some(Instant(until.0 - 1))), leader));
    assert!(!result(&cut_off(Some(until)), leader));
}

fn raft_of(world: &World, node: NodeId) -> &flotilla_raft::Raft {
    world.node(node).replica().expect("it runs").raft()
}

#[test]
fn checks_count_their_comparisons() {
    let compared = |text: &str| {
        let timeline = run(text);
        let checker = timeline.observer().clone();
        move |check: Check| checker.compared(check)
    };

    let idle = compared(with_header!("name = \"idle\"\nend = \"2s\"\nnodes = 3"));
    assert_eq!(idle(Check::ElectionSafety), 1);
    assert!(idle(Check::OneVotePerTerm) >= 2);
    for check in [
        Check::AcknowledgedIsCommitted,
        Check::FreshReads,
        Check::ExactlyOnce,
        Check::Linearizable,
        Check::LeaderAppendOnly,
        Check::LeaderCompleteness,
        Check::AppliedIsCommitted,
    ] {
        assert_eq!(idle(check), 0, "{}", check.name());
    }

    let busy = compared(with_header!(
        "name = \"busy\"
        end = \"8s\"
        nodes = 3
        actions = [
            { at = \"1s\", do = \"write\", client = 1, keys = 20, prefix = \"k\" },
            { at = \"2s\", do = \"isolate\", node = 1 },
            { at = \"2s\", do = \"isolate\", node = 2 },
            { at = \"3s\", do = \"heal\" },
            { at = \"4s\", do = \"take_snapshot\", node = 1 },
            { at = \"5s\", do = \"crash\", node = 1 },
            { at = \"5s\", do = \"crash\", node = 2 },
            { at = \"6s\", do = \"restart\", node = 1 },
            { at = \"6s\", do = \"restart\", node = 2 },
            { at = \"7s\", do = \"get\", client = 1, key = \"k1\" },
        ]"
    ));

    for check in Check::ALL {
        let may_be_idle = matches!(
            check,
            Check::LeaderAppendOnly | Check::MembersFollowLog | Check::RepliesAreRight
        );
        assert!(busy(check) > 0 || may_be_idle, "{}", check.name());
    }
    // 20 writes and one read.
    assert_eq!(busy(Check::Linearizable), 21);
    assert_eq!(busy(Check::AcknowledgedIsCommitted), 20);
}

/// Log time has not advanced since the first key expired, and then a client reads the second one.
#[test]
fn a_read_of_an_expired_key_fails() {
    let late = with_header!(
        "name = \"late\"
        end = \"4s\"
        nodes = 3
        mutants = [\"serves-expired-keys\"]
        log_time = { advance_interval = \"10s\" }
        actions = [
            { at = \"1s\", do = \"put\", client = 1, key = \"a\", value = \"1\", ttl = \"500ms\" },
            { at = \"1100ms\", do = \"put\", client = 1, key = \"b\", value = \"1\", ttl = \"1s\" },
            { at = \"3s\", do = \"get\", client = 1, key = \"b\" },
        ]"
    );
    let broken = |text: &str| {
        let timeline = run(text);
        let violations = timeline.observer().violations().iter();
        violations
            .map(|violation| violation.check)
            .collect::<Vec<_>>()
    };

    assert_eq!(broken(late), [Check::Linearizable]);
    let correct = late.replace("mutants = [\"serves-expired-keys\"]", "");
    assert_eq!(broken(&correct), []);
}

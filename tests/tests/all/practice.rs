//! In each failure from practice, what its text names as the remedy prevents the failure.

use flotilla_core::sim::{Scenario, Traffic, World};
use flotilla_core::types::{Instant, Mutants};
use flotilla_core::view::explain;
use flotilla_tests::FILES;
use std::sync::Arc;

fn scenario(id: &str) -> Scenario {
    let file = FILES.iter().find(|file| file.id == id);
    file.expect("it is listed").scenario()
}

/// How many terms had a leader, and the captions of the clients' answers.
fn run(scenario: Scenario) -> (u64, Vec<String>) {
    let end = scenario.end;
    let mut answers = Vec::new();
    let mut world = World::new(Arc::new(scenario));
    while world.now() < end
        && let Some(step) = world.step()
    {
        let told = step.events.iter().map(explain);
        answers.extend(
            told.filter(|explanation| explanation.kind == "answered")
                .map(|explanation| explanation.caption),
        );
    }
    (world.elections(), answers)
}

#[test]
fn pre_vote_or_check_quorum_keeps_the_leader_in_a_partial_partition() {
    let scenario = scenario("partial-partition");
    for setting in ["raft.pre_vote", "raft.check_quorum"] {
        let (elections, _) = run(scenario.with_settings([(setting, "true")]).expect("valid"));
        // After the cuts are healed, the high term of n3 may cost one more election.
        assert!(elections <= 2, "{setting}: {elections}");
    }
    assert!(run(scenario).0 >= 5);
}

#[test]
fn with_the_default_settings_one_broken_link_causes_no_election() {
    let defaults = [("raft.pre_vote", "true"), ("raft.check_quorum", "true")];
    let scenario = scenario("one-broken-link").with_settings(defaults);
    assert_eq!(run(scenario.expect("valid")).0, 1);
}

#[test]
fn only_one_client_gets_the_lock_if_answers_wait_for_the_commit() {
    let holders = |scenario| {
        let (_, answers) = run(scenario);
        answers
            .iter()
            .filter(|answer| answer.contains("OK"))
            .count()
    };
    let scenario = scenario("lost-lock");
    let mutants = Mutants::default();
    assert_eq!(
        holders(Scenario {
            mutants,
            ..scenario.clone()
        }),
        1
    );
    assert_eq!(holders(scenario), 2);
}

#[test]
fn with_a_long_timeout_slow_disks_elect_a_leader() {
    let mut scenario = scenario("slow-disk-elections");
    // The disks are still slow then.
    scenario.end = Instant(13_900_000);
    let longer = [("raft.election_timeout_max", "4s")];
    assert_eq!(run(scenario.with_settings(longer).expect("valid")).0, 2);
    assert_eq!(run(scenario).0, 1);
}

#[test]
fn without_the_retries_an_overloaded_cluster_fills_its_links_with_useful_work() {
    let successes = |scenario| {
        let mut world = World::new(Arc::new(scenario));
        let steps = std::iter::from_fn(|| world.step().filter(|step| step.time.0 < 9_000_000));
        let traffic = steps.flat_map(|step| Vec::from_iter(step.traffic().cloned()));
        traffic.filter(|event| matches!(&event.traffic, Traffic::Reply(reply) if reply.starts_with(b"*2\r\n+OK"))).count()
    };

    let mut scenario = scenario("retry-storm");
    let with_retries = successes(scenario.clone());
    scenario.mutants = Mutants::default();
    let without = successes(scenario);

    // The links have room for 50 writes.
    assert!(
        with_retries < 25 && without > 40,
        "{with_retries}, {without}"
    );
}

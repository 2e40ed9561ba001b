//! Clients that ask for more than the links carry. Random runs have more cases.

use super::{Run, application, run, run_changed, send};
use flotilla_core::sim::Scenario;
use flotilla_core::types::Mutants;
use std::collections::BTreeSet;

/// Runs the actions with the injected bug that turns admission control off, and without it.
fn unlimited_and_limited(actions: &[String], change: fn(&mut Scenario)) -> [Run; 2] {
    [&["repeats-under-load".into()][..], &[]].map(|bugs| {
        run_changed(actions, |scenario| {
            scenario.mutants = Mutants::named(bugs).expect("it exists");
            change(scenario);
        })
    })
}

/// Returns actions after which, from 1 s on, a value of 20 kB takes 200 ms on each link.
fn slow_links() -> Vec<String> {
    let slow = |(from, to)| {
        format!(
            "{{ at = '1s', do = 'set_link', from = {from}, to = {to}, bandwidth = '800 kbit/s' }},"
        )
    };
    [(1, 2), (1, 3), (2, 3)].map(slow).into()
}

/// Returns an action by which client 1 writes `rate` values of this size per second, from 1 s on.
fn workload(rate: u32, bytes: u32) -> String {
    let values = format!("reads_percent = 0, value_least = {bytes}, value_most = {bytes}");
    format!("{{ at = '1s', do = 'workload', client = 1, rate = {rate}, keys = 3, {values} }},")
}

fn with_value(command: &str) -> String {
    format!("{command} {}", "x".repeat(20_000))
}

fn count(run: &Run, client: u32, start: &str) -> usize {
    let replies = run.replies(client).into_iter();
    replies.filter(|reply| reply.starts_with(start)).count()
}

#[test]
fn every_popped_job_reaches_its_worker() {
    for pop in ["LPOP jobs", "BLPOP jobs 0"] {
        let push = with_value("RPUSH one");
        let copy = ["COPY one next", "LMOVE next jobs LEFT RIGHT"].repeat(30);
        let mut actions = vec![send(700, (1, 1), &[&push]), send(750, (1, 1), &copy)];
        actions.extend(slow_links());
        actions.extend((1..=30).map(|worker| send(1_500, (2, worker), &[pop])));
        actions.push(send(8_900, (3, 1), &["LLEN jobs"]));

        let run = run(&actions);
        let left: usize = run.replies(3)[0][1..].parse().expect("a length");
        let received = count(&run, 2, "$20000") + count(&run, 2, "*2");
        assert_eq!(received, 30 - left, "{pop}");
        assert!(received > 10, "{pop}: {received}");
    }
}

#[test]
fn a_blocking_pop_that_is_shed_names_the_overload() {
    let copy = ["COPY one next", "LMOVE next jobs LEFT RIGHT"].repeat(30);
    let mut actions = slow_links();
    actions.push(send(700, (1, 1), &[&with_value("RPUSH one")]));
    actions.push(send(750, (1, 1), &copy));
    actions.extend((1..=30).map(|worker| send(1_500, (2, worker), &["BLPOP jobs 0"])));

    let run = run(&actions);
    let shed = count(&run, 2, "-CLUSTERDOWN the cluster is overloaded");
    assert!(shed > 0);
    assert_eq!(shed + count(&run, 2, "*2"), 30);
}

#[test]
fn no_pop_is_uncertain_if_a_full_link_falls_to_a_third_of_its_speed() {
    let actions = [
        "{ at = '1s', do = 'set_link', from = 1, to = 2, bandwidth = '750 kbit/s' },".into(),
        application("large_replies", 2, 40, "8s"),
        "{ at = '7s', do = 'set_link', from = 1, to = 2, bandwidth = '250 kbit/s' },".into(),
    ];

    let run = run(&actions);
    assert!(count(&run, 2, "-CLUSTERDOWN") > 0);
    assert_eq!(count(&run, 2, "-UNCERTAIN"), 0);
}

#[test]
fn workers_of_every_type_of_queue_get_jobs_of_all_sizes_and_lose_none() {
    let mut actions = slow_links();
    actions.push(application("large_replies", 2, 40, "8s"));

    for (seed, take) in (0..).zip(["LPOP", "SPOP", "ZPOPMIN", "XREADGROUP"]) {
        let run = run_changed(&actions, |scenario| scenario.seed = seed);
        let replies = run.replies(2).into_iter();
        let jobs = replies.filter(|reply| reply.starts_with("*3"));
        let sizes = BTreeSet::from_iter(jobs.map(|job| job.len() / 20_000));
        assert_eq!(sizes, [0, 1, 2, 3].into(), "{take}");
        assert_eq!(count(&run, 2, "-UNCERTAIN"), 0, "{take}");
    }
}

#[test]
fn cheap_scripts_go_on_beside_large_writes() {
    let mut actions = slow_links();
    actions.push(application("bulk", 1, 20, "8s"));
    let script = ["EVAL 'calls: INCR n' 0"];
    actions.extend((0..100).map(|n| send(1_000 + 50 * u64::from(n), (2, n + 1), &script)));
    assert_eq!(count(&run(&actions), 2, "*1"), 100);
}

#[test]
fn a_follower_answers_reads_whose_index_waits_behind_large_entries() {
    let mut actions = vec![send(700, (1, 1), &[&with_value("SET large")])];
    actions.extend(slow_links());
    let longer = with_value(&with_value("RPUSH list"));
    actions.push(send(1_500, (1, 1), &[&longer]));
    actions.extend((1..=30).map(|reader| send(1_520, (2, reader), &["GET large"])));
    actions.push(send(2_000, (2, 31), &["SET small 1"]));

    let [unlimited, limited] = unlimited_and_limited(&actions, |_| {})
        .map(|run| (count(&run, 2, "$20000"), count(&run, 2, "+OK")));
    assert_eq!((unlimited, limited), ((30, 0), (30, 1)));
}

#[test]
fn a_follower_that_lags_passes_reads_on() {
    let mut actions = slow_links();
    actions
        .push("{ at = '1s', do = 'set_link', from = 1, to = 3, bandwidth = '1 Gbit/s' },".into());
    actions.push(workload(100, 10_000));
    actions.push(send(1_500, (1, 1), &["SET a 1", "SET b 2"]));
    actions.push(send(2_000, (2, 1), &["GET a"]));
    actions.push(send(3_000, (2, 1), &["GET b"]));

    let run = run(&actions);
    let times = ["$1 1", "$1 2"].map(|reply| run.time_of(2, reply));
    assert!(
        matches!(times, [Some(2_500..3_000), Some(..3_100)]),
        "{times:?}"
    );
}

#[test]
fn a_follower_that_has_caught_up_answers_reads_again() {
    let actions = [
        send(700, (1, 1), &[&(with_value("SET large") + "end")]),
        "{ at = '1s', do = 'set_link', from = 1, to = 2, bandwidth = '800 kbit/s' },".into(),
        workload(100, 10_000),
        "{ at = '1400ms', do = 'stop_workload', client = 1, drain = true },".into(),
        send(2_000, (2, 1), &["GET other"]),
        send(8_000, (2, 1), &["GET large"]),
    ];

    // From the leader, the value would take 200 ms.
    let time = run(&actions).time_of(2, "end");
    assert!(matches!(time, Some(..8_100)), "{time:?}");
}

#[test]
fn a_transfer_waits_for_the_writes_before_it() {
    let mut actions = slow_links();
    actions.push(application("bulk", 1, 20, "6s"));
    actions.push("{ at = '4s', do = 'transfer_leadership', to = 2 },".into());
    let leaders =
        unlimited_and_limited(&actions, |_| {}).map(|run| run.leader.map(|leader| leader.0));
    assert_eq!(leaders, [Some(1), Some(2)]);
}

#[test]
fn a_workload_that_goes_through_a_server_has_its_window() {
    let mut actions = slow_links();
    actions.push(workload(50, 20_000));

    let [unlimited, limited] = unlimited_and_limited(&actions, |scenario| {
        scenario.clients.connections = 30;
        scenario.clients.window = 16;
        scenario.clients.deadline = flotilla_core::types::Duration::secs(4);
    })
    .map(|run| run.successes);
    // The links have room for 40 writes.
    assert!(unlimited < 25 && limited > 35, "{unlimited}, {limited}");
}

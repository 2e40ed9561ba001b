use super::{MAX_STEP_WORK, PART_INTERVAL, PART_WORK};
use crate::testing::cluster::TestCluster;
use crate::{Consistency, Event, OperatorCommand, StopError};
use flotilla_cache::Cache;
use flotilla_types::{Duration, Index};

const RIGHT: Option<&str> = Some("$5\r\nright");
const SETTLED: Duration = Duration::secs(15);

fn cluster(servers: u32) -> TestCluster {
    let mut cluster = TestCluster::new(servers);
    cluster.write(&["SET", "key", "right"]);
    cluster.wait(Duration::millis(100));
    cluster
}

/// Adds values of 100 kB.
fn fill(cluster: &mut TestCluster, values: u32) {
    let value = "v".repeat(100_000);
    for number in 0..values {
        cluster.write(&["SET", &number.to_string(), &value]);
    }
}

/// Changes the value of the key in one cache, and nothing else.
fn spoil(cluster: &mut TestCluster, id: u32, wrong: &[u8; 5]) {
    let replica = cluster.replica_mut(id);
    let mut bytes = replica.shared().cache.snapshot().to_vec();
    let at = bytes
        .windows(5)
        .position(|window| window == b"right")
        .unwrap();
    bytes[at..at + 5].copy_from_slice(wrong);
    replica.shared_mut().cache =
        Cache::restore(replica.shared().config.cache.clone(), &bytes).unwrap();
}

/// The server starts from a snapshot, with a decoder that gets the value wrong.
fn restore_wrongly(cluster: &mut TestCluster, id: u32, wrong: &[u8; 5]) {
    cluster.operate(id, OperatorCommand::TakeSnapshot);
    cluster.start(id);
    spoil(cluster, id, wrong);
}

fn value(cluster: &mut TestCluster, id: u32) -> Option<String> {
    cluster.read(id, Consistency::Stale, &["GET", "key"])
}

/// Of the first three servers, those that have set their data aside, once for each time.
fn repaired(cluster: &mut TestCluster) -> Vec<u32> {
    let mut repaired = Vec::new();
    for id in 1..=3 {
        let events = cluster.server(id).events.iter();
        repaired.extend(
            events.filter_map(|event| matches!(event, Event::Diverged { .. }).then_some(id)),
        );
    }
    repaired
}

fn assert_only_repaired(cluster: &mut TestCluster, id: u32) {
    assert_eq!(repaired(cluster), [id]);
    for id in 1..=3 {
        assert_eq!(value(cluster, id).as_deref(), RIGHT, "n{id}");
    }
}

fn last_index(cluster: &TestCluster) -> Index {
    cluster
        .replica(cluster.leader())
        .shared()
        .raft
        .log()
        .last()
        .index
}

/// How much a server has read of the present round.
fn work(cluster: &TestCluster, id: u32) -> Option<u64> {
    let reading = cluster
        .replica(id)
        .consistency()
        .contents
        .reading
        .as_ref()?;
    Some(reading.contents.work())
}

#[test]
fn a_value_that_was_restored_wrongly_and_is_only_read_is_repaired() {
    let mut cluster = cluster(3);
    restore_wrongly(&mut cluster, 3, b"wrong");
    cluster.wait(Duration::secs(1));
    assert_eq!(value(&mut cluster, 3).as_deref(), Some("$5\r\nwrong"));
    cluster.wait(SETTLED);
    assert_only_repaired(&mut cluster, 3);
}

#[test]
fn a_value_that_changes_in_memory_is_repaired_by_a_regular_round() {
    let mut cluster = cluster(3);
    spoil(&mut cluster, 2, b"wrong");
    cluster.wait(Duration::secs(60) + SETTLED);
    assert_only_repaired(&mut cluster, 2);
}

#[test]
fn a_leader_that_differs_is_repaired_and_passes_nothing_on() {
    let mut cluster = cluster(3);
    restore_wrongly(&mut cluster, 3, b"wrong");
    cluster.wait(Duration::secs(1));
    cluster.let_lead(3);
    cluster.wait(SETTLED);
    assert_only_repaired(&mut cluster, 3);
}

#[test]
fn without_an_agreeing_majority_the_servers_stop_and_set_nothing_aside() {
    let mut cluster = cluster(3);
    restore_wrongly(&mut cluster, 2, b"wrong");
    restore_wrongly(&mut cluster, 3, b"other");
    cluster.wait(SETTLED);
    assert_eq!(repaired(&mut cluster), []);
    for id in 1..=3 {
        let failure = cluster.replica(id).failure();
        assert!(
            matches!(failure, Some(StopError::NoMajorityAgrees { .. })),
            "n{id}: {failure:?}"
        );
    }
}

#[test]
fn an_unfinished_round_gives_no_verdict_until_the_deciding_server_returns() {
    let mut cluster = cluster(3);
    cluster.kill(2);
    restore_wrongly(&mut cluster, 3, b"wrong");
    cluster.wait(Duration::secs(200));
    let [one, other] = [1, 3].map(|id| cluster.replica(id).consistency().contents.own.unwrap());
    assert!(one.0 == other.0 && one.1 != other.1);
    assert_eq!(repaired(&mut cluster), []);
    assert_eq!([1, 3].map(|id| cluster.replica(id).failure()), [None; 2]);
    cluster.start(2);
    cluster.wait(SETTLED);
    assert_only_repaired(&mut cluster, 3);
}

#[test]
fn a_new_leader_judges_the_round_that_the_last_one_began() {
    let mut cluster = cluster(3);
    fill(&mut cluster, 100);
    restore_wrongly(&mut cluster, 3, b"wrong");
    cluster.wait_until(|cluster| work(cluster, 3).is_some());
    let round = cluster.replica(3).consistency().contents.round;
    cluster.let_lead(2);
    assert!(work(&cluster, 3).is_some());
    cluster.wait(SETTLED);
    assert_only_repaired(&mut cluster, 3);
    let verdict = Event::Diverged { index: round };
    assert!(cluster.server(3).events.contains(&verdict));
}

#[test]
fn an_idle_cluster_writes_one_entry_after_a_write_or_a_restore_and_then_none() {
    let mut cluster = cluster(3);
    for restores in [false, true] {
        if restores {
            cluster.operate(2, OperatorCommand::TakeSnapshot);
            cluster.start(2);
        }
        let before = last_index(&cluster);
        cluster.wait(Duration::secs(300));
        assert_eq!(last_index(&cluster), before.next(), "{restores}");
    }
    assert_eq!(repaired(&mut cluster), []);
}

#[test]
fn a_server_reads_in_parts_and_sooner_while_clients_write() {
    let mut cluster = cluster(3);
    fill(&mut cluster, 200);
    cluster.wait_until(|cluster| work(cluster, 1).is_some());
    let before = work(&cluster, 1).unwrap();
    cluster.wait(Duration(10 * PART_INTERVAL.0));
    let idle = work(&cluster, 1).unwrap();
    assert!((10 * PART_WORK..10 * (PART_WORK + 101_000)).contains(&(idle - before)));
    fill(&mut cluster, 10);
    assert!((8_000_000..10_000_000).contains(&work(&cluster, 1).unwrap()));
    cluster.wait(SETTLED);
    let own = [1, 2, 3].map(|id| cluster.replica(id).consistency().contents.own.unwrap());
    assert_eq!(own, [own[0]; 3]);
}

#[test]
fn a_server_gives_a_round_up_rather_than_keep_too_much() {
    let mut cluster = cluster(3);
    fill(&mut cluster, 250);
    cluster.wait_until(|cluster| work(cluster, 1).is_some_and(|work| work < MAX_STEP_WORK));
    let large = "x".repeat(11 << 20);
    cluster.write(&["MSET", "a", &large, "b", &large]);
    assert_eq!(work(&cluster, 1), None);
    cluster.wait(SETTLED);
    assert_eq!(cluster.replica(1).consistency().contents.own, None);
    cluster.wait_until(|cluster| cluster.replica(1).consistency().contents.own.is_some());
    assert_eq!(repaired(&mut cluster), []);
}

#[test]
fn each_step_of_a_round_and_a_repair_is_the_same_after_a_checkpoint() {
    let mut cluster = cluster(3);
    // The reading takes several steps.
    fill(&mut cluster, 4);
    restore_wrongly(&mut cluster, 3, b"wrong");
    cluster.replays = true;
    cluster.write(&["SET", "other", "1"]);
    cluster.wait(Duration::secs(8));
    assert_only_repaired(&mut cluster, 3);
    assert!(cluster.read(2, Consistency::Quorum, &["TIME"]).is_some());
}

use crate::testing::cluster::TestCluster;
use crate::{Consistency, Event, Input};
use flotilla_types::Duration;
use std::ops::Range;

const KEYS: u32 = 2_000;
/// The keys that clients read. They are the oldest, and more than the buffer normally holds.
const HOT: Range<u32> = 0..800;

fn names(keys: Range<u32>) -> Vec<String> {
    keys.map(|key| format!("{key:04}")).collect()
}

fn write(cluster: &mut TestCluster, keys: Range<u32>) {
    for names in names(keys).chunks(400) {
        let pairs = names.iter().flat_map(|name| [name, "value"]);
        cluster.write(&Vec::from_iter(["MSET"].into_iter().chain(pairs)));
    }
}

/// Starts a cluster whose keys take this share of `maxmemory`.
fn filled(policy: &str, percent: u64) -> TestCluster {
    let mut cluster = TestCluster::new(3);
    cluster.configure(&[
        ("batch_operations", "1000"),
        ("model_scores", "false"),
        ("policy", policy),
    ]);
    write(&mut cluster, 0..KEYS);
    let limit = cluster.replica(1).cache().memory() * 100 / percent;
    cluster.configure(&[("maxmemory", &limit.to_string())]);
    cluster.wait(Duration::secs(2));
    cluster
}

/// Reads all hot keys in one step, every 5 ms. Returns how many keys the leader has flushed.
fn read(cluster: &mut TestCluster, server: u32, rounds: u32) -> u64 {
    cluster.server(1).events.clear();
    let names = names(HOT);
    let words = Vec::from_iter(["MGET"].into_iter().chain(names.iter().map(String::as_str)));
    for _ in 0..rounds {
        assert!(cluster.read(server, Consistency::Quorum, &words).is_some());
        cluster.wait(Duration::millis(5));
    }

    let flushed = cluster.server(1).events.iter().map(|event| match event {
        Event::ReadsFlushed { keys, .. } => *keys,
        _ => 0,
    });
    flushed.sum()
}

#[test]
fn keys_that_were_read_survive_a_batch_of_writes() {
    for policy in ["s3-fifo", "lru", "learned"] {
        for server in [1, 2] {
            let mut cluster = filled(policy, 99);
            read(&mut cluster, server, 3);
            write(&mut cluster, KEYS..KEYS + 800);

            let cache = cluster.replica(1).cache();
            let mut evicted = names(HOT);
            evicted.retain(|name| cache.get(name.as_bytes()).is_none());
            assert_eq!(evicted.len(), 0, "{policy} at n{server}");
            assert!(cache.len() < 2_100);
        }
    }
}

#[test]
fn reads_append_nothing_with_room_or_without_eviction() {
    for mut cluster in [filled("lru", 70), filled("noeviction", 99)] {
        let before = cluster.replica(1).applied();
        read(&mut cluster, 1, 2);
        read(&mut cluster, 2, 2);
        assert_eq!(cluster.replica(1).applied(), before);
    }
}

#[test]
fn reads_append_nothing_for_a_while_after_a_report_of_low_disk_space() {
    let mut cluster = filled("lru", 99);
    cluster.server(1).inputs.push(Input::LowDiskSpace);
    assert_eq!(read(&mut cluster, 1, 3) + read(&mut cluster, 2, 3), 0);

    cluster.wait(crate::PeerReport::LIFE + Duration::secs(1));
    assert!(read(&mut cluster, 1, 3) > 0);
}

#[test]
fn s3_fifo_needs_only_three_reads_of_a_key() {
    for server in [1, 2] {
        let flushed = read(&mut filled("s3-fifo", 99), server, 10);
        assert_eq!(flushed, 3 * HOT.len() as u64);
    }
}

#[test]
fn after_a_burst_lru_flushes_at_the_sustained_rate_and_a_checkpoint_has_the_budget() {
    for server in [1, 2] {
        let mut cluster = filled("lru", 99);
        assert_eq!(read(&mut cluster, server, 5), 2 * u64::from(KEYS));

        // Half a second allows 5,000 of these 80,000 reads, give or take one flush.
        let flushed = read(&mut cluster, server, 100);
        assert!((4_200..=5_800).contains(&flushed), "{flushed}");

        cluster.replays = true;
        read(&mut cluster, server, 2);
    }
}

#[test]
fn a_leader_that_cannot_commit_flushes_only_once() {
    let mut cluster = filled("lru", 99);
    cluster.server(2).is_deaf = true;
    cluster.server(3).is_deaf = true;
    for name in names(HOT) {
        cluster.read(1, Consistency::Stale, &["GET", &name]);
        cluster.wait(Duration::micros(10));
    }

    let raft = cluster.replica(1).raft();
    assert_eq!(raft.log().last().index, raft.commit().next());
}

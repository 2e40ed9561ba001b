use super::restore;
use crate::codec::{SnapshotEncoder, SnapshotHead};
use crate::testing::bench::TestBench;
use crate::{AppliedDigest, Config, Event, Input};
use flotilla_cache::Cache;
use flotilla_raft::Membership;
use flotilla_types::{ClusterId, Duration, Index, NodeId, Position, Rope, Term};

/// Its followers have committed 40 entries that its own log has not stored. Before that, it had two
/// snapshots.
fn leader_with_stalled_log() -> TestBench {
    let mut bench = TestBench::new(3, |config| config.snapshot.entries = 4);
    bench.wait(Duration::secs(1));
    bench.write(12);
    assert_eq!(bench.replica.wal().snapshots().count(), 2);
    bench.output.clear();
    bench.stalled_log = Some(Vec::new());
    bench.write(40);
    assert_eq!(
        bench.replica.shared().applied,
        bench.replica.raft().log().last()
    );
    bench
}

fn snapshots_taken(bench: &TestBench) -> usize {
    let events = bench.output.events.iter();
    let taken = events.filter(|event| matches!(event, Event::SnapshotTaken { .. }));
    taken.count()
}

#[test]
fn snapshots_wait_for_a_stalled_log_and_go_on_after_it() {
    let mut bench = leader_with_stalled_log();
    assert_eq!(snapshots_taken(&bench), 2);
    for write in bench.stalled_log.take().expect("it is stalled") {
        bench.step(Input::Durable(write));
    }
    assert_eq!(snapshots_taken(&bench), 3);
    let named = Vec::from_iter(bench.replica.wal().snapshots().map(|mark| mark.position));
    assert_eq!((named.len(), named[1]), (2, bench.replica.shared().applied));
}

#[test]
fn a_snapshot_of_another_cluster_is_not_restored() {
    let config = Config::default();
    let head = SnapshotHead {
        nonces: Vec::new(),
        bootstrap_state: None,
        cluster: ClusterId(7),
        digest: AppliedDigest::default(),
        membership: Membership::of_voters(&[NodeId(1)]),
    };
    let cache = Cache::new(config.cache.clone());
    let whole = SnapshotEncoder::new(&head, &cache).next_piece(1 << 20);
    let data = Rope::from(whole.expect("a snapshot is not empty"));
    let covers = Position::new(Term(2), Index(5));

    let restored = |cluster| restore(&config, ClusterId(cluster), covers, &data);
    assert!(restored(7).is_ok_and(|restored| restored.snapshot.covers == covers));
    let refused = restored(8).err().map(|error| error.to_string());
    let expected = "the snapshot that covers 5@t2 cannot be restored: it belongs \
                        to cluster 0000000000000007, and this is 0000000000000008";
    assert_eq!(refused.as_deref(), Some(expected));
}

use super::{SnapshotJob, SnapshotQueue, Source, Writing};
use crate::codec::{SnapshotEncoder, SnapshotHead};
use crate::io::{Effects, Write};
use crate::persistence::snapshots::restoration::Restoration;
use bytes::Bytes;
use flotilla_cache::{
    Apply, Cache, Command, Config, Operation, Sequence, SessionId, StampedCommand,
};
use flotilla_raft::Membership;
use flotilla_storage::{DiskOp, Identity, open_snapshot};
use flotilla_types::{ClusterId, Incarnation, Index, NodeId, Position, Rope, Term};
use std::collections::BTreeMap;
use std::sync::Arc;

const IDENTITY: Identity = Identity {
    cluster: ClusterId(1),
    node: NodeId(1),
    incarnation: Incarnation::FIRST,
};
const PIECE: u64 = 100;

fn cache(keys: u64) -> Cache {
    let mut cache = Cache::new(Config::default());
    cache.apply(
        Index(1),
        &StampedCommand::without_stamp(Command::OpenSession),
    );
    for number in 1..=keys {
        let apply = Apply {
            session: SessionId(1),
            sequence: Sequence(number),
            acknowledged: Sequence(number),
            operation: Operation::Put {
                key: Bytes::from(format!("key-{number}")),
                value: Bytes::from_static(&[b'v'; 40]),
                ttl: None,
            },
        };
        cache.apply(
            Index(number + 1),
            &StampedCommand::without_stamp(Command::Apply(apply)),
        );
    }
    cache
}

fn encoder(cache: &Cache) -> SnapshotEncoder {
    let head = SnapshotHead {
        nonces: Vec::new(),
        bootstrap_state: None,
        cluster: IDENTITY.cluster,
        digest: crate::AppliedDigest::default(),
        membership: Membership::of_voters(&[NodeId(1)]),
    };
    SnapshotEncoder::new(&head, cache)
}

fn covers(index: u64) -> Position {
    Position::new(Term(1), Index(index))
}

/// A snapshot that the server took itself.
fn own(index: u64, keys: u64) -> SnapshotJob {
    let membership = Arc::new(Membership::of_voters(&[NodeId(1)]));
    SnapshotJob::own(IDENTITY, covers(index), membership, encoder(&cache(keys)))
}

/// A snapshot that a leader sent in pieces of another size.
fn received(index: u64, keys: u64) -> SnapshotJob {
    let mut encoder = encoder(&cache(keys));
    let mut data = Rope::default();
    while let Some(piece) = encoder.next_piece(33) {
        data.push(piece);
    }
    let config = crate::Config::default();
    let restoration = Restoration::begin(&config, IDENTITY.cluster, covers(index), &data);
    let restoration = restoration.expect("it was just written");
    SnapshotJob::received(IDENTITY, data, restoration, None)
}

/// The bytes that a write appends.
fn bytes(write: &Write) -> u64 {
    let appended = write.ops.iter().map(|op| match op {
        DiskOp::Append { bytes, .. } => bytes.len() as u64,
        _ => 0,
    });
    appended.sum()
}

/// A queue with its disk.
struct DiskQueue {
    queue: SnapshotQueue,
    files: BTreeMap<String, Vec<u8>>,
    /// The write in progress.
    write: Option<Write>,
    writes: usize,
}

impl DiskQueue {
    fn new(held: bool) -> DiskQueue {
        DiskQueue {
            queue: SnapshotQueue::new(held, false),
            files: BTreeMap::new(),
            write: None,
            writes: 0,
        }
    }

    fn take(&mut self, mut out: Effects) {
        self.writes += out.writes.len();
        assert!(out.writes.len() <= 1, "one write at a time");
        if let Some(write) = out.writes.pop() {
            assert!(self.write.is_none(), "one write at a time");
            let header_and_footer = 100;
            assert!(bytes(&write) <= PIECE + header_and_footer);
            self.write = Some(write);
        }
    }

    fn submit(&mut self, job: SnapshotJob) -> Option<Position> {
        let mut out = Effects::default();
        let abandoned = self.queue.submit(job, PIECE, &mut out);
        self.take(out);
        abandoned
    }

    /// Completes the write in progress. If that completes a file, checks it, and returns its last
    /// entry and whether it came from a leader.
    fn durable(&mut self) -> Option<(Position, bool)> {
        let write = self.write.take().expect("a write is in progress");
        for op in write.ops {
            self.execute(op);
        }
        let mut out = Effects::default();
        assert!(self.queue.is_busy());
        let saved = self.queue.durable(write.id.number, PIECE, &mut out);
        self.take(out);
        let saved = saved?;
        let file = Bytes::from(self.files[&saved.mark.file].clone());
        let read = open_snapshot(&saved.mark.file, &file).expect("it is whole");
        assert_eq!(read.mark, saved.mark);
        assert_eq!(saved.snapshot.data, Rope::from(read.data(&file)));
        Some((read.mark.position, saved.restored.is_some()))
    }

    fn execute(&mut self, op: DiskOp) {
        match op {
            DiskOp::Append { file, bytes } => self.files.entry(file).or_default().extend(bytes),
            DiskOp::Rename { from, to } => {
                let content = self.files.remove(&from).expect("it is there");
                assert!(self.files.insert(to, content).is_none(), "nothing is lost");
            }
            DiskOp::Remove { file } => {
                self.files.remove(&file).expect("it is there");
            }
            DiskOp::Sync { file } => assert!(self.files.contains_key(&file)),
            DiskOp::SyncDir => {}
        }
    }

    fn finish(&mut self) -> Option<(Position, bool)> {
        loop {
            if let Some(saved) = self.durable() {
                return Some(saved);
            }
        }
    }
}

#[test]
fn a_piece_is_written_once_the_one_before_is_durable() {
    for job in [own, received] {
        let mut queue = DiskQueue::new(false);
        assert_eq!(queue.submit(job(5, 40)), None);
        let is_leaders = job(5, 1).own_covers().is_none();
        assert_eq!(queue.finish(), Some((covers(5), is_leaders)));
        assert!(queue.writes > 20 && queue.write.is_none() && !queue.queue.is_busy());
        assert_eq!(queue.files.len(), 1);
    }
}

#[test]
fn a_snapshot_waits_for_the_repairs_that_may_rename_its_file() {
    let mut queue = DiskQueue::new(true);
    queue.submit(own(5, 3));
    assert!(queue.queue.is_busy() && queue.write.is_none());
    for expected in [1, 1] {
        let mut out = Effects::default();
        queue.queue.release(PIECE, &mut out);
        queue.take(out);
        assert_eq!(queue.writes, expected, "once");
    }
    assert_eq!(queue.finish(), Some((covers(5), false)));
}

#[test]
fn a_leaders_snapshot_replaces_an_unfinished_own_one() {
    let mut queue = DiskQueue::new(false);
    queue.submit(own(5, 40));
    queue.durable();
    assert_eq!(queue.files.len(), 1, "the unfinished one");

    assert_eq!(queue.submit(received(9, 40)), Some(covers(5)));
    // A new file may have the name of an unfinished one.
    assert_eq!(queue.submit(received(5, 20)), None);

    assert_eq!(queue.durable(), None, "the write that was in progress");
    assert_eq!(
        queue.finish(),
        Some((covers(5), true)),
        "only the latest is written"
    );
    assert!(queue.write.is_none() && !queue.queue.is_busy());
    assert_eq!(queue.files.len(), 1, "{:?}", queue.files.keys());
}

#[test]
fn a_leaders_snapshot_and_an_almost_finished_one_are_not_abandoned() {
    let mut queue = DiskQueue::new(false);
    queue.submit(own(5, 0));
    while !matches!(queue.queue.inflight, Some((_, Writing::Last(_)))) {
        queue.durable();
    }
    assert_eq!(queue.submit(received(9, 3)), None);
    assert_eq!(queue.durable(), Some((covers(5), false)));
    assert_eq!(queue.submit(received(12, 3)), None);
    assert_eq!(queue.finish(), Some((covers(9), true)));
    assert_eq!(queue.finish(), Some((covers(12), true)));
    assert_eq!(queue.files.len(), 3);
}

#[test]
fn a_leaders_snapshot_replaces_a_waiting_own_one() {
    let mut queue = DiskQueue::new(true);
    assert_eq!(queue.submit(own(5, 3)), None);
    assert_eq!(queue.submit(received(9, 3)), Some(covers(5)));
    assert_eq!(queue.submit(received(11, 3)), None);
}

#[test]
fn each_write_of_a_leaders_snapshot_reads_one_more_piece() {
    let mut queue = DiskQueue::new(false);
    queue.submit(received(5, 40));
    let mut before = 0;
    let mut pieces = 0;
    while let Some((_, Writing::Pieces(job))) = &queue.queue.inflight {
        let Source::Leader { restoration, .. } = &job.source else {
            panic!("it came from a leader");
        };
        let read = restoration.cache.offset;
        assert!(read > before && (pieces == 0 || read - before <= PIECE));
        before = read;
        pieces += 1;
        queue.durable();
    }
    assert!(pieces > 20, "{pieces} pieces");
}

/// The first pieces of a leader's snapshot, and the others.
fn arriving(index: u64) -> (SnapshotJob, Rope) {
    let mut encoder = encoder(&cache(40));
    let mut first = Rope::default();
    let mut others = Vec::new();
    while let Some(piece) = encoder.next_piece(33) {
        match first.len() {
            0..900 => first.push(piece),
            _ => others.push(piece),
        }
    }
    let config = crate::Config::default();
    let restoration = Restoration::begin(&config, IDENTITY.cluster, covers(index), &first);
    let restoration = restoration.expect("it was just written");
    let job = SnapshotJob::received(IDENTITY, first, restoration, Some(1));
    let mut rest = Rope::default();
    others.into_iter().for_each(|piece| rest.push(piece));
    (job, rest)
}

#[test]
fn a_leaders_snapshot_is_written_while_it_arrives() {
    let mut queue = DiskQueue::new(false);
    let (job, rest) = arriving(5);
    queue.submit(job);
    assert!(queue.queue.has_arrived());

    while queue.write.is_some() {
        assert_eq!(queue.durable(), None);
    }
    assert!(queue.queue.is_busy() && !queue.queue.has_arrived());

    let job = queue.queue.arriving().expect("more is on its way");
    job.add(&rest, true);
    let mut out = Effects::default();
    queue.queue.resume(PIECE, &mut out);
    queue.take(out);

    assert_eq!(queue.finish(), Some((covers(5), true)));
    assert!(!queue.queue.is_busy());
}

/// The leader may have died, or have sent the entries meanwhile.
#[test]
fn a_snapshot_that_no_longer_arrives_is_removed() {
    for waits in [true, false] {
        let mut queue = DiskQueue::new(false);
        queue.submit(arriving(5).0);
        while waits && queue.write.is_some() {
            queue.durable();
        }
        let mut out = Effects::default();
        queue.queue.keep_arriving(Some((covers(5), 1)), &mut out);
        assert!(out.writes.is_empty() && queue.queue.arriving().is_some());
        queue.queue.keep_arriving(Some((covers(9), 1)), &mut out);
        queue.take(out);
        while queue.write.is_some() {
            assert_eq!(queue.durable(), None);
        }
        assert!(queue.files.is_empty() && !queue.queue.is_busy(), "{waits}");
    }
}

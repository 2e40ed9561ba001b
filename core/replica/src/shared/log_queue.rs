//! Writes to the write-ahead log.
//!
//! One write is in progress at a time. Records that arrive meanwhile form the next write, so one
//! flush serves many entries (group commit).
//!
//! Each write takes the commit index along, which needs no further sync. A commit index that has
//! waited for 750 ms gets a write of its own: after a restart, a server refuses to give up only the
//! entries that its disk calls committed.

use crate::io::{DiskQueue, Effects, Write, WriteId};
use flotilla_storage::{DiskOp, Quarantine, Record, SnapshotMark, Wal};
use flotilla_types::{Duration, Index, Instant, Position};
use serde::{Deserialize, Serialize};

/// The commit index waits this long for a write that takes it along, and then gets one of its own.
/// That leaves 250 ms for the sync, so that the index is durable within a second.
const COMMIT_WRITE_DELAY: Duration = Duration::millis(750);

/// The most snapshots on the disk: the two that are kept, and two that are to replace them.
const MAX_SNAPSHOTS: usize = 4;

/// The write-ahead log, with the records that wait to be written. Consensus numbers its records,
/// and is told up to which number they are durable.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct LogQueue {
    wal: Wal,
    /// Records that wait for the write in progress.
    queue: Vec<Record>,
    /// The payload bytes in `queue`.
    queued_bytes: u64,
    /// Operations without a record: repairs of recovery, and removals of old files.
    other_ops: Vec<DiskOp>,
    inflight: Option<PendingWrite>,
    /// The number of writes so far.
    written: u64,
    /// The commit index in the newest write.
    commit_recorded: Index,
    /// Since when the commit index has been higher than that.
    commit_waits_since: Option<Instant>,
    /// The consensus record that names the newest snapshot, until it is durable.
    snapshot_record: Option<SnapshotRecord>,
    ending: Ending,
}

/// The last writes of a shutdown, in their order. They keep recovery from taking later corruption
/// for an interrupted write. A new record begins them again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Ending {
    Open,
    /// An empty write, whose mark proves that everything before it was durable.
    Sealed,
    /// A file that says where the log ends, in case that mark is lost too.
    Recorded,
}

/// The write in progress.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct PendingWrite {
    number: u64,
    /// The number of the last consensus record in the write.
    last_record: u64,
}

/// A consensus record that names a snapshot.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct SnapshotRecord {
    number: u64,
    covers: Position,
}

/// What a finished write has made durable.
pub(crate) struct DurableWrite {
    /// The number of the last consensus record in the write.
    pub(crate) last_record: u64,
    /// The snapshot that counts from now on, if the write names the newest one.
    pub(crate) snapshot: Option<Position>,
}

impl LogQueue {
    pub(crate) fn new(wal: Wal, repairs: Vec<DiskOp>, commit: Index) -> LogQueue {
        LogQueue {
            wal,
            queue: Vec::new(),
            queued_bytes: 0,
            other_ops: repairs,
            inflight: None,
            written: 0,
            commit_recorded: commit,
            commit_waits_since: None,
            snapshot_record: None,
            ending: Ending::Open,
        }
    }

    /// Returns the number of the write in progress.
    pub(crate) fn in_progress(&self) -> Option<u64> {
        self.inflight.map(|write| write.number)
    }

    /// Returns the number of the write that will take along whatever is added now.
    pub(crate) fn next_write(&self) -> u64 {
        self.written + 1
    }

    pub(crate) fn wal(&self) -> &Wal {
        &self.wal
    }

    /// Adds consensus record `number`. Once a record that names a snapshot is durable, the queue
    /// removes older files.
    pub(crate) fn push(&mut self, record: Record, number: u64) {
        if let Record::Snapshot(mark) | Record::Reset(mark) = &record {
            self.snapshot_record = Some(SnapshotRecord {
                number,
                covers: mark.position,
            });
        }
        if let Record::Entry(entry) = &record {
            self.queued_bytes += entry.payload.len() as u64;
        }
        self.queue.push(record);
        self.ending = Ending::Open;
    }

    /// Begins a new log after a leader's snapshot, in place of consensus record `number`, and
    /// quarantines the files of the old log. Returns their new names.
    pub(crate) fn begin_anew(
        &mut self,
        mark: SnapshotMark,
        number: u64,
        quarantine: &mut Quarantine,
        now: Instant,
    ) -> Vec<String> {
        // The waiting records belong to the old log. A term or a vote among them carries over.
        if !self.queue.is_empty() {
            let records = std::mem::take(&mut self.queue);
            self.other_ops.extend(self.wal.append(&records));
            self.queued_bytes = 0;
        }

        let covers = mark.position;
        self.snapshot_record = Some(SnapshotRecord { number, covers });
        self.ending = Ending::Open;
        let (ops, files) = self.wal.begin_anew(mark, quarantine, now);
        self.other_ops.extend(ops);
        files
    }

    pub(crate) fn add_ops(&mut self, ops: Vec<DiskOp>) {
        self.other_ops.extend(ops);
    }

    /// Counts the writes that are not durable. All waiting records count as one.
    pub(crate) fn pending(&self) -> u64 {
        u64::from(self.inflight.is_some()) + u64::from(!self.queue.is_empty())
    }

    /// Counts the records that wait for the write in progress.
    pub(crate) fn waiting(&self) -> u64 {
        self.queue.len() as u64
    }

    pub(crate) fn queued_bytes(&self) -> u64 {
        self.queued_bytes
    }

    /// Whether too many snapshots stay on the disk until the record that names the newest is
    /// durable.
    pub(crate) fn has_too_many_snapshots(&self) -> bool {
        let names_one = |record: &&Record| matches!(record, Record::Snapshot(_) | Record::Reset(_));
        let queued = self.queue.iter().filter(names_one);
        self.snapshot_record.is_some()
            && self.wal.snapshots().count() + queued.count() >= MAX_SNAPSHOTS
    }

    /// Whether entries wait for the next write, and nothing else does.
    pub(crate) fn has_only_entries(&self) -> bool {
        let is_entry = |record: &Record| matches!(record, Record::Entry(_));
        !self.queue.is_empty() && self.other_ops.is_empty() && self.queue.iter().all(is_entry)
    }

    /// Begins the next write if no write is in progress. `upto` is the newest consensus record in
    /// the queue. The write also contains the commit index: this costs no extra flush, and after a
    /// restart the server does not have to wait for its leader to repeat it.
    pub(crate) fn flush(&mut self, upto: u64, commit: Index, out: &mut Effects) {
        if self.inflight.is_some() || (self.queue.is_empty() && self.other_ops.is_empty()) {
            return;
        }

        let mut ops = std::mem::take(&mut self.other_ops);
        if !self.queue.is_empty() {
            self.record_commit(commit);
            ops.extend(self.wal.append(&self.queue));
            self.queue.clear();
            self.queued_bytes = 0;
        }

        self.written += 1;
        self.inflight = Some(PendingWrite {
            number: self.written,
            last_record: upto,
        });
        let id = WriteId {
            queue: DiskQueue::Log,
            number: self.written,
        };
        out.writes.push(Write { id, ops });
    }

    fn record_commit(&mut self, commit: Index) {
        if commit > self.commit_recorded {
            self.queue.push(Record::Commit(commit));
            self.commit_recorded = commit;
            self.commit_waits_since = None;
        }
    }

    /// Gives the commit index a write of its own if no other write has taken it along in time.
    /// After a restart, a server defends only the entries that its disk calls committed. Without
    /// this, it would give up the last write before an idle time to a majority that has lost it.
    pub(crate) fn record_commit_if_idle(&mut self, commit: Index, now: Instant) {
        if commit <= self.commit_recorded {
            return;
        }

        // Start the wait. If the clock has jumped back, move its start back to now.
        self.commit_waits_since = Some(self.commit_waits_since.map_or(now, |since| since.min(now)));
        if self.commit_due().is_some_and(|due| due <= now) {
            self.record_commit(commit);
            self.ending = Ending::Open;
        }
    }

    /// When the commit index gets a write of its own. `None` while the log has another write.
    pub(crate) fn commit_due(&self) -> Option<Instant> {
        if self.pending() > 0 {
            return None;
        }
        Some(self.commit_waits_since? + COMMIT_WRITE_DELAY)
    }

    /// Queues the last writes before a shutdown. Returns true once everything is durable, including
    /// the last commit index, a final mark and the record of the stop.
    pub(crate) fn close(&mut self, commit: Index) -> bool {
        self.record_commit(commit);
        if self.pending() > 0 || !self.other_ops.is_empty() {
            return false;
        }

        (self.ending, self.other_ops) = match self.ending {
            Ending::Open => (Ending::Sealed, self.wal.append(&[])),
            Ending::Sealed => (Ending::Recorded, self.wal.record_stop()),
            Ending::Recorded => return true,
        };
        false
    }

    /// Whether a shutdown has recorded where the log ends, or is doing so.
    pub(crate) fn is_end_recorded(&self) -> bool {
        self.ending == Ending::Recorded
    }

    /// Ends the write with this number. Returns `None` if it is not the write in progress.
    pub(crate) fn durable(&mut self, number: u64) -> Option<DurableWrite> {
        let write = self.inflight.take_if(|write| write.number == number)?;

        let snapshot_record = self
            .snapshot_record
            .take_if(|record| record.number <= write.last_record);
        if snapshot_record.is_some() {
            self.other_ops.extend(self.wal.trim());
        }

        Some(DurableWrite {
            last_record: write.last_record,
            snapshot: snapshot_record.map(|record| record.covers),
        })
    }
}

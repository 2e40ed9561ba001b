//! The write-ahead log: writes records to segment files, and removes segments that snapshots cover.
//!
//! - Each segment starts with a header that repeats the state of the older ones: identity, term,
//!   vote, commit index, snapshots, and how much of each earlier segment is valid. So older
//!   segments can be removed. Removals may become durable in any order, so recovery finds a gap by
//!   these headers, and not by the numbers of the files.
//! - Only one write is in progress at a time, and each starts with a *mark*, which proves that all
//!   before it was durable. A readable record after a bad one proves nothing, because a later page
//!   of a write can survive alone.
//! - After a restart, writing continues in a new segment. No file is truncated, and zeros after the
//!   last write are unused space.
//! - The newest two snapshots are kept, with all entries after the older one, which can so replace
//!   a corrupt newer one. Older files are removed once the record that names the newest is durable.
//! - A follower may have an uncommitted entry of a later term, and then install a snapshot that
//!   ends in an earlier one. It writes a `Reset` record, so that recovery can tell this from a
//!   contradiction.

use super::config::Config;
use super::disk::{Disk, DiskOp};
use super::entry_range::EntryRange;
use super::quarantine::Quarantine;
use super::record::{
    FORMAT, HardState, Identity, Record, SegmentHeader, SegmentLen, SnapshotMark, WriteMark,
};
use super::replay::SNAPSHOTS_KEPT;
use flotilla_types::{Index, Instant, Position};
use serde::{Deserialize, Serialize};

/// Turns records into operations on segment files.
///
/// A server never appends to a segment of an earlier run. Recovery begins a new one, whose header
/// says how many bytes of each older segment are valid. So no file is ever truncated, and later
/// recoveries can still tell a torn write from corruption.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wal {
    identity: Identity,
    config: Config,
    /// The segments, oldest first.
    segments: Vec<Segment>,
    /// Whether the last segment takes more writes. It does not after recovery.
    open: bool,
    /// The number of the next segment. No file has this number or a higher one.
    next: u64,
    state: LogState,
}

/// What the log remembers about one of its files.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Segment {
    /// The number in its file name, from 1 on.
    pub sequence: u64,
    /// Valid bytes.
    pub len: u64,
    /// The lowest and the highest index of its entries.
    pub entries: Option<(Index, Index)>,
    /// A sparse index, in order: the index of an entry, and its offset in the file. The entries up
    /// to the next such point are contiguous, unless later ones have replaced them.
    pub(super) sparse_index: Vec<(Index, u64)>,
    /// The entry that was written last. The log may end earlier, if a snapshot has replaced it
    /// since.
    newest: Index,
}

/// The distance between the points of a segment's sparse index, in bytes.
const INDEX_INTERVAL_BYTES: u64 = 64 << 10;

impl Segment {
    pub(super) fn new(sequence: u64) -> Segment {
        Segment {
            sequence,
            len: 0,
            entries: None,
            sparse_index: Vec::new(),
            newest: Index::ZERO,
        }
    }

    #[must_use]
    pub fn file(&self) -> String {
        segment_file(self.sequence)
    }

    fn valid(&self) -> SegmentLen {
        SegmentLen {
            sequence: self.sequence,
            len: self.len,
        }
    }

    /// Updates the range of entries and the sparse index for a record at this offset.
    pub(super) fn add(&mut self, record: &Record, offset: u64) {
        let Record::Entry(entry) = record else {
            return;
        };
        let index = entry.position.index;
        let (low, high) = self.entries.unwrap_or((index, index));
        self.entries = Some((low.min(index), high.max(index)));

        // The entry replaces all from its index on, so they leave the sparse index.
        let is_replaced = |(first, _): &(Index, u64)| *first >= index;
        while self.sparse_index.last().is_some_and(is_replaced) {
            self.sparse_index.pop();
        }

        let near = |(_, begin): &(Index, u64)| offset - begin < INDEX_INTERVAL_BYTES;
        if index != self.newest.next() || !self.sparse_index.last().is_some_and(near) {
            self.sparse_index.push((index, offset));
        }
        self.newest = index;
    }
}

/// Returns the file name of the segment with this number.
#[must_use]
pub fn segment_file(sequence: u64) -> String {
    format!("wal-{sequence:08}.log")
}

/// Returns the number in a segment's file name, or `None` for any other name.
#[must_use]
pub fn segment_sequence(file: &str) -> Option<u64> {
    let digits = file.strip_prefix("wal-")?.strip_suffix(".log")?;
    let sequence = digits.parse().ok()?;
    let is_canonical = (1..=MAX_SEQUENCE).contains(&sequence) && segment_file(sequence) == file;
    is_canonical.then_some(sequence)
}

/// The temporary name of a segment that is written again.
pub(super) const NEW_HEADER: &str = "wal-header.tmp";

/// The bytes to reserve for a record, besides the payload of an entry.
const SMALL_RECORD: usize = 64;

/// The highest number of a segment. It keeps `sequence + 1` from overflowing.
const MAX_SEQUENCE: u64 = u64::MAX >> 1;

/// The content of a log without its entries.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct LogState {
    pub(super) hard_state: HardState,
    pub(super) commit: Index,
    /// The last entry.
    pub(super) last: Position,
    /// The named snapshots whose files are kept, newest last.
    pub(super) snapshots: Vec<SnapshotMark>,
}

impl LogState {
    fn apply(&mut self, record: &Record) {
        match record {
            Record::HardState(state) => self.hard_state = *state,
            Record::Commit(index) => self.commit = *index,
            Record::Entry(entry) => self.last = entry.position,
            Record::Snapshot(mark) => {
                if mark.position.index >= self.last.index {
                    self.last = mark.position;
                }
                self.add_snapshot(mark);
            }
            Record::Reset(mark) => {
                self.last = mark.position;
                self.add_snapshot(mark);
            }
            Record::Segment(_) | Record::Write(_) => {}
        }
    }

    fn add_snapshot(&mut self, mark: &SnapshotMark) {
        self.commit = self.commit.max(mark.position.index);
        self.snapshots.push(mark.clone());
    }
}

impl Wal {
    /// Continues with segment `next` after the segments that recovery found.
    pub(super) fn resume(
        identity: Identity,
        config: &Config,
        segments: Vec<Segment>,
        next: u64,
        state: LogState,
    ) -> Wal {
        Wal {
            identity,
            config: config.clone(),
            segments,
            open: false,
            next,
            state,
        }
    }

    /// Begins a new log with segment `next` and writes `records` to it. `state` is the state before
    /// these records.
    pub(super) fn rewrite(
        identity: Identity,
        config: &Config,
        next: u64,
        state: LogState,
        records: &[Record],
    ) -> (Wal, Vec<DiskOp>) {
        let mut wal = Wal::resume(identity, config, Vec::new(), next, state);
        let ops = wal.append(records);
        (wal, ops)
    }

    /// Writes records, to a new segment if the last one is full. The last operations make them
    /// durable. The host must execute a write only once the one before is durable, because recovery
    /// takes each [`WriteMark`] as proof of that.
    pub fn append(&mut self, records: &[Record]) -> Vec<DiskOp> {
        let payloads = records.iter().map(|record| match record {
            Record::Entry(entry) => entry.payload.len(),
            _ => 0,
        });
        // Reserve the room at once, so that a large write is not copied as it grows.
        let mut bytes = Vec::with_capacity(payloads.map(|len| len + SMALL_RECORD).sum());

        // A write begins with the header of a new segment, or else with a mark.
        let full = |last: &Segment| last.len >= self.config.segment_bytes;
        let begins_segment = !self.open || self.segments.last().is_none_or(full);
        if begins_segment {
            self.begin_segment(&mut bytes);
        }
        let segment = self
            .segments
            .last_mut()
            .expect("one was begun if there was none");
        if !begins_segment {
            let sequence = segment.sequence;
            let offset = segment.len;
            Record::Write(WriteMark { sequence, offset }).encode(&mut bytes);
        }

        for record in records {
            let offset = segment.len + bytes.len() as u64;
            record.encode(&mut bytes);
            segment.add(record, offset);
            self.state.apply(record);
        }
        segment.len += bytes.len() as u64;

        let file = segment.file();
        // A simulated disk keeps this buffer, so free its spare capacity.
        bytes.shrink_to_fit();
        let bytes = bytes.into();
        let append = DiskOp::Append {
            file: file.clone(),
            bytes,
        };
        let mut ops = vec![append, DiskOp::Sync { file }];
        if begins_segment {
            ops.push(DiskOp::SyncDir);
        }
        ops
    }

    fn begin_segment(&mut self, bytes: &mut Vec<u8>) {
        let sequence = self.next;
        let header = SegmentHeader {
            format: FORMAT,
            identity: self.identity,
            sequence,
            previous: self.segments.iter().map(Segment::valid).collect(),
            hard_state: self.state.hard_state,
            commit: self.state.commit,
            last: self.state.last,
            snapshots: self.state.snapshots.clone(),
        };
        Record::Segment(header).encode(bytes);
        self.segments.push(Segment::new(sequence));
        self.next += 1;
        self.open = true;
    }

    /// Replaces the log by an empty one that follows a snapshot, with the same term and vote, and
    /// quarantines all files of the old one. Returns the operations, and the new names.
    ///
    /// The new segment's header has the whole state, and lists no older segment. So after a crash,
    /// recovery finds either the old log, or the new one and files that it quarantines itself.
    pub fn begin_anew(
        &mut self,
        snapshot: SnapshotMark,
        quarantine: &mut Quarantine,
        now: Instant,
    ) -> (Vec<DiskOp>, Vec<String>) {
        let segments = self.segments.drain(..).map(|it| (it.file(), it.len));
        let snapshots = self.state.snapshots.drain(..).map(|it| (it.file, it.len));
        let old_files = Vec::from_iter(segments.chain(snapshots));

        self.state.apply(&Record::Reset(snapshot));
        self.open = false;
        let mut ops = self.append(&[]);

        let mut names = Vec::new();
        for (from, len) in old_files {
            let to = quarantine.add(&from, len, now);
            names.push(to.clone());
            ops.push(DiskOp::Rename { from, to });
        }
        ops.push(DiskOp::SyncDir);
        (ops, names)
    }

    /// Returns the operations that write the last segment again, if it has nothing but a header
    /// with the present state.
    ///
    /// Syncing it would not do: after a failed sync, the page cache may hold lost bytes as clean.
    pub(super) fn rewrite_unused_segment(&self, disk: &dyn Disk) -> Option<Vec<DiskOp>> {
        let mut wal = self.clone();
        let unused = wal.segments.pop()?;
        wal.next = unused.sequence;

        let mut header = Vec::new();
        wal.begin_segment(&mut header);
        let is_same = header.len() as u64 == unused.len
            && disk.read_part(&unused.file(), 0, unused.len).ok()? == header;
        if !is_same {
            return None;
        }

        // The segment stays closed: the host prepares a segment by its name, so later writes go to
        // a new one.
        let file = || NEW_HEADER.to_owned();
        Some(vec![
            DiskOp::Remove { file: file() },
            DiskOp::Append {
                file: file(),
                bytes: header.into(),
            },
            DiskOp::Sync { file: file() },
            DiskOp::Rename {
                from: file(),
                to: unused.file(),
            },
            DiskOp::SyncDir,
        ])
    }

    /// Removes all snapshots except the newest two, and the segments that the older of these
    /// covers. If the newest snapshot is corrupt, the older one and the log after it give the same
    /// state. Call it only once the record that names the newest snapshot is durable.
    pub fn trim(&mut self) -> Vec<DiskOp> {
        let mut ops = Vec::new();
        while self.state.snapshots.len() > SNAPSHOTS_KEPT {
            let old = self.state.snapshots.remove(0);
            ops.push(DiskOp::Remove { file: old.file });
        }

        if self.state.snapshots.len() < SNAPSHOTS_KEPT {
            return ops;
        }
        let older = &self.state.snapshots[0];
        let covered = older.position.index;

        while self.segments.len() > 1 {
            let oldest = &self.segments[0];
            if oldest.entries.is_some_and(|(_, last)| last > covered) {
                break;
            }
            ops.push(DiskOp::Remove {
                file: oldest.file(),
            });
            self.segments.remove(0);
        }

        if !ops.is_empty() {
            ops.push(DiskOp::SyncDir);
        }
        ops
    }

    /// Returns where to read the entry at `index`, which is durable, and some of those after it.
    #[must_use]
    pub fn find(&self, index: Index) -> Option<EntryRange> {
        let mut end = self.state.last.index;
        for segment in self.segments.iter().rev() {
            let next_slot = segment
                .sparse_index
                .partition_point(|(first, _)| *first <= index);
            if let Some(slot) = next_slot.checked_sub(1) {
                let (_, start) = segment.sparse_index[slot];
                let next = segment.sparse_index.get(next_slot);
                let before_next = next.and_then(|(first, _)| first.prev());
                return Some(EntryRange {
                    file: segment.file(),
                    offset: start,
                    end: next.map_or(segment.len, |(_, offset)| *offset),
                    first: index,
                    last: before_next.map_or(end, |before| before.min(end)),
                });
            }

            // Newer segments have replaced the entries from here on.
            let first = segment.sparse_index.first();
            end = first.map_or(end, |(first, _)| end.min(first.prev().unwrap_or_default()));
        }
        None
    }

    /// Returns the first and the last entry of the stretch of a segment that [`Wal::find`] reads
    /// for `index`, and the size of that stretch in bytes.
    #[must_use]
    pub fn stretch(&self, index: Index) -> Option<(Index, Index, u64)> {
        let range = self.find(index)?;
        let mut starts = self.segments.iter().rev().filter_map(|segment| {
            let after = segment
                .sparse_index
                .partition_point(|(first, _)| *first <= index);
            segment.sparse_index[..after].last()
        });
        let (first, _) = *starts.next()?;
        Some((first, range.last, range.end - range.offset))
    }

    /// Returns about how many bytes were written after the entry at `index`.
    #[must_use]
    pub fn bytes_after(&self, index: Index) -> u64 {
        let mut bytes = 0;
        for segment in self.segments.iter().rev() {
            let next_slot = segment
                .sparse_index
                .partition_point(|(first, _)| *first <= index);
            if next_slot > 0 {
                return bytes
                    + segment
                        .sparse_index
                        .get(next_slot)
                        .map_or(0, |(_, offset)| segment.len - offset);
            }
            bytes += segment.len;
        }
        bytes
    }

    #[must_use]
    pub fn hard_state(&self) -> HardState {
        self.state.hard_state
    }

    #[must_use]
    pub fn commit(&self) -> Index {
        self.state.commit
    }

    /// Returns the segments, oldest first.
    pub fn segments(&self) -> impl Iterator<Item = &Segment> {
        self.segments.iter()
    }

    /// The named snapshots whose files are kept, newest last.
    pub fn snapshots(&self) -> impl Iterator<Item = &SnapshotMark> {
        self.state.snapshots.iter()
    }
}

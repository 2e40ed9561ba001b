//! The write-ahead log: writes records to segment files, and removes segments that snapshots cover.
//!
//! - Each segment starts with a header that repeats the state of the older ones: identity, term,
//!   vote, commit index, snapshots, and how much of each earlier segment is valid. So older
//!   segments can be removed. Removals may become durable in any order, so recovery finds a gap by
//!   these headers, and not by the numbers of the files.
//! - Only one write is in progress at a time, and each starts with a *mark*, which proves that all
//!   before it was durable. A readable record after a bad one proves nothing, because a later page
//!   of a write can survive alone.
//! - After a restart, writing continues in a new segment, or in a new copy of a last one that has
//!   no entries. No file is truncated, and zeros after the last write are unused space.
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
use super::stop_record::StopRecord;
use flotilla_types::{Index, Instant, Position};
use serde::{Deserialize, Serialize};

/// Turns records into operations on segment files.
///
/// A server never appends to a file of an earlier run. Recovery begins a new one, whose header
/// says how many bytes of each older segment are valid. So no file is ever truncated, and later
/// recoveries can still tell a torn write from corruption.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wal {
    identity: Identity,
    config: Config,
    /// The segments, oldest first.
    segments: Vec<Segment>,
    tail: Tail,
    /// The number of the next segment. No file has this number or a higher one.
    next: u64,
    state: LogState,
}

/// Which writes the last segment takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
enum Tail {
    /// None, as after recovery.
    Closed,
    Open,
    /// Only terms, votes and commit indexes. Recovery has written it under a temporary name, and a
    /// host prepares only files with a segment's name for quick writes.
    Rewritten,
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
    /// Returns the state at the beginning of a segment.
    fn of_header(header: SegmentHeader) -> LogState {
        LogState {
            hard_state: header.hard_state,
            commit: header.commit,
            last: header.last,
            snapshots: header.snapshots,
        }
    }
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
            tail: Tail::Closed,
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
        let is_open = match self.tail {
            Tail::Closed => false,
            Tail::Open => true,
            Tail::Rewritten => records
                .iter()
                .all(|record| matches!(record, Record::HardState(_) | Record::Commit(_))),
        };
        let begins_segment = !is_open || self.segments.last().is_none_or(full);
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
        self.tail = Tail::Open;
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
        self.tail = Tail::Closed;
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

    /// Returns the operations that record where the log ends, for a graceful shutdown. Call it only
    /// once all writes are durable.
    #[must_use]
    pub fn record_stop(&self) -> Vec<DiskOp> {
        let last = self.segments.last();
        last.map_or_default(|last| StopRecord::write(self.identity, last.valid()))
    }

    /// Returns the operations that write the last segment again, if it has no entries and a new
    /// header would tell nothing new. If it has more than its header, the copy takes further terms
    /// and votes, so that a server which votes in each of its runs adds no files.
    ///
    /// Syncing it would not do: after a failed sync, the page cache may hold lost bytes as clean.
    pub(super) fn rewrite_unused_segment(&mut self, disk: &dyn Disk) -> Option<Vec<DiskOp>> {
        let (unused, earlier) = self.segments.split_last_mut()?;
        if unused.entries.is_some() || unused.sequence + 1 != self.next {
            return None;
        }

        // Replay the very bytes that are copied, because a second read may give other ones.
        let mut bytes = Vec::from(disk.read_part(&unused.file(), 0, unused.len).ok()?);
        let (Record::Segment(header), mut offset) = Record::decode(&bytes).ok()? else {
            return None;
        };
        let lists_earlier = earlier
            .iter()
            .map(Segment::valid)
            .eq(header.previous.iter().copied());
        let mut state = LogState::of_header(header);
        let has_records = (offset as u64) < unused.len;
        let mut is_sealed = true;
        while (offset as u64) < unused.len {
            let (record, len) = Record::decode(&bytes[offset..]).ok()?;
            state.apply(&record);
            is_sealed = matches!(record, Record::Write(_));
            offset += len;
        }
        if !lists_earlier || state != self.state {
            return None;
        }

        // Like the header of a new segment, a mark proves that the last record was durable.
        if !is_sealed {
            let sequence = unused.sequence;
            let offset = unused.len;
            Record::Write(WriteMark { sequence, offset }).encode(&mut bytes);
        }
        unused.len = bytes.len() as u64;
        if has_records {
            self.tail = Tail::Rewritten;
        }

        let file = || NEW_HEADER.to_owned();
        Some(vec![
            DiskOp::Remove { file: file() },
            DiskOp::Append {
                file: file(),
                bytes: bytes.into(),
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

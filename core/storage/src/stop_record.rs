//! The marker in which a graceful shutdown records where the log ends. It is an empty file, whose
//! name says everything.
//!
//! Without it, a damaged end of the log looks like a write that a crash interrupted, and the server
//! would vote without entries that it has acknowledged.
//!
//! The record is a lower bound for one segment of one log, and is written only once those bytes are
//! durable. So it can't become wrong, even if it stays on the disk after a start: the header of a
//! later segment takes its place, and another cluster or incarnation has another log.

use super::disk::{Disk, DiskOp};
use super::record::{Identity, SegmentLen};
use super::recovery_markers::create_empty;
use flotilla_types::{ClusterId, Incarnation};

const PREFIX: &str = "stopped-";

/// The end of a log at a graceful shutdown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct StopRecord {
    cluster: ClusterId,
    incarnation: Incarnation,
    end: SegmentLen,
}

impl StopRecord {
    /// Returns the operations that record the end of `writer`'s log.
    pub(super) fn write(writer: Identity, end: SegmentLen) -> Vec<DiskOp> {
        create_empty(format!(
            "{PREFIX}{:016x}-{}-{}-{}",
            writer.cluster.0, writer.incarnation.0, end.sequence, end.len
        ))
    }

    fn parse(file: &str) -> Option<StopRecord> {
        let fields = Vec::from_iter(file.strip_prefix(PREFIX)?.split('-'));
        let [cluster, incarnation, sequence, len] = fields[..] else {
            return None;
        };
        Some(StopRecord {
            cluster: ClusterId(u64::from_str_radix(cluster, 16).ok()?),
            incarnation: Incarnation(incarnation.parse().ok()?),
            end: SegmentLen {
                sequence: sequence.parse().ok()?,
                len: len.parse().ok()?,
            },
        })
    }

    /// Returns the latest record. A shutdown writes another one if its log has grown meanwhile.
    pub(super) fn find(disk: &dyn Disk) -> Option<StopRecord> {
        let files = disk.list().into_iter();
        let records = files.filter_map(|info| StopRecord::parse(&info.name));
        records.max_by_key(|record| (record.end.sequence, record.end.len))
    }

    /// Returns the operations that remove all records.
    pub(super) fn remove_all(disk: &dyn Disk) -> impl Iterator<Item = DiskOp> {
        let files = disk.list().into_iter().map(|info| info.name);
        let records = files.filter(|file| is_stop_record(file));
        records.map(|file| DiskOp::Remove { file })
    }

    /// Returns how far a log must reach, given the writer and the number of its newest segment with
    /// a readable header. `None` if the record is of another log, or a later segment voids it.
    pub(super) fn end_for(self, writer: Identity, newest: u64) -> Option<SegmentLen> {
        let is_same_log = (self.cluster, self.incarnation) == (writer.cluster, writer.incarnation);
        (is_same_log && newest <= self.end.sequence).then_some(self.end)
    }
}

/// Tells whether a file of this name is the record of a graceful shutdown.
#[must_use]
pub fn is_stop_record(file: &str) -> bool {
    StopRecord::parse(file).is_some()
}
